using System.Net;
using System.Net.Sockets;

namespace Testing;

/// <summary>
/// Allocates unused loopback ports below the ephemeral range. Ephemeral ports are avoided, because an outgoing
/// connection could occupy one before the server binds it or while a member restarts.
/// </summary>
/// <remarks>
/// Concurrent test processes must not choose the same port. Each claims blocks of ports by binding abstract Unix
/// sockets, which the kernel releases when the process exits.
/// </remarks>
public static class Ports
{
    const int First = 10_000;
    const int End = 32_700;
    const int BlockSize = 50;

    static readonly Lock Gate = new();
    static readonly List<Socket> Claims = [];
    static int next = First;

    public static int Allocate()
    {
        lock (Gate)
        {
            for (; next < End; next++)
            {
                if (next % BlockSize == 0 && !TryClaimBlock(next))
                    next += BlockSize - 1;
                else if (IsFree(next))
                    return next++;
            }
        }
        throw new InvalidOperationException($"No port from {First} to {End} is free.");
    }

    static bool TryClaimBlock(int first)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (TryBind(socket, new UnixDomainSocketEndPoint($"\0storecluster-test-ports-{first}")))
        {
            Claims.Add(socket);
            return true;
        }
        socket.Dispose();
        return false;
    }

    static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(socket, new IPEndPoint(IPAddress.Loopback, port));
    }

    static bool TryBind(Socket socket, EndPoint address)
    {
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Returns whether a process accepts connections on a port of the loopback interface.</summary>
    public static async Task<bool> IsListeningAsync(int port, CancellationToken cancellationToken)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
