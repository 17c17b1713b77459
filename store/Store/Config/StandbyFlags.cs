using Store.Protocol;
using Store.Protocol.Replication;
using Store.Replication.Sources;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags that make a cluster the standby of another.</summary>
static class StandbyFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "standby-of",
            "",
            "Client URLs of the primary cluster, or its backup location, that this cluster follows as a standby."
                + " (StoreCluster only)"
        ),
        Text(
            "standby-credentials-dir",
            "",
            "Directory with the credentials for --standby-of: ca.crt, tls.crt, tls.key, username and password, or those"
                + " of the backup location. (StoreCluster only)"
        ),
        Text(
            "standby-s3-endpoint",
            "",
            "Endpoint of the S3-compatible server of a backup location. (StoreCluster only)"
        ),
        Text("standby-s3-region", "", "Region of the S3 bucket of a backup location. (StoreCluster only)"),
        Boolean("standby-s3-path-style", "false", "Use path-style URLs for a backup location. (StoreCluster only)"),
        Text("standby-azure-endpoint", "", "Azure Blob Storage endpoint of a backup location. (StoreCluster only)"),
    ];

    /// <summary>Returns the source, or <c>null</c> if the member was not started as a standby.</summary>
    public static StandbyOptions? Read(FlagValues flags)
    {
        if (flags["standby-of"].Text is not { Length: > 0 } urls)
            return null;
        var s3 = flags["standby-s3-endpoint"].Text;
        var azure = flags["standby-azure-endpoint"].Text;
        if (s3.Length > 0 && azure.Length > 0)
            throw new ConfigurationException(
                "--standby-s3-endpoint and --standby-azure-endpoint are mutually exclusive"
            );
        var source = new Source
        {
            Urls = { urls.Split(',', StringSplitOptions.TrimEntries) },
            Endpoint = s3.Length > 0 ? s3 : azure,
            Region = flags["standby-s3-region"].Text,
            PathStyle = flags["standby-s3-path-style"].Boolean,
        };
        if (SourceFactory.Validate(source, isMove: false) is { } invalid)
            throw new ConfigurationException($"--standby-of: {invalid}");
        var credentials = flags["standby-credentials-dir"].Text;
        return credentials.Length == 0 || Directory.Exists(credentials)
            ? new(source, credentials.Length > 0 ? Path.GetFullPath(credentials) : null)
            : throw new ConfigurationException($"--standby-credentials-dir: {credentials} is not a directory");
    }
}
