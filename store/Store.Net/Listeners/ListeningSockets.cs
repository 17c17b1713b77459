using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Store.Net.Listeners;

/// <summary>The sockets behind all ports.</summary>
public static class ListeningSockets
{
    // <asm-generic/socket.h>, which x64 and arm64 follow.
    const int SolSocket = 1;
    const int SoReusePort = 15;

    /// <summary>As in etcd. A watch may be silent for hours. A gateway on its way that forgets such a connection tells
    /// neither end.</summary>
    const int KeepAliveSeconds = 30;

    /// <param name="shared">
    /// Several processes listen on each port (--socket-reuse-port): the kernel deals new connections out among them.
    /// For a process that takes over from another before that has ended; two members that stay on one port each get a
    /// part of the other's clients.
    /// </param>
    public static void Apply(SocketTransportOptions options, bool shared)
    {
        // The kernel lowers it to net.core.somaxconn, which is what etcd gets.
        options.Backlog = ushort.MaxValue;
        options.CreateBoundListenSocket = endPoint =>
        {
            if (endPoint is not IPEndPoint address)
                return SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
            var socket = shared ? BindShared(address) : SocketTransportOptions.CreateDefaultBoundListenSocket(address);
            // Linux passes them on to every connection.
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
            // As Kestrel has it by default: [::] is for IPv4, too.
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
