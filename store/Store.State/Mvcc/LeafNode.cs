using System.Numerics;
using System.Runtime.CompilerServices;

namespace Store.State;

/// <summary>
/// Keys of the <see cref="KeyIndex"/>, in two parts: those that were packed some time ago, and a few recent changes. A
/// change copies only the few. Slots count the keys of both parts together, in their order.
/// </summary>
/// <remarks>
/// Example: a, c and d are packed. Then b is put, and d again. The slots are a, b, c, d; recent are the slots 1 and 3;
/// of these 1 was inserted. So c in slot 2 is the packed key 1: its slot, less the inserted ones before it.
/// </remarks>
sealed class LeafNode(long epoch) : IndexNode(epoch)
{
    /// <summary>A bit for each in <see cref="SlotSet"/>.</summary>
    public const int Capacity = 64;

    const int RecentMax = 8;

    PackedKeys packed = PackedKeys.Empty;
    PackedKeys recent = PackedKeys.Empty;
    SlotSet recentSlots;
    SlotSet insertedSlots;

    /// <summary>The older rows of the keys that have many, in their order. Copies of the node share the array: most
    /// changes leave it as it is, and append to the older rows of their key.</summary>
    byte[][] older = [];
    SlotSet olderSlots;

    public override byte[] FirstKey => At(0).Key;

    public override int Bytes => packed.Bytes.Length + recent.Bytes.Length;

    public override int Room => Capacity;

    public bool IsLarge => Count > 1 && Bytes > BytesMax;

    public bool HasRoomForRecent => recentSlots.Count < RecentMax;

    public PackedKeys Packed => packed;

    /// <summary>All keys in one part.</summary>
    public PackedKeys Keys => recentSlots.IsEmpty ? packed : Pack(slabs: null);

    /// <summary>The older rows that do not stand in the records, one after the other.</summary>
    public void WriteOlder(List<byte> to)
    {
        for (var n = 0; n < older.Length; n++)
            to.AddRange(At(olderSlots.SlotOf(n)).Older.Bytes);
    }

    /// <param name="olderRows">As <see cref="WriteOlder"/> wrote them.</param>
    public static LeafNode Of(PackedKeys keys, ReadOnlySpan<byte> olderRows)
    {
        var leaf = new LeafNode(epoch: 0) { packed = keys, Count = keys.Count };
        List<byte[]> older = [];
        for (var slot = 0; slot < leaf.Count && !olderRows.IsEmpty; slot++)
        {
            if (keys.At(slot).Older.Count is not (> OlderRows.InRecordMax and var count))
                continue;
            older.Add(olderRows[..(count * OlderRow.Bytes)].ToArray());
            olderRows = olderRows[(count * OlderRow.Bytes)..];
            leaf.olderSlots = leaf.olderSlots.With(slot);
        }
        leaf.older = [.. older];
        leaf.Recount();
        return leaf;
    }

    public KeyEntry At(int slot) => PartOf(slot, out var there).At(there, OlderAt(slot));

    /// <summary>The slot of the first key that is not below; found when it is that key.</summary>
    public int LowerBound(ReadOnlySpan<byte> key, out bool found)
    {
        if (recentSlots.IsEmpty)
            return packed.LowerBound(key, out found);
        var below = recent.LowerBound(key, out found);
        var next = recentSlots.SlotOf(below);
        return found ? next : packed.LowerBound(key, out found) + insertedSlots.CountBelow(next);
    }

    /// <summary>Like <see cref="Replace"/>, only where there is room for a recent change.</summary>
    public void Insert(int slot, ReadOnlySpan<byte> key, in KeyChange change, OlderRows rows)
    {
        recent = Recent.With(recentSlots.CountBelow(slot), replaced: 0, key, change, rows);
        recentSlots = recentSlots.Opened(slot).With(slot);
        insertedSlots = insertedSlots.Opened(slot).With(slot);
        olderSlots = olderSlots.Opened(slot);
        SetOlder(slot, rows.OwnArray);
        Count++;
        Entries++;
        Live += change.Tombstone ? 0 : 1;
        MaxMod = Math.Max(MaxMod, change.Id.Main.Value);
    }

    public void Replace(int slot, ReadOnlySpan<byte> key, in KeyChange change, OlderRows rows)
    {
        Live += (change.Tombstone ? 0 : 1) - (IsTombstone(slot) ? 0 : 1);
        var replaced = recentSlots.Has(slot) ? 1 : 0;
        recent = Recent.With(recentSlots.CountBelow(slot), replaced, key, change, rows);
        recentSlots = recentSlots.With(slot);
        SetOlder(slot, rows.OwnArray);
        MaxMod = Math.Max(MaxMod, change.Id.Main.Value);
    }

