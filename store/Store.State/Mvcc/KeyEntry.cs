using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>The latest change of a key, without its value.</summary>
/// <param name="Create">
/// The create revision. For a tombstone, this field and the other numeric fields after it are zero.
/// </param>
readonly record struct KeyChange(RowId Id, long Create, long Version, long Lease, int ValueBytes, bool Tombstone);

/// <summary>
/// A point-in-time copy of the index entry for one key. It contains the key's latest change and the IDs of its older
/// rows.
/// </summary>
/// <remarks>
/// For example, suppose that a key is put at revisions 2 and 5, deleted at revision 7, and put again at revision 9. The
/// latest change has revision 9, create revision 9 and version 1. The older rows are the puts at revisions 2 and 5 and
/// the tombstone at revision 7. A read at revision 6 returns the value from revision 5, and a read at revision 8 finds
/// the tombstone and returns nothing. Compacting to revision 8 removes all older rows, whereas compacting to revision 7
/// keeps the tombstone.
/// </remarks>
readonly struct KeyEntry(EntryAddress address)
{
    public EntryAddress Address => address;

    public int KeyBytes { get; init; }

    public KeyChange Change { get; init; }

    public OlderRows Older { get; init; }

    /// <summary>A copy of the key.</summary>
    public byte[] Key => address.Key;

    public RowId Id => Change.Id;

    public long Main => Change.Id.Main.Value;

    public bool Tombstone => Change.Tombstone;

    /// <summary>The quota cost of the latest row, in bytes.</summary>
    public int Cost => Tombstone ? 0 : SpaceUsage.CostOf(KeyBytes, Change.ValueBytes);

    public FoundRow Found(RowId id) => new(address, id, IsNewest: id == Id);

    /// <summary>
    /// Finds the change that was current at a revision. Returns <c>false</c> if the key did not exist at that revision.
    /// </summary>
    public bool TryAt(long revision, out RowId id)
    {
        if (Main <= revision)
        {
            id = Id;
            return !Tombstone;
        }
        var index = Older.LastAt(revision);
        if (index < 0)
        {
            id = default;
            return false;
        }
        id = Older[index].Id;
        return !Older[index].Tombstone;
    }

    /// <summary>
    /// Returns whether the revision changed the key. A key that was created and deleted in the same revision was never
    /// visible and does not count.
    /// </summary>
    public bool ChangedBy(long revision)
    {
        var exists = TryAt(revision, out var id);
        return id.Main.Value == revision && (exists || TryAt(revision - 1, out _));
    }

    /// <summary>
    /// Returns whether compacting to the revision removes the key entirely. A tombstone exactly at that revision is
    /// kept for watches that start there.
    /// </summary>
    public bool IsRemovedByCompaction(long compacted) => Tombstone && Main < compacted;

    /// <summary>Returns how many of the older rows remain readable after compacting to the revision.</summary>
    public int OlderCountAfter(long compacted)
    {
        if (Main <= compacted)
            return 0;
        var first = Older.LastAt(compacted);
        if (first < 0)
            return Older.Count;
        if (Older[first].Tombstone && Older[first].Main < compacted)
            first++;
        return Older.Count - first;
    }
}

/// <summary>The record of a key in a leaf. It keeps the leaf allocated.</summary>
readonly record struct EntryAddress(IndexVersion Version, IndexNode Leaf, int Offset)
{
    public byte[] Key
    {
        get
        {
            var key = Leaf.Keys.KeyAt(Offset);
            GC.KeepAlive(Version);
            return key;
        }
    }

    /// <summary>Turns the previous key of the leaf into this one, which is faster than <see cref="Key"/>.</summary>
    public void ReplacePreviousKey(List<byte> key)
    {
        var record = Leaf.Keys.At(Offset);
        CollectionsMarshal.SetCount(key, record.Shared);
        key.AddRange(record.Suffix);
        GC.KeepAlive(Version);
    }
}

/// <summary>Identifies a key and the change that was current at the revision being read.</summary>
readonly record struct FoundRow(EntryAddress Address, RowId Id, bool IsNewest)
{
    public KeyEntry Entry => EntryCodec.Read(Address);
}
