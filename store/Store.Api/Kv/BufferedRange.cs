using System.IO.Pipelines;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Keyspaces;

namespace Store.Api.Kv;

/// <summary>
/// A range response whose rows are already in memory. The response owns the memory permit for those rows.
/// </summary>
sealed class BufferedRange(
    RangeEncoder encoder,
    IReadOnlyList<ReadOnlyMemory<byte>> rows,
    Keyspace keyspace,
    FairLimiter.Permit memory
) : EncodedResponse
{
    /// <summary>
    /// The flush threshold of a response that has to wait for the client anyway. It is a little less than one span of
    /// the encoder, so each response uses one buffer at a time. Concurrent responses would otherwise exhaust the pool.
    /// </summary>
    const int ChunkBytes = 48 << 10;

    public override long SizeBytes { get; } = encoder.EnvelopeBytes + RangeEncoder.RowBytes(rows, keyspace);

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        var chunkBytes = SizeBytes > FlushBytes ? ChunkBytes : FlushBytes;
        if (await RangeEncoder.WriteRowsAsync(writer, rows, keyspace, timeout, chunkBytes))
            encoder.WriteTail(writer);
    }

    public override void Dispose() => memory.Dispose();
}
