using System.Net;

namespace Store.Tls;

/// <summary>
/// Applies HTTP_PROXY, HTTPS_PROXY and NO_PROXY with the rules of Go, so that one set of variables suits etcd,
/// Kubernetes and this program. The rules of .NET know neither networks nor ports, and proxy loopback addresses.
/// </summary>
/// <remarks>Each program sets <see cref="HttpClient.DefaultProxy"/> to these rules when it starts.</remarks>
public sealed class ProxyRules(Uri? http, Uri? https, string[] exceptions) : IWebProxy, ICredentials
{
    public static readonly ProxyRules None = Read(_ => null);

    static readonly IPNetwork LinkLocal = IPNetwork.Parse("169.254.0.0/16");

    static readonly IPNetwork[] PrivateNetworks =
    [
        IPNetwork.Parse("10.0.0.0/8"),
        IPNetwork.Parse("172.16.0.0/12"),
        IPNetwork.Parse("192.168.0.0/16"),
        IPNetwork.Parse("fc00::/7"),
    ];

    ICredentials? IWebProxy.Credentials
    {
        get => this;
        set => throw new NotSupportedException("the credentials are part of the proxy's URL");
    }

    /// <summary>
    /// Reads the proxy settings from the environment. As in Go, a value that is not a valid proxy URL is ignored.
    /// </summary>
    /// <param name="variable">Returns the value of an environment variable, or <c>null</c> if it is not set.</param>
    public static ProxyRules Read(Func<string, string?> variable)
    {
        string Value(string name) =>
            variable(name) is { Length: > 0 } value ? value : variable(name.ToLowerInvariant()) ?? "";
        const StringSplitOptions Entries = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        return new(Parse(Value("HTTP_PROXY")), Parse(Value("HTTPS_PROXY")), Value("NO_PROXY").Split(',', Entries));
    }

    /// <summary>Parses the value of a proxy variable. Returns <c>null</c> if it is not a valid proxy URL.</summary>
    public static Uri? Parse(string value)
    {
        var text = value.Contains("://", StringComparison.Ordinal) ? value : "http://" + value;
        text = text.Replace("socks5h://", "socks5://", StringComparison.Ordinal);
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" or "socks5"
            ? url
            : null;
    }

    /// <summary>Returns whether a host is in a private network or a cluster, which a proxy rarely reaches.</summary>
    public static bool IsInternal(Uri url) =>
        IPAddress.TryParse(url.DnsSafeHost, out var address)
            ? PrivateNetworks.Any(network => network.Contains(address))
            : url.Host.Split('.') is [_] or [_, _, "svc", ..];

    /// <summary>Returns the proxy's URL without its credentials, or <c>null</c> for a direct connection.</summary>
    public Uri? GetProxy(Uri destination)
    {
        var proxy = destination.Scheme switch
        {
            "http" or "ws" => http,
            "https" or "wss" => https,
            _ => null,
        };
        return proxy is null || IsLocal(destination) || exceptions.Any(entry => Matches(entry, destination))
            ? null
            : new($"{proxy.Scheme}://{proxy.Authority}");
    }

    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    public NetworkCredential? GetCredential(Uri uri, string authType)
    {
        Uri?[] proxies = [https, http];
        var proxy = proxies.FirstOrDefault(each => each is { UserInfo.Length: > 0 } && each.Authority == uri.Authority);
        if (proxy is null)
            return null;
        var login = proxy.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
        return new(login[0], login.ElementAtOrDefault(1));
    }

    /// <summary>
    /// Returns whether the host means something else, or nothing, to a proxy. Go exempts only loopback addresses. A
    /// name that ends in ".svc" resolves only through the search domains of a pod, and a link-local address is how a
    /// cloud's metadata server identifies its caller.
    /// </summary>
    static bool IsLocal(Uri url) =>
        url.IsLoopback
        || url.IdnHost.EndsWith(".svc", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(url.IdnHost, out var address) && LinkLocal.Contains(address));

    /// <summary>Returns whether a NO_PROXY entry matches <paramref name="url"/>.</summary>
    /// <param name="entry">
    /// The entry, which can be "*", a network, an IP address or a domain. Addresses and domains can include a port. A
    /// domain also matches its subdomains. A domain with a leading "." or "*." matches only its subdomains.
    /// </param>
    static bool Matches(string entry, Uri url)
    {
        if (entry == "*")
            return true;
        if (IPAddress.TryParse(url.DnsSafeHost, out var address))
            return IPNetwork.TryParse(entry, out var network)
                ? network.Contains(address)
                : IPEndPoint.TryParse(entry, out var one)
                    && one.Address.Equals(address)
                    && (one.Port == 0 || one.Port == url.Port);
        var port = $":{url.Port}";
        var domain = entry.EndsWith(port, StringComparison.Ordinal) ? entry[..^port.Length] : entry;
        if (domain.StartsWith("*.", StringComparison.Ordinal))
            domain = domain[1..];
        return url.Host.Equals(domain, StringComparison.OrdinalIgnoreCase)
            || url.Host.EndsWith(domain.StartsWith('.') ? domain : "." + domain, StringComparison.OrdinalIgnoreCase);
    }
}
