using System.Net;

namespace Store.Net.Dialing;

/// <summary>
/// Applies HTTP_PROXY, HTTPS_PROXY and NO_PROXY to peer connections, following the rules that etcd inherits from Go.
/// The built-in .NET rules differ: they use the proxy even for loopback addresses, and for networks and subdomains that
/// are listed in NO_PROXY.
/// </summary>
public sealed class ProxyRules(Uri? http, Uri? https, string[] exceptions)
{
    public static readonly ProxyRules None = Read(_ => null);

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

    /// <summary>Returns the proxy for <paramref name="url"/>, or <c>null</c> for a direct connection.</summary>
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
        var domain = (entry.EndsWith(port, StringComparison.Ordinal) ? entry[..^port.Length] : entry).TrimStart('*');
        return url.Host.Equals(domain, StringComparison.OrdinalIgnoreCase)
            || url.Host.EndsWith(domain.StartsWith('.') ? domain : "." + domain, StringComparison.OrdinalIgnoreCase);
    }
}
