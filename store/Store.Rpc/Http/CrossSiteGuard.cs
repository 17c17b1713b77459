using System.Collections.Frozen;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Store.Rpc.Http;

/// <summary>
/// Keeps pages of other sites from a store that their visitor can reach. A browser tells where a page is from
/// (Sec-Fetch-Site, or Origin over plain HTTP); no other client sends these headers.
/// </summary>
/// <remarks>
/// Example: an administrator has a tunnel to a store at localhost:2379 and visits evil.example. (1) Its page sends a
/// request to localhost:2379: the browser calls that cross-site. (2) It has its own name lead to 127.0.0.1 and sends
/// the request there: now the site is the same, but the store has never been called evil.example.
/// </remarks>
public sealed class CrossSiteGuard(HttpOptions options, IEnumerable<Uri> ownUrls)
{
    const string Site = "Sec-Fetch-Site";

    readonly FrozenSet<string> origins = options.Origins.ToFrozenSet(StringComparer.Ordinal);
    readonly FrozenSet<string> names = ownUrls
        .Select(url => url.Host)
        .Append("localhost")
        .ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Why the request is refused; null when it may pass.</summary>
    public string? Refusal(HttpContext http)
    {
        var (site, origin) = (http.Request.Headers[Site].ToString(), http.Request.Headers.Origin.ToString());
        if (site.Length == 0 && origin.Length == 0)
            return null;
        if (IsForeign(site, origin, HostOf(http.Request)) && !IsAllowed(origin))
            return "pages of other sites may not use this store; name them in --cors\n";
        var host = HostOf(http.Request).Host;
        // With TLS the certificate has said who is called.
        if (options.HostsAreGiven || http.Features.Get<ITlsConnectionFeature>() is not null || IsOwn(host))
            return null;
        return $"this store is not known as {host}; if it is, name it in --host-whitelist or --advertise-client-urls\n";
    }

    /// <summary>The Host header as sent. HttpRequest.Host decodes Punycode, and throws if that is malformed.</summary>
    public static HostString HostOf(HttpRequest request) => new(request.Headers.Host.ToString());

    public static bool IsOwnPage(HttpRequest request) => request.Headers[Site] == "same-origin";

    bool IsAllowed(string origin) => options.OriginsAreGiven && (origins.Contains("*") || origins.Contains(origin));

    /// <summary>What listens at another port of the same host ("same-site") is somebody else, too.</summary>
    static bool IsForeign(string site, string origin, HostString called) =>
        site.Length > 0
            ? site is "cross-site" or "same-site"
            : !Uri.TryCreate(origin, UriKind.Absolute, out var from)
                || !from.Authority.Equals(called.Value, StringComparison.OrdinalIgnoreCase);

    bool IsOwn(string host) => names.Contains(host) || IPAddress.TryParse(host.Trim('[', ']'), out _);
}
