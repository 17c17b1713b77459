using System.IO.Pipelines;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <summary>
/// Rows that are at hand: small ranges, sorted and filtered ones. They are copied once, from the engine's memory into
/// the response buffer, in pieces that wait for the client.
/// </summary>
sealed class BufferedRange : EncodedResponse
{
    readonly MemberIdentity identity;
    readonly RangeResult result;
    readonly RaftStatus raft;
    FairLimiter.Permit lease;

    public BufferedRange(MemberIdentity identity, RangeResult result, RaftStatus raft, FairLimiter.Permit lease)
    {
        this.identity = identity;
        this.result = result;
        this.raft = raft;
        this.lease = lease;
        SizeBytes =
            RangeEncoding.HeaderBytes(identity, result.Revision, raft)
            + RangeEncoding.TailBytes(result.More, result.Count);
        var rows = result.KeyValues;
        for (var i = 0; i < rows.Count; i++)
            SizeBytes += RangeEncoding.RowBytes(rows[i].Length);
    }

    public override void Dispose()
    {
        lease.Dispose();
        lease = default;
    }

    public override ValueTask WriteAsync(PipeWriter writer, SendTimeout sendTimeout)
    {
        if (SizeBytes > FlushBytes)
            return WriteInPiecesAsync(writer, sendTimeout);
        var span = writer.GetSpan((int)SizeBytes);
        var at = RangeEncoding.WriteHeader(span, identity, result.Revision, raft);
        var rows = result.KeyValues;
        for (var i = 0; i < rows.Count; i++)
            at += RangeEncoding.WriteRow(span[at..], rows[i].Span);
        at += RangeEncoding.WriteTail(span[at..], result.More, result.Count);
        writer.Advance(at);
        return default;
    }

    async ValueTask WriteInPiecesAsync(PipeWriter writer, SendTimeout sendTimeout)
    {
        writer.Advance(
            RangeEncoding.WriteHeader(writer.GetSpan(RangeEncoding.HeaderBytesMax), identity, result.Revision, raft)
        );
        if (!await new RangeRowWriter(writer, sendTimeout).WriteAsync(result.KeyValues, CancellationToken.None))
            return;
        writer.Advance(RangeEncoding.WriteTail(writer.GetSpan(RangeEncoding.TailBytesMax), result.More, result.Count));
    }
}
