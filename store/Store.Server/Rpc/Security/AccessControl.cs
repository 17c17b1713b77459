using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.State;

namespace Store.Server;

/// <summary>
/// The door: who calls, by token or by certificate, and whether they may. While authentication is off
/// nobody is asked, and it costs one look at the view. Commands that pass carry who asked and are asked about again
/// when they are applied.
/// </summary>
public sealed class AccessControl
{
    readonly INode loop;
    readonly ITokens tokens;
    readonly bool certificatesCount;
    readonly bool isAudited;

    /// <param name="certificatesCount">Clients without a token are who their verified certificate says.</param>
    internal AccessControl(INode loop, ITokens tokens, bool certificatesCount, bool isAudited = false)
    {
        (this.loop, this.tokens, this.certificatesCount, this.isAudited) = (loop, tokens, certificatesCount, isAudited);
        Streams = StreamAuthorizations.Of(loop);
    }

    internal StreamAuthorizations Streams { get; }

    public bool IsOff => !loop.View.Auth.Enabled;

    /// <summary>Whether the caller's certificate would name its user, were this a call of gRPC.</summary>
    internal bool IsNamedByCertificate(HttpContext http) =>
        certificatesCount && !IsOff && http.Features.Get<ClientCertificateName>() is { CommonName.Length: > 0 };

    /// <summary>Returns the caller's credentials, or the reason why the request is denied.</summary>
    internal async ValueTask<Bearer> AdmitAsync(HttpContext http, RequiredAccess required)
    {
        if (required.Kind == AccessKind.Open)
            return Bearer.Nobody;
        if (loop.View.Auth is { Enabled: false } disabled)
            return new() { Checked = disabled };
        var bearer = await IdentifyAsync(http);
        if (bearer.Error != StoreError.None)
            return bearer;
        var admitted = await CheckAsync(http, bearer.Credentials, required);
        if (admitted.Error == StoreError.None)
            return Audit(http, admitted);
        // This member may lag behind: (1) another grants the permission; (2) its user comes here before that was
        // applied here.
        if (await loop.ReadIndexAsync(http.RequestAborted) != StoreError.None)
            return admitted;
        if (bearer.Credentials.IsNobody)
            return admitted;
        bearer = await IdentifyAsync(http);
        return bearer.Error != StoreError.None
            ? bearer
            : Audit(http, await CheckAsync(http, bearer.Credentials, required));
    }

    Bearer Audit(HttpContext http, Bearer bearer)
    {
        if (isAudited && bearer.Error == StoreError.None)
            AuditedCall.Of(http)?.IsAuthorized = true;
        return bearer;
    }

    /// <summary>Admits one request of a stream. The stream ends when the caller loses this access.</summary>
    internal async ValueTask<Bearer> AdmitToStreamAsync(HttpContext http, RequiredAccess required)
    {
        var bearer = await AdmitAsync(http, required);
        if (bearer.Error != StoreError.None)
            return bearer;
        http.Features.Get<StreamAuthorization>()?.Grant(bearer);
        StreamRequests.LetIn(http, bearer.Credentials);
        return bearer;
    }

    /// <summary>Lets the call in, with who asks, or answers why not. What was read outside the log counts only when
    /// users and roles are still the same afterwards.</summary>
    internal async ValueTask<RpcResult> PassAsync(
        HttpContext http,
        Guard guard,
        Func<RpcCall, ValueTask<RpcResult>> call
    )
    {
        var bearer = await (
            guard.ReadsToken && guard.Required.Kind == AccessKind.Open && !IsOff
                ? IdentifyAsync(http)
                : AdmitAsync(http, guard.Required)
        );
        if (bearer.Error != StoreError.None)
            return bearer.Error;
        var answer = await call(new(http, bearer.Credentials));
        if (!guard.Reads || answer.Failed || Recheck(bearer.Credentials) == StoreError.None)
            return answer;
        answer.Release();
        return Recheck(bearer.Credentials);
    }

    /// <summary>No log takes such a request, whoever asks, and whether they may is not looked at, as in etcd; but a
    /// token that nobody was given is refused before.</summary>
    internal async ValueTask<RpcResult> RefuseTooLargeAsync(HttpContext http) =>
        await IdentifyAsync(http) is { Error: not StoreError.None and var error } ? error : StoreError.RequestTooLarge;

