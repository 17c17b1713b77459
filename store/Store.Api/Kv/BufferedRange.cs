using System.IO.Pipelines;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Api.Kv;

/// <summary>
/// A range response whose rows are already in memory. The response owns the memory permit for those rows.
/// </summary>
sealed class BufferedRange(RangeEncoder encoder, IReadOnlyList<ReadOnlyMemory<byte>> rows, FairLimiter.Permit memory)
    : EncodedResponse
{
    public override long SizeBytes
    {
        get
        {
            long bytes = encoder.EnvelopeBytes;
            for (var i = 0; i < rows.Count; i++)
                bytes += RangeEncoder.RowBytes(rows[i].Length);
            return bytes;
        }
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        if (await RangeEncoder.WriteRowsAsync(writer, rows, timeout, FlushBytes))
            encoder.WriteTail(writer);
    }

    public override void Dispose() => memory.Dispose();
}
