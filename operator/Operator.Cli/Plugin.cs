namespace Operator.Cli;

/// <summary>The kubectl plugin. It often runs with more permissions than the tenant who wrote the objects that it
/// reads, so it treats their names, labels and messages as untrusted input.</summary>
static class Plugin
{
    /// <summary>An argument that starts with @ is a key or a value for etcdctl, not a file of arguments.</summary>
    static readonly ParserConfiguration Syntax = new() { ResponseFileTokenReplacer = null };

    public static ParseResult Parse(IReadOnlyList<string> arguments)
    {
        var (name, yes, system) = (Invocation.Name, Invocation.Yes, ConnectionOptions.OperatorNamespace);
        Symbol[] waiting = [name, Progress.Wait, Progress.Timeout];
        Symbol[] connecting = [name, MemberTunnel.Member];
        var root = new RootCommand("Inspect and operate StoreClusters.")
        {
            new Verb("status", "Show the members and what needs attention", StatusCommand.RunAsync, [name, system]),
            new Verb(
                "etcdctl",
                "Run etcdctl with the cluster's credentials",
                EtcdctlCommand.RunAsync,
                [.. connecting, EtcdctlCommand.Arguments]
            ),
            new Verb("console", "Open the store's web console in a browser", ConsoleCommand.RunAsync, connecting),
            new Verb("restart", "Restart the members one at a time", LifecycleCommands.RestartAsync, waiting),
            new Verb(
                "replace-member",
                "Replace a member and its volume",
                MemberCommands.ReplaceAsync,
                [.. waiting, MemberCommands.Replaced, yes]
            ),
            new Verb(
                "transfer-leader",
                "Make another member the leader",
                MemberCommands.TransferAsync,
                [.. waiting, MemberCommands.Target]
            ),
            new Verb(
                "suspend",
                "Stop all members and keep the data",
                LifecycleCommands.SuspendAsync,
                [.. waiting, yes]
            ),
            new Verb("resume", "Start the members of a suspended cluster", LifecycleCommands.ResumeAsync, waiting),
            new Verb("backup", "Take a full backup now", BackupCommands.CreateAsync, waiting),
            new Verb("backups", "Show the recovery window and the StoreBackups", BackupCommands.ListAsync, [name]),
            new Verb(
                "restore",
                "Restore the cluster in place, by default to the latest state",
                RestoreCommand.RunAsync,
                [.. waiting, .. RestoreCommand.Options, yes]
            ),
            new Verb(
                "check",
                "Validate manifests with a server-side dry run",
                CheckCommand.RunAsync,
                [CheckCommand.Filename]
            ),
            new Verb(
                "report",
                "Collect objects, events and logs for a bug report",
                ReportCommand.RunAsync,
                [name, system]
            ),
            new Verb(
                "completion",
                "Install completion for bash, zsh and fish",
                Completion.InstallAsync,
                [Completion.Destination]
            ),
        };
        foreach (var option in ConnectionOptions.All)
            root.Add(option);
        return root.Parse(arguments, Syntax);
    }

    static async Task<int> Main(string[] arguments)
    {
        if (arguments is [Completion.Request, .. var words, var partial])
            return await Completion.PrintAsync(words, partial);
        var parsed = Parse(arguments is [] ? ["--help"] : arguments);
        if (parsed.Errors is [var error, ..])
        {
            var problem = parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown argument {unknown}." : error.Message;
            var verb = parsed.CommandResult.Command is Verb known ? $"{known.Name} " : "";
            Terminal.Note($"error: {problem} See kubectl storecluster {verb}--help");
            return 2;
        }

        // After Ctrl-C, commands have this long to stop their child processes and to clean up.
        return await parsed.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(10) });
    }
}
