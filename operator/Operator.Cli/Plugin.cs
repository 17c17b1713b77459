using Operator.Cli.Commands;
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
        var name = Invocation.Name;
        var yes = Invocation.Yes;
        var system = ConnectionOptions.OperatorNamespace;
        var member = MemberCommands.MemberToReplace;
        var leader = MemberCommands.Target;
        var etcdctl = EtcdctlCommand.Arguments;
        Symbol[] waits = [name, OperationProgress.Wait, OperationProgress.Timeout];
        Symbol[] connects = [name, Invocation.Member];
        Add(
            "status",
            "Show the status of the cluster and its members, including any problems",
            StatusCommand.RunAsync,
            [name, system]
        );
        Add("etcdctl", "Run etcdctl with the cluster's credentials", EtcdctlCommand.RunAsync, [.. connects, etcdctl]);
        Add("console", "Open the store's web console in a browser", ConsoleCommand.RunAsync, connects);
        Add("restart", "Restart the members one at a time", LifecycleCommands.RestartAsync, waits);
        Add("replace-member", "Replace a member and its volume", MemberCommands.ReplaceAsync, [.. waits, member, yes]);
        Add(
            "transfer-leader",
            "Transfer leadership to another member",
            MemberCommands.TransferAsync,
            [.. waits, leader]
        );
        Add("suspend", "Stop all members and keep the data", LifecycleCommands.SuspendAsync, [.. waits, yes]);
        Add("resume", "Start the members of a suspended cluster", LifecycleCommands.ResumeAsync, waits);
        Add("backup", "Take a full backup now", BackupCommands.CreateAsync, waits);
        Add("backups", "Show the recovery window and the StoreBackups", BackupCommands.ListAsync, [name]);
        Add("restore", "Restore a backup in place", RestoreCommand.RunAsync, [.. waits, .. RestoreCommand.Flags, yes]);
        Add(
            "restore-tenant",
            "Restore one StoreTenant to a point in time",
            RestoreCommand.RunForTenantAsync,
            [
                RestoreCommand.Tenant,
                OperationProgress.Wait,
                OperationProgress.Timeout,
                .. RestoreCommand.TenantFlags,
                yes,
            ]
        );
        Add("check", "Validate manifests with a server-side dry run", CheckCommand.RunAsync, [CheckCommand.Filename]);
        Add("report", "Collect objects, events and logs for a bug report", ReportCommand.RunAsync, [name, system]);
        Add("completion", "Set up completion in bash, zsh and fish", Completion.InstallAsync, [Completion.Destination]);
        return root.Parse(arguments, ParserSettings);

        void Add(string verb, string description, Func<Invocation, Task> run, Symbol[] symbols)
        {
            var command = new Command(verb, description);
            symbols.OfType<Argument>().ToList().ForEach(command.Add);
            symbols.OfType<Option>().ToList().ForEach(command.Add);
            command.SetAction((parsed, cancellation) => new Invocation(parsed, cancellation).RunAsync(run));
            root.Add(command);
        }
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
