using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Applies backpressure to an HTTP/2 connection. The connection is read only as fast as the client's requests are
/// processed, so excess requests stay in the client's memory. Without backpressure, thousands of open streams would
/// lengthen every garbage collection.
/// </summary>
/// <remarks>
/// Reading is delayed but never stopped, because the connection also carries the client's flow control frames. All
/// requests of a client may be waiting for a window update before they can send their responses. If the server never
/// read that update, the client and the server would deadlock.
/// </remarks>
/// <param name="closed">Canceled when the socket is closed.</param>
sealed class BackpressureReader(
    PipeReader inner,
    ClientConnection client,
    FairLimiter requests,
    CancellationToken closed
) : PipeReader
{
    /// <summary>
    /// The number of requests that may wait in the limiter's queue. The value is large enough to keep the client's
    /// permits in use between two polls.
    /// </summary>
    const int MaxQueuedRequests = 64;
    const int MaxPolls = 200;

    /// <summary>
    /// The maximum number of requests whose message has been only partially received. Each such request uses a few
    /// kilobytes. If a single connection exceeds this limit for one second, it is closed.
    /// </summary>
    public const int MaxPartialRequests = 1000;
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    readonly Http2RequestCounter counter = new();

    /// <summary>
    /// The number of bytes that were returned to Kestrel but not yet consumed. The requests in these bytes have already
    /// been counted.
    /// </summary>
    long unconsumed;

    /// <summary>
    /// Whether Kestrel has yet to examine some of the bytes that were returned to it. Kestrel processes 4 KiB at a
    /// time.
    /// </summary>
    bool hasUnexaminedData;
    ReadOnlySequence<byte> current;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (MustWait)
            return ThrottleAsync(cancellationToken);
        var read = inner.ReadAsync(cancellationToken);
        return read.IsCompletedSuccessfully ? new(LimitResult(read.Result)) : WaitAsync(read);
    }

    public override bool TryRead(out ReadResult result)
    {
        if (MustWait || !inner.TryRead(out result))
        {
            result = default;
            return false;
        }
        result = LimitResult(result);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        unconsumed = current.Slice(consumed).Length;
        hasUnexaminedData = current.Slice(examined).Length > 0;
        current = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        client.ClearUnstarted();
        inner.Complete(exception);
    }

    bool MustWait => !hasUnexaminedData && (AvailableSlots <= 0 || client.Memory.IsOverrun);

    int AvailableSlots =>
        requests.Available(client.CurrentClient, client.CurrentClient.Unstarted)
        + MaxQueuedRequests
        - Math.Max(0, client.CurrentClient.Partial - MaxPartialRequests);

    async ValueTask<ReadResult> WaitAsync(ValueTask<ReadResult> read) => LimitResult(await read);

    async ValueTask<ReadResult> ThrottleAsync(CancellationToken cancellationToken)
    {
        // Lets the handlers reject the excess requests of a burst before their data forces the connection to close.
        // The pause is short, because admitted requests free their memory only after the rest of their data is read.
        if (client.Memory.IsOverrun)
            await Task.Delay(PollInterval, cancellationToken);
        var polls = 0;
        for (; AvailableSlots <= 0 && polls < MaxPolls && !closed.IsCancellationRequested; polls++)
            await Task.Delay(PollInterval, cancellationToken);
        // Kestrel cancels the requests of a closed connection only when a read ends.
        if (closed.IsCancellationRequested)
            throw new ConnectionResetException("the connection was closed while it was throttled");
        if (polls == MaxPolls && client.Activity.PartialRequests > MaxPartialRequests)
        {
            const string reason = "the client has too many partially sent requests";
            client.LogClose(reason);
            throw new ConnectionAbortedException(reason);
        }
        // Reset the count after the maximum wait, because some counted requests never start, for example if Kestrel
        // rejects them.
        if (polls == MaxPolls)
            client.ClearUnstarted();
        return LimitResult(await inner.ReadAsync(cancellationToken));
    }

    ReadResult LimitResult(ReadResult result)
    {
        current = result.Buffer;
        var bytes = unconsumed;
        if (!hasUnexaminedData && current.Length > bytes)
        {
            var (more, started) = counter.Scan(current.Slice(bytes), Math.Max(1, AvailableSlots));
            client.AddUnstarted(started);
            bytes += more;
        }
        if (bytes == current.Length)
            return result;
        current = current.Slice(0, bytes);
        return new(current, result.IsCanceled, isCompleted: false);
    }
}

sealed class BackpressureTransport(
    IDuplexPipe inner,
    ClientConnection client,
    FairLimiter requests,
    CancellationToken closed
) : IDuplexPipe
{
    public PipeReader Input { get; } = new BackpressureReader(inner.Input, client, requests, closed);

    public PipeWriter Output => inner.Output;
}
