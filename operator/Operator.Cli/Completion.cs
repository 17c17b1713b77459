using Operator.Api;
using Operator.Cli.Commands;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;

namespace Operator.Cli;

/// <summary>
/// Implements shell completion. kubectl's completion for bash, zsh, and fish runs <c>kubectl_complete-storecluster</c>
/// with the words typed so far. That program prints one candidate per line, followed by a directive.
/// </summary>
static class Completion
{
    /// <summary>The hidden command that the helper script calls.</summary>
    public const string Request = "__complete";

    const string Script = $"#!/bin/sh\nexec kubectl-storecluster {Request} \"$@\"\n";

    const string CompleteFiles = ":0",
        NoFiles = ":4";

    public static readonly Option<string> Destination = new("--directory")
    {
        Description = "Directory on PATH to install the completion script in. Defaults to the directory of the plugin",
    };

    public static async Task InstallAsync(Invocation run)
    {
        var plugin = ChildProcess.Find("kubectl-storecluster") ?? Environment.ProcessPath!;
        var directory = run.Parsed.GetValue(Destination) ?? Path.GetDirectoryName(plugin)!;
        var path = Path.Combine(directory, "kubectl_complete-storecluster");
        await File.WriteAllTextAsync(path, Script, run.Cancellation);
        File.SetUnixFileMode(path, (UnixFileMode)Convert.ToInt32("755", 8));
        Terminal.Print(
            $"Installed {path}. It extends kubectl's own shell completion; see 'kubectl completion --help'."
        );
    }

    public static async Task<int> PrintAsync(string[] words, string partial)
    {
        var parsed = Plugin.Parse(words);
        List<Option> options = [.. parsed.CommandResult.Command.Options.Union(ConnectionOptions.All)];
        var pendingOption = options.Find(option =>
            option.Arity.MinimumNumberOfValues > 0
            && words is [.., var last]
            && option.Aliases.Append(option.Name).Contains(last)
        );
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            // If the last option has no value yet, omit it so that it is not passed to kubectl.
            parsed = pendingOption is null ? parsed : Plugin.Parse(words[..^1]);
            var kubectl = new Kubectl(ConnectionOptions.ToArguments(parsed), deadline.Token) { Quiet = true };
            var candidates =
                pendingOption is null && partial.StartsWith('-')
                    ? options.Where(option => !option.Hidden).Select(option => option.Name)
                    : await ValuesAsync(parsed, pendingOption, kubectl);
            foreach (var candidate in candidates.Where(word => word.StartsWith(partial, StringComparison.Ordinal)))
                Terminal.Print(candidate);
        }
        catch (Exception error) when (error is PluginException or OperationCanceledException)
        {
            // An error message would corrupt the line that the user is typing.
        }

        Terminal.Print(
            pendingOption?.Name is "--filename" or "--kubeconfig" or "--directory" ? CompleteFiles : NoFiles
        );
        return 0;
    }

    static async Task<IEnumerable<string>> ValuesAsync(ParseResult parsed, Option? pendingOption, Kubectl kubectl)
    {
        var command = parsed.CommandResult.Command;
        var next = (Symbol?)pendingOption
            ?? command.Arguments.FirstOrDefault(one => parsed.GetResult(one)?.Tokens is null or []);
        if (next?.Name == "--context")
            return (await kubectl.RunAsync(["config", "get-contexts", "--output=name"])).Trim().Split('\n');
        // The shell evaluates the candidates, so offer only valid Kubernetes names.
        var names = next?.Name switch
        {
            "NAME" => await NamesAsync<StoreCluster>(kubectl),
            "--namespace" or "--operator-namespace" => await NamesAsync<V1Namespace>(kubectl),
            "TENANT" => await NamesAsync<StoreTenant>(kubectl),
            "--backup" => await NamesAsync<StoreBackup>(kubectl),
            "MEMBER" or "--member" when parsed.GetResult(Invocation.Name)?.Tokens is [var name] => (
                await kubectl.GetAsync<StoreCluster>(name.Value)
            ).Status?.Members?.Select(member => member.Name) ?? [],
            "--output" => ["json"],
            null => command.Subcommands.Select(verb => verb.Name),
            _ => [],
        };
        return names.Where(Kubectl.IsValidName);
    }

    static async Task<IEnumerable<string>> NamesAsync<T>(Kubectl kubectl) =>
        (await kubectl.ListJsonAsync(Kubectl.Resource<T>())).Select(item => $"{item["metadata"]?["name"]}");
}
