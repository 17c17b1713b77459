using System.CommandLine;
using System.Text;
using Store.Backup.Commands;
using Store.Cli.Health;
using Store.Cli.Keys;
using Store.Cli.LocalConsole;
using Store.Cli.Options;
using Store.Cli.Standby;
using Store.Cli.Tenants;
using Store.Cli.Upgrades;
using Store.Commands.Completion;
using Store.Commands.Debugging;
using Store.Config;
using Store.Kubeadm;
using Store.Migrate;
using Store.Node.Versioning;
using Store.Repair.Inspect;
using Store.Repair.Recover;
using Store.Repair.Salvage;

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
        ["repair"] = "salvage",
        ["erase"] = "erase-history",
        ["finalize"] = "upgrade finalize",
        ["downgrade"] = "upgrade",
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
        // The member flags are registered only for shell completion. CommandLine parses them using etcd's syntax.
        var flags = MemberFlagOptions.Only([.. FlagTable.Documented.Select(flag => flag.Name).Except(["help"])]);
        var root = new Command("store").WithOptions(flags.All);
        foreach (var command in Groups().SelectMany(group => group.Commands))
            root.Add(command);
        root.Add(CompletionCommand.CreateHandler());
        return root;
    }

    /// <summary>Lists the commands by task.</summary>
    public static string Usage()
    {
        var text = new StringBuilder("Usage:\n").Append(UsageLine("[flags]", "Start a member."));
        foreach (var (title, commands) in Groups())
        {
            text.Append('\n').Append(title).Append(":\n");
            foreach (var command in commands)
                text.Append(UsageLine(command.Name, command.Description!.Split('\n')[0]));
        }
        return text.ToString();
    }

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

    static (string Title, Command[] Commands)[] Groups() =>
        [
            ("Browse and undo changes", [.. HistoryCommands.Create(), ConsoleCommand.Create()]),
            (
                "Back up and restore",
                [AgentCommand.Create(), BackupCommand.Create(), BackupSetsCommand.Create(), SnapshotCommand.Create()]
            ),
            (
                "Manage a cluster",
                [HealthCommand.Create(), TenantCommands.Create(), StandbyCommands.Create(), UpgradeCommands.Create()]
            ),
            ("Migrate from etcd", [MigrateCommand.Create(), KubeadmCommand.Create()]),
            (
                "Troubleshoot and repair",
                [DebugCommand.Create(), InspectCommand.Create(), RecoverCommand.Create(), SalvageCommand.Create()]
            ),
            ("Other commands", [CreateVersionCommand(), CompletionCommand.Create()]),
        ];

    static Command CreateVersionCommand()
    {
        var version = new Command("version", "Print version information.");
        version.SetAction(_ => Console.WriteLine(ServerVersion.Text));
        return version;
    }

    static string UsageLine(string name, string description) => $"  store {name, -15}{description}\n";
}
