using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// Represents one side of an RPC or snapshot connection. The channel sends pings even while its owner is busy, so a
/// suspended or unreachable peer is detected within <see cref="PeerLink.LivenessTimeout"/>.
/// </summary>
sealed class FrameChannel : IAsyncDisposable
{
    /// <summary>
    /// The write timeout. A peer that sends pings but accepts no data for this long is assumed to have a hung disk.
    /// </summary>
    static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    readonly PipeReader input;
    readonly Stream output;
    readonly Counter? bytesSent;
    readonly TimeProvider time;
    readonly CancellationTokenSource aborted;
    readonly SemaphoreSlim writing = new(1, 1);
    readonly FrameBuffer frame = new();
    readonly ITimer writeTimer;
    readonly ITimer readTimer;
    readonly Task pinging;
    string? abortReason;

    public FrameChannel(
        PipeReader input,
        Stream output,
        Counter? bytesSent,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        this.input = input;
        this.output = output;
        this.bytesSent = bytesSent;
        this.time = time;
        aborted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        writeTimer = AbortTimer($"the peer accepted no data for {WriteTimeout.TotalSeconds} s");
        readTimer = AbortTimer($"the peer sent no data for {PeerLink.LivenessTimeout.TotalSeconds} s");
        pinging = PingAsync();
    }

    /// <summary>A token that is canceled when the connection is aborted.</summary>
    public CancellationToken Aborted => aborted.Token;

    /// <summary>The first reason passed to <see cref="Abort"/>, or <c>null</c> if it has not been called.</summary>
    public string? AbortReason => Volatile.Read(ref abortReason);

    /// <summary>Cancels all pending and future operations. Must not be called after disposal.</summary>
    public void Abort(string reason)
    {
        Interlocked.CompareExchange(ref abortReason, reason, null);
        _ = aborted.CancelAsync();
    }

    /// <summary>Sends one frame.</summary>
    /// <param name="cancellationToken">
    /// A token that cancels the wait for earlier frames to be sent. It does not cancel a write in progress, because a
    /// partially written frame would corrupt the connection.
    /// </param>
    public async Task SendAsync(FrameType type, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(Aborted, cancellationToken);
        await writing.WaitAsync(linked.Token);
        try
        {
            frame.Clear();
            frame.BeginFrame(type);
            frame.Write(payload.Span);
            frame.EndFrame();
            Arm(writeTimer, WriteTimeout);
            await output.WriteAsync(frame.WrittenMemory, Aborted);
            Arm(writeTimer, Timeout.InfiniteTimeSpan);
            bytesSent?.Add(frame.Count);
        }
        finally
        {
            writing.Release();
        }
    }

    /// <summary>
    /// Returns the frames from the peer, except pings and pongs. The time that the caller spends processing a frame
    /// does not count toward the read timeout.
    /// </summary>
    public async IAsyncEnumerable<(FrameType Type, ReadOnlyMemory<byte> Payload)> ReceiveAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        Arm(readTimer, PeerLink.LivenessTimeout);
        await foreach (var received in PeerFrames.EnumerateAsync(input, cancellationToken))
        {
            Arm(readTimer, Timeout.InfiniteTimeSpan);
            // Check for cancellation explicitly, because the reader returns buffered data without checking the token.
            cancellationToken.ThrowIfCancellationRequested();
            if (received.Type is not (FrameType.Ping or FrameType.Pong))
                yield return received;
            Arm(readTimer, PeerLink.LivenessTimeout);
        }
    }

    async Task PingAsync()
    {
        using var timer = new PeriodicTimer(PeerLink.PingInterval, time);
        while (await timer.WaitForNextTickAsync(Aborted))
            await SendAsync(FrameType.Ping, default, Aborted);
    }

    ITimer AbortTimer(string reason) =>
        time.CreateTimer(_ => Abort(reason), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    static void Arm(ITimer timer, TimeSpan due) => timer.Change(due, Timeout.InfiniteTimeSpan);

    /// <summary>Stops the pings and timers without closing the underlying connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await aborted.CancelAsync();
        // Ignore ping failures. A ping fails only if the connection is broken, and the owner of the channel reports
        // that error.
        await pinging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Wait for canceled senders to release the semaphore before disposing it.
        await writing.WaitAsync(CancellationToken.None);
        await writeTimer.DisposeAsync();
        await readTimer.DisposeAsync();
        aborted.Dispose();
        writing.Dispose();
    }
}
