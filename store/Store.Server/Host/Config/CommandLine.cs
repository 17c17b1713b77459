using System.Text;
using Store.Protocol;

namespace Store.Server;

/// <summary>What the arguments ask for.</summary>
public abstract record CommandLine
{
    static readonly string[] Commands =
    [
        "version",
        "snapshot",
        "agent",
        "history",
        "diff",
        "show",
        "restore",
        "revert",
        "debug",
        "inspect",
        "migrate",
        "recover",
        "salvage",
    ];

    /// <summary>As git and others call them.</summary>
    static readonly Dictionary<string, string> OtherNames = new(StringComparer.Ordinal)
    {
        ["undo"] = "revert",
        ["log"] = "history",
        ["changes"] = "history",
        ["undelete"] = "restore",
        ["backup"] = "agent",
        ["repair"] = "salvage",
    };

    /// <summary>Commands of etcd's own client, which works with the store, too.</summary>
    static readonly string[] OfEtcdctl =
    [
        "get",
        "put",
        "del",
        "delete",
        "txn",
        "watch",
        "compaction",
        "compact",
        "defrag",
        "lease",
        "lock",
        "elect",
        "member",
        "endpoint",
        "alarm",
        "auth",
        "user",
        "role",
        "move-leader",
    ];

    CommandLine() { }

    /// <summary>What a member can be started with, for commands that take the flags of a member.</summary>
    public static IEnumerable<string> MemberFlags => OfMember.Select(flag => flag.Name);

    /// <summary>Those that may stand without a value.</summary>
    public static IEnumerable<string> MemberSwitches =>
        OfMember.Where(flag => flag.Kind == FlagKind.Boolean).Select(flag => flag.Name);

    static IEnumerable<Flag> OfMember => FlagTable.All.Where(flag => flag.Name is not ("version" or "help"));

    public sealed record Serve(ServerOptions Options) : CommandLine;

    /// <summary>Text for standard output; exit code zero.</summary>
    public sealed record Print(string Text) : CommandLine;

    /// <summary>One line for standard error.</summary>
    public sealed record Wrong(string Message) : CommandLine;

    public static CommandLine Parse(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        if (arguments is ["version"])
            return new Print(ServerVersion.Text);
        if (arguments is ["help"])
            return new Print(Help());
        if (arguments is [var word, ..] && !word.StartsWith('-'))
            return new Wrong(Unknown(word));
        try
        {
            var flags = FlagValues.Parse(arguments, environment);
            if (flags.Boolean("version"))
                return new Print(ServerVersion.Text);
            return flags.Boolean("help") ? new Print(Help()) : new Serve(ServerOptionsReader.Read(flags));
        }
        catch (ConfigurationException exception)
        {
            return new Wrong(exception.Message);
        }
    }

    /// <summary>Of what does not begin with a flag.</summary>
    static string Unknown(string word) =>
        word is "gateway" or "grpc-proxy"
            ? $"'{word}' is a program of etcd's that stands before members; etcd's own works with the store's, too"
        : OtherNames.GetValueOrDefault(word) is { } other ? $"there is no command '{word}'; did you mean {other}?"
        : OfEtcdctl.Contains(word) ? $"'{word}' is a command of etcdctl, which works here, too: etcdctl {word}"
        : FlagTable.Nearest(word, Commands, editsMax: 2) is { } nearest
            ? $"there is no command '{word}'; did you mean {nearest}?"
        : $"'{word}' is not a valid flag; see --help";

    static string Help()
    {
        var text = new StringBuilder(
            """
            Usage:
              store [flags]                   Start a member.
              store version                   Print the versions.
              store snapshot status FILE      Tell what a snapshot holds.
              store snapshot restore FILE     Make the data directory of a member of a new cluster.
              store agent                     Back up the cluster of the member beside it.
              store history KEY|PREFIX/       Tell what was written to keys, and when.
              store diff PREFIX/ --from 10m   Tell what has changed since.
              store show KEY --at MOMENT      Print what a key held.
              store restore KEY|PREFIX/ --to MOMENT
                                              Put deleted and changed keys back.
              store revert REVISION           Undo one write.
              store debug                     Tell what a running member is doing.
              store inspect                   Tell what a data directory holds, and what its member would do.
              store migrate                   Copy a running etcd, follow it, and switch over.
              store recover                   Recover from quorum loss with the data directory of one member.
              store salvage                   Recover what is intact in a damaged data directory.

            Every flag can also be given in the environment: --data-dir as ETCD_DATA_DIR or STORE_DATA_DIR. The
            command line comes first, then ETCD_, then STORE_.

            Flags:

            """
        );
        foreach (var flag in FlagTable.All.Where(f => f is { NotYet: null, IsIdle: false, NewName: null }))
        {
            text.Append("  --").Append(flag.Name);
            if (flag.Default.Length > 0)
                text.Append(" '").Append(flag.Default).Append('\'');
            text.Append("\n        ").Append(flag.Help).Append('\n');
        }

        return text.ToString().TrimEnd();
    }
}
