using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Net.Connections;
using Store.Rpc.Wire;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Determines the <see cref="Client"/> for the requests on one connection. It is available as a feature of each
/// request.
/// </summary>
public sealed class ClientConnection(ConnectionContext connection, ClientRegistry clients) : IDisposable
{
    /// <summary>
    /// The prefix length that identifies an IPv6 client, in bytes. An attacker typically controls a whole /64 network.
    /// </summary>
    const int IPv6PrefixBytes = 8;

    readonly Lock gate = new();
    readonly ConnectionSlot? slot = connection.Features.Get<ConnectionSlot>();
    readonly ClientTrust? trust = connection.Features.Get<ClientTrust>();
    readonly long openedAt = clients.Time.GetTimestamp();
    bool isClosing;
    bool isDistrusted;
    Client? peer;
    KnownToken? known;

    /// <summary>The tenant whose connection limit includes this connection.</summary>
    volatile TenantShare? counted;
    bool isClosed;

    /// <summary>
    /// The number of requests on this connection that are still waiting for a thread, and the client to which they are
    /// attributed.
    /// </summary>
    (Client Client, int Requests) unstarted = (Client.Anonymous, 0);

    public ConnectionActivity Activity { get; } = connection.Features.Get<ConnectionSlot>()?.Activity ?? new();

    /// <summary>
    /// The ID of the tenant whose endpoint the client connected to, or <c>null</c>. Only the users of that tenant can
    /// authenticate on the connection.
    /// </summary>
    public uint? PinnedTenant { get; } = connection.Features.Get<VirtualHost>()?.Id;

    /// <summary>
    /// The share of the tenant that last authenticated on this connection. All requests are charged to it, so that a
    /// tenant cannot evade its limits by changing tokens.
    /// </summary>
    public TenantShare? Share { get; private set; } = clients.FindShare(connection.Features);

    /// <summary>Whether <see cref="AbortUnlessTrustedBy"/> has aborted the connection.</summary>
    public bool IsDistrusted => Volatile.Read(ref isDistrusted);

    public ConnectionMemory Memory => field ??= new(clients.Memory, () => CurrentClient, Abort);

    /// <summary>
    /// The client that currently owns this connection. This is the most recently authenticated tenant or user, or the
    /// remote peer if no user has authenticated.
    /// </summary>
    public Client CurrentClient => Share?.Client ?? known?.User ?? Peer;

    Client Peer =>
        peer ??= CertificateName is { Length: > 0 } name
            ? clients.GetOrAdd("certificate " + name, user: name)
            : clients.GetOrAdd(AddressOf(connection), user: null);

    /// <summary>The name is ignored on a tenant's endpoint, because the tenant's CA can issue any name.</summary>
    string? CertificateName =>
        PinnedTenant is null ? connection.Features.Get<ClientCertificateName>()?.CommonName : null;

    /// <summary>Counts requests whose headers have been passed to Kestrel.</summary>
    public void AddUnstarted(int requests)
    {
        if (requests == 0)
            return;
        var client = CurrentClient;
        lock (gate)
        {
            if (unstarted.Client != client)
                ClearUnstarted();
            unstarted = (client, unstarted.Requests + requests);
            client.AddUnstarted(requests);
        }
    }

    /// <summary>Records that a request has started to run and is no longer waiting for a thread.</summary>
    public void MarkStarted()
    {
        lock (gate)
        {
            if (unstarted.Requests == 0)
                return;
            unstarted.Requests--;
            unstarted.Client.AddUnstarted(-1);
        }
    }

    public void ClearUnstarted()
    {
        lock (gate)
        {
            unstarted.Client.AddUnstarted(-unstarted.Requests);
            unstarted.Requests = 0;
        }
    }

    /// <summary>
    /// Returns the client that sent a request. All requests without connection information share one anonymous client.
    /// </summary>
    public static Client GetClient(HttpContext http) =>
        http.Features.Get<ClientConnection>()?.GetClient(http.Request.Headers) ?? Client.Anonymous;

    /// <summary>Counts a request as partially received until the returned object is disposed.</summary>
    public static PartialRequest BeginPartialRequest(HttpContext http) =>
        http.Features.Get<ClientConnection>() is { } connected ? new(connected) : default;

