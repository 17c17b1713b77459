using System.IO.Pipelines;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;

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
    public override long SizeBytes { get; } = encoder.EnvelopeBytes + RangeEncoder.RowBytes(rows, keyspace);

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        if (await RangeEncoder.WriteRowsAsync(writer, rows, keyspace, timeout, FlushBytes))
            encoder.WriteTail(writer);
    }

    public override void Dispose() => memory.Dispose();
}
