using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// One end of a request or snapshot connection. It sends pings, also while its owner is busy, so a peer that is stopped
/// or unreachable is detected within <see cref="PeerLink.SilenceMax"/>.
/// </summary>
sealed class FrameChannel : IAsyncDisposable
{
    /// <summary>A peer that pings but accepts no data for this long has a hung disk.</summary>
    static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    readonly PipeReader input;
    readonly Stream output;
    readonly Counter? bytesSent;
    readonly TimeProvider time;
    readonly CancellationTokenSource aborted;
    readonly SemaphoreSlim writing = new(1, 1);
    readonly FrameBuffer frame = new();
    readonly ITimer writeTimer;
    readonly ITimer silenceTimer;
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
        (this.input, this.output, this.bytesSent, this.time) = (input, output, bytesSent, time);
        aborted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        writeTimer = AbortTimer($"the peer accepted no data for {WriteTimeout.TotalSeconds} s");
        silenceTimer = AbortTimer($"the peer was silent for {PeerLink.SilenceMax.TotalSeconds} s");
        pinging = PingAsync();
    }

    /// <summary>Canceled when the connection is abandoned.</summary>
    public CancellationToken Aborted => aborted.Token;

    /// <summary>The first reason given to <see cref="Abort"/>, or null.</summary>
    public string? AbortReason => Volatile.Read(ref abortReason);

    /// <summary>Cancels all pending and future operations. Must not be called after disposal.</summary>
    public void Abort(string reason)
    {
        Interlocked.CompareExchange(ref abortReason, reason, null);
        _ = aborted.CancelAsync();
    }

    /// <param name="cancellationToken">Ends only the wait for earlier frames: half a frame would break the
    /// connection.</param>
    public async Task SendAsync(FrameType type, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Aborted, cancellationToken);
        await writing.WaitAsync(either.Token);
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

    /// <summary>The peer's frames, except pings and pongs. Time that the caller spends on a frame does not count as
    /// silence.</summary>
    public async IAsyncEnumerable<(FrameType Type, ReadOnlyMemory<byte> Payload)> ReceiveAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        Arm(silenceTimer, PeerLink.SilenceMax);
        await foreach (var received in PeerFrames.EnumerateAsync(input, cancellationToken))
        {
            Arm(silenceTimer, Timeout.InfiniteTimeSpan);
            // The reader returns buffered data without checking the token.
            cancellationToken.ThrowIfCancellationRequested();
            if (received.Type is not (FrameType.Ping or FrameType.Pong))
                yield return received;
            Arm(silenceTimer, PeerLink.SilenceMax);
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

    /// <summary>Leaves the connection open.</summary>
    public async ValueTask DisposeAsync()
    {
        await aborted.CancelAsync();
        // A ping fails only on a broken connection, which the owner reports.
        await pinging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Canceled senders must leave the semaphore before it is disposed.
        await writing.WaitAsync(CancellationToken.None);
        await writeTimer.DisposeAsync();
        await silenceTimer.DisposeAsync();
        aborted.Dispose();
        writing.Dispose();
    }
}
