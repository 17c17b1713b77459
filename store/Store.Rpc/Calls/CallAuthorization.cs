using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Calls;

/// <summary>
/// Provides additional permission checks for handlers that access keys other than those listed in the request.
/// </summary>
public static class CallAuthorization
{
    extension(RpcCall call)
    {
        /// <summary>
        /// Stores the caller's credentials on the call if the permission check succeeded. Otherwise, returns the error
        /// from the check.
        /// </summary>
        public StoreError Admit(AuthResult caller)
        {
            if (caller.Error != StoreError.None)
                return caller.Error;
            // The request was translated for another tenant if the user has moved since then.
            if (caller.CheckedView is { } auth && auth.TenantOf(caller.Credentials.User)?.Id != call.Tenant?.Id)
                return StoreError.AuthRevisionOld;
            call.Credentials = caller.Credentials;
            call.Stream?.Authorization?.Grant(caller);
            return StoreError.None;
        }

        public StoreError CheckRead(AuthView auth, IEnumerable<ReadOnlyMemory<byte>> keys)
        {
            if (!auth.Enabled)
                return StoreError.None;
            var reads = keys.Select(key => new KeyAccess(
                false,
                UnsafeByteOperations.UnsafeWrap(key),
                ByteString.Empty
            ));
            return Authorization.Check(auth, call.Credentials, new(AccessKind.Keys) { Keys = [.. reads] }, _ => null);
        }
    }
}

/// <summary>Provides permission checks for handlers that run multiple steps.</summary>
public static class StepAuthorization
{
    extension(AccessControl access)
    {
        /// <summary>Checks that the caller has a permission.</summary>
        /// <exception cref="RpcException">The caller does not have the permission.</exception>
        public async Task RequireAsync(RpcCall call, RequiredAccess required) =>
            call.Admit(await access.AdmitAsync(call.Http, required)).ThrowIfFailed();

        /// <summary>Runs one step of a handler and checks permissions as if the step were a separate request.</summary>
        public async ValueTask<RpcResult> RunAsync(
            RpcCall call,
            RequiredAccess required,
            Func<ValueTask<RpcResult>> step
        )
        {
            var error = call.Admit(await access.AdmitAsync(call.Http, required));
            return error != StoreError.None ? error : access.Recheck(call, required, await step());
        }

        /// <summary>
        /// Discards the result of a read if users or roles have changed since the permission check. Reads need this
        /// second check because they bypass the Raft log. For writes, the state machine checks the permissions again.
        /// </summary>
        public RpcResult Recheck(RpcCall call, RequiredAccess required, RpcResult response)
        {
            if (response.Failed || !required.IsReadOnly || !access.IsOutdated(call.Credentials, call.Tenant))
                return response;
            response.Release();
            var rejection = access.TenantRejection(call.Credentials);
            return rejection != StoreError.None ? rejection : StoreError.AuthRevisionOld;
        }
    }
}
