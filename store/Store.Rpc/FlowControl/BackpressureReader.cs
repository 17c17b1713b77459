using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Reads an HTTP/2 connection no faster than its client's requests are processed, so the excess stays in the client's
/// memory. Thousands of open streams would otherwise lengthen every garbage collection.
/// </summary>
/// <remarks>
/// The input is held up, never stopped: it also brings the frames by which a client takes its answers. (1) All of a
/// client's requests have their answers lying there;
/// (2) its next bytes say that it has room for them; (3) held for ever, neither side would go on.
/// </remarks>
sealed class BackpressureReader(PipeReader inner, ClientConnection client, FairLimiter requests) : PipeReader
{
    /// <summary>So many may wait for their turn: enough that a client's share is never idle between two
    /// looks.</summary>
    const int WaitingMax = 64;
    const int HoldsMax = 200;

    /// <summary>So many requests may have begun without their message. Each takes some kilobytes. A connection that has
    /// more by itself, and still a second later, is ended.</summary>
    public const int PartialRequestsMax = 1000;
    static readonly TimeSpan Hold = TimeSpan.FromMilliseconds(5);

    readonly Http2RequestCounter counter = new();

    /// <summary>What the reader has seen and not consumed: its requests are counted.</summary>
    long unconsumed;

    /// <summary>It goes on with that. Kestrel takes 4 KiB at a time.</summary>
    bool isEnough;
    ReadOnlySequence<byte> current;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (!isEnough && Room <= 0)
            return HoldAsync(cancellationToken);
        var read = inner.ReadAsync(cancellationToken);
        return read.IsCompletedSuccessfully ? new(Piece(read.Result)) : WaitAsync(read);
    }

    public override bool TryRead(out ReadResult result)
    {
        if ((!isEnough && Room <= 0) || !inner.TryRead(out result))
        {
            result = default;
            return false;
        }
        result = Piece(result);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        unconsumed = current.Slice(consumed).Length;
        isEnough = current.Slice(examined).Length > 0;
        current = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        client.ClearUnstarted();
        inner.Complete(exception);
    }

    int Room =>
        requests.Available(client.Last, client.Last.Unstarted)
        + WaitingMax
        - Math.Max(0, client.Last.Partial - PartialRequestsMax);

    async ValueTask<ReadResult> WaitAsync(ValueTask<ReadResult> read) => Piece(await read);

    async ValueTask<ReadResult> HoldAsync(CancellationToken cancellationToken)
    {
        var holds = 0;
        for (; Room <= 0 && holds < HoldsMax; holds++)
            await Task.Delay(Hold, cancellationToken);
        if (client.Use.Arriving > PartialRequestsMax)
            throw new ConnectionAbortedException("thousands of requests have begun without their message");
        // Some may never begin, such as those that Kestrel refuses.
        if (holds == HoldsMax)
            client.ClearUnstarted();
        return Piece(await inner.ReadAsync(cancellationToken));
    }

    ReadResult Piece(ReadResult result)
    {
        current = result.Buffer;
        var bytes = unconsumed;
        if (!isEnough && current.Length > bytes)
        {
            var (more, begun) = counter.Take(current.Slice(bytes), Math.Max(1, Room));
            client.AddUnstarted(begun);
            bytes += more;
        }
        if (bytes == current.Length)
            return result;
        current = current.Slice(0, bytes);
        return new(current, result.IsCanceled, isCompleted: false);
    }
}

sealed class BackpressureTransport(IDuplexPipe inner, ClientConnection client, FairLimiter requests) : IDuplexPipe
{
    public PipeReader Input { get; } = new BackpressureReader(inner.Input, client, requests);

    public PipeWriter Output => inner.Output;
}
