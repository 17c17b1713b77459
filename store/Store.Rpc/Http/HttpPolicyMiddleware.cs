using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Http;

/// <summary>
/// Applies etcd's policies to plain HTTP requests: --host-whitelist, --cors, OPTIONS, and the rejection of named client
/// certificates at the gateway. Unlike etcd, it also blocks cross-site requests (<see cref="CrossSiteGuard"/>).
/// </summary>
public sealed class HttpPolicyMiddleware(HttpOptions options, CrossSiteGuard guard, AccessControl access)
{
    const string Any = "*";

    readonly FrozenSet<string> origins = options.Origins.ToFrozenSet(StringComparer.Ordinal);
    readonly FrozenSet<string> hosts = options.Hosts.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Responds with 401 or 403 unless the caller is root or the member serves anonymous clients.</summary>
    public async Task RequireRootAsync(HttpContext http, RequestDelegate next)
    {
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
            $"{StatusMapping.ToStatus(error).Detail}: this path requires the role root. Send a token from"
                + " /v3/auth/authenticate in the Authorization header, or run `store debug` on the member's host\n"
        );
    }

    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (!IsHere(http))
            return PlainResponse.WriteAsync(
                http,
                StatusCodes.Status421MisdirectedRequest,
                PlainResponse.Text,
                $"the host name {CrossSiteGuard.HostOf(http.Request).Host} is none of --host-whitelist\n"
            );

        if (GatewayPaths.Contains(http.Request.Path.Value!))
        {
            if (guard.Refusal(http) is { } reason)
                return PlainResponse.WriteAsync(http, StatusCodes.Status403Forbidden, PlainResponse.Text, reason);
            // The console authenticates with a password. Its certificate only satisfies --client-cert-auth.
            if (access.IsNamedByCertificate(http) && !CrossSiteGuard.IsOwnPage(http.Request))
                return RefuseNamedAsync(http);
        }

        var origin = origins.Contains(Any) ? Any : http.Request.Headers.Origin.ToString();
        if (options.OriginsAreGiven && origins.Contains(origin))
            Allow(http.Response.Headers, origin);
        if (HttpMethods.IsOptions(http.Request.Method))
            return Task.CompletedTask;
        return next(http);
    }

    /// <summary>A page of somebody else whose name was made to lead here (DNS rebinding) says that name; TLS would not
    /// have let it in.</summary>
    bool IsHere(HttpContext http) =>
        hosts.Count == 0
        || hosts.Contains(Any)
        || http.Features.Get<ITlsConnectionFeature>() is not null
        // No page of a browser comes over a Unix socket.
        || http.Connection.RemoteIpAddress is null
        || hosts.Contains(CrossSiteGuard.HostOf(http.Request).Host);

    /// <summary>In etcd's words. Whoever counts on the name would otherwise be nobody, and not know why.</summary>
    static Task RefuseNamedAsync(HttpContext http)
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
