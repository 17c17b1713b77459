using Google.Protobuf;
using Grpc.Core;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>Further permission checks, for handlers that access keys which their request does not name.</summary>
public static class CallAuthorization
{
    extension(RpcCall call)
    {
        /// <summary>Adopts the outcome of a permission check, and returns its error.</summary>
        public StoreError Admit(AuthResult caller)
        {
            if (caller.Error != StoreError.None)
                return caller.Error;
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

/// <summary>The permission checks of handlers that run several steps.</summary>
public static class StepAuthorization
{
    extension(AccessControl access)
    {
        /// <exception cref="RpcException">The caller lacks the permission.</exception>
        public async Task RequireAsync(RpcCall call, RequiredAccess required) =>
            call.Admit(await access.AdmitAsync(call.Http, required)).ThrowIfFailed();

        /// <summary>Runs one step of a handler with the same checks as a request of its own.</summary>
        public async ValueTask<RpcResult> RunAsync(
            RpcCall call,
            RequiredAccess required,
            Func<ValueTask<RpcResult>> step
        )
        {
            var error = call.Admit(await access.AdmitAsync(call.Http, required));
            return error != StoreError.None ? error : access.Recheck(call, required, await step());
        }

        /// <summary>Discards data that was read outside the log if users or roles have changed since the check. Writes
        /// need no such rule, because the state machine checks them again.</summary>
        public RpcResult Recheck(RpcCall call, RequiredAccess required, RpcResult response)
        {
            if (response.Failed || !required.OnlyReads || !access.IsOutdated(call.Credentials))
                return response;
            response.Release();
            return StoreError.AuthRevisionOld;
        }
    }
}
