using System.Net;
using System.Net.Sockets;

namespace Store.Tls;

/// <summary>Opens the connection for a ConnectCallback of <see cref="SocketsHttpHandler"/>.</summary>
public static class SocketDialer
{
    /// <summary>Connects to an endpoint.</summary>
    /// <param name="remote">An IP address, a host name or a Unix socket.</param>
    /// <param name="source">
    /// The local address of a TCP connection, or <c>null</c> to let the operating system choose.
    /// </param>
    public static ValueTask<Stream> ConnectAsync(EndPoint remote, IPAddress? source, CancellationToken token) =>
        remote is UnixDomainSocketEndPoint
            ? OpenAsync(new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified), socket =>
                socket.ConnectAsync(remote, token)
            )
            : OpenAsync(CreateTcp(source), socket =>
            {
                if (source is not null)
                    socket.Bind(new IPEndPoint(source, 0));
                return socket.ConnectAsync(remote, token);
            });

    /// <summary>Connects to the first reachable address, trying the addresses in order.</summary>
    public static ValueTask<Stream> ConnectAsync(IPAddress[] addresses, int port, CancellationToken token) =>
        OpenAsync(CreateTcp(source: null), socket => socket.ConnectAsync(addresses, port, token));

    static Socket CreateTcp(IPAddress? source) =>
        source is null
            ? new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new(source.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    static async ValueTask<Stream> OpenAsync(Socket socket, Func<Socket, ValueTask> connect)
    {
        try
        {
            await connect(socket);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
