using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Node.Loop;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.Rpc.Security;

/// <summary>Authenticates callers by token or client certificate and checks their permissions.</summary>
/// <param name="usesCertificates">
/// Whether a client without a token is authenticated by the common name in its verified certificate. On a
/// tenant's endpoint, it always is.
/// </param>
/// <param name="requirement">The <c>--require-auth</c> policy, or <c>null</c> if the flag is not set.</param>
public sealed class AccessControl(INode node, ITokens tokens, bool usesCertificates, AuthRequirement? requirement)
{
    /// <summary>
    /// The maximum number of leases to check in one query to the replica thread. All writes are blocked during a query.
    /// </summary>
    const int LeasesPerCheck = 1_000;

    public StreamAuthorizations Streams { get; } = StreamAuthorizations.Create(node);

    /// <summary>The additional restriction of a copy, or <c>null</c> if the member is not one.</summary>
    public CopyGate? Gate { get; init; }

    public bool IsAuthDisabled => !node.View.Auth.Enabled;

    /// <inheritdoc cref="TenantDirectory.IsInUse"/>
    public bool HasTenants => node.View.Auth.Tenants.IsInUse;

    /// <summary>
    /// Returns the error status if <c>--require-auth</c> rejects the request because authentication has not been
    /// enabled yet. Returns <c>null</c> if the request is allowed.
    /// </summary>
    public Status? SetupRejection(HttpContext http) =>
        requirement is not null && IsAuthDisabled ? requirement.Rejection(http) : null;

    /// <summary>
    /// Returns whether the client certificate would identify the user if this request were a gRPC call.
    /// </summary>
    public bool IsIdentifiedByCertificate(HttpContext http) =>
        (usesCertificates || http.Features.Get<VirtualHost>() is not null)
        && !IsAuthDisabled
        && http.Features.Get<ClientCertificateName>() is { CommonName.Length: > 0 };

    /// <summary>Returns whether users or roles have changed since the caller was authenticated.</summary>
    /// <param name="tenant">The tenant that the caller belonged to at that time.</param>
    public bool IsOutdated(Credentials caller, Tenant? tenant) =>
        !caller.IsAnonymous
        && node.View.Auth is var auth
        && caller.Revision < auth.Revision
        && (auth.IsOutdated(caller) || auth.TenantOf(caller.User)?.Id != tenant?.Id);

    public StoreError TenantRejection(Credentials caller) =>
        KeyspaceState.RejectionOf(node.View.Auth.TenantOf(caller.User));

    /// <summary>Authenticates the caller and checks the required permission.</summary>
    public async ValueTask<AuthResult> AdmitAsync(HttpContext http, RequiredAccess required)
    {
        var caller = IsAuthDisabled ? AuthResult.Anonymous : await AuthenticateAsync(http);
        return caller.Error != StoreError.None ? caller : await AuthorizeAsync(http, caller.Credentials, required);
    }

    /// <summary>
    /// Authenticates the caller. An invalid token is an error, and a caller without a token or certificate is
    /// anonymous. On a tenant's endpoint, every user outside that tenant is denied.
    /// </summary>
    public async ValueTask<AuthResult> AuthenticateAsync(HttpContext http)
    {
        var caller = AuthResult.Anonymous;
        var connection = http.Features.Get<ClientConnection>();
        var token = GrpcHeaders.TokenOf(http.Request.Headers);
        var pinned = connection?.PinnedTenant;
        // A login needs a quorum, and so does a token from before a restart. The operator must still be able to
        // compare the members when it repairs a quorum loss.
        if (!node.HasLeader && requirement?.IsPresented(http) == true)
            (caller, token) = (new(StoreError.None, new(AuthView.Root, node.View.Auth.Revision)), null);
        else if (token is not null)
            caller = await tokens.IdentifyAsync(token, http.RequestAborted);
        else if ((usesCertificates || pinned is not null) && CommonNameOf(http) is { Length: > 0 } name)
            caller = new(StoreError.None, new(name, node.View.Auth.Revision));
        if (caller is { Error: StoreError.None, Credentials.User: { } user })
        {
            if (pinned is not null && node.View.Auth.TenantOf(user)?.Id != pinned)
                caller = await RecheckPinnedAsync(http, caller, pinned.Value);
            else if (token is not null)
                connection?.SetAuthenticatedUser(token, user);
        }
        if (AuditedCall.From(http) is { } audited)
        {
            audited.User = caller.Credentials.User ?? "";
            audited.IsAuthorized = false;
        }
        return caller;
    }

