using Google.Protobuf;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <summary>The fields of etcdserverpb.RangeResponse by hand: its rows stand in memory as they go on the
/// wire.</summary>
static class RangeEncoding
{
    // Field number and wire type of etcdserverpb.RangeResponse and ResponseHeader.
    const byte HeaderTag = 1 << 3 | 2,
        RowTag = 2 << 3 | 2,
        MoreTag = 3 << 3,
        CountTag = 4 << 3;
    const byte ClusterTag = 1 << 3,
        MemberTag = 2 << 3,
        RevisionTag = 3 << 3,
        TermTag = 4 << 3,
        LeaderTag = 5 << 3;
    const int VarintBytesMax = 10;

    public const int HeaderBytesMax = 2 + 5 * (1 + VarintBytesMax);

    public const int TailBytesMax = 3 + VarintBytesMax;

    public static int HeaderBytes(MemberIdentity identity, Revision revision, RaftStatus raft) =>
        2 + HeaderContentBytes(identity, revision, raft);

    public static int RowBytes(int length) => 1 + CodedOutputStream.ComputeLengthSize(length) + length;

    public static int TailBytes(bool more, long count) => (more ? 2 : 0) + FieldSize((ulong)count);

    public static int WriteHeader(Span<byte> span, MemberIdentity identity, Revision revision, RaftStatus raft)
    {
        span[0] = HeaderTag;
        span[1] = (byte)HeaderContentBytes(identity, revision, raft); // Five varints at most: under 128.
        var at = 2;
        at += WriteField(span[at..], ClusterTag, identity.ClusterId);
        at += WriteField(span[at..], MemberTag, identity.MemberId.Value);
        at += WriteField(span[at..], RevisionTag, (ulong)revision.Value);
        at += WriteField(span[at..], TermTag, raft.Term.Value);
        return at + WriteField(span[at..], LeaderTag, raft.Leader.Value);
    }

    public static int WriteRow(Span<byte> span, ReadOnlySpan<byte> row)
    {
        span[0] = RowTag;
        var at = 1 + Varint.Write(span[1..], (ulong)row.Length);
        row.CopyTo(span[at..]);
        return at + row.Length;
    }

    public static int WriteTail(Span<byte> span, bool more, long count)
    {
        var at = WriteField(span, MoreTag, more ? 1UL : 0);
        return at + WriteField(span[at..], CountTag, (ulong)count);
    }

    static int HeaderContentBytes(MemberIdentity identity, Revision revision, RaftStatus raft) =>
        FieldSize(identity.ClusterId)
        + FieldSize(identity.MemberId.Value)
        + FieldSize((ulong)revision.Value)
        + FieldSize(raft.Term.Value)
        + FieldSize(raft.Leader.Value);

    /// <summary>Zero is not written, as proto3 has it.</summary>
    static int WriteField(Span<byte> span, byte tag, ulong value)
    {
        if (value == 0)
            return 0;
        span[0] = tag;
        return 1 + Varint.Write(span[1..], value);
    }

    static int FieldSize(ulong value) => value == 0 ? 0 : 1 + CodedOutputStream.ComputeUInt64Size(value);
}
