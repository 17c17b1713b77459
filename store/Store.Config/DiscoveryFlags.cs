using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the discovery flags, which let the members of a new cluster find each other.</summary>
static class DiscoveryFlags
{
    static readonly string[] BootstrapFlags = ["initial-cluster", "discovery", "discovery-endpoints", "discovery-srv"];

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "discovery",
            "",
            "URL of the v2 discovery service, which was removed in etcd 3.6.",
            "v2 discovery was removed in etcd 3.6; use --discovery-endpoints instead"
        ),
        Text("discovery-token", "", "Token that identifies this cluster in the discovery service."),
        Text(
            "discovery-endpoints",
            "",
            "Client URLs of an existing cluster that acts as the discovery service during bootstrap."
        ),
        Text("discovery-srv", "", "DNS domain whose SRV records list the members."),
        Text("discovery-srv-name", "", "Suffix appended to etcd-server in the SRV record names."),
        Text("discovery-proxy", "", "HTTP proxy for v2 discovery.", "v2 discovery was removed in etcd 3.6"),
        Text("discovery-user", "", "User name for authenticating to the discovery service."),
        Text("discovery-password", "", "Password for --discovery-user."),
        Text("discovery-cert", "", "Client certificate (PEM) for the discovery service."),
        Text("discovery-key", "", "Private key for --discovery-cert."),
        Text(
            "discovery-cacert",
            "",
            "CA bundle used to verify the discovery service. Defaults to the system trust store."
        ),
        Boolean(
            "discovery-insecure-transport",
            "true",
            "Use plaintext for discovery endpoints that have no URL scheme."
        ),
        Boolean(
            "discovery-insecure-skip-tls-verify",
            "false",
            "Skip verification of the discovery service's certificate (unsafe)."
        ),
        Duration("discovery-request-timeout", "5s", "Timeout for each request to the discovery service."),
    ];

    /// <summary>Returns the discovery options, or <c>null</c> if the members are listed in --initial-cluster.</summary>
    public static DiscoveryOptions? Read(FlagValues flags)
    {
        var chosen = BootstrapFlags.Where(name => flags[name].Text.Length > 0).ToArray();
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
                : throw new ConfigurationException("--discovery-token requires --discovery-endpoints");
        if (token.Length == 0)
            throw new ConfigurationException("--discovery-endpoints requires --discovery-token");
        var tls = Tls(flags);
        // As in etcd, an endpoint without a scheme uses plaintext unless another flag implies TLS.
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
            : throw new ConfigurationException("--discovery-cert and --discovery-key must be specified together");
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
