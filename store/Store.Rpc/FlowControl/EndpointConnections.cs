using System.Collections.Concurrent;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Closes the connections to a tenant's endpoint when the tenant is deleted after it has moved to another cluster. This
/// class is thread-safe.
/// </summary>
/// <remarks>
/// Until then, a request is rejected with GOAWAY, which sends the client to the new cluster. A connection that stayed
/// idle would afterward be denied forever, because gRPC clients do not reconnect after an authentication error.
/// </remarks>
public sealed class EndpointConnections
{
    readonly ConcurrentDictionary<ClientConnection, uint> tenants = new();
    TenantDirectory? published;

    /// <summary>Must be called for each published view, in order.</summary>
    public void OnPublished(StateView view)
    {
        var before = published;
        var now = view.Auth.Tenants;
        published = now;
        if (before is not null && !ReferenceEquals(before, now) && !tenants.IsEmpty)
            _ = Task.Run(() => CloseDeleted(before, now));
    }

    internal void Add(ClientConnection connection)
    {
        if (connection.PinnedTenant is { } tenant)
            tenants[connection] = tenant;
    }

    internal void Remove(ClientConnection connection) => tenants.TryRemove(connection, out _);

    void CloseDeleted(TenantDirectory before, TenantDirectory now)
    {
        foreach (var (connection, id) in tenants)
            if (before.Find(id)?.State == TenantState.Moved && now.Find(id)?.State is null or TenantState.Deleting)
                connection.RequestClose("the tenant has moved to another cluster");
    }
}
