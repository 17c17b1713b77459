using System.Text.RegularExpressions;
using Store.Agent.Format;
using Store.Agent.Targets;
using Store.Protocol.Replication;

namespace Store.Replication.Sources;

/// <summary>The settings for reading the backups that a source names.</summary>
/// <param name="Cluster">The cluster's directory, or <c>null</c> if the URL names the whole location.</param>
sealed partial record BackupLocation(LocationOptions Options, string? Cluster, BackupKey? Key)
{
    static readonly string[] S3Files = ["access-key-id", "secret-access-key"],
        AzureFiles = ["connection-string", "account-key", "sas-token", "account-name"];

    /// <summary>Without credential files, the member's environment is used, as it is by the agent.</summary>
    /// <exception cref="Agent.BackupException">The URL or the encryption key is invalid.</exception>
    public static BackupLocation Of(Source source, SourceDirectory files)
    {
        var cluster = ClusterDirectory().Match(source.Urls[0]);
        var endpoint = source.Endpoint.Length > 0 ? new Uri(source.Endpoint) : null;
        string? CredentialsIf(string[] names) =>
            names.Any(name => files.Find(name) is not null) ? files.Credentials : null;
        var options = LocationOptions.Parse(cluster.Success ? source.Urls[0][..cluster.Index] : source.Urls[0]) switch
        {
            LocationOptions.S3 bucket => bucket with
            {
                Endpoint = endpoint,
                Region = source.Region.Length > 0 ? source.Region : null,
                PathStyle = source.PathStyle,
                CredentialsDirectory = CredentialsIf(S3Files),
                CAFile = files.Find("ca.crt"),
            },
            LocationOptions.Azure container => container with
            {
                Endpoint = endpoint,
                CredentialsDirectory = CredentialsIf(AzureFiles),
            },
            var directory => directory,
        };
        return new(
            options,
            cluster.Success ? cluster.Value.TrimEnd('/') : null,
            files.Find("encryption.key") is { } key ? BackupKey.Read(key) : null
        );
    }

    [GeneratedRegex(@"(?<=/)[0-9a-f]{16}-[0-9a-f]{16}/?\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ClusterDirectory();
}
