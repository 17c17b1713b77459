using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testing.Load;

/// <summary>
/// Handles the stream events of a connection, on the thread that calls <see cref="Http2Connection.ReadAvailable"/>.
/// </summary>
public interface IStreamHandler
{
    /// <summary>Handles a chunk of a stream's response body. A gRPC message may be split at any byte.</summary>
    void Received(int tag, ReadOnlySpan<byte> body);

    /// <summary>Handles the end of a stream.</summary>
    /// <param name="reset">Whether the server reset the stream instead of closing it normally.</param>
    void Ended(int tag, bool reset);

    /// <summary>Handles the end of a stream that the server has not processed, so that it is safe to retry.</summary>
    void Refused(int tag) => Ended(tag, reset: true);
}

/// <summary>
/// A minimal HTTP/2 client connection for gRPC calls. It is handwritten so that the load generator spends
/// only microseconds on each request. A full client would use more CPU than the servers under test. Response headers
/// are not decoded, because the body shows whether a call succeeded (see <see cref="LoadLoop"/>). This class is not
/// thread-safe.
/// </summary>
public sealed class Http2Connection : IDisposable
{
    // The receive window size. It is so large that no stream exhausts its window, so only the connection window needs
    // updates.
    const int ReceiveWindow = 1 << 30;
    const int DefaultWindow = 65_535;
    const int MaxFrameBytes = 16_384;
    const int MaxStreamsSetting = 3,
        SettingBytes = 6;
    const int RefusedStreamCode = 7;

    static readonly byte[] Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray();

    readonly IPEndPoint server;
    readonly Socket socket;
    readonly TlsSession? tls;
    readonly RequestHeaders headers;
    readonly IStreamHandler handler;
    readonly Dictionary<int, (int Tag, int ReceivedSinceRefill)> streams = [];
    readonly byte[] incoming = new byte[256 * 1024];
    int incomingCount;
    byte[] outgoing = new byte[64 * 1024];
    int outgoingCount;
    int nextStream = 1;
    long sendWindow = DefaultWindow;
    int receivedSinceRefill;
    uint maxStreams = uint.MaxValue;

