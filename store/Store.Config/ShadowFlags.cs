using Store.Client;
using Store.Protocol;
using Store.Replication.Sources;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags that make a cluster a shadow of etcd.</summary>
static class ShadowFlags
{
    const string Source = "shadow-of";
    const string Credentials = "shadow-credentials-dir";

    static readonly string[] FileFlags = ["shadow-cacert", "shadow-cert", "shadow-key", "shadow-password-file"];

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            Source,
            "",
            "Client URLs of an etcd cluster that this cluster follows as a read-only shadow. (StoreCluster only)"
        ),
        Text("shadow-cacert", "", "CA bundle that verifies etcd's certificates. (StoreCluster only)"),
        Text("shadow-cert", "", "Client certificate for etcd. (StoreCluster only)"),
        Text("shadow-key", "", "Private key of --shadow-cert. (StoreCluster only)"),
        Text("shadow-user", "root", "User of --shadow-password-file, which needs the root role. (StoreCluster only)"),
        Text("shadow-password-file", "", "File with the password for etcd. (StoreCluster only)"),
        Text(
            Credentials,
            "",
            "Directory that contains any of ca.crt, tls.crt, tls.key and etcd-root-password. Replaces the individual"
                + " credential flags. (StoreCluster only)"
        ),
        Size(
            "shadow-rate-limit",
            "64MiB",
            "Bytes per second at which a shadow copies and verifies etcd, or 0 for no limit. (StoreCluster only)"
        ),
        Duration(
            "shadow-verification-interval",
            "5m",
            "Pause between two comparisons of all keys with etcd's. (StoreCluster only)"
        ),
    ];

    /// <summary>Returns the settings, or <c>null</c> if the member is not a shadow.</summary>
    public static ShadowOptions? Read(FlagValues flags, ServerOptions member)
    {
        var urls = flags[Source].List;
        if (urls.IsEmpty)
            return All.FirstOrDefault(flag => flag.Name != Source && flags[flag.Name].IsSet) is { } orphan
                ? throw new ConfigurationException($"--{orphan.Name} requires --{Source}")
                : null;
        if (urls.Select(SourceFactory.ValidateUrl).FirstOrDefault(error => error is not null) is { } invalid)
            throw new ConfigurationException($"--{Source}: {invalid}");
        if (flags["sites"].Text.Length > 0)
            throw new ConfigurationException($"a shadow cannot have standbys; remove --{Source} or --sites");
        return new ShadowOptions(
            urls,
            ReadCredentials(flags, new Uri(urls[0])),
            flags["shadow-rate-limit"].Size,
            flags["shadow-verification-interval"].AtLeast(TimeSpan.FromSeconds(1))
        )
        {
            CredentialsDirectory = ReadCredentialsDirectory(flags),
            WouldDropCertificates = member is { HasOpenListener: true, AllowsUnauthenticatedClients: false },
        };
    }

    static string? ReadCredentialsDirectory(FlagValues flags)
    {
        if (flags[Credentials].Text is not { Length: > 0 } path)
            return null;
        if (FileFlags.FirstOrDefault(name => flags[name].IsSet) is { } other)
            throw new ConfigurationException($"--{Credentials} and --{other} are mutually exclusive");
        return Directory.Exists(path)
            ? Path.GetFullPath(path)
            : throw new ConfigurationException($"--{Credentials}: {path} is not a directory");
    }

    static MemberOptions ReadCredentials(FlagValues flags, Uri url)
    {
        var password = FileOf(flags, "shadow-password-file");
        var member = new MemberOptions(url)
        {
            CAFile = FileOf(flags, "shadow-cacert"),
            CertFile = FileOf(flags, "shadow-cert"),
            KeyFile = FileOf(flags, "shadow-key"),
            User = password is null ? null : flags["shadow-user"].Text,
            PasswordFile = password,
        };
        if (password is null && flags["shadow-user"].IsSet)
            throw new ConfigurationException("--shadow-user requires --shadow-password-file");
        return member.CertFile is null == member.KeyFile is null
            ? member
            : throw new ConfigurationException("--shadow-cert and --shadow-key must be specified together");
    }

    static string? FileOf(FlagValues flags, string name) =>
        flags[name].Text is not { Length: > 0 } path ? null
        : File.Exists(path) ? Path.GetFullPath(path)
        : throw new ConfigurationException($"--{name}: {path} is not a file");
}