    public readonly struct PartialRequest : IDisposable
    {
        readonly ClientConnection? connected;
        readonly Client? client;

        public PartialRequest(ClientConnection connected)
        {
            this.connected = connected;
            client = connected.CurrentClient;
            connected.Activity.AddPartialRequests(1);
            client.AddPartial(1);
        }

        public void Dispose()
        {
            if (connected is null)
                return;
            connected.Activity.AddPartialRequests(-1);
            client!.AddPartial(-1);
        }
    }

    /// <summary>
    /// Returns the client for a request's headers. A token identifies a user only after a request with the same token
    /// has been authenticated on this connection. Until then, the token is unverified.
    /// </summary>
    public Client GetClient(IHeaderDictionary headers) =>
        Share?.Client ?? (known is { } login && GrpcHeaders.TokenOf(headers) == login.Token ? login.User : Peer);

    /// <summary>Returns the share of a tenant if the connection already counts toward its limit.</summary>
    public TenantShare? ShareIfJoined(uint tenant) => counted is { } share && share.Id == tenant ? share : null;

    /// <summary>
    /// Assigns the connection to a tenant. If the tenant has too many connections, returns <c>false</c> and closes the
    /// connection after its running requests.
    /// </summary>
    public bool TryJoin(TenantShare share, long maxConnections)
    {
        slot?.AssignTo(share);
        lock (gate)
        {
            if (counted == share || isClosed)
                return true;
            counted?.RemoveConnection();
            Share = share;
            counted = share.TryAddConnection(maxConnections) ? share : null;
            if (counted is not null)
                return true;
        }
        RequestClose("the tenant has too many connections");
        return false;
    }

    /// <summary>
    /// Closes the connection after its running requests and the <see cref="ReconnectBackoff"/>. The client sends new
    /// requests on another.
    /// </summary>
    public void RequestClose(string reason)
    {
        if (Interlocked.Exchange(ref isClosing, true))
            return;
        LogClose(reason);
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
            _ = CloseAfterAsync(lifetime, clients.Reconnects.NextDelay(openedAt));
    }

    async Task CloseAfterAsync(IConnectionLifetimeNotificationFeature lifetime, TimeSpan delay)
    {
        await Task.Delay(delay, clients.Time);
        lifetime.RequestClose();
    }

    /// <summary>
    /// Aborts the connection if its endpoint's current client CAs do not accept it. A graceful close would let the
    /// client keep its streams.
    /// </summary>
    internal void AbortUnlessTrustedBy(VirtualHost host)
    {
        if (trust?.IsAcceptedBy(host.Material?.TrustedCAs) == false && !Interlocked.Exchange(ref isDistrusted, true))
            Abort(new ConnectionAbortedException("the tenant's client CA has changed"));
    }

    /// <inheritdoc cref="ConnectionSlot.LogClose"/>
    public void LogClose(string reason) => slot?.LogClose(reason);

    void Abort(ConnectionAbortedException reason)
    {
        LogClose(reason.Message);
        connection.Abort(reason);
    }

    /// <summary>Removes the connection from its tenant.</summary>
    public void Leave()
    {
        lock (gate)
        {
            counted?.RemoveConnection();
            Share = null;
            counted = null;
        }
    }

    /// <summary>Stops counting the connection. Calls that outlive it remain charged to its tenant.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            counted?.RemoveConnection();
            isClosed = true;
            counted = null;
        }
    }

    public void SetAuthenticatedUser(string token, string user)
    {
        if (known?.Token != token)
            known = new(token, clients.GetOrAdd("user " + user, user));
    }

    internal static string AddressOf(ConnectionContext connection)
    {
        if (connection.RemoteEndPoint is not IPEndPoint { Address: var address })
            return "local";
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        return address.AddressFamily == AddressFamily.InterNetworkV6
            ? "network " + Convert.ToHexString(address.GetAddressBytes().AsSpan(0, IPv6PrefixBytes))
            : "address " + address;
    }

    sealed record KnownToken(string Token, Client User);
}
