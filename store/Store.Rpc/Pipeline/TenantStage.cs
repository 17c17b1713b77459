using Store.Node.Loop;
using Store.Protocol;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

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
            // A stream is authenticated only when its request arrives.
            return call.Request is not null && SelectedTenant(call) is not null
                ? new(StoreError.TenantNotFound)
                : default;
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
        call.Tenant = auth.TenantOf(call.Credentials.User);
        call.Keyspace = auth.KeyspaceOf(call.Credentials.User);
        call.Audit?.Tenant = call.Tenant;
        if (SelectedTenant(call) is { } name && Select(call, auth, name) is var error and not StoreError.None)
            return error;
        call.Stream?.Keyspace = call.Keyspace;
        if (call.Keyspace != Keyspace.Whole)
            call.Keyspace.TranslateRequest(call.Request);
        if (call.Keyspace.Bounds is { } bounds && WritesOutside(call, bounds))
            return StoreError.PermissionDenied;
        var joined = call.Connection is { } connection ? Join(call, connection, auth.Tenants) : StoreError.None;
        // Authorization would reject the request too, but only after it has contacted the leader.
        var rejection = KeyspaceState.RejectionOf(call.Tenant);
        return rejection == StoreError.TenantSuspended ? rejection : joined;
    }

    /// <summary>Translation narrows ranges, but it cannot narrow the key of a put.</summary>
    static bool WritesOutside(RpcCall call, KeySpan bounds) =>
        call.Method.RequiredAccessOf(call.Request) is { } required
        && required.Keys.Any(access => access.Writes && !bounds.Contains(access.Key.Span));

    static string? SelectedTenant(RpcCall call) => call.Http.Request.Headers[TenantHeader.Name];

    /// <summary>Gives root a tenant's keyspace. The call keeps root's permissions and limits.</summary>
    static StoreError Select(RpcCall call, AuthView auth, string name)
    {
        if (auth.Users.GetValueOrDefault(call.Credentials.User!) is not { IsRoot: true })
            return StoreError.PermissionDenied;
        if (auth.Tenants.Find(Uri.UnescapeDataString(name)) is not { } tenant)
            return StoreError.TenantNotFound;
        call.Keyspace = tenant.KeyspaceForRoot;
        call.Audit?.Tenant = tenant;
        return tenant.IsFenced ? StoreError.TenantUnavailable : StoreError.None;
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