    /// <summary>Connects to the server.</summary>
    /// <param name="from">The local address to bind to, or <c>null</c> to let the operating system choose.</param>
    /// <param name="certificates">The cluster's certificates, or <c>null</c> for plaintext.</param>
    public Http2Connection(
        IPEndPoint server,
        string path,
        IStreamHandler handler,
        IPAddress? from = null,
        ClusterCertificates? certificates = null
    )
    {
        (this.server, this.handler) = (server, handler);
        headers = new RequestHeaders(path, server.ToString(), tls: certificates is not null);
        socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (from is not null)
            socket.Bind(new IPEndPoint(from, 0));
        try
        {
            socket.Connect(server);
            tls = certificates is null ? null : new TlsSession(socket, certificates, incoming.Length);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
        socket.Blocking = false;
        Write(Preface);
        Span<byte> settings = stackalloc byte[SettingBytes];
        BinaryPrimitives.WriteUInt16BigEndian(settings, 4); // SETTINGS_INITIAL_WINDOW_SIZE
        BinaryPrimitives.WriteInt32BigEndian(settings[2..], ReceiveWindow);
        WriteFrame(FrameType.Settings, FrameFlags.None, 0, settings);
        WriteWindowUpdate(stream: 0, ReceiveWindow - DefaultWindow);
        Flush();
    }

    public int Handle => (int)socket.Handle;

    /// <summary>Whether buffered bytes are waiting to be written to the socket.</summary>
    public bool HasPendingWrites => outgoingCount > 0;

    /// <summary>Whether the server is shutting down, and only completes the streams that it has accepted.</summary>
    public bool IsDraining { get; private set; }

    /// <summary>
    /// Opens a stream and sends the body, which is a framed gRPC message of less than 64 KiB. Returns <c>false</c> if
    /// the server currently accepts no more bytes or streams.
    /// </summary>
    /// <param name="tag">A value that is passed to the handler with every event of the stream.</param>
    /// <param name="endStream"><c>false</c> to keep the client side of the stream open, as a watch does.</param>
    public bool TryOpen(int tag, ReadOnlySpan<byte> body, bool endStream)
    {
        if (sendWindow < body.Length || streams.Count >= maxStreams || IsDraining)
            return false;
        var stream = nextStream;
        nextStream += 2;
        streams.Add(stream, (tag, 0));
        WriteFrame(
            FrameType.Headers,
            FrameFlags.EndHeaders,
            stream,
            stream == 1 ? headers.FirstBlock : headers.SubsequentBlock
        );
        WriteData(stream, body, endStream);
        return true;
    }

    /// <summary>Sends a small message on every open stream.</summary>
    public void Broadcast(ReadOnlySpan<byte> body)
    {
        foreach (var stream in streams.Keys)
            WriteData(stream, body, endStream: false);
    }

    /// <summary>Writes as many buffered bytes as the socket accepts.</summary>
    public void Flush()
    {
        var sent = 0;
        while (sent < outgoingCount)
        {
            var count = Send(outgoing.AsSpan(sent, outgoingCount - sent), out var error);
            if (error == SocketError.WouldBlock)
                break;
            if (error != SocketError.Success)
                throw new IOException($"Sending to {server} failed: {error}");
            sent += count;
        }
        outgoing.AsSpan(sent, outgoingCount - sent).CopyTo(outgoing);
        outgoingCount -= sent;
    }

    /// <summary>Reads all available data from the socket and dispatches it to the handler.</summary>
    public void ReadAvailable()
    {
        while (true)
        {
            var count = Receive(incoming.AsSpan(incomingCount), out var error);
            if (error == SocketError.WouldBlock)
                return;
            if (error != SocketError.Success || count == 0)
                throw new IOException($"The server {server} closed the connection: {error}");
            incomingCount += count;
            var full = incomingCount == incoming.Length;
            ReadFrames();
            if (!(tls?.HasBufferedBytes ?? full))
                return;
        }
    }

    public void Dispose()
    {
        tls?.Dispose();
        socket.Dispose();
    }

    int Send(ReadOnlySpan<byte> bytes, out SocketError error) =>
        tls is null ? socket.Send(bytes, SocketFlags.None, out error) : tls.Send(bytes, out error);

    int Receive(Span<byte> to, out SocketError error) =>
        tls is null ? socket.Receive(to, SocketFlags.None, out error) : tls.Receive(to, out error);

    void ReadFrames()
    {
        var read = 0;
        while (incomingCount - read >= FrameHeader.Size)
        {
            var frame = FrameHeader.Read(incoming.AsSpan(read));
            if (incomingCount - read < FrameHeader.Size + frame.Length)
                break;
            HandleFrame(frame, incoming.AsSpan(read + FrameHeader.Size, frame.Length));
            read += FrameHeader.Size + frame.Length;
        }
        incoming.AsSpan(read, incomingCount - read).CopyTo(incoming);
        incomingCount -= read;
    }

    void HandleFrame(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        switch (frame.Type)
        {
            case FrameType.Data:
                HandleData(frame, payload);
                break;
            case FrameType.Headers when frame.Flags.HasFlag(FrameFlags.EndStreamOrAck):
                End(frame.Stream, reset: false);
                break;
            case FrameType.ResetStream when BinaryPrimitives.ReadInt32BigEndian(payload) == RefusedStreamCode:
                Refuse(frame.Stream);
                break;
            case FrameType.ResetStream:
                End(frame.Stream, reset: true);
                break;
            case FrameType.Settings when !frame.Flags.HasFlag(FrameFlags.EndStreamOrAck):
                HandleSettings(payload);
                break;
            case FrameType.Ping when !frame.Flags.HasFlag(FrameFlags.EndStreamOrAck):
                WriteFrame(FrameType.Ping, FrameFlags.EndStreamOrAck, 0, payload);
                break;
            case FrameType.WindowUpdate when frame.Stream == 0:
                sendWindow += BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
                break;
            case FrameType.GoAway:
                HandleGoAway(payload);
                break;
        }
    }

    void HandleSettings(ReadOnlySpan<byte> payload)
    {
        for (; !payload.IsEmpty; payload = payload[SettingBytes..])
        {
            if (BinaryPrimitives.ReadUInt16BigEndian(payload) == MaxStreamsSetting)
                maxStreams = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
        }
        WriteFrame(FrameType.Settings, FrameFlags.EndStreamOrAck, 0, []);
    }

    void HandleGoAway(ReadOnlySpan<byte> payload)
    {
        if (BinaryPrimitives.ReadInt32BigEndian(payload[4..]) is not 0 and var code)
            throw new IOException($"The server {server} sent GOAWAY, code {code}");
        IsDraining = true;
        var lastAccepted = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        foreach (var stream in streams.Keys.Where(stream => stream > lastAccepted).ToList())
            Refuse(stream);
    }

    void HandleData(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        Refill(stream: 0, ref receivedSinceRefill, frame.Length);
        if (frame.Flags.HasFlag(FrameFlags.Padded))
            payload = payload[1..^payload[0]];
        ref var open = ref CollectionsMarshal.GetValueRefOrNullRef(streams, frame.Stream);
        if (!Unsafe.IsNullRef(ref open))
        {
            Refill(frame.Stream, ref open.ReceivedSinceRefill, frame.Length);
            handler.Received(open.Tag, payload);
        }
        if (frame.Flags.HasFlag(FrameFlags.EndStreamOrAck))
            End(frame.Stream, reset: false);
    }

    void Refill(int stream, ref int received, int added)
    {
        received += added;
        if (received <= ReceiveWindow / 2)
            return;
        WriteWindowUpdate(stream, received);
        received = 0;
    }

    void End(int stream, bool reset)
    {
        if (streams.Remove(stream, out var open))
            handler.Ended(open.Tag, reset);
    }

    void Refuse(int stream)
    {
        if (streams.Remove(stream, out var open))
            handler.Refused(open.Tag);
    }

    void WriteData(int stream, ReadOnlySpan<byte> body, bool endStream)
    {
        sendWindow -= body.Length;
        for (; body.Length > MaxFrameBytes; body = body[MaxFrameBytes..])
            WriteFrame(FrameType.Data, FrameFlags.None, stream, body[..MaxFrameBytes]);
        WriteFrame(FrameType.Data, endStream ? FrameFlags.EndStreamOrAck : FrameFlags.None, stream, body);
    }

    void WriteWindowUpdate(int stream, int increment)
    {
        Span<byte> payload = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(payload, increment);
        WriteFrame(FrameType.WindowUpdate, FrameFlags.None, stream, payload);
    }

    void WriteFrame(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        Span<byte> header = stackalloc byte[FrameHeader.Size];
        new FrameHeader(payload.Length, type, flags, stream).Write(header);
        Write(header);
        Write(payload);
    }

    void Write(ReadOnlySpan<byte> bytes)
    {
        if (outgoing.Length - outgoingCount < bytes.Length)
            Array.Resize(ref outgoing, Math.Max(outgoing.Length * 2, outgoingCount + bytes.Length));
        bytes.CopyTo(outgoing.AsSpan(outgoingCount));
        outgoingCount += bytes.Length;
    }
}
