using System.Buffers.Binary;
using Store.State.Mvcc;

namespace Store.State.Leases;

/// <summary>
/// The keys that are attached to leases, as sorted sets in one <see cref="KeyIndex"/>. Each key is prefixed with the
/// number of its set, which costs nothing once the keys are compressed. The class is not thread-safe.
/// </summary>
sealed class LeaseKeys
{
    static readonly KeyChange Member = new(RowId.None, Create: 0, Version: 1, Lease: 0, ValueBytes: 0, false);

    readonly KeyIndex index = new(hasReaders: false);
    long sets;

    public long Bytes => index.Memory.CountedBytes;

    /// <summary>Returns the number of a new, empty set. It is never zero.</summary>
    public long NewSet() => ++sets;

    /// <summary>Returns whether the key is new in the set.</summary>
    public bool Add(long set, ReadOnlySpan<byte> key)
    {
        var before = index.Root.Live;
        index.Set(Stored(set, key), Member, keepsHistory: false);
        return index.Root.Live > before;
    }

    /// <summary>Returns whether the key was in the set.</summary>
    public bool Remove(long set, ReadOnlySpan<byte> key)
    {
        var stored = Stored(set, key);
        if (index.Find(stored) is null)
            return false;
        index.Remove(stored);
        return true;
    }

    /// <summary>Returns the first or last keys of a set that are not less than the given one.</summary>
    public List<byte[]> Page(long set, ReadOnlySpan<byte> from, int maxCount, bool descending = false)
    {
        var page = new KeyPage([], maxCount);
        var range = new KeyRange(Stored(set, from), Stored(set + 1, []));
        if (maxCount > 0)
            IndexReader.Walk(index.Root, range, long.MaxValue, descending, ref page);
        return page.Keys;
    }

    public void Clear() => index.Clear();

    static byte[] Stored(long set, ReadOnlySpan<byte> key)
    {
        var stored = new byte[sizeof(long) + key.Length];
        BinaryPrimitives.WriteInt64BigEndian(stored, set);
        key.CopyTo(stored.AsSpan(sizeof(long)));
        return stored;
    }

    readonly struct KeyPage(List<byte[]> keys, int maxCount) : IEntryVisitor
    {
        public List<byte[]> Keys => keys;

        public bool Visit(in KeyEntry entry)
        {
            keys.Add(entry.Key[sizeof(long)..]);
            return keys.Count < maxCount;
        }
    }
}