    public void RemoveAt(int slot)
    {
        if (!IsTombstone(slot))
            Live--;
        Become(Keys.Without(slot));
        SetOlder(slot, null);
        olderSlots = olderSlots.Closed(slot);
        Count--;
        Entries--;
    }

    /// <summary>Moves all keys into the slabs, as one part.</summary>
    public void Repack(KeySlabs slabs) => Become(Pack(slabs));

    public override IndexNode Editable(long epoch) =>
        Epoch == epoch
            ? this
            : new LeafNode(epoch)
            {
                packed = packed,
                recent = recent,
                recentSlots = recentSlots,
                insertedSlots = insertedSlots,
                older = older,
                olderSlots = olderSlots,
                Count = Count,
                Live = Live,
                Entries = Entries,
                MaxMod = MaxMod,
            };

    /// <summary>Moves the upper part, from the slot on, to a new leaf.</summary>
    public LeafNode SplitAt(int slot, KeySlabs slabs)
    {
        var (keys, olderLeft) = (Keys, olderSlots.CountBelow(slot));
        var right = new LeafNode(Epoch)
        {
            packed = keys.Slice(slot, Count, slabs),
            older = older[olderLeft..],
            olderSlots = olderSlots.From(slot),
            Count = Count - slot,
        };
        Become(keys.Slice(0, slot, slabs));
        (older, olderSlots, Count) = (older[..olderLeft], olderSlots.Below(slot), slot);
        Recount();
        right.Recount();
        return right;
    }

    /// <summary>Takes over all slots of the right neighbour.</summary>
    public void Append(LeafNode right)
    {
        Become(Keys.Followed(right.Keys));
        (older, olderSlots) = ([.. older, .. right.older], olderSlots.Followed(Count, right.olderSlots));
        Count += right.Count;
        Recount();
    }

    public override void Recount()
    {
        (Live, Entries, MaxMod) = (0, Count, 0);
        for (var slot = 0; slot < Count; slot++)
        {
            var entry = At(slot);
            Live += entry.Tombstone ? 0 : 1;
            MaxMod = Math.Max(MaxMod, entry.Main);
        }
    }

    /// <param name="there">The key's slot in that part.</param>
    ref readonly PackedKeys PartOf(int slot, out int there)
    {
        if (recentSlots.Has(slot))
        {
            there = recentSlots.CountBelow(slot);
            return ref recent;
        }
        there = slot - insertedSlots.CountBelow(slot);
        return ref packed;
    }

    bool IsTombstone(int slot) => PartOf(slot, out var there).IsTombstone(there);

    /// <summary>It begins with the prefix of the other part: then both are put together by whole runs, not key by
    /// key.</summary>
    PackedKeys Recent => recentSlots.IsEmpty ? PackedKeys.Pack([], packed.Prefix) : recent;

    void Become(PackedKeys keys) =>
        (packed, recent, recentSlots, insertedSlots) = (keys, PackedKeys.Empty, default, default);

    PackedKeys Pack(KeySlabs? slabs)
    {
        var runs = new Runs();
        var (count, next) = (0, 0);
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
        var behind = older.AsSpan(olderSlots.Has(slot) ? before.Length + 1 : before.Length);
        older = rows is null ? [.. before, .. behind] : [.. before, rows, .. behind];
        olderSlots = rows is null ? olderSlots.Without(slot) : olderSlots.With(slot);
    }

    [InlineArray(2 * RecentMax + 1)]
    struct Runs
    {
        KeyRun first;
    }
}

/// <summary>Some slots of a leaf.</summary>
readonly record struct SlotSet(ulong Bits)
{
    public bool IsEmpty => Bits == 0;

    public int Count => BitOperations.PopCount(Bits);

    public bool Has(int slot) => (Bits >> slot & 1) != 0;

    public int CountBelow(int slot) => Below(slot).Count;

    /// <summary>The slot that has so many below it; <see cref="LeafNode.Capacity"/> when there are no more.</summary>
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

    /// <summary>Those from the slot on, which becomes the first.</summary>
    public SlotSet From(int slot) => new(Bits >> slot);

    /// <summary>These, all below the slot, and the others from there on.</summary>
    public SlotSet Followed(int slot, SlotSet by) => new(Bits | by.Bits << slot);

    /// <summary>With a new slot there, which is not among them.</summary>
    public SlotSet Opened(int slot) => Below(slot).Followed(slot, new(From(slot).Bits << 1));

    /// <summary>The slot is gone, and those behind it move down.</summary>
    public SlotSet Closed(int slot) => Below(slot).Followed(slot, new(From(slot).Bits >> 1));
}
