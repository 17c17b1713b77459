using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Store.Server;

/// <summary>
/// The identity that all limits apply to: the authenticated user, else the name in a verified certificate, else the IP
/// address.
/// </summary>
sealed class Client(string name)
{
    public static readonly Client Anonymous = new("nobody");

    readonly ConcurrentDictionary<FairLimiter, FairShare> shares = new(concurrencyLevel: 1, capacity: 3);
    int taken;
    int arriving;
    long heldBytes;

    /// <summary>"user alice", "certificate api", "address 10.0.0.7".</summary>
    public string Name => name;

    /// <summary>Requests that were taken from connections and have not begun: under load each waits for a thread
    /// first.</summary>
    public int Taken => Volatile.Read(ref taken);

    /// <summary>Requests that have begun, and whose message is not there.</summary>
    public int Arriving => Volatile.Read(ref arriving);

    /// <summary>What <see cref="ClientMemory"/> counts for all of its connections.</summary>
    public long HeldBytes
    {
        get => Volatile.Read(ref heldBytes);
        set => Volatile.Write(ref heldBytes, value);
    }

    /// <summary>When the client was last looked up.</summary>
    public long SeenAt { get; set; }

    public FairShare ShareOf(FairLimiter limiter) => shares.GetOrAdd(limiter, static _ => new());

    public void Take(int requests) => Interlocked.Add(ref taken, requests);

    public void Arrive(int requests) => Interlocked.Add(ref arriving, requests);
}

/// <summary>Maps names to <see cref="Client"/> objects, so that all connections of a client share its limits.</summary>
sealed class ClientRegistry(FairLimiter requests, ClientMemory memory, TimeProvider time)
{
    /// <summary>Beyond so many, those are forgotten that have not come for a while: what they had had no longer
    /// counts.</summary>
    const int KeptMax = 4096;
    static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(1);
    static readonly TimeSpan ForgetPeriod = TimeSpan.FromSeconds(1);

    readonly ConcurrentDictionary<string, Client> all = new(StringComparer.Ordinal);
    long forgottenAt;

    public ClientMemory Memory => memory;

    public Client Named(string name)
    {
        ForgetIfDue();
        var client = all.GetOrAdd(name, static name => new(name));
        client.SeenAt = time.GetTimestamp();
        return client;
    }

    /// <summary>Connection middleware: from here on the connection's requests have a
    /// <see cref="ClientConnection"/>.</summary>
    public void Know(ListenOptions listen) =>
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
    void ForgetIfDue()
    {
        var last = Volatile.Read(ref forgottenAt);
        if (
            time.GetElapsedTime(last) < ForgetPeriod
            || Interlocked.CompareExchange(ref forgottenAt, time.GetTimestamp(), last) != last
            || all.Count <= KeptMax
        )
            return;
        foreach (var (name, client) in all)
            if (time.GetElapsedTime(client.SeenAt) > KeptFor)
                all.TryRemove(name, out _);
    }
}

/// <summary>
/// Determines the <see cref="Client"/> of the requests on one connection. Each request has it as a feature.
/// </summary>
sealed class ClientConnection(ConnectionContext connection, ClientRegistry clients)
{
    /// <summary>An attacker has all addresses of such a network.</summary>
    const int NetworkBytesOfIPv6 = 8;

    readonly Lock gate = new();
    Client? peer;
    KnownToken? known;

    /// <summary>Taken from this connection, not begun, and counted there.</summary>
    (Client Client, int Requests) taken = (Client.Anonymous, 0);

    public ConnectionActivity Use { get; } = connection.Features.Get<ConnectionSlot>()?.Use ?? new();

    public ConnectionMemory Memory => field ??= new(clients.Memory, () => Last, connection.Abort);

    /// <summary>As far as the connection and its last login tell.</summary>
    public Client Last => known?.User ?? Peer;

    Client Peer => peer ??= clients.Named(NameOf(connection));

    /// <summary>So many more requests will begin.</summary>
    public void Take(int requests)
    {
        if (requests == 0)
            return;
        var client = Last;
        lock (gate)
        {
            if (taken.Client != client)
                ForgetTaken();
            taken = (client, taken.Requests + requests);
            client.Take(requests);
        }
    }

    /// <summary>One of them begins.</summary>
    public void Begin()
    {
        lock (gate)
        {
            if (taken.Requests == 0)
                return;
            taken.Requests--;
            taken.Client.Take(-1);
        }
    }

    public void ForgetTaken()
    {
        lock (gate)
        {
            taken.Client.Take(-taken.Requests);
            taken.Requests = 0;
        }
    }

    /// <summary>Who makes a request; all whose connection says nothing are one client.</summary>
    public static Client Of(HttpContext http) =>
        http.Features.Get<ClientConnection>()?.Of(http.Request.Headers) ?? Client.Anonymous;

    /// <summary>One more, until the answer is disposed of.</summary>
    public static PartialRequest BeginPartialRequest(HttpContext http) =>
        http.Features.Get<ClientConnection>() is { } connected ? new(connected) : default;

    public readonly struct PartialRequest : IDisposable
    {
        readonly ClientConnection? connected;
        readonly Client? client;

        public PartialRequest(ClientConnection connected)
        {
            (this.connected, client) = (connected, connected.Last);
            connected.Use.Arrive(1);
            client.Arrive(1);
        }

        public void Dispose()
        {
            if (connected is null)
                return;
            connected.Use.Arrive(-1);
            client!.Arrive(-1);
        }
    }

    /// <summary>The user is known once a request with the same token was let in on this connection: before, a token is
    /// only a claim.</summary>
    public Client Of(IHeaderDictionary headers) =>
        known is { } login && GrpcHeaders.TokenOf(headers) == login.Token ? login.User : Peer;

    public void Identified(string token, string user)
    {
        if (known?.Token != token)
            known = new(token, clients.Named("user " + user));
    }

    static string NameOf(ConnectionContext connection)
    {
        if (connection.Features.Get<ClientCertificateName>() is { CommonName: { Length: > 0 } name })
            return "certificate " + name;
        if (connection.RemoteEndPoint is not IPEndPoint { Address: var address })
            return "local";
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        return address.AddressFamily == AddressFamily.InterNetworkV6
            ? "network " + Convert.ToHexString(address.GetAddressBytes().AsSpan(0, NetworkBytesOfIPv6))
            : "address " + address;
    }

    sealed record KnownToken(string Token, Client User);
}
