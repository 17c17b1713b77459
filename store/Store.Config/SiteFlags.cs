using Store.Protocol;
using Store.Replication.Following;
using Store.Replication.Sources;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags that connect a primary and its standbys. No flag selects a role.</summary>
static class SiteFlags
{
    const string Credentials = "replication-credentials-dir";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "sites",
            "",
            "Client URLs of the primary and of its standbys, as NAME=URL pairs. Use the same value at every site. If"
                + " all sites are empty, the first becomes the primary. (StoreCluster only)"
        ),
        Text("site", "", "Name of this cluster in --sites. (StoreCluster only)"),
        Text(
            Credentials,
            "",
            "Directory with the credentials for other clusters: replication.key, which all sites share, and ca.crt,"
                + " tls.crt and tls.key for TLS. (StoreCluster only)"
        ),
        Duration(
            "site-startup-timeout",
            "",
            "Let a primary that has restarted or lost its quorum serve after this time without contact with the other"
                + " sites, even though one may have been promoted. By default, it waits for contact or for 'store"
                + " standby resume'. (StoreCluster only)"
        ),
        Size(
                "standby-retention-bytes",
                "0",
                "Maximum size of the additional history that a primary retains for its standbys. 0 selects the quota."
                    + " (StoreCluster only)"
            )
            .WithApply((options, flag) => options with { StandbyRetentionBytes = flag.Size }),
    ];

    public static string? CredentialsDirectory(FlagValues flags) =>
        flags[Credentials].Text is not { Length: > 0 } path ? null
        : Directory.Exists(path) ? Path.GetFullPath(path)
        : throw new ConfigurationException($"--{Credentials}: {path} is not a directory");

    /// <summary>Returns the sites, or <c>null</c> if the member has none.</summary>
    public static SiteOptions? Read(FlagValues flags)
    {
        var name = flags["site"].Text;
        var urls = flags["sites"]
            .Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(ReadPair)
            .ToLookup(pair => pair.Site, pair => pair.Url, StringComparer.Ordinal);
        if (urls.Count == 0 && name.Length == 0)
            return null;
        if (urls.Count < 2 || !urls.Contains(name))
            throw new ConfigurationException(
                "--sites must list at least two sites, and --site must name the one that this member belongs to"
            );
        try
        {
            ReplicationKeys.Read(
                CredentialsDirectory(flags)
                    ?? throw new ConfigurationException(
                        $"--sites requires --{Credentials} with a file {ReplicationKeys.FileName}"
                    )
            );
        }
        catch (ReplicationException e)
        {
            throw new ConfigurationException($"--{Credentials}: {e.Message}");
        }
        var timeout = flags["site-startup-timeout"];
        return new SiteOptions(name, urls, timeout.IsSet ? timeout.Duration : null);
    }

    static (string Site, string Url) ReadPair(string pair)
    {
        if (
            pair.Split('=', 2) is not [{ Length: > 0 and < 64 } site, var url]
            || !site.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-')
        )
            throw new ConfigurationException(
                $"--sites: '{pair}' is not a pair such as east=https://a1:2379, with letters, digits and '-' in"
                    + " the name"
            );
        return SourceFactory.ValidateUrl(url) is { } invalid
            ? throw new ConfigurationException($"--sites: {invalid}")
            : (site, url);
    }
}
