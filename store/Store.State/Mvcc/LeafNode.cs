using System.Numerics;
using System.Runtime.CompilerServices;

namespace Store.State.Mvcc;

/// <summary>
/// A leaf of the <see cref="KeyIndex"/>. A leaf stores its keys in two parts: the packed keys and a few recent changes.
/// A write copies only the recent part. A slot number is the position of a key when both parts are merged in key order.
/// </summary>
/// <remarks>
/// For example, suppose that the keys a, c and d are packed, and then b is inserted and d is updated. Slots 0 to 3
/// contain a, b, c and d. Slots 1 and 3 are in the recent part, and slot 1 is also marked as an insertion. The index of
/// a key in the packed part is its slot number minus the number of insertions before it. Key c in slot 2 is therefore
/// at index 1 of the packed part.
/// </remarks>
sealed class LeafNode(long cycle) : IndexNode(cycle)
{
    /// <summary>The maximum number of keys, which equals the number of bits in a <see cref="SlotSet"/>.</summary>
    public const int Capacity = 64;

    const int MaxRecentKeys = 8;

    PackedKeys packed = PackedKeys.Empty;
    PackedKeys recent = PackedKeys.Empty;
    SlotSet recentSlots;
    SlotSet insertedSlots;
    SlotSet liveSlots;

    /// <summary>
    /// The histories that are too long to store inline, one array per key in key order. Copies of the node share the
    /// outer array, because most changes only append to the history of one key.
    /// </summary>
    byte[][] older = [];
    SlotSet olderSlots;

    public override byte[] FirstKey => At(0).Key;

    public override int Bytes => packed.Bytes.Length + recent.Bytes.Length;

    public override int MaxSlots => Capacity;

    public bool IsLarge => Count > 1 && Bytes > MaxBytes;

    public bool HasRecentCapacity => recentSlots.Count < MaxRecentKeys;

    public PackedKeys Packed => packed;

    /// <summary>All keys of the leaf, merged into a single packed sequence.</summary>
    public PackedKeys Keys => recentSlots.IsEmpty ? packed : Pack(slabs: null);

    /// <summary>Appends the older rows that are not stored inline to <paramref name="to"/>, in key order.</summary>
    public void WriteOlder(List<byte> to)
    {
        for (var n = 0; n < older.Length; n++)
            to.AddRange(At(olderSlots.SlotOf(n)).Older.Bytes);
    }

    /// <summary>Creates a leaf from saved data.</summary>
    /// <param name="olderRows">The output of <see cref="WriteOlder"/>.</param>
    public static LeafNode FromSaved(PackedKeys keys, ReadOnlySpan<byte> olderRows)
    {
        var leaf = new LeafNode(cycle: 0) { packed = keys, Count = keys.Count };
        List<byte[]> older = [];
        for (var slot = 0; slot < leaf.Count && !olderRows.IsEmpty; slot++)
        {
            if (keys.At(slot).Older.Count is not (> OlderRows.MaxInline and var count))
                continue;
            older.Add(olderRows[..(count * OlderRow.Bytes)].ToArray());
            olderRows = olderRows[(count * OlderRow.Bytes)..];
            leaf.olderSlots = leaf.olderSlots.With(slot);
        }
        leaf.older = [.. older];
        leaf.Recount();
        return leaf;
    }

    public KeyEntry At(int slot) => PartOf(slot, out var indexInPart).At(indexInPart, OlderAt(slot));

    /// <summary>
    /// Returns the slots in [from, to] whose keys may exist at a revision. Deleted keys are skipped where possible,
    /// because their number differs between members and so cannot be part of a command's cost.
    /// </summary>
    public SlotSet CandidatesAt(long revision, int from, int to)
    {
        var slots = MaxMod <= revision ? liveSlots : SlotSet.All;
        return new(slots.Below(to + 1).Bits & ~slots.Below(from).Bits);
    }

