using System.IO.Pipelines;
using Store.Raft;
using Store.Raft.Messages;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// Carries Raft messages in both directions over one connection, regardless of which member dialed it. Both sides send
/// pings, so each side detects a half-open connection independently.
/// </summary>
/// <remarks>
/// Waking a thread costs more than encrypting and sending a typical batch of messages. The thread that calls
/// <see cref="Flush"/> therefore runs the writer itself, until a write has to wait. For the same reason, the reader
/// runs on the socket event thread (see <see cref="InlineCompletions"/>). Neither may block, and both move bulk data to
/// the thread pool.
/// </remarks>
sealed class PeerConnection(PeerNetwork network, NodeId peer, PipeReader input, Stream output) : IDisposable
{
    /// <summary>
    /// The maximum number of ping replies per ping interval. It prevents a peer that sends pings without reading the
    /// replies from filling the outbox.
    /// </summary>
    const int MaxPongsPerInterval = 4;

    const int QuietIntervals = 2;

    readonly Lock gate = new();
    readonly TaskCompletionSource overflowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Counter bytesSent = PeerNetwork.BytesSentTo(peer);
    readonly Counter bytesReceived = PeerNetwork.BytesReceivedFrom(peer);
    FrameBuffer outbox = new();
    FrameBuffer spare = new();
    List<Message> batch = [];
    long batchBytes;

    /// <summary>Resumes the writer on the completing thread. It is <c>null</c> while the writer is busy.</summary>
    TaskCompletionSource? idleWriter;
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
        TaskCompletionSource? writer;
        lock (gate)
        {
            if (outbox.Count == 0 && !isClosed)
                return;
            writer = idleWriter;
            idleWriter = null;
        }
        writer?.SetResult();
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
        // The connection may have failed on the replica thread or the socket event thread.
        await Task.Yield();
        Dispose();
        await ended.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        throw new IOException("the peer is not reading messages as fast as they are sent");
    }

    async Task WriteAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await WaitForOutboxAsync();
            if (TakeOutbox() is not { } full)
                return;
            if (full.Count > PeerFrames.MaxInlineBytes)
                await Task.Yield();
            await output.WriteAsync(full.WrittenMemory, cancellationToken);
            bytesSent.Add(full.Count);
            full.Clear();
        }
    }

    Task WaitForOutboxAsync()
    {
        lock (gate)
            return outbox.Count > 0 || isClosed ? Task.CompletedTask : (idleWriter = new()).Task;
    }

    /// <summary>Returns the next buffer to write, or <c>null</c> if the connection is closed.</summary>
    FrameBuffer? TakeOutbox()
    {
        lock (gate)
        {
            (outbox, spare) = (spare, outbox);
            return isClosed ? null : spare;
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
        Flush();
    }
}
