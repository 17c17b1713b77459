using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>
/// The keys that a sliced command may still change. A request that reads or writes one of them must wait, because it
/// would see the state before the command. Instances are immutable.
/// </summary>
sealed class KeyLocks(SlicedCommand sliced)
{
    /// <summary>
    /// The locked spans, which are disjoint and in key order. A restore that is being planned also locks the keys
    /// that it has already planned.
    /// </summary>
    readonly KeySpan[] spans =
        sliced.Revision == 0
            ? [KeySpan.Of(sliced.Key, sliced.RangeEnd)]
            :
            [
                .. sliced
                    .Remaining.Select(range => KeySpan.Of(range.Key, range.RangeEnd))
                    .OrderBy(span => span.From, KeySpan.KeyOrder),
            ];
    readonly KeySpan allKeys = KeySpan.Of(sliced.Key, sliced.RangeEnd);
    readonly long oldestNeededRevision = sliced.Command.Restore?.ToRevision ?? sliced.Revision - 1;
    readonly long revision = sliced.Revision;
    readonly long revokedLease = sliced.Command.LeaseRevoke?.ID ?? 0;
    readonly bool isDeletion = sliced.Command is { Restore: null, Replication: null };

    /// <summary>The command's revision, or <c>null</c> while a restore is still being planned.</summary>
    public IncompleteRevision? Incomplete { get; } =
        sliced.Revision == 0 ? null : new(new Revision(sliced.Revision), KeySpan.Of(sliced.Key, sliced.RangeEnd));

    public bool Blocks(IndexRoot index, RangeRequest request) =>
        (request.Revision <= 0 || request.Revision >= revision)
        && Blocks(index, new KeyRange(request.Key.Span, request.RangeEnd.Span));

    /// <summary>Returns whether a command must wait.</summary>
    public bool Blocks(IndexRoot index, LeaseTable leases, Footprint command) =>
        command.Barrier?.HighestIn(allKeys) > oldestNeededRevision
        || BlocksKeys(index, command)
        || (revokedLease != 0 ? command.GrantedLease == revokedLease : HasLockedKey(leases, command.RevokedLease));

    /// <summary>Returns whether a key that is compared, read or written is locked.</summary>
    public bool BlocksKeys(IndexRoot index, Footprint request) =>
        request.Compares.Any(compare => Blocks(index, new KeyRange(compare.Key.Span, compare.RangeEnd.Span)))
        || request.Reads.Any(read => Blocks(index, read))
        || request.Writes.Any(write => Blocks(index, write.Range));

    bool Blocks(IndexRoot index, KeyRange range) =>
        FirstEndingAfter(range.From) is { } span
        && span.Overlaps(range)
        && (!range.IsSingle || !isDeletion || WillDelete(IndexReader.Find(index, range.From)));

    KeySpan? FirstEndingAfter(ReadOnlySpan<byte> key)
    {
        var first = ~spans.AsSpan().BinarySearch(new SpanEndComparable(key));
        return first < spans.Length ? spans[first] : null;
    }

    bool HasLockedKey(LeaseTable leases, long id) =>
        id != 0
        && leases.Find(new LeaseId(id)) is { } lease
        && spans.Any(span => lease.FirstFrom(span.From.ToByteArray()) is { } key && span.Contains(key));

    bool WillDelete(KeyEntry? entry) =>
        entry is { Tombstone: false } live
        && live.Main < revision
        && (revokedLease == 0 || live.Change.Lease == revokedLease);

    /// <summary>Sorts after the spans that end at or before the key, and before all others.</summary>
    readonly ref struct SpanEndComparable(ReadOnlySpan<byte> key) : IComparable<KeySpan>
    {
        readonly ReadOnlySpan<byte> key = key;

        public int CompareTo(KeySpan other) => other.To is { } end && key.SequenceCompareTo(end.Span) >= 0 ? 1 : -1;
    }
}