    /// <summary>
    /// Returns the slot of the first key that is greater than or equal to <paramref name="key"/>, and whether it is an
    /// exact match.
    /// </summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        if (recentSlots.IsEmpty)
            return packed.LowerBound(key, out found);
        var below = recent.LowerBound(key, out found);
        var next = recentSlots.SlotOf(below);
        return found ? next : packed.LowerBound(key, out found) + insertedSlots.CountBelow(next);
    }

    /// <summary>
    /// Inserts a key. Like <see cref="Replace"/>, this method requires <see cref="HasRecentCapacity"/>.
    /// </summary>
    public void Insert(int slot, ReadOnlySpan<byte> key, in KeyChange change, OlderRows rows)
    {
        recent = Recent.With(recentSlots.CountBelow(slot), replaced: 0, key, change, rows);
        recentSlots = recentSlots.WithSlotInserted(slot).With(slot);
        insertedSlots = insertedSlots.WithSlotInserted(slot).With(slot);
        olderSlots = olderSlots.WithSlotInserted(slot);
        SetOlder(slot, rows.OwnArray);
        Count++;
        Entries++;
        liveSlots = liveSlots.WithSlotInserted(slot);
        SetLive(slot, !change.Tombstone);
        MaxMod = Math.Max(MaxMod, change.Id.Main.Value);
    }

    public void Replace(int slot, ReadOnlySpan<byte> key, in KeyChange change, OlderRows rows)
    {
        SetLive(slot, !change.Tombstone);
        var replaced = recentSlots.Has(slot) ? 1 : 0;
        recent = Recent.With(recentSlots.CountBelow(slot), replaced, key, change, rows);
        recentSlots = recentSlots.With(slot);
        SetOlder(slot, rows.OwnArray);
        MaxMod = Math.Max(MaxMod, change.Id.Main.Value);
    }

    public void RemoveAt(int slot)
    {
        liveSlots = liveSlots.WithSlotRemoved(slot);
        Live = liveSlots.Count;
        ResetTo(Keys.Without(slot));
        SetOlder(slot, null);
        olderSlots = olderSlots.WithSlotRemoved(slot);
        Count--;
        Entries--;
    }

    /// <summary>Merges all keys into a single packed part that is allocated from the slabs.</summary>
    public void Repack(KeySlabs slabs) => ResetTo(Pack(slabs));

    public override IndexNode Editable(long cycle) =>
        Cycle == cycle
            ? this
            : new LeafNode(cycle)
            {
                packed = packed,
                recent = recent,
                recentSlots = recentSlots,
                insertedSlots = insertedSlots,
                liveSlots = liveSlots,
                older = older,
                olderSlots = olderSlots,
                Count = Count,
                Live = Live,
                Entries = Entries,
                MaxMod = MaxMod,
            };

    /// <summary>Moves the keys from <paramref name="slot"/> onward to a new leaf.</summary>
    public LeafNode SplitAt(int slot, KeySlabs slabs)
    {
        var keys = Keys;
        var olderLeft = olderSlots.CountBelow(slot);
        var right = new LeafNode(Cycle)
        {
            packed = keys.Slice(slot, Count, slabs),
            older = older[olderLeft..],
            olderSlots = olderSlots.From(slot),
            Count = Count - slot,
        };
        ResetTo(keys.Slice(0, slot, slabs));
        (older, olderSlots, Count) = (older[..olderLeft], olderSlots.Below(slot), slot);
        Recount();
        right.Recount();
        return right;
    }

    /// <summary>Appends all keys of the right sibling.</summary>
    public void Append(LeafNode right)
    {
        ResetTo(Keys.Concat(right.Keys));
        (older, olderSlots) = ([.. older, .. right.older], olderSlots.Concat(Count, right.olderSlots));
        Count += right.Count;
        Recount();
    }

    public override void Recount()
    {
        liveSlots = default;
        Live = 0;
        Entries = Count;
        MaxMod = 0;
        for (var slot = 0; slot < Count; slot++)
        {
            var entry = At(slot);
            SetLive(slot, !entry.Tombstone);
            MaxMod = Math.Max(MaxMod, entry.Main);
        }
    }

    /// <summary>Returns the part, packed or recent, that contains a slot.</summary>
    /// <param name="indexInPart">The index of the key within that part.</param>
    ref readonly PackedKeys PartOf(int slot, out int indexInPart)
    {
        if (recentSlots.Has(slot))
        {
            indexInPart = recentSlots.CountBelow(slot);
            return ref recent;
        }
        indexInPart = slot - insertedSlots.CountBelow(slot);
        return ref packed;
    }

    void SetLive(int slot, bool isLive)
    {
        liveSlots = isLive ? liveSlots.With(slot) : liveSlots.Without(slot);
        Live = liveSlots.Count;
    }

    /// <summary>
    /// The recently changed keys. They use the same common prefix as the packed keys, so that merging the two parts can
    /// copy whole runs of keys at once.
    /// </summary>
    PackedKeys Recent => recentSlots.IsEmpty ? PackedKeys.Pack([], packed.Prefix) : recent;

    void ResetTo(PackedKeys keys)
    {
        packed = keys;
        recent = PackedKeys.Empty;
        recentSlots = default;
        insertedSlots = default;
    }

    PackedKeys Pack(KeySlabs? slabs)
    {
        var runs = new Runs();
        var count = 0;
        var next = 0;
        for (var n = 0; n < recent.Count; n++)
        {
            var slot = recentSlots.SlotOf(n);
            var before = slot - insertedSlots.CountBelow(slot);
            runs[count++] = new(packed, next, before);
            runs[count++] = new(recent, n, n + 1);
            next = insertedSlots.Has(slot) ? before : before + 1;
        }
        runs[count++] = new(packed, next, packed.Count);
        return PackedKeys.Pack(runs[..count], recentSlots.IsEmpty ? packed.Prefix : recent.Prefix, slabs);
    }

    byte[]? OlderAt(int slot) => olderSlots.Has(slot) ? older[olderSlots.CountBelow(slot)] : null;

    void SetOlder(int slot, byte[]? rows)
    {
        if (OlderAt(slot) == rows)
            return;
        var before = older.AsSpan(0, olderSlots.CountBelow(slot));
        var after = older.AsSpan(olderSlots.Has(slot) ? before.Length + 1 : before.Length);
        older = rows is null ? [.. before, .. after] : [.. before, rows, .. after];
        olderSlots = rows is null ? olderSlots.Without(slot) : olderSlots.With(slot);
    }

    [InlineArray(2 * MaxRecentKeys + 1)]
    struct Runs
    {
        KeyRun first;
    }
}