    /// <summary>For streams, which can only end with an exception.</summary>
    internal async Task<Bearer> RequireAsync(ServerCallContext context, RequiredAccess required)
    {
        var http = context.GetHttpContext();
        var bearer = await AdmitToStreamAsync(http, required);
        if (bearer.Error != StoreError.None)
            throw StatusMapping.ToException(bearer.Error);
        if (isAudited)
            AuditedCall.Of(http)?.LetIn();
        return bearer;
    }

    /// <summary>AuthRevisionOld when users or roles have changed since the caller was admitted: what was read meanwhile
    /// must not go out.</summary>
    StoreError Recheck(Credentials who) =>
        who.IsNobody || who.Revision >= loop.View.Auth.Revision ? StoreError.None : StoreError.AuthRevisionOld;

    async ValueTask<Bearer> IdentifyAsync(HttpContext http)
    {
        var bearer = await FindAsync(http);
        if (isAudited && AuditedCall.Of(http) is { } call)
            (call.User, call.IsAuthorized) = (bearer.Credentials.User ?? "", false);
        return bearer;
    }

    async ValueTask<Bearer> FindAsync(HttpContext http)
    {
        if (TokenOf(http.Request.Headers) is { } token)
        {
            var bearer = await tokens.IdentifyAsync(token, http.RequestAborted);
            if (bearer is { Error: StoreError.None, Credentials.User: { } user })
                http.Features.Get<ClientConnection>()?.Identified(token, user);
            return bearer;
        }
        return certificatesCount && CommonNameOf(http) is { Length: > 0 } name
            ? new(StoreError.None, new(name, loop.View.Auth.Revision))
            : Bearer.Nobody;
    }

    async ValueTask<Bearer> CheckAsync(HttpContext http, Credentials who, RequiredAccess required)
    {
        var auth = loop.View.Auth;
        // Asked here alone: what is in the log already has to come to the same on members of earlier versions.
        if (required.WritesLeases && auth.Enabled && auth.OnlyBacksUp(who.User))
            return new(StoreError.PermissionDenied, who);
        if (required.Leases.IsEmpty || !auth.Enabled)
        {
            var error = Authorization.Check(auth, who, required, static _ => null);
            if (error == StoreError.None && required.EveryLease)
                error = await CheckEveryLeaseAsync(http, who);
            return new(error, who) { Checked = auth };
        }
        // Attachments are the loop's own.
        return await loop.ReadLeasesAsync(leases =>
        {
            var now = leases.View.Auth;
            return new Bearer(Authorization.Check(now, who, required, leases.Find), who) { Checked = now };
        });
    }

    /// <summary>Any user may grant as many as the quota holds.</summary>
    async ValueTask<StoreError> CheckEveryLeaseAsync(HttpContext http, Credentials who)
    {
        using var view = loop.View.Pin();
        foreach (var page in view.Leases.Select(lease => lease.Id).Chunk(LeaseService.PageMax))
        {
            var bearer = await CheckAsync(http, who, RequiredAccess.ReadLeases(page));
            if (bearer.Error != StoreError.None)
                return bearer.Error;
            http.RequestAborted.ThrowIfCancellationRequested();
        }
        return StoreError.None;
    }

    /// <summary>etcd's clients send "token"; the JSON gateway passes on "authorization".</summary>
    internal static string? TokenOf(IHeaderDictionary headers)
    {
        const string scheme = "Bearer ";
        if (headers.TryGetValue("token", out var token) && token.Count > 0)
            return token[0];
        if (!headers.TryGetValue("authorization", out var authorization) || authorization.Count == 0)
            return null;
        var text = authorization[0] ?? "";
        return text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? text[scheme.Length..] : text;
    }

    /// <summary>Null behind a JSON gateway, here or elsewhere: the certificate is then the gateway's.</summary>
    static string? CommonNameOf(HttpContext http) =>
        !GatewayRoutes.IsGateway(http.Request.Path.Value!) && !http.Request.Headers.ContainsKey("grpcgateway-accept")
            ? http.Features.Get<ClientCertificateName>()?.CommonName
            : null;
}