    /// <summary>
    /// Checks a permission. Returns the caller's credentials on success, or the reason for the denial.
    /// </summary>
    public async ValueTask<AuthResult> AuthorizeAsync(HttpContext http, Credentials caller, RequiredAccess required)
    {
        if (node.View.Auth is { Enabled: false } disabled)
            return new() { CheckedView = disabled };
        if (required.Kind == AccessKind.Open)
            return new(StoreError.None, caller);
        var result = await CheckAsync(http, caller, required);
        // Retry a failed check after catching up with the leader. The permission may have been granted through another
        // member, and this member may not have applied that change yet.
        if (
            result.Error != StoreError.None
            && await node.ReadIndexAsync(http.RequestAborted) == StoreError.None
            && !caller.IsAnonymous
        )
        {
            result = await AuthenticateAsync(http);
            if (result.Error == StoreError.None)
                result = await CheckAsync(http, result.Credentials, required);
        }
        if (result.Error == StoreError.None)
            AuditedCall.From(http)?.IsAuthorized = true;
        return result;
    }

    /// <summary>The user may have just been added to the tenant through another member.</summary>
    async Task<AuthResult> RecheckPinnedAsync(HttpContext http, AuthResult caller, uint tenant)
    {
        var error = await node.ReadIndexAsync(http.RequestAborted);
        return node.View.Auth.TenantOf(caller.Credentials.User)?.Id == tenant
            ? caller
            : new(error == StoreError.None ? StoreError.PermissionDenied : error, Credentials.Anonymous);
    }

    async ValueTask<AuthResult> CheckAsync(HttpContext http, Credentials caller, RequiredAccess required)
    {
        var auth = node.View.Auth;
        if (required.WritesLeases && auth.Enabled && auth.IsBackupOnly(caller.User))
            return new(StoreError.PermissionDenied, caller);
        if (required.Leases.IsEmpty || !auth.Enabled)
        {
            var error = Authorization.Check(auth, caller, required, static _ => null);
            if (error == StoreError.None && required.EveryLease)
                error = await CheckEveryLeaseAsync(http, caller);
            return new(error, caller) { CheckedView = auth };
        }
        // Only the replica thread knows which keys are attached to a lease.
        return await node.ReadLeasesAsync(leases =>
        {
            var now = leases.View.Auth;
            return new AuthResult(Authorization.Check(now, caller, required, leases.Find), caller)
            {
                CheckedView = now,
            };
        });
    }

    async ValueTask<StoreError> CheckEveryLeaseAsync(HttpContext http, Credentials caller)
    {
        // A tenant lists only its own leases, and other users list only the leases outside all tenants.
        if (node.View.Auth.TenantOf(caller.User) is not null)
            return StoreError.None;
        using var view = node.View.Pin();
        foreach (
            var page in view.Leases.Where(lease => lease.Tenant == 0).Select(lease => lease.Id).Chunk(LeasesPerCheck)
        )
        {
            var result = await CheckAsync(http, caller, RequiredAccess.ReadLeases(page));
            if (result.Error != StoreError.None)
                return result.Error;
            http.RequestAborted.ThrowIfCancellationRequested();
        }
        return StoreError.None;
    }

    /// <summary>
    /// Returns the common name of the client certificate. Returns <c>null</c> for requests through the built-in or an
    /// external JSON gateway, because the certificate would identify the gateway instead of the user.
    /// </summary>
    static string? CommonNameOf(HttpContext http) =>
        !GatewayPaths.Contains(http.Request.Path.Value!) && !http.Request.Headers.ContainsKey("grpcgateway-accept")
            ? http.Features.Get<ClientCertificateName>()?.CommonName
            : null;
}
