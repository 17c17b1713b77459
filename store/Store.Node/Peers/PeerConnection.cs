using System.IO.Pipelines;
using System.Net.Sockets;
using Store.Raft;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// Carries Raft messages in both directions over one connection, regardless of which member dialed it. Both sides send
/// pings, so each side detects a half-open connection independently.
/// </summary>
/// <remarks>
/// The replica thread encodes the messages. If this member dialed the connection and it is idle and unencrypted, the
/// replica thread also writes the messages directly to the socket. This is cheaper than waking another thread. The
/// writer task sends all other data.
/// </remarks>
/// <param name="socket">
/// The socket underlying <paramref name="output"/> if bytes are written to it unchanged, or <c>null</c> otherwise.
/// </param>
sealed class PeerConnection(PeerNetwork network, NodeId peer, PipeReader input, Stream output, Socket? socket = null)
    : IDisposable
{
    /// <summary>The maximum number of bytes that the replica thread writes directly to the socket.</summary>
    const int MaxDirectSendBytes = 128 << 10;

    /// <summary>
    /// The maximum number of ping replies per ping interval. It prevents a peer that sends pings without reading the
    /// replies from filling the outbox.
    /// </summary>
    const int MaxPongsPerInterval = 4;

    const int QuietIntervals = 2;

    readonly Lock gate = new();
    readonly SemaphoreSlim writerWake = new(0);
    readonly TaskCompletionSource overflowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Counter bytesSent = PeerNetwork.BytesSentTo(peer);
    readonly Counter bytesReceived = PeerNetwork.BytesReceivedFrom(peer);
    FrameBuffer outbox = new();
    FrameBuffer spare = new();
    List<Message> batch = [];
    long batchBytes;
    bool writerBusy;
    bool isClosed;
    int pongs;
    long lastPongTimestamp = network.Time.GetTimestamp();
    int intervalsSinceRead;

    /// <summary>
    /// Whether no data has arrived for a full ping interval, which suggests that the connection is broken.
    /// </summary>
    public bool IsQuiet => Volatile.Read(ref intervalsSinceRead) >= QuietIntervals;

    /// <summary>Queues a message until <see cref="Flush"/> is called.</summary>
    /// <param name="maxOutboxBytes">
    /// The size limit of the outbox. If the outbox already exceeds this limit, the connection is closed and the message
    /// is dropped.
    /// </param>
    public void Add(Message message, long maxOutboxBytes)
    {
        lock (gate)
        {
            if (isClosed)
                return;
            if (outbox.Count > maxOutboxBytes)
                overflowed.TrySetResult();
            else
                MessageCodec.Write(outbox, message);
        }
    }

    /// <summary>
    /// Requests that the peer open a connection to this member. See <see cref="DialBackCoordinator"/>.
    /// </summary>
    public void RequestDialBack(PeerChannel channel, ulong nonce) => Send(FrameType.DialBack, nonce, channel);

    /// <summary>Starts sending the queued messages. This method never blocks.</summary>
    public void Flush()
    {
        lock (gate)
        {
            if (outbox.Count == 0 || writerBusy || isClosed)
                return;
            if (socket is not null && outbox.Count <= MaxDirectSendBytes && TrySendDirectly(socket))
                return;
            writerBusy = true;
            writerWake.Release();
        }
    }

    /// <summary>
    /// Writes the outbox to the socket and returns <c>false</c> if any bytes remain. After a socket error, the writer
    /// task encounters the same error and closes the connection.
    /// </summary>
    bool TrySendDirectly(Socket direct)
    {
        try
        {
            var sent = direct.Send(outbox.Written, SocketFlags.None, out var error);
            if (error != SocketError.Success)
                return false;
            bytesSent.Add(sent);
            outbox.Consume(sent);
            return outbox.Count == 0;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>
    /// Serves the connection until it fails, and then throws the exception that caused the failure. The input and
    /// output streams are not used after this method completes.
    /// </summary>
    /// <param name="onPing">A callback that is invoked once per ping interval.</param>
    public async Task RunAsync(Action onPing, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] parts = [ReadAsync(ended.Token), WriteAsync(ended.Token), PingAsync(onPing, ended.Token)];
        var first = await Task.WhenAny([.. parts, overflowed.Task]);
        lock (gate)
            isClosed = true;
        await ended.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        throw new IOException("the peer is not reading messages as fast as they are sent");
    }

    async Task WriteAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await writerWake.WaitAsync(cancellationToken);
            while (TakeOutbox() is { } full)
            {
                await output.WriteAsync(full.WrittenMemory, cancellationToken);
                bytesSent.Add(full.Count);
                full.Clear();
            }
        }
    }

    /// <summary>
    /// Returns the next buffer to write, or <c>null</c> if the outbox is empty. In that case, the replica thread may
    /// write directly to the socket again.
    /// </summary>
    FrameBuffer? TakeOutbox()
    {
        lock (gate)
        {
            writerBusy = outbox.Count > 0;
            if (!writerBusy)
                return null;
            (outbox, spare) = (spare, outbox);
            return spare;
        }
    }

    async Task PingAsync(Action onPing, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(PeerLink.PingInterval, network.Time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (network.Time.GetElapsedTime(Volatile.Read(ref lastPongTimestamp)) > PeerLink.LivenessTimeout)
                throw new IOException("no response to pings");
            Volatile.Write(ref pongs, 0);
            Interlocked.Increment(ref intervalsSinceRead);
            onPing();
            Send(FrameType.Ping, (ulong)network.Time.GetTimestamp());
        }
    }

    void Send(FrameType type, ulong value, PeerChannel? channel = null)
    {
        lock (gate)
        {
            outbox.BeginFrame(type);
            outbox.WriteUInt64(value);
            if (channel is { } requested)
                outbox.WriteByte((byte)requested);
            outbox.EndFrame();
        }
        Flush();
    }

    async Task ReadAsync(CancellationToken cancellationToken)
    {
        await PeerFrames.ReadAsync(input, HandleFrame, Deliver, cancellationToken);
        throw new IOException("the member closed the connection");
    }

    void HandleFrame(FrameType type, ReadOnlyMemory<byte> payload)
    {
        batchBytes += payload.Length + FrameBuffer.HeaderBytes + 1;
        var reader = new PayloadReader(payload);
        switch (type)
        {
            case FrameType.Ping:
                if (Interlocked.Increment(ref pongs) <= MaxPongsPerInterval)
                    Send(FrameType.Pong, reader.ReadUInt64());
                break;
            case FrameType.Pong:
                Volatile.Write(ref lastPongTimestamp, network.Time.GetTimestamp());
                var roundTrip = network.Time.GetElapsedTime((long)reader.ReadUInt64());
                PeerMetrics.RoundTripSeconds.WithLabels(("To", peer.ToString())).Record(roundTrip.TotalSeconds);
                break;
            case FrameType.DialBack:
                network.DialBacks.Start(peer, nonce: reader.ReadUInt64(), (PeerChannel)reader.ReadByte());
                break;
            default:
                if (network.Validator.Read(type, payload, peer, network.Self) is { } message)
                    batch.Add(message);
                break;
        }
    }

    /// <summary>Passes the messages from one read to the replica as a single batch.</summary>
    void Deliver()
    {
        Volatile.Write(ref intervalsSinceRead, 0);
        if (batch.Count > 0)
        {
            network.Received(batch);
            batch = [];
        }
        bytesReceived.Add(batchBytes);
        batchBytes = 0;
    }

    public void Dispose()
    {
        lock (gate)
            isClosed = true;
        writerWake.Dispose();
    }
}
