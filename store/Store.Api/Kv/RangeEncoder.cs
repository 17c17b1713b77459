using System.IO.Pipelines;
using Google.Protobuf;
using Store.Node.Loop;
using Store.Raft.Hosting;
using Store.Rpc.FlowControl;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.Api.Kv;

/// <summary>
/// Encodes a RangeResponse without creating protobuf objects. Rows are stored in their wire format, so they are copied
/// directly from the storage engine's memory into the response buffer.
/// </summary>
readonly struct RangeEncoder(MemberIdentity identity, Revision revision, RaftStatus raft, bool more, long count)
{
    /// <summary>The field number and wire type of the rows in a RangeResponse.</summary>
    public const byte RowTag = 2 << 3 | 2;

    // The other field numbers and wire types of RangeResponse and ResponseHeader.
    const byte HeaderTag = 1 << 3 | 2,
        MoreTag = 3 << 3,
        CountTag = 4 << 3;
    const byte ClusterTag = 1 << 3,
        MemberTag = 2 << 3,
        RevisionTag = 3 << 3,
        TermTag = 4 << 3,
        LeaderTag = 5 << 3;

    /// <summary>The most that is requested from the writer at once, unless a single row is larger.</summary>
    const int SpanBytes = 64 << 10;

    /// <summary>The most that a row can grow when its lease ID is translated for a tenant.</summary>
    const int MaxRowGrowthBytes = 10;

    /// <summary>The size of all fields except the rows.</summary>
    public int EnvelopeBytes => 2 + HeaderBytes + TailBytes;

    int HeaderBytes =>
        FieldSize(identity.ClusterId)
        + FieldSize(identity.MemberId.Value)
        + FieldSize((ulong)revision.Value)
        + FieldSize(raft.Term.Value)
        + FieldSize(raft.Leader.Value);

    int TailBytes => (more ? 2 : 0) + FieldSize((ulong)count);

    /// <summary>Returns the size of the rows as fields of a response to a client of the keyspace.</summary>
    public static long RowBytes(IReadOnlyList<ReadOnlyMemory<byte>> rows, Keyspace keyspace)
    {
        var bytes = 0L;
        for (var i = 0; i < rows.Count; i++)
            bytes += RowBytes(keyspace.ClientSize(rows[i].Span));
        return bytes;
    }

    static int RowBytes(int length) => 1 + CodedOutputStream.ComputeLengthSize(length) + length;

    /// <summary>
    /// Writes the rows and flushes them to the client whenever <paramref name="chunkBytes"/> bytes are buffered.
    /// </summary>
    /// <returns><c>false</c> if the client has disconnected.</returns>
    public static async ValueTask<bool> WriteRowsAsync(
        PipeWriter writer,
        IReadOnlyList<ReadOnlyMemory<byte>> rows,
        Keyspace keyspace,
        SendTimeout timeout,
        int chunkBytes
    )
    {
        for (var next = 0; next < rows.Count; )
        {
            next = WriteBatch(writer, rows, keyspace, next, RowTag);
            if (writer.UnflushedBytes >= chunkBytes && !await timeout.FlushAsync(writer))
                return false;
        }
        return true;
    }

    public static void WriteRows(
        PipeWriter writer,
        IReadOnlyList<ReadOnlyMemory<byte>> rows,
        Keyspace keyspace,
        byte tag
    )
    {
        for (var next = 0; next < rows.Count; )
            next = WriteBatch(writer, rows, keyspace, next, tag);
    }

    public void WriteHeader(PipeWriter writer)
    {
        // The header's five varint fields occupy less than 128 bytes, so its length prefix fits in one byte.
        var length = HeaderBytes;
        var span = writer.GetSpan(2 + length);
        span[0] = HeaderTag;
        span[1] = (byte)length;
        var offset = 2 + WriteField(span[2..], ClusterTag, identity.ClusterId);
        offset += WriteField(span[offset..], MemberTag, identity.MemberId.Value);
        offset += WriteField(span[offset..], RevisionTag, (ulong)revision.Value);
        offset += WriteField(span[offset..], TermTag, raft.Term.Value);
        writer.Advance(offset + WriteField(span[offset..], LeaderTag, raft.Leader.Value));
    }

    public void WriteTail(PipeWriter writer)
    {
        var span = writer.GetSpan(TailBytes);
        var offset = WriteField(span, MoreTag, more ? 1UL : 0);
        writer.Advance(offset + WriteField(span[offset..], CountTag, (ulong)count));
    }

    /// <summary>
    /// Writes one or more rows into a single span, because requesting a span costs more than copying a row.
    /// </summary>
    /// <returns>The index of the first unwritten row.</returns>
    static int WriteBatch(
        PipeWriter writer,
        IReadOnlyList<ReadOnlyMemory<byte>> rows,
        Keyspace keyspace,
        int next,
        byte tag
    )
    {
        var growth = keyspace.IsIdentity ? 0 : MaxRowGrowthBytes;
        var end = next;
        var bytes = 0;
        for (var count = rows.Count; end < count; end++)
        {
            var rowBytes = RowBytes(rows[end].Length) + growth;
            if (end > next && bytes + rowBytes > SpanBytes)
                break;
            bytes += rowBytes;
        }
        var span = writer.GetSpan(bytes);
        var written = 0;
        for (; next < end; next++)
        {
            var row = rows[next].Span;
            var length = keyspace.ClientSize(row);
            span[written++] = tag;
            written += Varint.Write(span[written..], (ulong)length);
            keyspace.WriteForClient(row, span[written..]);
            written += length;
        }
        var unflushed = writer.UnflushedBytes;
        writer.Advance(written);
        // The writer of an aborted stream discards its data and never waits. Kestrel cancels the request only later,
        // from the thread pool, which encoders that did not stop here would occupy.
        if (writer.UnflushedBytes == unflushed)
            throw new OperationCanceledException("the client has disconnected");
        return end;
    }

    /// <summary>Writes a varint field unless its value is zero, which proto3 omits.</summary>
    static int WriteField(Span<byte> span, byte tag, ulong value)
    {
        if (value == 0)
            return 0;
        span[0] = tag;
        return 1 + Varint.Write(span[1..], value);
    }

    static int FieldSize(ulong value) => value == 0 ? 0 : 1 + CodedOutputStream.ComputeUInt64Size(value);
}
