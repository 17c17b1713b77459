using System.IO.Pipelines;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Keyspaces;
using Store.State.Views;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.Api.Kv;

/// <summary>
/// A range response of any size that is read in chunks. Each chunk is read after the client has received the previous
/// chunk, so memory use does not depend on the size of the range. The response owns the pinned state view and the
/// memory permit.
/// </summary>
sealed class StreamedRange(
    RangeEncoder encoder,
    PinnedView view,
    RangeRows range,
    Keyspace keyspace,
    FairLimiter.Permit memory
) : EncodedResponse
{
    /// <summary>
    /// The memory reserved for one chunk, the transport's buffer, and the underlying key pages, in bytes.
    /// </summary>
    public const long MemoryBytes = 1 << 20;

    /// <summary>
    /// The size of one chunk, in bytes. A response uses twice this much memory until the client has received the chunk.
    /// Chunks are kept small because many responses may be waiting for stalled clients at the same time.
    /// </summary>
    const int ChunkBytes = 64 << 10;

    /// <summary>The size of the metadata kept for each row of a sorted range until the row is sent, in bytes.</summary>
    const long SortEntryBytes = 64;

    public override long SizeBytes { get; } = encoder.EnvelopeBytes + range.KeyValueBytes;

    /// <summary>Returns the memory to reserve for a streamed range, in bytes.</summary>
    /// <param name="rows">The number of rows in the range, or the limit of the request.</param>
    public static long MemoryBytesFor(RangeRequest request, long rows) => MemoryBytes + SortBufferBytes(request, rows);

    /// <summary>Returns the memory needed to sort the rows before the first row is written, in bytes.</summary>
    public static long SortBufferBytes(RangeRequest request, long rows) =>
        request.SortOrder == SortOrder.None && request.SortTarget == SortTarget.Key ? 0 : SortEntryBytes * rows;

    public override void Dispose()
    {
        view.Dispose();
        memory.Dispose();
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        while (range.Next(ChunkBytes) is { Count: > 0 } rows)
            if (!await RangeEncoder.WriteRowsAsync(writer, rows, keyspace, timeout, ChunkBytes))
                return;
        encoder.WriteTail(writer);
    }
}