/// <summary>A set of leaf slots, stored as a bit mask.</summary>
readonly record struct SlotSet(ulong Bits)
{
    public static SlotSet All => new(ulong.MaxValue);

    public int Lowest => BitOperations.TrailingZeroCount(Bits);

    public int Highest => BitOperations.Log2(Bits);

    public bool IsEmpty => Bits == 0;

    public int Count => BitOperations.PopCount(Bits);

    public bool Has(int slot) => (Bits >> slot & 1) != 0;

    public int CountBelow(int slot) => Below(slot).Count;

    /// <summary>
    /// Returns the nth lowest slot in the set, counting from zero. Returns <see cref="LeafNode.Capacity"/> if the set
    /// has too few slots.
    /// </summary>
    public int SlotOf(int below)
    {
        var bits = Bits;
        for (; below > 0; below--)
            bits &= bits - 1;
        return BitOperations.TrailingZeroCount(bits);
    }

    public SlotSet With(int slot) => new(Bits | 1UL << slot);

    public SlotSet Without(int slot) => new(Bits & ~(1UL << slot));

    public SlotSet Below(int slot) => slot == LeafNode.Capacity ? this : new(Bits & (1UL << slot) - 1);

    /// <summary>Returns the slots from <paramref name="slot"/> onward, renumbered to start at zero.</summary>
    public SlotSet From(int slot) => new(Bits >> slot);

    /// <summary>
    /// Returns the union of this set and another set whose slot numbers are increased by the <paramref name="slot"/>
    /// argument. All slot numbers in this set must be less than that argument.
    /// </summary>
    public SlotSet Concat(int slot, SlotSet other) => new(Bits | other.Bits << slot);

    /// <summary>
    /// Returns a copy of the set in which the slots at or after the given position are shifted up by one. The new slot
    /// is not in the set.
    /// </summary>
    public SlotSet WithSlotInserted(int slot) => Below(slot).Concat(slot, new(From(slot).Bits << 1));

    /// <summary>
    /// Returns a copy of the set in which the given slot is removed and all later slots are shifted down by one.
    /// </summary>
    public SlotSet WithSlotRemoved(int slot) => Below(slot).Concat(slot, new(From(slot).Bits >> 1));
}
