using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Checks the permission that the method requires. A stream is terminated when its caller loses a permission.
/// </summary>
sealed class AuthorizationStage(AccessControl access, int maxRequestBytes) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (call.Stream is not { } stream || call.Method.Access == AccessRule.Public)
            return default;
        stream.Authorization = access.Streams.Open();
        stream.EndWhen(StoreError.AuthorizationRevoked, stream.Authorization.Revoked);
        return OnRequestAsync(call);
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        // Streams are checked even while authentication is disabled, so that they can be terminated when authentication
        // is enabled later.
        if (
            (access.IsAuthDisabled && call.Stream is null)
            || call.Method.RequiredAccessOf(call.Request) is not { } required
        )
            return default;
        // etcd rejects an oversized proposal before it checks permissions.
        if (call.RequestBytes > maxRequestBytes && call.Method.Has(MethodTraits.Writes) && !required.IsReadOnly)
            return new(call.Method.Denial(StoreError.RequestTooLarge));
        return AuthorizeAsync(call, required);
    }

    public override RpcResult OnResponse(RpcCall call, RpcResult response) =>
        access.IsOutdated(call.Credentials, call.Tenant) && call.Method.RequiredAccessOf(call.Request) is { } required
            ? access.Recheck(call, required, response)
            : response;

    async ValueTask<RpcResult> AuthorizeAsync(RpcCall call, RequiredAccess required)
    {
        var error = call.Admit(await access.AuthorizeAsync(call.Http, call.Credentials, required));
        return error == StoreError.None ? default : call.Method.Denial(error);
    }
}
