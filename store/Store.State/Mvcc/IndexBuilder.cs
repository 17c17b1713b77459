namespace Store.State.Mvcc;

/// <summary>
/// Builds a <see cref="SavedIndex"/> from changes in revision order, in about the memory that a member needs for it.
/// The result has the entries that <see cref="MvccStore.Restore"/> would build from the rows.
/// </summary>
/// <param name="compacted">The revision up to which no history is kept.</param>
sealed class IndexBuilder(long compacted)
{
    /// <summary>Deleted keys are removed when they reach this size and a quarter of the index.</summary>
    const long MinDeletedBytes = 1 << 20;

    const int KeysPerPage = 256;

    readonly CountedIndex index = new(new KeyIndex(hasReaders: false));

    /// <summary>The size of the deleted keys that the last removal had to leave.</summary>
    long keptDeletedBytes;

    public KeyMemory Memory => index.Memory;

    /// <summary>Records the next change of a key, and returns the put that it supersedes, if any.</summary>
    public KeyChange? Add(ReadOnlySpan<byte> key, in KeyChange change)
    {
        var old = index.Keys.Find(key);
        var revision = change.Id.Main.Value;
        index.Set(key, old, change, revision > compacted && old?.IsRemovedByCompaction(compacted) == false);
        // A chain of backups can have more deleted keys than fit into memory.
        if (change.Tombstone && Memory.TombstoneBytes - keptDeletedBytes > Math.Max(MinDeletedBytes, Memory.Bytes / 4))
            RemoveDeleted(revision);
        return old is { Tombstone: false } ? old.Value.Change : null;
    }

    /// <summary>Visits the entries in key order. The index must not change meanwhile.</summary>
    public void ForEach(Action<KeyEntry> visit)
    {
        foreach (var leaf in IndexReader.Leaves(index.Keys.Root))
            leaf.ForEach(visit);
    }

    /// <summary>Returns the chunks of the saved index. No change can be added afterward.</summary>
    /// <param name="revision">The revision of the state.</param>
    public IEnumerable<ReadOnlyMemory<byte>> Serialize(long revision)
    {
        RemoveDeleted(revision);
        return SavedIndex.Serialize(index.Keys.Root, revision);
    }

    /// <summary>Frees the index. The builder cannot be used afterward.</summary>
    public void Free() => index.Keys.Clear();

    /// <summary>Removes the keys that a compaction discards if the state has reached the given revision.</summary>
    public void RemoveDeleted(long revision)
    {
        var page = new DeletedKeys(
            [
                [],
            ],
            Math.Min(compacted, revision)
        );
        while (page.Keys is [.., var last] && Memory.TombstoneBytes > 0)
        {
            page.Keys.Clear();
            IndexReader.Walk(index.Keys.Root, new KeyRange(last, [0]), long.MinValue, descending: false, ref page);
            foreach (var key in page.Keys)
                index.Keys.Remove(key);
        }
        keptDeletedBytes = Memory.TombstoneBytes;
    }

    readonly record struct DeletedKeys(List<byte[]> Keys, long Before) : IEntryVisitor
    {
        public bool Visit(in KeyEntry entry)
        {
            if (entry.IsRemovedByCompaction(Before))
                Keys.Add(entry.Key);
            return Keys.Count < KeysPerPage;
        }
    }
}
