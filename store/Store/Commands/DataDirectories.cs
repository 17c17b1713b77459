using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>Which data directory a subcommand is about: as the member itself finds it.</summary>
static class DataDirectories
{
    public static string Of(CommandArguments arguments) =>
        arguments.TextOrNull("data-dir")
        ?? Environment.GetEnvironmentVariable("ETCD_DATA_DIR")
        ?? Environment.GetEnvironmentVariable("STORE_DATA_DIR")
        ?? "default.etcd";

    /// <summary>Null: the log is in the data directory.</summary>
    public static string? WalOf(CommandArguments arguments) =>
        (
            arguments.TextOrNull("wal-dir")
            ?? Environment.GetEnvironmentVariable("ETCD_WAL_DIR")
            ?? Environment.GetEnvironmentVariable("STORE_WAL_DIR")
        )
            is { Length: > 0 } folder
            ? folder
            : null;

    /// <summary>The options of a member that is started with these flags. The environment is ignored.</summary>
    /// <exception cref="ConfigurationException">A flag is invalid.</exception>
    public static ServerOptions MemberWith(params IReadOnlyList<string> flags) =>
        CommandLine.Parse(flags, _ => null) switch
        {
            CommandLine.Serve serve => serve.Options,
            CommandLine.Wrong wrong => throw new ConfigurationException(wrong.Message),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
