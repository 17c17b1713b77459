using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Store.Net.Listeners;

/// <summary>Configures the listening sockets of all ports.</summary>
public static class ListeningSockets
{
    // These values are from <asm-generic/socket.h>, which applies to both x64 and arm64.
    const int SolSocket = 1;
    const int SoReusePort = 15;

    /// <summary>
    /// The TCP keepalive period in seconds, which is the same as in etcd. Keepalives are needed because a watch can be
    /// idle for hours, and network gateways can drop idle connections without notifying either side.
    /// </summary>
    const int KeepAliveSeconds = 30;

    /// <summary>Applies the backlog, keepalive and port reuse settings.</summary>
    /// <param name="reusePort">
    /// Whether several processes may listen on each port (--socket-reuse-port). The kernel then distributes new
    /// connections among those processes. This option lets a new process start listening before the process that it
    /// replaces has exited. If two different members share a port, each receives some of the connections intended for
    /// the other.
    /// </param>
    public static void Apply(SocketTransportOptions options, bool reusePort)
    {
        // The kernel caps the backlog at net.core.somaxconn, which is the value that etcd uses.
        options.Backlog = ushort.MaxValue;
        options.CreateBoundListenSocket = endPoint =>
        {
            if (endPoint is not IPEndPoint address)
                return SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
            var socket = reusePort
                ? BindShared(address)
                : SocketTransportOptions.CreateDefaultBoundListenSocket(address);
            // On Linux, accepted connections inherit these options.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
            return socket;
        };
    }

    static Socket BindShared(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Match Kestrel's default, where [::] also accepts IPv4 connections.
            if (address.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.SetRawSocketOption(SolSocket, SoReusePort, BitConverter.GetBytes(1));
            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
