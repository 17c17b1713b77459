using System.Net;

namespace Store.Net.Dialing;

/// <summary>
/// HTTP_PROXY, HTTPS_PROXY and NO_PROXY for connections to peers, with the rules of Go and therefore of etcd. .NET's
/// own rules would send loopback addresses, networks and subdomains in NO_PROXY to the proxy.
/// </summary>
public sealed class ProxyRules(Uri? http, Uri? https, string[] exceptions)
{
    public static readonly ProxyRules None = Read(_ => null);

    /// <summary>As in Go, a value that is not a proxy URL is ignored.</summary>
    /// <param name="variable">Returns the value of an environment variable, or null.</param>
    public static ProxyRules Read(Func<string, string?> variable)
    {
        string Value(string name) =>
            variable(name) is { Length: > 0 } value ? value : variable(name.ToLowerInvariant()) ?? "";
        const StringSplitOptions Entries = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        return new(Parse(Value("HTTP_PROXY")), Parse(Value("HTTPS_PROXY")), Value("NO_PROXY").Split(',', Entries));
    }

    /// <summary>Null for a direct connection.</summary>
    public WebProxy? For(Uri url)
    {
        var proxy = url.Scheme switch
        {
            "http" => http,
            "https" => https,
            _ => null,
        };
        if (proxy is null || url.IsLoopback || exceptions.Any(entry => Matches(entry, url)))
            return null;
        var login = proxy.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
        return new($"{proxy.Scheme}://{proxy.Authority}")
        {
            Credentials = login is [""] ? null : new NetworkCredential(login[0], login.ElementAtOrDefault(1)),
        };
    }

    static Uri? Parse(string value)
    {
        var text = value.Contains("://", StringComparison.Ordinal) ? value : "http://" + value;
        text = text.Replace("socks5h://", "socks5://", StringComparison.Ordinal);
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" or "socks5"
            ? url
            : null;
    }

    /// <param name="entry">"*", a network, or an address or domain with an optional port. A domain includes its
    /// subdomains; with a leading "." or "*." it means only those.</param>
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
        var domain = (entry.EndsWith(port, StringComparison.Ordinal) ? entry[..^port.Length] : entry).TrimStart('*');
        return url.Host.Equals(domain, StringComparison.OrdinalIgnoreCase)
            || url.Host.EndsWith(domain.StartsWith('.') ? domain : "." + domain, StringComparison.OrdinalIgnoreCase);
    }
}
