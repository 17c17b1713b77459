using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Http;

/// <summary>
/// Applies etcd's policies to plain HTTP requests: <c>--host-whitelist</c>, <c>--cors</c>, OPTIONS handling, and the
/// rejection of gateway requests whose client certificate has a common name. Unlike etcd, it also blocks cross-site
/// requests (see <see cref="CrossSiteGuard"/>).
/// </summary>
public sealed class HttpPolicyMiddleware(HttpOptions options, CrossSiteGuard guard, AccessControl access)
{
    const string Any = "*";

    readonly FrozenSet<string> origins = options.Origins.ToFrozenSet(StringComparer.Ordinal);
    readonly FrozenSet<string> hosts = options.Hosts.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    public bool HasTenants => access.HasTenants;

    /// <summary>
    /// Passes the request on if the caller has the root role or the member serves anonymous clients. Otherwise,
    /// responds with 401 or 403.
    /// </summary>
    public async Task RequireRootAsync(HttpContext http, RequestDelegate next)
    {
        if (access.Gate?.Rejection(http, isAdministration: false) is { Detail: var denial })
        {
            await PlainResponse.WriteAsync(http, StatusCodes.Status403Forbidden, PlainResponse.Text, denial + "\n");
            return;
        }
        var error = access.SetupRejection(http) is not null
            ? StoreError.UserEmpty
            : (await access.AdmitAsync(http, RequiredAccess.Administrative)).Error;
        if (error == StoreError.None)
        {
            await next(http);
            return;
        }
        var isDenied = error == StoreError.PermissionDenied;
        if (!isDenied)
            http.Response.Headers.WWWAuthenticate = "Bearer";
        await PlainResponse.WriteAsync(
            http,
            isDenied ? StatusCodes.Status403Forbidden : StatusCodes.Status401Unauthorized,
            PlainResponse.Text,
            $"{StatusMapping.ToStatus(error).Detail}: this path requires the root role. Send a token from"
                + $" /v3/auth/authenticate in the Authorization header, or run 'store debug' on the member's host."
                + " Metrics need no token on --listen-metrics-urls\n"
        );
    }

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (!IsHostAllowed(http))
            return PlainResponse.WriteAsync(
                http,
                StatusCodes.Status421MisdirectedRequest,
                PlainResponse.Text,
                $"the host name {CrossSiteGuard.HostOf(http.Request).Host} is not listed in --host-whitelist\n"
            );

        if (GatewayPaths.Contains(http.Request.Path.Value!))
        {
            if (guard.GetRejectionReason(http) is { } reason)
                return PlainResponse.WriteAsync(http, StatusCodes.Status403Forbidden, PlainResponse.Text, reason);
            // The web console is exempt, because it authenticates with a password. It presents a client certificate
            // only to satisfy --client-cert-auth.
            if (access.IsIdentifiedByCertificate(http) && !CrossSiteGuard.IsSameOrigin(http.Request))
                return RejectCommonNameAsync(http);
        }

        var origin = origins.Contains(Any) ? Any : http.Request.Headers.Origin.ToString();
        if (options.HasExplicitOrigins && origins.Contains(origin))
            Allow(http.Response.Headers, origin);
        if (HttpMethods.IsOptions(http.Request.Method))
            return Task.CompletedTask;
        return next(http);
    }

    /// <summary>
    /// Returns whether the Host header is allowed. A DNS rebinding attack sends the attacker's host name in this
    /// header. TLS connections are exempt, because certificate verification already prevents the attack.
    /// </summary>
    bool IsHostAllowed(HttpContext http) =>
        hosts.Count == 0
        || hosts.Contains(Any)
        || http.Features.Get<ITlsConnectionFeature>() is not null
        // As in etcd, probes and scrapes can use any address of the metrics port.
        || http.Features.Get<Listener>() == Listener.Metrics
        // Browsers cannot connect over a Unix socket.
        || http.Connection.RemoteIpAddress is null
        || hosts.Contains(CrossSiteGuard.HostOf(http.Request).Host);

    /// <summary>
    /// Rejects a gateway request whose client certificate has a common name, using etcd's error message. Otherwise, a
    /// client that expects to be identified by that name would silently be treated as anonymous.
    /// </summary>
    static Task RejectCommonNameAsync(HttpContext http)
    {
        http.Response.Headers.XContentTypeOptions = "nosniff";
        return PlainResponse.WriteAsync(
            http,
            StatusCodes.Status400BadRequest,
            PlainResponse.Text,
            "CommonName of client sending a request against gateway will be ignored and not used as expected\n"
        );
    }

    static void Allow(IHeaderDictionary headers, string origin)
    {
        headers.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
        headers.AccessControlAllowOrigin = origin;
        headers.AccessControlAllowHeaders = "accept, content-type, authorization";
    }
}
