using Operator.Cli.Commands;
using Operator.Cli.Kubernetes;
using static Operator.Cli.Commands.Invocation;

namespace Operator.Cli;

/// <summary>The commands that serve one task.</summary>
sealed record CommandGroup(string Title, IReadOnlyList<Command> Commands);

/// <summary>Declares the plugin's commands, in the order in which the help lists them.</summary>
static class CommandGroups
{
    static readonly Option[] WaitFlags = [OperationProgress.Wait, OperationProgress.Timeout];

    public static CommandGroup[] Create() =>
        [Inspect(), Connect(), Operate(), BackUpAndRestore(), ManageBackups(), Other()];

    static CommandGroup Inspect() =>
        new(
            "Inspect",
            [
                Define(
                    "status",
                    "Show the status of the cluster and its members, including any problems",
                    StatusCommand.RunAsync,
                    [Name, ConnectionOptions.OperatorNamespace, Output]
                ),
                Define(
                    "backups",
                    "Show the recovery window and the StoreBackups",
                    BackupCommands.ListAsync,
                    [Name, Output]
                ),
                Define(
                    "backup-sets",
                    "List all backup sets at the backup target, even if no member runs",
                    BackupSetsCommand.RunAsync,
                    [Name, OperationProgress.Timeout]
                ),
                Define(
                    "report",
                    "Collect objects, events and logs for a bug report",
                    ReportCommand.RunAsync,
                    [Name, ConnectionOptions.OperatorNamespace]
                ),
                Define(
                    "check",
                    "Validate manifests, and check them against the limits of their namespace",
                    CheckCommand.RunAsync,
                    [CheckCommand.Filename, Output]
                ),
            ]
        );

    static CommandGroup Connect() =>
        new(
            "Connect",
            [
                Define(
                    "etcdctl",
                    "Run etcdctl with the cluster's credentials",
                    ClientCommands.EtcdctlAsync,
                    [Name, Member, ClientCommands.Arguments]
                ),
                Define(
                    "store",
                    "Run a store command, such as history or restore, with the cluster's credentials",
                    ClientCommands.StoreAsync,
                    [Name, Member, ClientCommands.Arguments]
                ),
                Define("console", "Open the store's web console in a browser", ConsoleCommand.RunAsync, [Name, Member]),
            ]
        );

    static CommandGroup Operate() =>
        new(
            "Operate",
            [
                Define(
                    "restart",
                    "Restart the members one at a time",
                    LifecycleCommands.RestartAsync,
                    [Name, .. WaitFlags]
                ),
                Define(
                    "finalize",
                    "Finalize an upgrade, which rules out a rollback",
                    LifecycleCommands.FinalizeAsync,
                    [Name, .. WaitFlags, Yes]
                ),
                Define(
                    "replace-member",
                    "Replace a member and its volume",
                    MemberCommands.ReplaceAsync,
                    [Name, MemberCommands.MemberToReplace, .. WaitFlags, Yes]
                ),
                Define(
                    "transfer-leader",
                    "Transfer leadership to another member",
                    MemberCommands.TransferAsync,
                    [Name, MemberCommands.Target, .. WaitFlags]
                ),
                Define(
                    "suspend",
                    "Stop all members and keep the data",
                    LifecycleCommands.SuspendAsync,
                    [Name, .. WaitFlags, Yes]
                ),
                Define(
                    "resume",
                    "Start the members of a suspended cluster",
                    LifecycleCommands.ResumeAsync,
                    [Name, .. WaitFlags]
                ),
                Define(
                    "resume-primary",
                    "Let a restarted primary serve without contact with its other sites",
                    LifecycleCommands.ResumePrimaryAsync,
                    [Name, .. WaitFlags, Yes]
                ),
            ]
        );

    static CommandGroup BackUpAndRestore() =>
        new(
            "Back up and restore",
            [
                Define(
                    "backup",
                    "Take a full backup now",
                    BackupCommands.CreateAsync,
                    [Name, BackupCommands.Verify, .. WaitFlags, Output]
                ),
                Define(
                    "restore-cluster",
                    "Replace all data of the cluster with a backup, or recover from a quorum loss",
                    RestoreCommand.RunForClusterAsync,
                    [Name, .. RestoreCommand.ClusterFlags, .. WaitFlags, Yes]
                ),
                Define(
                    "cancel-restore",
                    "Return to the volumes from before the latest restore of the cluster",
                    CancelRestoreCommand.RunAsync,
                    [Name, .. WaitFlags, Yes]
                ),
                Define(
                    "restore-tenant",
                    "Restore one StoreTenant to a point in time",
                    RestoreCommand.RunForTenantAsync,
                    [RestoreCommand.Tenant, RestoreCommand.At, .. WaitFlags, Yes]
                ),
                Define(
                    "release-volumes",
                    "Delete retained volumes, such as those from before a restore",
                    ReleaseVolumesCommand.RunAsync,
                    [Name, ReleaseVolumesCommand.Claims, .. WaitFlags, Yes]
                ),
            ]
        );

    static CommandGroup ManageBackups() =>
        new(
            "Manage backups",
            [
                Define(
                    "list-backups",
                    "List all backups with their sizes, holds and verification results",
                    AgentCommands.ListAsync,
                    [Name, AgentCommands.Set, Member, Output]
                ),
                Define(
                    "keep-backup",
                    "Exempt a full backup from retention until the hold is released",
                    AgentCommands.KeepAsync,
                    [Name, AgentCommands.Backup, AgentCommands.Hold, Member, Output]
                ),
                Define(
                    "release-backup",
                    "Release a hold, so that its backup follows the retention policy",
                    AgentCommands.ReleaseAsync,
                    [Name, AgentCommands.Hold, AgentCommands.Set, Member, Output]
                ),
                Define(
                    "verify-backups",
                    "Read and check all backups, and record the result",
                    AgentCommands.VerifyAsync,
                    [Name, AgentCommands.Set, Member, Output]
                ),
                Define(
                    "expire-backups",
                    "Apply the retention policy now, or remove a former backup set",
                    AgentCommands.ExpireAsync,
                    [Name, AgentCommands.DryRun, AgentCommands.RemovedSet, Member, Yes, Output]
                ),
            ]
        );

    static CommandGroup Other() =>
        new(
            "Other",
            [
                Define(
                    "completion",
                    "Set up completion in bash, zsh and fish",
                    Completion.InstallAsync,
                    [Completion.Destination]
                ),
            ]
        );

    static Command Define(string verb, string description, Func<Invocation, Task> run, Symbol[] symbols)
    {
        var command = new Command(verb, description);
        foreach (var argument in symbols.OfType<Argument>())
            command.Add(argument);
        foreach (var option in symbols.OfType<Option>())
            command.Add(option);
        command.SetAction((parsed, cancellation) => new Invocation(parsed, cancellation).RunAsync(run));
        return command;
    }
}
