using System.CommandLine;
using Store.Storage;

namespace Store.Commands;

/// <summary>Selects an existing data directory, with the same environment variables as the member.</summary>
static class DataDirectoryOptions
{
    /// <summary>`store recover` compares several.</summary>
    public static readonly Option<string[]> DataDir = new Option<string[]>("--data-dir")
    {
        HelpName = "DIR",
        Description = "The member's data directory; by default ETCD_DATA_DIR, STORE_DATA_DIR or default.etcd.",
        Arity = ArgumentArity.OneOrMore,
        Recursive = true,
    }.NonEmpty();

    public static readonly Option<string> WalDir = CommandOptions.Value(
        "--wal-dir",
        "DIR",
        "The member's --wal-dir, if it has one."
    );

    public static string DataDirectory(ParseResult parsed) =>
        parsed.GetValue(DataDir)?.LastOrDefault() ?? Variable("DATA_DIR") ?? "default.etcd";

    /// <returns>Null if the log is in the data directory.</returns>
    public static string? WalDirectory(ParseResult parsed) =>
        (parsed.GetValue(WalDir) ?? Variable("WAL_DIR")) is { Length: > 0 } directory ? directory : null;

    /// <summary>Returns what commands recommend when they reject a damaged data directory.</summary>
    public static string SalvageAdvice(this InspectedDirectory directory) =>
        $"if no intact member or backup is left, run: store salvage --data-dir {directory.Path} --output-dir NEW"
        + ((directory.QuarantinedLog ?? directory.QuarantinedState) is null ? "" : " --quarantine");

    static string? Variable(string name) =>
        Environment.GetEnvironmentVariable("ETCD_" + name) ?? Environment.GetEnvironmentVariable("STORE_" + name);
}
