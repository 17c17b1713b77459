using Store.Node.Replication;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Determines the caller's tenant, and translates requests and responses between its keyspace and the stored keys.
/// Authorization and the handlers only see stored keys.
/// </summary>
sealed class TenantStage(INode node, TenantShares shares) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call) => OnRequestAsync(call);

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        if (call.Credentials.IsAnonymous)
            return default;
        var auth = node.View.Auth;
        return auth.Users.GetValueOrDefault(call.Credentials.User!) is null or { Roles: [] }
            ? EnterAfterCatchingUpAsync(call)
            : new(Enter(call, auth));
    }

    public override RpcResult OnResponse(RpcCall call, RpcResult response)
    {
        call.Keyspace.TranslateResponse(response.Message);
        return response;
    }

    /// <summary>The user may have just been added to a tenant through another member.</summary>
    async ValueTask<RpcResult> EnterAfterCatchingUpAsync(RpcCall call)
    {
        await node.ReadIndexAsync(call.Aborted);
        return Enter(call, node.View.Auth);
    }

    RpcResult Enter(RpcCall call, AuthView auth)
    {
        (call.Tenant, call.Keyspace) = (auth.TenantOf(call.Credentials.User), auth.KeyspaceOf(call.Credentials.User));
        call.Stream?.Keyspace = call.Keyspace;
        call.Audit?.Tenant = call.Tenant;
        if (call.Keyspace != Keyspace.Whole)
            call.Keyspace.TranslateRequest(call.Request);
        return call.Connection is { } connection ? Join(call, connection, auth.Tenants) : default(RpcResult);
    }

    /// <summary>Charges the connection to the caller's tenant.</summary>
    StoreError Join(RpcCall call, ClientConnection connection, TenantDirectory tenants)
    {
        // The user may have left the tenant since it was authenticated.
        if (connection.PinnedTenant is { } pinned && pinned != call.Tenant?.Id)
            return StoreError.PermissionDenied;
        if (call.Tenant is not { } tenant)
        {
            call.Share = null;
            if (connection.Share is not null)
                connection.Leave();
            return StoreError.None;
        }
        if ((call.Share = connection.ShareIfJoined(tenant.Id)) is not null)
            return StoreError.None;
        call.Share = shares.GetOrAdd(tenant.Id, tenants);
        return connection.TryJoin(call.Share, tenants.LimitsOf(tenant).MaxConnections)
            ? StoreError.None
            : StoreError.TenantConnectionLimit;
    }
}
