using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>Sets <see cref="RpcCall.Credentials"/> from the token or the client certificate. A duplex stream is
/// authenticated again for each request that needs a permission, because its token can expire.</summary>
sealed class AuthenticationStage(AccessControl access) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call) =>
        call.Method.Access.AuthenticateLink is not null ? AuthenticateLinkAsync(call)
        : access.SetupRejection(call.Http) is { } rejection ? new(rejection)
        : OnRequestAsync(call);

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        // Requests that were buffered or queued before their connection was aborted still arrive here.
        if (call.Connection is { IsDistrusted: true })
            return new(StoreError.PermissionDenied);
        if (!access.IsAuthDisabled)
            return NeedsCaller(call) ? AuthenticateAsync(call) : default;
        // A connection to a tenant's endpoint can outlive the tenant, after which authentication can be disabled.
        return call.Connection?.PinnedTenant is null ? default : new(StoreError.PermissionDenied);
    }

    static bool NeedsCaller(RpcCall call) =>
        call.Method.IsDuplex
            ? call.Method.RequiredAccessOf(call.Request) is not null
            : call.Request is not null
                && call.Method.Access != AccessRule.Public
                && call.Method.Access.AuthenticateLink is null;

    static async ValueTask<RpcResult> AuthenticateLinkAsync(RpcCall call)
    {
        var error = call.Connection?.PinnedTenant is null
            ? await call.Method.Access.AuthenticateLink!(call)
            : StoreError.PermissionDenied;
        if (error != StoreError.None)
            return error;
        call.Connection?.Activity.AwaitsLogin = false;
        AuditedCall.From(call.Http)?.IsAuthorized = true;
        return default;
    }

    async ValueTask<RpcResult> AuthenticateAsync(RpcCall call)
    {
        var caller = await access.AuthenticateAsync(call.Http);
        call.Credentials = caller.Credentials;
        if (caller.Error == StoreError.None && !caller.Credentials.IsAnonymous)
            call.Connection?.Activity.AwaitsLogin = false;
        return caller.Error == StoreError.None ? default : call.Method.Denial(caller.Error);
    }
}
