namespace Store.State;

/// <summary>Estimates, in bytes, of the replicated state that has to stay in memory.</summary>
static class ResidentCost
{
    /// <summary>A key's record and its part of the tree's nodes.</summary>
    const int Key = 32;

    /// <summary>A longer key shares its leaf with few others, and is often copied as a separator.</summary>
    const int ShortKeyBytesMax = 1 << 10;

    /// <summary>A longer key can end up alone in its leaf: packed, as a recent change, and as a separator.</summary>
    const int SharedLeafKeyBytesMax = IndexNode.BytesMax / 4;

    /// <summary>An uncompacted older revision of a key, in an array that grows by doubling.</summary>
    const int OlderRevision = OlderRow.Bytes * 3 / 2;

    /// <summary>The lease, its node in the table, and the leader's expiry and checkpoint timers.</summary>
    const int Lease = 384;

    /// <summary>The node and the array that attach a key to a lease.</summary>
    const int Attachment = 80;

    /// <summary>Users and roles are in memory once more as the merged permissions of each user.</summary>
    const int AuthFactor = 2;

    public static long Of(MvccStore store, LeaseTable leases, AuthView auth) =>
        store.ResidentBytes + (long)leases.Count * Lease + auth.Bytes * AuthFactor;

    /// <summary>Prefix compression is not deducted: a deletion needs each key in full.</summary>
    /// <remarks>A tombstone at the compacted revision stays until the next compaction. It does not count, or a store
    /// that was emptied could never make the revision that this compaction needs.</remarks>
    public static long OfKey(int keyBytes, int olderRevisions, in KeyChange change) =>
        change.Tombstone && olderRevisions == 0
            ? 0
            : Key
                + (long)CopiesOfKey(keyBytes) * keyBytes
                + (long)olderRevisions * OlderRevision
                + (change.Lease == 0 ? 0 : Attachment + keyBytes);

    public static long OfKey(in KeyEntry? entry) =>
        entry is { } known ? OfKey(known.KeyBytes, known.Older.Count, known.Change) : 0;

    /// <summary>The part of a key's cost that compaction frees: older revisions, and all of a deleted key.</summary>
    public static long OfHistory(int keyBytes, int olderRevisions, in KeyChange change) =>
        OfKey(keyBytes, olderRevisions, change) - OfKey(keyBytes, 0, change);

    public static long OfHistory(in KeyEntry? entry) =>
        entry is { } known ? OfHistory(known.KeyBytes, known.Older.Count, known.Change) : 0;

    static int CopiesOfKey(int keyBytes) =>
        keyBytes switch
        {
            <= ShortKeyBytesMax => 1,
            <= SharedLeafKeyBytesMax => 2,
            _ => 3,
        };
}
