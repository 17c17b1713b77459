namespace Store.State.Mvcc;

/// <summary>Applies changes and compactions to a <see cref="KeyIndex"/>, and adds up their nominal memory.</summary>
sealed class CountedIndex(KeyIndex keys)
{
    long nominalBytes;
    long nominalHistoryBytes;

    public KeyIndex Keys => keys;

    public KeyMemory Memory =>
        keys.Memory with
        {
            NominalBytes = nominalBytes,
            NominalHistoryBytes = nominalHistoryBytes,
        };

    /// <summary>Receives each change of <see cref="KeyMemory.NominalHistoryBytes"/> with its key.</summary>
    public Action<ReadOnlySpan<byte>, long>? OnHistoryAdded { get; init; }

    /// <summary>Counts an entry that the index had when this instance was created.</summary>
    public void CountLoaded(in KeyEntry entry)
    {
        nominalBytes += ResidentCost.ForKey(entry);
        nominalHistoryBytes += ResidentCost.ForHistory(entry);
    }

    /// <summary>Sets the latest change of a key.</summary>
    /// <param name="old">The key's current entry.</param>
    /// <param name="keepsHistory">Whether the changes of that entry remain readable.</param>
    public void Set(ReadOnlySpan<byte> key, in KeyEntry? old, in KeyChange change, bool keepsHistory)
    {
        Count(key, old, keepsHistory && old is { } entry ? entry.Older.Count + 1 : 0, change);
        keys.Set(key, change, keepsHistory);
    }

    /// <summary>Removes the revisions of a key that a compaction to the given revision discards.</summary>
    public void Trim(ReadOnlySpan<byte> key, long revision)
    {
        if (keys.Find(key) is not { } entry)
            return;
        var kept = entry.OlderCountAfter(revision);
        Count(key, entry, kept, entry.Change);
        if (entry.IsRemovedByCompaction(revision))
            keys.Remove(key);
        else if (kept < entry.Older.Count)
            keys.Trim(key, kept);
    }

    void Count(ReadOnlySpan<byte> key, in KeyEntry? old, int olderRevisions, in KeyChange change)
    {
        nominalBytes += ResidentCost.ForKey(key.Length, olderRevisions, change) - ResidentCost.ForKey(old);
        var history = ResidentCost.ForHistory(key.Length, olderRevisions, change) - ResidentCost.ForHistory(old);
        nominalHistoryBytes += history;
        OnHistoryAdded?.Invoke(key, history);
    }
}
