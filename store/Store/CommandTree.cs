using System.CommandLine;
using Store.Cli.Keys;
using Store.Cli.LocalConsole;
using Store.Cli.Options;
using Store.Cli.Standby;
using Store.Cli.Tenants;
using Store.Commands;
using Store.Commands.Agent;
using Store.Commands.Completion;
using Store.Commands.Debugging;
using Store.Commands.Inspect;
using Store.Commands.Kubeadm;
using Store.Commands.Migrate;
using Store.Commands.Recover;
using Store.Commands.Salvage;
using Store.Commands.Snapshots;
using Store.Config;
using Store.Node.Versioning;

namespace Store;

/// <summary>
/// Defines all subcommands of <c>store</c>. Parsing, help, shell completion and the command reference are derived from
/// this tree.
/// </summary>
static class CommandTree
{
    /// <summary>Maps command names from git and similar tools to the equivalent <c>store</c> commands.</summary>
    static readonly Dictionary<string, string> Synonyms = new(StringComparer.Ordinal)
    {
        ["undo"] = "revert",
        ["log"] = "history",
        ["changes"] = "history",
        ["undelete"] = "restore",
        ["backup"] = "agent",
        ["repair"] = "salvage",
        ["promote"] = "standby promote",
        ["switchover"] = "standby promote",
        ["failover"] = "standby promote",
    };

    static readonly string[] EtcdctlCommands = (
        "get put del delete txn watch compaction compact defrag lease lock elect member endpoint alarm auth user role"
        + " move-leader"
    ).Split(' ');

    public static Command Create()
    {
        var version = new Command("version", "Print version information.");
        version.SetAction(_ => Console.WriteLine(ServerVersion.Text));
        Command[] commands =
        [
            version,
            SnapshotCommand.Create(),
            AgentCommand.Create(),
            .. HistoryCommands.Create(),
            ConsoleCommand.Create(),
            TenantCommands.Create(),
            StandbyCommands.Create(),
            DebugCommand.Create(),
            InspectCommand.Create(),
            MigrateCommand.Create(),
            KubeadmCommand.Create(),
            RecoverCommand.Create(),
            SalvageCommand.Create(),
            CompletionCommand.Create(),
            CompletionCommand.CreateHandler(),
        ];
        // The member flags are registered only for shell completion. CommandLine parses them using etcd's syntax.
        var flags = MemberFlagOptions.Only([.. FlagTable.Documented.Select(flag => flag.Name).Except(["help"])]);
        var root = new Command("store").WithOptions(flags.All);
        Array.ForEach(commands, root.Add);
        return root;
    }

    public static string Usage(Command root) =>
        $"Usage:\n  {"store [flags]", -20}Start a member.\n"
        + string.Concat(
            from command in root.Subcommands
            where !command.Hidden
            select $"  store {command.Name, -14}{command.Description!.Split('\n')[0]}\n"
        );

    /// <summary>Returns the error for a first argument that is neither a flag nor a command.</summary>
    public static string Unknown(Command root, string word)
    {
        if (word is "gateway" or "grpc-proxy")
            return $"'{word}' is not implemented; run 'etcd {word}' instead, which works with StoreCluster members";
        if (EtcdctlCommands.Contains(word))
            return $"'{word}' is an etcdctl command, and etcdctl works with StoreCluster; run: etcdctl {word}";
        var names = root.Subcommands.Where(command => !command.Hidden).Select(command => command.Name);
        return (Synonyms.GetValueOrDefault(word) ?? Spelling.Nearest(word, names, maxEdits: 2)) is { } suggestion
            ? $"unknown command '{word}'; did you mean '{suggestion}'?"
            : $"'{word}' is not a valid flag; see --help";
    }
}
