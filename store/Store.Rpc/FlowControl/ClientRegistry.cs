using System.Collections.Concurrent;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Store.Rpc.FlowControl;

/// <summary>Maps names to <see cref="Client"/> objects, so that all connections of a client share its limits.</summary>
public sealed class ClientRegistry(FairLimiter requests, ClientMemory memory, TimeProvider time)
{
    /// <summary>Above this number, idle clients are evicted, and lose their history in the limiters.</summary>
    const int CountMax = 4096;
    static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);
    static readonly TimeSpan EvictionPeriod = TimeSpan.FromSeconds(1);

    readonly ConcurrentDictionary<string, Client> all = new(StringComparer.Ordinal);
    long evictedAt;

    public ClientMemory Memory => memory;

    public Client GetOrAdd(string name)
    {
        EvictIfDue();
        var client = all.GetOrAdd(name, static name => new(name));
        client.SeenAt = time.GetTimestamp();
        return client;
    }

    /// <summary>Connection middleware: from here on the connection's requests have a
    /// <see cref="ClientConnection"/>.</summary>
    public void Use(ListenOptions listen) =>
        listen.Use(next =>
            async connection =>
            {
                var client = new ClientConnection(connection, this);
                using var account = client.Memory;
                connection.Features.Set<IMemoryPoolFeature>(account);
                connection.Features.Set(client);
                if (UsesHttp2(listen, connection))
                    connection.Transport = new BackpressureTransport(connection.Transport, client, requests);
                await next(connection);
            }
        );

    /// <summary>On a plaintext port, the connection preface has selected the protocol already.</summary>
    static bool UsesHttp2(ListenOptions listen, ConnectionContext connection) =>
        connection.Features.Get<ISslStreamFeature>()?.SslStream is { } ssl
            ? ssl.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
            : listen.Protocols == HttpProtocols.Http2;

    /// <summary>At most once per period: a burst of new clients must not scan the others for each of them.</summary>
    void EvictIfDue()
    {
        var last = Volatile.Read(ref evictedAt);
        if (
            time.GetElapsedTime(last) < EvictionPeriod
            || Interlocked.CompareExchange(ref evictedAt, time.GetTimestamp(), last) != last
            || all.Count <= CountMax
        )
            return;
        foreach (var (name, client) in all)
            if (time.GetElapsedTime(client.SeenAt) > IdleTimeout)
                all.TryRemove(name, out _);
    }
}
