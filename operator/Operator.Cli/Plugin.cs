using System.CommandLine.Help;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;

namespace Operator.Cli;

/// <summary>
/// The kubectl plugin. The plugin often runs with more permissions than the tenants whose objects it reads, so it
/// treats object names, labels and messages as untrusted input.
/// </summary>
static class Plugin
{
    /// <summary>
    /// Disables response files, because an argument that starts with @ is a key or a value for etcdctl.
    /// </summary>
    static readonly ParserConfiguration ParserSettings = new() { ResponseFileTokenReplacer = null };

    public static ParseResult Parse(IReadOnlyList<string> arguments)
    {
        var root = new RootCommand("Inspect and operate StoreClusters.");
        foreach (var option in ConnectionOptions.All)
            root.Add(option);
        var groups = CommandGroups.Create();
        foreach (var command in groups.SelectMany(group => group.Commands))
            root.Add(command);
        root.Options.OfType<HelpOption>().Single().Action = new GroupedHelp(groups);
        return root.Parse(arguments, ParserSettings);
    }

    static async Task<int> Main(string[] arguments)
    {
        if (arguments is [Completion.Request, .. var words, var partial])
            return await Completion.PrintAsync(words, partial);
        var parsed = Parse(arguments is [] ? ["--help"] : arguments);
        if (parsed.Errors is [var error, ..])
        {
            var problem = parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown argument {unknown}." : error.Message;
            var verb = parsed.CommandResult.Command is RootCommand ? "" : $"{parsed.CommandResult.Command.Name} ";
            Terminal.Note($"error: {problem} See 'kubectl storecluster {verb}--help'.");
            return 2;
        }

        // After Ctrl-C, give the command time to stop its child processes and clean up.
        return await parsed.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(10) });
    }
}
