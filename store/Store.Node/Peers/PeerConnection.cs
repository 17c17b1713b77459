using System.IO.Pipelines;
using System.Net.Sockets;
using Store.Raft;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// One connection that carries Raft messages in both directions, whichever member dialed it. Both ends send pings, so
/// each detects a half-open connection by itself.
/// </summary>
/// <remarks>
/// The replica thread encodes messages and, on an idle plaintext connection that this member dialed, writes them
/// straight to the socket: waking another thread would cost more than the copy. The writer task sends the rest.
/// </remarks>
/// <param name="socket">The socket under <paramref name="output"/> if bytes reach it unchanged, else null.</param>
sealed class PeerConnection(PeerNetwork network, NodeId peer, PipeReader input, Stream output, Socket? socket = null)
    : IDisposable
{
    /// <summary>The replica thread copies at most this much into the socket.</summary>
    const int DirectBytesMax = 128 << 10;

    /// <summary>Per ping interval, so that a peer that pings without reading cannot fill the outbox.</summary>
    const int PongsMax = 4;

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

    /// <summary>Nothing has arrived for a whole ping interval, so the connection is probably broken.</summary>
    public bool IsQuiet => Volatile.Read(ref intervalsSinceRead) >= QuietIntervals;

    /// <summary>Queues a message until <see cref="Flush"/>.</summary>
    /// <param name="outboxBytesMax">If more than this is already queued, the connection is closed instead.</param>
    public void Add(Message message, long outboxBytesMax)
    {
        lock (gate)
        {
            if (isClosed)
                return;
            if (outbox.Count > outboxBytesMax)
                overflowed.TrySetResult();
            else
                MessageCodec.Write(outbox, message);
        }
    }

    /// <summary>Asks the peer to open a connection to this member (<see cref="DialBackCoordinator"/>).</summary>
    public void RequestDialBack(PeerChannel channel, ulong nonce) => Send(FrameType.DialBack, nonce, channel);

    /// <summary>Starts sending what is queued. Never blocks.</summary>
    public void Flush()
    {
        lock (gate)
        {
            if (outbox.Count == 0 || writerBusy || isClosed)
                return;
            if (socket is not null && outbox.Count <= DirectBytesMax && TrySendDirectly(socket))
                return;
            writerBusy = true;
            writerWake.Release();
        }
    }

    /// <summary>False if bytes remain. The writer task then meets any error again and ends the connection.</summary>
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

    /// <summary>Serves the connection until it fails, and throws the reason. Uses neither stream afterward.</summary>
    /// <param name="pinged">Called once per ping interval.</param>
    public async Task RunAsync(Action pinged, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] parts = [ReadAsync(ended.Token), WriteAsync(ended.Token), PingAsync(pinged, ended.Token)];
        var first = await Task.WhenAny([.. parts, overflowed.Task]);
        lock (gate)
            isClosed = true;
        await ended.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        throw new IOException("the member does not read messages as fast as they are sent");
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

    /// <summary>The next bytes to write. Null hands the connection back to the replica thread.</summary>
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

    async Task PingAsync(Action pinged, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(PeerLink.PingInterval, network.Time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (network.Time.GetElapsedTime(Volatile.Read(ref lastPongTimestamp)) > PeerLink.SilenceMax)
                throw new IOException("no response to pings");
            Volatile.Write(ref pongs, 0);
            Interlocked.Increment(ref intervalsSinceRead);
            pinged();
            Send(FrameType.Ping, (ulong)network.Time.GetTimestamp());
        }
    }

    void Send(FrameType type, ulong value, PeerChannel? channel = null)
    {
        lock (gate)
        {
            outbox.BeginFrame(type);
            outbox.WriteLong(value);
            if (channel is { } requested)
                outbox.WriteByte((byte)requested);
            outbox.EndFrame();
        }
        Flush();
    }

    async Task ReadAsync(CancellationToken cancellationToken)
    {
        await PeerFrames.ReadAsync(input, Take, Deliver, cancellationToken);
        throw new IOException("the member closed the connection");
    }

    void Take(FrameType type, ReadOnlyMemory<byte> payload)
    {
        batchBytes += payload.Length + FrameBuffer.HeaderBytes + 1;
        var reader = new PayloadReader(payload);
        switch (type)
        {
            case FrameType.Ping:
                if (Interlocked.Increment(ref pongs) <= PongsMax)
                    Send(FrameType.Pong, reader.Long());
                break;
            case FrameType.Pong:
                Volatile.Write(ref lastPongTimestamp, network.Time.GetTimestamp());
                var roundTrip = network.Time.GetElapsedTime((long)reader.Long());
                PeerMetrics.RoundTripSeconds.Of(("To", peer.ToString())).Record(roundTrip.TotalSeconds);
                break;
            case FrameType.DialBack:
                network.DialBacks.Start(peer, nonce: reader.Long(), (PeerChannel)reader.Byte());
                break;
            default:
                if (network.Validator.Read(type, payload, peer, network.Self) is { } message)
                    batch.Add(message);
                break;
        }
    }

    /// <summary>Hands the messages of one read to the replica as one batch.</summary>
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
