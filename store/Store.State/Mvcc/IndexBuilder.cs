using System.Numerics;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// Builds a <see cref="SavedIndex"/> from changes in revision order. The keys are kept in a hash table and sorted once
/// at the end, which is several times faster than inserting them into a <see cref="KeyIndex"/>. The result has the
/// entries that <see cref="MvccStore.Restore"/> would build from the rows.
/// </summary>
/// <param name="compacted">The revision up to which no history is kept.</param>
sealed class IndexBuilder(long compacted)
{
    const int MinSlots = 16;
    const long AddressMask = (1L << KeyRecords.AddressBits) - 1;

    /// <summary>Deleted keys are removed when they reach this size and a quarter of all records.</summary>
    const long MinDeletedBytes = 1 << 20;

    readonly KeyRecords records = new();
    readonly List<OlderRows> histories = [default];
    readonly Stack<int> freeRanks = new();
    int nextRank;
    long deletedBytes;

    /// <summary>
    /// The hash table, with linear probing. A slot is zero, or has the address of a record below the key's tag.
    /// </summary>
    long[] slots = new long[MinSlots];

    /// <inheritdoc cref="MvccStore.ResidentBytes"/>
    public long ResidentBytes { get; private set; }

    /// <summary>Records the next change of a key, and returns the put that it supersedes, if any.</summary>
    public KeyChange? Add(ReadOnlySpan<byte> key, in KeyChange change)
    {
        ref var slot = ref SlotOf(key, out var tag);
        var isNew = slot == 0;
        if (isNew)
            slot = tag | records.Add(key, default);
        ref var record = ref records[slot & AddressMask];
        var old = record.Change;
        var wasLive = !isNew && !old.Tombstone;
        if (!isNew)
            ResidentBytes -= CostOf(record);
        if (!isNew && change.Id.Main.Value > compacted && !record.IsDeletedBefore(compacted))
            AddHistory(ref record);
        record.Change = change;
        ResidentBytes += CostOf(record);
        if (wasLive && change.Tombstone)
            freeRanks.Push(record.Rank);
        else if (!wasLive && !change.Tombstone)
            record.Rank = freeRanks.TryPop(out var free) ? free : nextRank++;
        if (change.Tombstone && change.Id.Main.Value <= compacted)
            deletedBytes += KeyRecords.SizeOf(key.Length);
        Maintain(change.Id.Main.Value);
        return wasLive ? old : null;
    }

    /// <summary>
    /// Returns each lease of the live keys with its key of the lowest rank. A new key takes the rank of the most
    /// recently deleted key that has no successor yet, or else the next unused rank. This choice decides the tenant of
    /// a lost lease, so it must be the same in every version.
    /// </summary>
    public IEnumerable<(long Lease, byte[] Key)> FirstKeysOfLeases()
    {
        var first = new Dictionary<long, long>(SeededHash.Comparer);
        foreach (var address in records.Addresses)
        {
            var record = records[address];
            var lease = record.Change.Lease;
            if (lease != 0 && (!first.TryGetValue(lease, out var other) || record.Rank < records[other].Rank))
                first[lease] = address;
        }
        return first.Select(each => (each.Key, records.KeyAt(each.Value).ToArray()));
    }

    /// <summary>Visits the keys in no particular order, with their latest change and number of older rows.</summary>
    public void ForEach(Action<ReadOnlySpan<byte>, KeyChange, int> visit)
    {
        foreach (var address in records.Addresses)
            visit(records.KeyAt(address), records[address].Change, histories[records[address].History].Count);
    }

    /// <summary>Returns the chunks of the saved index. No change can be added afterwards.</summary>
    /// <param name="revision">The revision of the state.</param>
    public IEnumerable<ReadOnlyMemory<byte>> Serialize(long revision)
    {
        slots = [];
        var sorted = new long[records.Count];
        var count = 0;
        foreach (var address in records.Addresses)
            if (!records[address].IsDeletedBefore(Math.Min(compacted, revision)))
                sorted[count++] = address;
        Array.Resize(ref sorted, count);
        records.Sort(sorted);
        var leaves = SplitIntoLeaves(sorted);
        var packer = new PackedKeys.Builder();
        return SavedIndex.Serialize(leaves.Select(leaf => Pack(sorted.AsSpan(leaf), packer)), leaves.Count, revision);
    }

    long CostOf(in KeyRecord record) =>
        ResidentCost.ForKey(record.KeyBytes, histories[record.History].Count, record.Change);

    void AddHistory(ref KeyRecord record)
    {
        if (record.History == 0)
        {
            record.History = histories.Count;
            histories.Add(default);
        }
        var change = record.Change;
        histories[record.History] = histories[record.History].With(new OlderRow(change.Id, change.Tombstone));
    }

    /// <summary>Returns the slot of a key, or the empty slot where it belongs.</summary>
    /// <param name="tag">Bits of the hash that spare most comparisons with other keys. It is never zero.</param>
    ref long SlotOf(ReadOnlySpan<byte> key, out long tag)
    {
        // The multiplication spreads the hashes of keys that differ only in their last byte.
        var hash = (uint)SeededHash.Of(key) * 0x9E37_79B9_7F4A_7C15;
        tag = (long)(hash | 1) << KeyRecords.AddressBits;
        for (
            var at = (int)(hash >> (64 - BitOperations.Log2((uint)slots.Length)));
            ;
            at = (at + 1) & (slots.Length - 1)
        )
        {
            ref var slot = ref slots[at];
            if (slot == 0 || ((slot & ~AddressMask) == tag && records.KeyAt(slot & AddressMask).SequenceEqual(key)))
                return ref slot;
        }
    }

    /// <summary>
    /// Grows the table, and removes deleted keys, of which a chain of backups can have more than fit into memory.
    /// </summary>
    void Maintain(long revision)
    {
        if (deletedBytes > Math.Max(MinDeletedBytes, records.Bytes / 4))
        {
            records.RemoveDeleted(before: Math.Min(compacted, revision));
            deletedBytes = 0;
        }
        else if (records.Count <= slots.Length / 4 * 3)
            return;
        slots = new long[BitOperations.RoundUpToPowerOf2((uint)Math.Max(MinSlots, records.Count * 3L / 2))];
        foreach (var address in records.Addresses)
        {
            ref var slot = ref SlotOf(records.KeyAt(address), out var tag);
            slot = tag | address;
        }
    }

    List<Range> SplitIntoLeaves(long[] sorted)
    {
        List<Range> leaves = [];
        for (int start = 0, end = 0; start < sorted.Length; start = end)
        {
            var bytes = 0L;
            for (; end < sorted.Length && end - start < LeafNode.Capacity; end++)
            {
                bytes += KeyRecords.SizeOf(records[sorted[end]].KeyBytes);
                if (bytes > IndexNode.MaxBytes && end > start)
                    break;
            }
            leaves.Add(start..end);
        }
        return leaves;
    }

    LeafNode Pack(ReadOnlySpan<long> addresses, PackedKeys.Builder packer)
    {
        // This short loop also lets the CPU fetch the scattered records of the leaf in parallel.
        List<byte> separate = [];
        foreach (var address in addresses)
            if (histories[records[address].History] is { OwnArray: not null } older)
                separate.AddRange(older.Bytes);
        packer.Start(
            addresses.Length,
            PackedKeys.CommonPrefix(records.KeyAt(addresses[0]), records.KeyAt(addresses[^1]))
        );
        foreach (var address in addresses)
            packer.Add(records.KeyAt(address), records[address].Change, histories[records[address].History]);
        return LeafNode.FromSaved(packer.Finish(), CollectionsMarshal.AsSpan(separate));
    }
}
