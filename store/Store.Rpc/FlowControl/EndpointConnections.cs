using System.Collections.Concurrent;
using Store.Net.Certificates;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.Rpc.FlowControl;

/// <summary>Closes the connections that a tenant's endpoint no longer serves. This class is thread-safe.</summary>
/// <param name="findHost">Returns a tenant's current identity, or <c>null</c> if the tenant does not exist.</param>
public sealed class EndpointConnections(Func<uint, VirtualHost?> findHost)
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
            _ = Task.Run(() => CloseOutdated(before, now));
    }

    internal void Add(ClientConnection connection)
    {
        if (connection.PinnedTenant is not { } tenant)
            return;
        tenants[connection] = tenant;
        // The client can delay its first request, so the CA may have changed since the handshake.
        CheckTrust(connection, tenant);
    }

    internal void Remove(ClientConnection connection) => tenants.TryRemove(connection, out _);

    void CloseOutdated(TenantDirectory before, TenantDirectory now)
    {
        foreach (var (connection, id) in tenants)
        {
            var previous = before.Find(id);
            var current = now.Find(id);
            if (previous?.Record.Endpoint?.ClientCaPem != current?.Record.Endpoint?.ClientCaPem)
                CheckTrust(connection, id);
            // Until a moved tenant is deleted, a request gets GOAWAY, which sends the client to the new cluster. An
            // idle connection would afterward be denied forever, because clients do not reconnect after a denial.
            if (previous?.State == TenantState.Moved && current?.State is null or TenantState.Deleting)
                connection.RequestClose("the tenant has moved to another cluster");
        }
    }

    void CheckTrust(ClientConnection connection, uint tenant)
    {
        if (findHost(tenant) is { } host)
            connection.AbortUnlessTrustedBy(host);
    }
}
