using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Store.Net.Http2;
using Store.Net.Listeners;

namespace Store.Rpc.FlowControl;

/// <summary>Maps names to <see cref="Client"/> objects, so that all connections of a client share its limits.</summary>
public sealed class ClientRegistry(Scheduler scheduler, ClientMemory memory, TimeProvider time)
{
    /// <summary>
    /// The number of clients above which idle clients are evicted. Eviction discards the client's usage history in the
    /// limiters.
    /// </summary>
    const int EvictionThreshold = 4096;
    static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);
    static readonly TimeSpan EvictionPeriod = TimeSpan.FromSeconds(1);

    readonly ConcurrentDictionary<string, Client> clients = new(StringComparer.Ordinal);
    long evictedAt;

    public ClientMemory Memory => memory;

    public EndpointConnections Endpoints { get; init; } = new(findHost: static _ => null);

    internal TimeProvider Time => time;

    internal ReconnectBackoff Reconnects { get; } = new(time);

    /// <summary>Returns the share of the tenant that a new connection belongs to, given its features.</summary>
    public Func<IFeatureCollection, TenantShare?> FindShare { get; init; } = static _ => null;

    /// <summary>Returns whether a new connection must authenticate to be safe from eviction.</summary>
    public Func<bool> RequiresLogin { get; init; } = static () => false;

    public Client GetOrAdd(string name, string? user)
    {
        EvictIfDue();
        var client = clients.GetOrAdd(name, static (name, user) => new(name) { User = user }, user);
        client.LastSeenTimestamp = time.GetTimestamp();
        return client;
    }

    /// <summary>Adds the connection middleware that must see the input before TLS does.</summary>
    public void UsePacing(ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                connection.Transport = new PacedReader(connection.Transport, scheduler.Input, () =>
                    OwnerOf(connection)
                );
                connection.Features.Set<HandshakeTurn>(async () =>
                    await scheduler.Handshakes.AcquireAsync(OwnerOf(connection), cost: 1, connection.ConnectionClosed)
                );
                return next(connection);
            }
        );

    /// <summary>
    /// Adds connection middleware that attaches a <see cref="ClientConnection"/> to each connection and its requests.
    /// </summary>
    public void Use(ListenOptions listen) =>
        listen.Use(next =>
            async connection =>
            {
                using var client = new ClientConnection(connection, this);
                using var account = client.Memory;
                connection.Features.Set<IMemoryPoolFeature>(account);
                connection.Features.Set(client);
                client.Activity.AwaitsLogin = RequiresLogin();
                if (LingeringClose.UsesHttp2(listen, connection))
                    connection.Transport = new BackpressureTransport(
                        connection.Transport,
                        client,
                        scheduler.Seats,
                        connection.ConnectionClosed
                    );
                account.EnterConnectionContext();
                Endpoints.Add(client);
                try
                {
                    await next(connection);
                }
                finally
                {
                    Endpoints.Remove(client);
                }
            }
        );

    Client OwnerOf(ConnectionContext connection) =>
        connection.Features.Get<ClientConnection>()?.CurrentClient
        ?? GetOrAdd(ClientConnection.AddressOf(connection), user: null);

    /// <summary>
    /// Evicts idle clients if a scan is due. Scans run at most once per period, so that a burst of new clients does not
    /// trigger one scan per client.
    /// </summary>
    void EvictIfDue()
    {
        var last = Volatile.Read(ref evictedAt);
        if (
            time.GetElapsedTime(last) < EvictionPeriod
            || Interlocked.CompareExchange(ref evictedAt, time.GetTimestamp(), last) != last
            || clients.Count <= EvictionThreshold
        )
            return;
        foreach (var (name, client) in clients)
            if (time.GetElapsedTime(client.LastSeenTimestamp) > IdleTimeout)
                clients.TryRemove(name, out _);
    }
}
