using System.CommandLine;
using Store.Cli.Options;
using Store.Client;
using Store.Storage.Data;

namespace Store.Repair;

/// <summary>
/// Defines the options that select an existing data directory. They honor the same environment variables as the member.
/// </summary>
public static class DataDirectoryOptions
{
    /// <summary>
    /// The <c>--data-dir</c> option. It is repeatable because <c>store recover</c> compares several directories.
    /// </summary>
    public static readonly Option<string[]> DataDir = new Option<string[]>("--data-dir")
    {
        HelpName = "DIR",
        Description = "The member's data directory. Defaults to ETCD_DATA_DIR, STORE_DATA_DIR or default.etcd.",
        Arity = ArgumentArity.OneOrMore,
        Recursive = true,
    }.NonEmpty();

    public static readonly Option<string> WalDir = CommandOptions.Value(
        "--wal-dir",
        "DIR",
        "The member's WAL directory, if it is separate from the data directory."
    );

    public static string DataDirectory(ParseResult parsed) =>
        parsed.GetValue(DataDir)?.LastOrDefault() ?? Variable("DATA_DIR") ?? "default.etcd";

    /// <summary>Returns the dedicated WAL directory, or <c>null</c> if the WAL is in the data directory.</summary>
    public static string? WalDirectory(ParseResult parsed) =>
        (parsed.GetValue(WalDir) ?? Variable("WAL_DIR")) is { Length: > 0 } directory ? directory : null;

    /// <summary>Returns the advice that commands print when they reject a damaged data directory.</summary>
    public static string SalvageAdvice(this InspectedDirectory directory) =>
        $"if no intact member or backup remains, run: store salvage"
        + $" {ShellWords.Flag("--data-dir", directory.Path)} --output-dir NEW"
        + ((directory.QuarantinedLog ?? directory.QuarantinedState) is null ? "" : " --quarantine");

    static string? Variable(string name) =>
        Environment.GetEnvironmentVariable("ETCD_" + name) ?? Environment.GetEnvironmentVariable("STORE_" + name);
}
