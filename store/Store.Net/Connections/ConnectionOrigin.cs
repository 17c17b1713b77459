using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Store.Net.Connections;

/// <summary>A connection feature with what is known about the other end before it sends a request.</summary>
public sealed class ConnectionOrigin
{
    readonly Lazy<uint?> user;

    /// <param name="isVerified">Whether the listener requires client certificates.</param>
    public ConnectionOrigin(ConnectionContext connection, bool isVerified)
    {
        IsVerified = isVerified;
        var (client, server) = (Unmapped(connection.RemoteEndPoint), Unmapped(connection.LocalEndPoint));
        if (client is null || server is null)
        {
            var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
            IsLocal = true;
            user = new(() => socket is null ? null : CredentialsOf(socket)?.User);
            return;
        }
        IsLocal = IPAddress.IsLoopback(client.Address) || client.Address.Equals(server.Address);
        user = new(() => IsLocal ? TcpTable.FindOwner(client, server) : null);
    }

    /// <summary>Whether the other end has passed the listener's check of client certificates.</summary>
    public bool IsVerified { get; }

    /// <summary>Whether the other end is a process on this host, or in this pod.</summary>
    public bool IsLocal { get; }

    /// <summary>The user ID of a local process, which the kernel reports. The first access is slow.</summary>
    public uint? User => user.Value;

    /// <summary>Returns the other end of a Unix socket (SO_PEERCRED), or <c>null</c> if the socket is closed.</summary>
    internal static (int Process, uint User)? CredentialsOf(Socket socket)
    {
        const int SocketLevel = 1,
            PeerCredentials = 17;
        Span<byte> credentials = stackalloc byte[12];
        try
        {
            socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
            return (BitConverter.ToInt32(credentials), BitConverter.ToUInt32(credentials[4..]));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    static IPEndPoint? Unmapped(EndPoint? endPoint) =>
        endPoint is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new(mapped.Address.MapToIPv4(), mapped.Port)
            : endPoint as IPEndPoint;
}
