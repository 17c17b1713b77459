using System.IO.Pipelines;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.Server;

/// <summary>A range of any size: read while it is written, a piece at a time as the client takes it, so that it costs
/// the memory of a piece.</summary>
sealed class StreamedRange : EncodedResponse
{
    /// <summary>A piece, what the transport has buffered, and the pages of keys behind them.</summary>
    public const long MemoryBytes = 1 << 20;

    /// <summary>Rows that were read, and lie in the response until the client has taken them: twice this. Many such
    /// answers may wait for clients that take nothing.</summary>
    const int PieceBytes = 64 << 10;

    /// <summary>What is known of a row that waits for its turn in a sorted range.</summary>
    const long FoundRowBytes = 64;

    readonly MemberIdentity identity;
    readonly PinnedView view;
    readonly RangeRows range;
    readonly RaftStatus raft;
    readonly FairLimiter.Permit lease;

    /// <summary>Takes over the view and the lease.</summary>
    public StreamedRange(
        MemberIdentity identity,
        PinnedView view,
        RangeRows range,
        RaftStatus raft,
        FairLimiter.Permit lease
    )
    {
        this.identity = identity;
        this.view = view;
        this.range = range;
        this.raft = raft;
        this.lease = lease;
        SizeBytes =
            RangeEncoding.HeaderBytes(identity, range.Revision, raft)
            + range.KeyValueBytes
            + RangeEncoding.TailBytes(range.More, range.Count);
    }

    /// <param name="rows">That the range has, or its limit.</param>
    public static long MemoryBytesFor(RangeRequest request, long rows) => MemoryBytes + FoundBytes(request, rows);

    /// <summary>Of rows that have to be found before the first of them is written.</summary>
    public static long FoundBytes(RangeRequest request, long rows) =>
        request.SortOrder == SortOrder.None && request.SortTarget == SortTarget.Key ? 0 : FoundRowBytes * rows;

    public override void Dispose()
    {
        view.Dispose();
        lease.Dispose();
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout sendTimeout)
    {
        writer.Advance(
            RangeEncoding.WriteHeader(writer.GetSpan(RangeEncoding.HeaderBytesMax), identity, range.Revision, raft)
        );
        var pieces = new RangeRowWriter(writer, sendTimeout, PieceBytes);
        while (range.Next(PieceBytes) is { Count: > 0 } rows)
            if (!await pieces.WriteAsync(rows, CancellationToken.None))
                return;
        writer.Advance(RangeEncoding.WriteTail(writer.GetSpan(RangeEncoding.TailBytesMax), range.More, range.Count));
    }
}
