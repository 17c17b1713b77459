using Store.Discovery;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags by which the members of a new cluster find each other.</summary>
static class DiscoveryFlags
{
    static readonly string[] Ways = ["initial-cluster", "discovery", "discovery-endpoints", "discovery-srv"];

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "discovery",
            "",
            "URL of the discovery of v2, which etcd 3.6 no longer has.",
            "etcd's v2 discovery, which is gone from etcd 3.6: use --discovery-endpoints"
        ),
        Text("discovery-token", "", "The cluster to be found at --discovery-endpoints."),
        Text("discovery-endpoints", "", "URLs of another cluster, where the members of this one find each other."),
        Text("discovery-srv", "", "DNS domain whose SRV records name the members."),
        Text("discovery-srv-name", "", "Stands behind etcd-server in the names of those records."),
        Text(
            "discovery-proxy",
            "",
            "Proxy for the discovery of v2.",
            "etcd's v2 discovery, which is gone from etcd 3.6"
        ),
        Text("discovery-user", "", "User at --discovery-endpoints."),
        Text("discovery-password", "", "Password of that user."),
        Text("discovery-cert", "", "Certificate of this member for --discovery-endpoints; PEM."),
        Text("discovery-key", "", "Key of --discovery-cert."),
        Text(
            "discovery-cacert",
            "",
            "Authorities that certificates of --discovery-endpoints must come from; default: the system's."
        ),
        Boolean(
            "discovery-insecure-transport",
            "true",
            "Speak in clear with --discovery-endpoints that have no scheme."
        ),
        Boolean(
            "discovery-insecure-skip-tls-verify",
            "false",
            "Unsafe: believe any certificate of --discovery-endpoints."
        ),
        Duration("discovery-request-timeout", "5s", "For a request to --discovery-endpoints."),
    ];

    /// <summary>Null: --initial-cluster names them.</summary>
    public static DiscoveryOptions? Read(FlagValues flags)
    {
        var chosen = Ways.Where(way => flags[way].Text.Length > 0).ToArray();
        if (chosen.Length > 1)
            throw new ConfigurationException(
                "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                    + " \"discovery\", \"discovery-endpoints\" or \"discovery-srv\""
            );
        var token = flags["discovery-token"].Text;
        if (flags["discovery-srv"].Text is { Length: > 0 } domain)
            return new DiscoveryOptions.Srv(domain.TrimEnd('.'), flags["discovery-srv-name"].Text);
        if (flags["discovery-endpoints"].Text.Length == 0)
            return token.Length == 0
                ? null
                : throw new ConfigurationException("--discovery-token needs --discovery-endpoints");
        if (token.Length == 0)
            throw new ConfigurationException("--discovery-endpoints needs --discovery-token");
        var tls = Tls(flags);
        // As in etcd, what has no scheme is in clear unless something asks for TLS.
        var secured = !flags["discovery-insecure-transport"].Boolean || tls != DiscoveryTlsOptions.None;
        return new DiscoveryOptions.Service(
            [.. flags["discovery-endpoints"].List.Select(text => Endpoint(text, secured ? "https" : "http"))],
            token,
            flags["discovery-user"].Text,
            flags["discovery-password"].Text,
            flags["discovery-request-timeout"].TimerPeriod(),
            tls
        );
    }

    static DiscoveryTlsOptions Tls(FlagValues flags)
    {
        var tls = new DiscoveryTlsOptions(
            flags["discovery-cert"].Text,
            flags["discovery-key"].Text,
            flags["discovery-cacert"].Text,
            flags["discovery-insecure-skip-tls-verify"].Boolean
        );
        return tls.CertFile.Length > 0 == tls.KeyFile.Length > 0
            ? tls
            : throw new ConfigurationException("--discovery-cert and --discovery-key must be given together");
    }

    static Uri Endpoint(string text, string scheme) =>
        Uri.TryCreate(
            text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}",
            UriKind.Absolute,
            out var url
        ) && url.Scheme is "http" or "https"
            ? url
            : throw new ConfigurationException(
                $"'{text}' in --discovery-endpoints is not a URL such as http://10.0.0.1:2379"
            );
}
