using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Node.Replication;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Security;

/// <summary>Authenticates callers by token or client certificate, and checks their permissions.</summary>
/// <param name="usesCertificates">A client without a token is the user that its verified certificate names.</param>
/// <param name="requirement">Null without --require-auth.</param>
public sealed class AccessControl(INode node, ITokens tokens, bool usesCertificates, AuthRequirement? requirement)
{
    /// <summary>Leases per query to the replica thread, which blocks all writes meanwhile.</summary>
    const int LeasesPerCheck = 1_000;

    public StreamAuthorizations Streams { get; } = StreamAuthorizations.Of(node);

    public bool IsOff => !node.View.Auth.Enabled;

    /// <summary>Returns why --require-auth rejects the request before authentication is enabled, or null.</summary>
    public Status? SetupRejection(HttpContext http) =>
        requirement is not null && IsOff ? requirement.Rejection(http) : null;

    /// <summary>Whether the client certificate would name the user if this were a gRPC call.</summary>
    public bool IsNamedByCertificate(HttpContext http) =>
        usesCertificates && !IsOff && http.Features.Get<ClientCertificateName>() is { CommonName.Length: > 0 };

    /// <summary>Whether users or roles have changed since the caller was authenticated.</summary>
    public bool IsOutdated(Credentials caller) => !caller.IsNobody && caller.Revision < node.View.Auth.Revision;

    /// <summary>Authenticates and authorizes in one step.</summary>
    public async ValueTask<AuthResult> AdmitAsync(HttpContext http, RequiredAccess required)
    {
        var caller = IsOff ? AuthResult.Nobody : await AuthenticateAsync(http);
        return caller.Error != StoreError.None ? caller : await AuthorizeAsync(http, caller.Credentials, required);
    }

    /// <summary>Fails for an invalid token. A caller without a token or certificate is anonymous.</summary>
    public async ValueTask<AuthResult> AuthenticateAsync(HttpContext http)
    {
        var caller = AuthResult.Nobody;
        if (GrpcHeaders.TokenOf(http.Request.Headers) is { } token)
        {
            caller = await tokens.IdentifyAsync(token, http.RequestAborted);
            if (caller is { Error: StoreError.None, Credentials.User: { } user })
                http.Features.Get<ClientConnection>()?.Identified(token, user);
        }
        else if (usesCertificates && CommonNameOf(http) is { Length: > 0 } name)
            caller = new(StoreError.None, new(name, node.View.Auth.Revision));
        if (AuditedCall.Of(http) is { } audited)
            (audited.User, audited.IsAuthorized) = (caller.Credentials.User ?? "", false);
        return caller;
    }

    /// <summary>Returns the credentials that were granted the permission, or the reason for the denial.</summary>
    public async ValueTask<AuthResult> AuthorizeAsync(HttpContext http, Credentials caller, RequiredAccess required)
    {
        if (node.View.Auth is { Enabled: false } disabled)
            return new() { Checked = disabled };
        if (required.Kind == AccessKind.Open)
            return new(StoreError.None, caller);
        var result = await CheckAsync(http, caller, required);
        // The permission may have been granted through another member, and not yet be applied here.
        if (
            result.Error != StoreError.None
            && await node.ReadIndexAsync(http.RequestAborted) == StoreError.None
            && !caller.IsNobody
        )
        {
            result = await AuthenticateAsync(http);
            if (result.Error == StoreError.None)
                result = await CheckAsync(http, result.Credentials, required);
        }
        if (result.Error == StoreError.None)
            AuditedCall.Of(http)?.IsAuthorized = true;
        return result;
    }

    async ValueTask<AuthResult> CheckAsync(HttpContext http, Credentials caller, RequiredAccess required)
    {
        var auth = node.View.Auth;
        if (required.WritesLeases && auth.Enabled && auth.OnlyBacksUp(caller.User))
            return new(StoreError.PermissionDenied, caller);
        if (required.Leases.IsEmpty || !auth.Enabled)
        {
            var error = Authorization.Check(auth, caller, required, static _ => null);
            if (error == StoreError.None && required.EveryLease)
                error = await CheckEveryLeaseAsync(http, caller);
            return new(error, caller) { Checked = auth };
        }
        // Only the replica thread knows which keys are attached to a lease.
        return await node.ReadLeasesAsync(leases =>
        {
            var now = leases.View.Auth;
            return new AuthResult(Authorization.Check(now, caller, required, leases.Find), caller) { Checked = now };
        });
    }

    async ValueTask<StoreError> CheckEveryLeaseAsync(HttpContext http, Credentials caller)
    {
        using var view = node.View.Pin();
        foreach (var page in view.Leases.Select(lease => lease.Id).Chunk(LeasesPerCheck))
        {
            var result = await CheckAsync(http, caller, RequiredAccess.ReadLeases(page));
            if (result.Error != StoreError.None)
                return result.Error;
            http.RequestAborted.ThrowIfCancellationRequested();
        }
        return StoreError.None;
    }

    /// <summary>Null behind a JSON gateway, ours or an external one, because the certificate is the
    /// gateway's.</summary>
    static string? CommonNameOf(HttpContext http) =>
        !GatewayPaths.Contains(http.Request.Path.Value!) && !http.Request.Headers.ContainsKey("grpcgateway-accept")
            ? http.Features.Get<ClientCertificateName>()?.CommonName
            : null;
}
