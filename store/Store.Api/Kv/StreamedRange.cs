using System.IO.Pipelines;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.Api.Kv;

/// <summary>A range response of any size. Each piece is read when the client has taken the previous one, so the
/// response
/// needs the memory of one piece. It owns the view and the permit.</summary>
sealed class StreamedRange(RangeEncoder encoder, PinnedView view, RangeRows range, FairLimiter.Permit memory)
    : EncodedResponse
{
    /// <summary>A piece, what the transport has buffered, and the pages of keys behind them.</summary>
    public const long MemoryBytes = 1 << 20;

    /// <summary>Rows that were read, and lie in the response until the client has taken them: twice this. Many such
    /// answers may wait for clients that take nothing.</summary>
    const int PieceBytes = 64 << 10;

    /// <summary>What is known of a row that waits for its turn in a sorted range.</summary>
    const long FoundRowBytes = 64;

    public override long SizeBytes { get; } = encoder.EnvelopeBytes + range.KeyValueBytes;

    /// <param name="rows">That the range has, or its limit.</param>
    public static long MemoryBytesFor(RangeRequest request, long rows) => MemoryBytes + FoundBytes(request, rows);

    /// <summary>Of rows that have to be found before the first of them is written.</summary>
    public static long FoundBytes(RangeRequest request, long rows) =>
        request.SortOrder == SortOrder.None && request.SortTarget == SortTarget.Key ? 0 : FoundRowBytes * rows;

    public override void Dispose()
    {
        view.Dispose();
        memory.Dispose();
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        while (range.Next(PieceBytes) is { Count: > 0 } rows)
            if (!await RangeEncoder.WriteRowsAsync(writer, rows, timeout, PieceBytes))
                return;
        encoder.WriteTail(writer);
    }
}
