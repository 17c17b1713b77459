using System.CommandLine;
using Store.Client;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Cli.Connections;

/// <summary>
/// Defines etcdctl's flags for connecting to a cluster. If neither an endpoint nor a TLS option is set, the
/// <see cref="KubeadmFiles"/> are used where they exist.
/// </summary>
public static class ConnectionOptions
{
    const string DefaultEndpoint = "127.0.0.1:2379";

    internal static readonly Option<string> EndpointList = Value(
        "--endpoints",
        "URLS",
        $"Comma-separated client URLs (default: {DefaultEndpoint}; on kubeadm, with its certificates and its shadow)."
    );
    static readonly Option<bool> InsecureTransport = Switch(
        "--insecure-transport",
        "Connect to endpoints without a scheme in plaintext, unless a TLS flag is set (default: true)."
    );
    static readonly Option<string> DiscoveryDomain = new("--discovery-srv", "-d")
    {
        HelpName = "DOMAIN",
        Description = "Domain whose DNS SRV records list the endpoints. They replace --endpoints.",
    };
    static readonly Option<string> DiscoveryName = Value(
        "--discovery-srv-name",
        "NAME",
        "Suffix of the SRV service name."
    );
    static readonly Option<bool> InsecureDiscovery = Switch(
        "--insecure-discovery",
        "Accept SRV records for plaintext endpoints and for hosts in other domains (default: true)."
    );

    public static IReadOnlyList<Option> All { get; } =
    [EndpointList, .. ConnectionSettings.All, InsecureTransport, DiscoveryDomain, DiscoveryName, InsecureDiscovery];

    /// <summary>Returns the endpoints as the user typed them or as DNS lists them. The result is never empty.</summary>
    public static async Task<string[]> EndpointsAsync(ParseResult parsed)
    {
        var flags = FlagReader.WithVariables(parsed);
        if (flags.Text(DiscoveryDomain) is { } domain)
            return await DiscoverAsync(flags, domain);
        var endpoints = (flags.Text(EndpointList) ?? DefaultEndpoint).Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
        return endpoints.Length > 0
            ? endpoints
            : throw new ConfigurationException("--endpoints must list at least one member");
    }

    /// <summary>Returns the endpoints for a command that etcd cannot serve, but its shadow can.</summary>
    public static async Task<string[]> StoreEndpointsAsync(ParseResult parsed) =>
        await EndpointsAsync(parsed) is var endpoints && KubeadmShadow.IsInstalled
            ? [.. endpoints.Select(KubeadmShadow.Redirect)]
            : endpoints;

    /// <summary>Builds the connection settings for an endpoint.</summary>
    /// <exception cref="ConfigurationException">The endpoint is invalid, or the options are incomplete.</exception>
    public static MemberOptions Read(ParseResult parsed, string endpoint)
    {
        var flags = FlagReader.WithVariables(parsed);
        var hasTls = ConnectionSettings.HasTls(flags);
        var hasEndpoint = (flags.Text(EndpointList) ?? flags.Text(DiscoveryDomain)) is not null;
        var kubeadm = hasTls || hasEndpoint ? null : KubeadmFiles.Find();
        var usesTls = hasTls || kubeadm is not null || flags.Boolean(InsecureTransport) is false;
        var options = ConnectionSettings.Read(flags, UrlOf(endpoint, usesTls));
        if (kubeadm is null)
            return options;
        return options with { CAFile = kubeadm.CAFile, CertFile = kubeadm.CertFile, KeyFile = kubeadm.KeyFile };
    }

    static async Task<string[]> DiscoverAsync(FlagReader flags, string domain)
    {
        var discovery = new EndpointDiscovery(SrvResolver.FromSystemConfiguration(), domain, flags.Text(DiscoveryName));
        try
        {
            var found = await discovery.FindAsync(flags.Boolean(InsecureDiscovery) ?? true, CancellationToken.None);
            return found.Length > 0
                ? found
                : throw new ConfigurationException($"--discovery-srv: {domain} has no usable SRV records for clients");
        }
        catch (IOException e)
        {
            throw new ConfigurationException($"--discovery-srv: {e.Message}");
        }
    }

    static Uri UrlOf(string endpoint, bool usesTls)
    {
        var url = endpoint.Contains("://", StringComparison.Ordinal)
            ? endpoint
            : $"{(usesTls ? "https" : "http")}://{endpoint}";
        return
            Uri.TryCreate(url, UriKind.Absolute, out var uri)
            && (uri.Scheme is "http" or "https" || MemberOptions.IsUnixSocket(uri))
            ? uri
            : throw new ConfigurationException(
                $"invalid endpoint '{endpoint}' in --endpoints; use https://host:2379, host:2379 or unix:///path"
            );
    }
}
