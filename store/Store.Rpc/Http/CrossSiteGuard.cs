using System.Collections.Frozen;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Store.Rpc.Http;

/// <summary>
/// Prevents pages on other sites from accessing a store that the user's browser can reach. Browsers report the origin
/// of a page in Sec-Fetch-Site, or in Origin over plain HTTP. Other clients do not send these headers.
/// </summary>
/// <remarks>
/// For example, an administrator has a tunnel to a store at localhost:2379 and visits evil.example. If the page sends a
/// request to localhost:2379, the browser marks the request as cross-site. If the page instead resolves its own host
/// name to 127.0.0.1 (DNS rebinding), the request is same-origin, but it is rejected because evil.example is not one of
/// the store's host names.
/// </remarks>
public sealed class CrossSiteGuard(HttpOptions options, IEnumerable<Uri> ownUrls)
{
    const string Site = "Sec-Fetch-Site";

    readonly FrozenSet<string> origins = options.Origins.ToFrozenSet(StringComparer.Ordinal);
    readonly FrozenSet<string> names = ownUrls
        .Select(url => url.Host)
        .Append("localhost")
        .ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the reason for rejecting a request, or <c>null</c> if the request is allowed.</summary>
    public string? GetRejectionReason(HttpContext http)
    {
        var site = http.Request.Headers[Site].ToString();
        var origin = http.Request.Headers.Origin.ToString();
        if (site.Length == 0 && origin.Length == 0)
            return null;
        if (IsCrossOrigin(site, origin, HostOf(http.Request)) && !IsAllowed(origin))
            return "cross-site requests are not allowed; to allow an origin, add it to --cors\n";
        var host = HostOf(http.Request).Host;
        // With TLS, the browser has already verified the host name against the certificate.
        if (options.HasExplicitHosts || http.Features.Get<ITlsConnectionFeature>() is not null || IsKnownHost(host))
            return null;
        return $"unrecognized host name {host}; to allow it, add it to --host-whitelist or --advertise-client-urls\n";
    }

    /// <summary>
    /// Returns the Host header exactly as it was sent. <c>HttpRequest.Host</c> decodes Punycode and throws if it is
    /// malformed.
    /// </summary>
    public static HostString HostOf(HttpRequest request) => new(request.Headers.Host.ToString());

    public static bool IsSameOrigin(HttpRequest request) => request.Headers[Site] == "same-origin";

    bool IsAllowed(string origin) => options.HasExplicitOrigins && (origins.Contains("*") || origins.Contains(origin));

    /// <summary>
    /// Returns whether a request is from another origin. This includes "same-site" requests, because another port on
    /// the same host can belong to a different service.
    /// </summary>
    static bool IsCrossOrigin(string site, string origin, HostString requestHost) =>
        site.Length > 0
            ? site is "cross-site" or "same-site"
            : !Uri.TryCreate(origin, UriKind.Absolute, out var from)
                || !from.Authority.Equals(requestHost.Value, StringComparison.OrdinalIgnoreCase);

    bool IsKnownHost(string host) => names.Contains(host) || IPAddress.TryParse(host.Trim('[', ']'), out _);
}
