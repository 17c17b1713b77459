using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Operator.Cli;

/// <summary>Lists the commands by task, as kubectl does. The help of each command has the default layout.</summary>
sealed class GroupedHelp(IReadOnlyList<CommandGroup> groups) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
            return new HelpAction().Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        output.WriteLine(root.Description);
        foreach (var group in groups)
            WriteSection(output, group.Title, group.Commands);
        WriteSection(output, "Options", root.Options.Where(option => !option.Hidden));
        output.WriteLine();
        output.WriteLine("Use 'kubectl storecluster COMMAND --help' for the arguments and flags of a command.");
        return 0;
    }

    static void WriteSection(TextWriter output, string title, IEnumerable<Symbol> symbols)
    {
        output.WriteLine();
        output.WriteLine($"{title}:");
        foreach (var symbol in symbols)
            output.WriteLine($"  {symbol.Name, -18}{symbol.Description}");
    }
}
