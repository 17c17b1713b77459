using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Net.Connections;
using Store.Rpc.Wire;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Determines the <see cref="Client"/> of the requests on one connection. Each request has it as a feature.
/// </summary>
public sealed class ClientConnection(ConnectionContext connection, ClientRegistry clients)
{
    /// <summary>An attacker has all addresses of such a network.</summary>
    const int NetworkBytesOfIPv6 = 8;

    readonly Lock gate = new();
    Client? peer;
    KnownToken? known;

    /// <summary>The unstarted requests of this connection, and the client that they are counted for.</summary>
    (Client Client, int Requests) unstarted = (Client.Anonymous, 0);

    public ConnectionActivity Use { get; } = connection.Features.Get<ConnectionSlot>()?.Use ?? new();

    public ConnectionMemory Memory => field ??= new(clients.Memory, () => Last, connection.Abort);

    /// <summary>As far as the connection and its last login tell.</summary>
    public Client Last => known?.User ?? Peer;

    Client Peer => peer ??= clients.GetOrAdd(NameOf(connection));

    /// <summary>Counts requests whose headers were passed to Kestrel.</summary>
    public void AddUnstarted(int requests)
    {
        if (requests == 0)
            return;
        var client = Last;
        lock (gate)
        {
            if (unstarted.Client != client)
                ClearUnstarted();
            unstarted = (client, unstarted.Requests + requests);
            client.AddUnstarted(requests);
        }
    }

    /// <summary>Marks one of those requests as started.</summary>
    public void Begin()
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

    /// <summary>Who makes a request; all whose connection says nothing are one client.</summary>
    public static Client Of(HttpContext http) =>
        http.Features.Get<ClientConnection>()?.Of(http.Request.Headers) ?? Client.Anonymous;

    /// <summary>Counts a request as partial until the result is disposed.</summary>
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
            client.AddPartial(1);
        }

        public void Dispose()
        {
            if (connected is null)
                return;
            connected.Use.Arrive(-1);
            client!.AddPartial(-1);
        }
    }

    /// <summary>The user is known once a request with the same token was let in on this connection: before, a token is
    /// only a claim.</summary>
    public Client Of(IHeaderDictionary headers) =>
        known is { } login && GrpcHeaders.TokenOf(headers) == login.Token ? login.User : Peer;

    public void Identified(string token, string user)
    {
        if (known?.Token != token)
            known = new(token, clients.GetOrAdd("user " + user));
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
