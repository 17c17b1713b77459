using System.CommandLine;
using static Store.Cli.Options.CommandOptions;

namespace Store.Cli.Options;

/// <summary>
/// The flags for concepts that several commands share. The kubectl plugin uses the same names, and
/// <c>VocabularyTests</c> checks both programs.
/// </summary>
public static class Vocabulary
{
    /// <summary>The name of a value that is a point in time.</summary>
    public const string When = "WHEN";

    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not prompt for confirmation." };

    public static readonly Option<bool> Reveal = Switch(
        "--reveal",
        "Print the data of Kubernetes Secrets instead of masking it."
    );

    /// <summary>The output format of the commands that print the responses of a member.</summary>
    public static readonly Option<string> Output = OutputFormat(
        "Output format. The json format prints each response in the JSON encoding of the gRPC gateway."
    );

    public static readonly Option<string> Tenant = Value(
        "--tenant",
        "NAME",
        "Select the keys of this tenant, under the names that it uses. Requires root."
    );

    public static readonly Option<string> S3Endpoint = Value(
        "--s3-endpoint",
        "URL",
        "Endpoint of an S3-compatible server. Defaults to AWS."
    );

    public static readonly Option<string> S3Region = Value("--s3-region", "NAME", "Region of the S3 bucket.");

    public static readonly Option<bool> S3PathStyle = Switch(
        "--s3-path-style",
        "Use path-style bucket addressing, which most S3-compatible servers require."
    );

    public static readonly Option<string> AzureEndpoint = Value(
        "--azure-endpoint",
        "URL",
        "Azure Blob Storage endpoint. Defaults to `https://NAME.blob.core.windows.net`."
    );

    public static Option<string> OutputFormat(string description) =>
        new("--output", "-o") { HelpName = "FORMAT", Description = description };

    /// <summary>The point in time whose state a command reads or restores.</summary>
    public static Option<string> At(string description) => Value("--at", When, description);

    /// <summary>The start of a period.</summary>
    public static Option<string> Since(string description) => Value("--since", When, description);

    /// <summary>The end of a period.</summary>
    public static Option<string> Until(string description) => Value("--until", When, description);

    /// <summary>The client URLs of the cluster that data is copied from.</summary>
    public static Option<string> From(string description) => Value("--from", "URLS", description);

    /// <summary>The directory or bucket that contains backups.</summary>
    public static Option<string> Location(string description) => Value("--location", "LOCATION", description);

    /// <summary>The cutover, after which the copy serves clients instead of its source.</summary>
    public static Option<bool> Promote(string description) => Switch("--promote", description);
}
