using Store.Protocol.Etcdserverpb;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Slicing;

/// <summary>Counts the deletions of one slice. A command that exceeds one slice is large.</summary>
struct SliceBudget(uint maxKeys) : IEntryVisitor
{
    /// <summary>The number of bytes of keys and values after which a slice ends.</summary>
    public const long MaxBytes = 2 << 20;

    long bytes;
    bool isExceeded;

    public int RemainingKeys { get; private set; } = (int)Math.Min(maxKeys, ushort.MaxValue);

    /// <summary>Single keys do not count, because the size of the request bounds them.</summary>
    /// <param name="sliceKeys">The number of keys per slice, or zero if nothing is sliced.</param>
    public static bool IsLarge(RangeReader reader, IEnumerable<DeleteRangeRequest> deletions, uint sliceKeys)
    {
        if (sliceKeys == 0)
            return false;
        var budget = new SliceBudget(sliceKeys);
        foreach (var delete in deletions.Where(delete => !delete.RangeEnd.IsEmpty))
        {
            var range = new KeyRange(delete.Key.Span, delete.RangeEnd.Span);
            IndexReader.Walk(reader.Root, range, reader.Current, descending: false, ref budget);
        }
        return budget.isExceeded;
    }

    public static bool IsLarge(LeaseInfo? lease, uint sliceKeys) =>
        sliceKeys > 0 && (lease?.KeyCount > sliceKeys || lease?.KeyBytes > MaxBytes);

    /// <summary>Counts a deletion. Returns <c>false</c> if it belongs to the next slice.</summary>
    public bool TryAdd(in KeyEntry entry)
    {
        isExceeded = RemainingKeys == 0 || bytes >= MaxBytes;
        if (isExceeded)
            return false;
        RemainingKeys--;
        // Values count even if they are not read, because all members must end the slice at the same key.
        bytes += entry.KeyBytes + entry.Change.ValueBytes / 4;
        return true;
    }

    public bool Visit(in KeyEntry entry) => entry.Tombstone || TryAdd(entry);
}
