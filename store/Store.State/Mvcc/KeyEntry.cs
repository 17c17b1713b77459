namespace Store.State;

/// <summary>The newest change of a key, without its value.</summary>
/// <param name="Create">Zero for a tombstone, and so is all behind it.</param>
readonly record struct KeyChange(RowId Id, long Create, long Version, long Lease, int ValueBytes, bool Tombstone);

/// <summary>All that memory knows of one key, as it was when the entry was read: its newest change and where the older
/// ones stand.</summary>
/// <remarks>
/// The life of a key: put at 2, put at 5, deleted at 7, put at 9. The newest is (9, create 9, version 1), the older
/// rows are 2, 5 and 7 with 7 marked as a tombstone. A read at 6 finds 5; a read at 8 finds 7 and so nothing.
/// Compaction at 8 leaves no older row, at 7 it leaves the tombstone 7.
/// </remarks>
readonly struct KeyEntry(PackedKeys keys, int slot)
{
    public int KeyBytes { get; init; }

    public KeyChange Change { get; init; }

    public OlderRows Older { get; init; }

    /// <summary>A copy.</summary>
    public byte[] Key => keys.KeyAt(slot);

    public RowId Id => Change.Id;

    public long Main => Change.Id.Main.Value;

    public bool Tombstone => Change.Tombstone;

    /// <summary>What the newest row counts for in the quota.</summary>
    public int Cost => Tombstone ? 0 : SpaceUsage.CostOf(KeyBytes, Change.ValueBytes);

    public FoundRow Found(RowId id) => new(keys, slot, id, IsNewest: id == Id);

    /// <summary>The change in force at the revision; false when the key did not exist then.</summary>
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

    /// <summary>The revision has changed the key. One that it has put and deleted again was never there for anybody
    /// else.</summary>
    public bool ChangedBy(long revision)
    {
        var isThere = TryAt(revision, out var id);
        return id.Main.Value == revision && (isThere || TryAt(revision - 1, out _));
    }

    /// <summary>
    /// Compaction at the revision leaves nothing to read of the key. A tombstone exactly there stays, for a watch that
    /// starts there.
    /// </summary>
    public bool IsGoneAfter(long compacted) => Tombstone && Main < compacted;

    /// <summary>The older rows that compaction at the revision leaves readable.</summary>
    public OlderRows OlderAfter(long compacted)
    {
        if (Main <= compacted)
            return default;
        var first = Older.LastAt(compacted);
        if (first < 0)
            return Older;
        if (Older[first].Tombstone && Older[first].Main < compacted)
            first++;
        return Older.From(first);
    }
}

/// <summary>A key and the change of it that is in force at the revision read.</summary>
readonly record struct FoundRow(PackedKeys Keys, int Slot, RowId Id, bool IsNewest)
{
    /// <summary>Without older rows.</summary>
    public KeyEntry Entry => Keys.At(Slot);
}
