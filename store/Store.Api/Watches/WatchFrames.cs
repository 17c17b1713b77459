using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Watches;

/// <summary>
/// Encodes watch responses as gRPC frames in one pooled buffer. Events are stored as encoded KeyValues, so they are
/// copied into the response without being parsed.
/// </summary>
sealed class WatchFrames(MemberIdentity identity) : IDisposable
{
    const int VarintBytesMax = 10;

    // Field numbers and wire types in etcdserverpb.WatchResponse and mvccpb.Event.
    const byte WatchIdTag = 2 << 3,
        FragmentTag = 7 << 3,
        EventTag = 11 << 3 | 2;
    const byte EventTypeTag = 1 << 3,
        KeyValueTag = 2 << 3 | 2,
        PreviousTag = 3 << 3 | 2;

    /// <summary>A larger buffer was for a large event, and goes with that.</summary>
    const int KeptBytesMax = 64 << 10;

    // All watchers of one revision get the same header. Encoding it for each of them costs 15 % of the throughput.
    readonly WatchResponse envelope = new() { Header = new() };
    readonly byte[] header = new byte[2 + 5 * (1 + VarintBytesMax)];
    (Revision, Term, NodeId)? headerOf;
    int headerBytes;

    byte[] buffer = [];
    int length;

    public int Length => length;

    public ReadOnlyMemory<byte> Written => buffer.AsMemory(0, length);

    public void Clear()
    {
        length = 0;
        if (buffer.Length > KeptBytesMax)
            Dispose();
    }

    /// <summary>Gives the buffer back while there is nothing to say: an idle stream holds none.</summary>
    public void Dispose()
    {
        if (buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
        length = 0;
    }

    /// <summary>A whole response without events.</summary>
    public void WriteNotice(in WatchAnswer answer, RaftStatus raft)
    {
        var notice = new WatchResponse
        {
            Header = identity.Header(answer.Revision, raft),
            WatchId = answer.WatchId,
            Created = answer.Kind is WatchAnswerKind.Created or WatchAnswerKind.Refused,
            Canceled = answer.Kind is WatchAnswerKind.Canceled or WatchAnswerKind.Compacted or WatchAnswerKind.Refused,
            CompactRevision = answer.Kind == WatchAnswerKind.Compacted ? answer.CompactRevision.Value : 0,
            CancelReason = ReasonOf(answer),
        };
        var size = notice.CalculateSize();
        WritePrefix(size, size);
        notice.WriteTo(buffer.AsSpan(length, size));
        length += size;
    }

    /// <summary>The start of a response; exactly the announced bytes of events must follow.</summary>
    public void WriteEventsStart(long watchId, Revision revision, RaftStatus raft, bool moreFollows, long eventBytes)
    {
        var size = EnvelopeBytes(watchId, revision, raft) + (moreFollows ? 2 : 0);
        WritePrefix(size + eventBytes, size);
        header.AsSpan(0, headerBytes).CopyTo(buffer.AsSpan(length));
        length += headerBytes;
        if (watchId != 0)
            WriteField(WatchIdTag, (ulong)watchId);
        if (moreFollows)
            WriteField(FragmentTag, 1);
    }

    public void WriteEvent(in WatchEvent change, bool withPrevious)
    {
        var size = EventBytes(change, withPrevious);
        Reserve(1 + VarintBytesMax + size);
        WriteField(EventTag, (ulong)size);
        if (change.Stored.IsDelete)
            WriteField(EventTypeTag, 1);
        WriteBytes(KeyValueTag, change.Stored.KeyValue.Span);
        if (withPrevious && change.PreviousBytes > 0)
            WriteBytes(PreviousTag, change.ReadPrevious().Span);
    }

    /// <summary>What the response takes without its events.</summary>
    public int EnvelopeBytes(long watchId, Revision revision, RaftStatus raft)
    {
        if (headerOf != (revision, raft.Term, raft.Leader))
            EncodeHeader(revision, raft);
        return headerBytes + (watchId == 0 ? 0 : 1 + Varint.Size((ulong)watchId));
    }

    /// <summary>What the event takes in a response, tag and length included.</summary>
    public static int EventFieldBytes(in WatchEvent change, bool withPrevious) =>
        FieldBytes(EventBytes(change, withPrevious));

    static int EventBytes(in WatchEvent change, bool withPrevious) =>
        (change.Stored.IsDelete ? 2 : 0)
        + FieldBytes(change.Stored.KeyValue.Length)
        + (withPrevious && change.PreviousBytes > 0 ? FieldBytes(change.PreviousBytes) : 0);

    static int FieldBytes(int bytes) => 1 + Varint.Size((ulong)bytes) + bytes;

    void EncodeHeader(Revision revision, RaftStatus raft)
    {
        identity.Stamp(envelope.Header, raft);
        envelope.Header.Revision = revision.Value;
        (headerOf, headerBytes) = ((revision, raft.Term, raft.Leader), envelope.CalculateSize());
        envelope.WriteTo(header.AsSpan(0, headerBytes));
    }

    /// <param name="nextBytes">The part of the message that the caller writes next.</param>
    void WritePrefix(long messageBytes, int nextBytes)
    {
        Reserve(GrpcFrame.PrefixBytes + nextBytes);
        buffer[length] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(buffer.AsSpan(length + 1), checked((uint)messageBytes));
        length += GrpcFrame.PrefixBytes;
    }

    void WriteField(byte tag, ulong value)
    {
        buffer[length++] = tag;
        length += Varint.Write(buffer.AsSpan(length), value);
    }

    void WriteBytes(byte tag, ReadOnlySpan<byte> bytes)
    {
        WriteField(tag, (ulong)bytes.Length);
        bytes.CopyTo(buffer.AsSpan(length));
        length += bytes.Length;
    }

    void Reserve(int bytes)
    {
        if (buffer.Length - length >= bytes)
            return;
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(length + bytes, Math.Max(2 * buffer.Length, 1024)));
        Written.CopyTo(larger);
        if (buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(buffer);
        buffer = larger;
    }

    static string ReasonOf(in WatchAnswer answer) =>
        answer.Refusal switch
        {
            WatchRefusal.NegativeStart => StatusMapping.ToStatus(StoreError.Compacted).Detail,
            WatchRefusal.EmptyRange => "mvcc: watcher range is empty",
            // Here etcd sends the whole of what Go prints for the status.
            WatchRefusal.Denied => $"rpc error: code = {StatusMapping.ToStatus(answer.Denied).StatusCode} desc ="
                + $" {StatusMapping.ToStatus(answer.Denied).Detail}",
            WatchRefusal.DuplicateId => "mvcc: duplicate watch ID provided on the WatchStream",
            _ => "",
        };
}
