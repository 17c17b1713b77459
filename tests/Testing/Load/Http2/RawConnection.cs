using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Testing.Load;

/// <summary>A TCP connection that can send arbitrary bytes and arbitrary HTTP/2 frames (RFC 9113 §4).</summary>
public sealed class RawConnection : IDisposable
{
    public const byte Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        GoAway = 7,
        Continuation = 9;
    public const byte EndStream = 1,
        EndHeaders = 4;

    readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <param name="from">The local address to bind, or <c>null</c> to let the system choose.</param>
    public static async Task<RawConnection> OpenAsync(
        int port,
        CancellationToken cancellationToken,
        IPAddress? from = null
    )
    {
        var connection = new RawConnection();
        if (from is not null)
            connection.socket.Bind(new IPEndPoint(from, 0));
        await connection.socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
        return connection;
    }

    /// <summary>Opens a connection and sends the HTTP/2 preface and an empty SETTINGS frame.</summary>
    public static async Task<RawConnection> OpenHttp2Async(
        int port,
        CancellationToken cancellationToken,
        IPAddress? from = null
    )
    {
        var connection = await OpenAsync(port, cancellationToken, from);
        await connection.TrySendAsync((byte[])[.. Preface, .. Frame(Settings, 0, 0, [])], cancellationToken);
        return connection;
    }

    public static byte[] Frame(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[9 + payload.Length];
        BinaryPrimitives.WriteUInt32BigEndian(frame, (uint)payload.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsSpan(9));
        return frame;
    }

    /// <summary>
    /// Returns the header block of a gRPC call, encoded as literals without indexing (RFC 7541 §6.2.2).
    /// </summary>
    public static byte[] CallHeaders(string path, string contentType = "application/grpc") =>
        [
            .. Header(":method", "POST"),
            .. Header(":scheme", "http"),
            .. Header(":path", path),
            .. Header(":authority", "127.0.0.1"),
            .. Header("content-type", contentType),
            .. Header("te", "trailers"),
        ];

    /// <summary>Encodes a literal header. The name and the value can each be up to 126 bytes long.</summary>
    public static byte[] Header(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    /// <summary>Sends the bytes. Returns <c>false</c> if the server has closed the connection.</summary>
    public async Task<bool> TrySendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        try
        {
            while (bytes.Length > 0)
                bytes = bytes[await socket.SendAsync(bytes, cancellationToken)..];
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Shuts down the sending side of the connection.</summary>
    public void Finish()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The server has already closed the connection.
        }
    }

    /// <summary>
    /// Discards incoming data until the server closes the connection, and returns the number of bytes received.
    /// </summary>
    public async Task<long> ReadToEndAsync(CancellationToken cancellationToken)
    {
        var buffer = new byte[16 << 10];
        long total = 0;
        try
        {
            while (await socket.ReceiveAsync(buffer, cancellationToken) is > 0 and var count)
                total += count;
        }
        catch (SocketException)
        {
            // A reset also counts as a close.
        }

        return total;
    }

    public void Dispose() => socket.Dispose();
}
