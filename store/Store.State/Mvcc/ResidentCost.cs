namespace Store.State.Mvcc;

/// <summary>Estimates the size, in bytes, of the replicated state that must stay in memory.</summary>
static class ResidentCost
{
    /// <summary>
    /// The fixed memory cost of a key, which covers its index record and its share of the tree nodes.
    /// </summary>
    const int Key = 32;

    /// <summary>
    /// The maximum length of a key that is counted as stored once. A longer key shares its index leaf with few other
    /// keys, so it is often stored a second time as a separator.
    /// </summary>
    const int MaxShortKeyBytes = 1 << 10;

    /// <summary>
    /// The maximum length of a key that is counted as stored twice. A longer key can fill an index leaf alone, so it
    /// may be stored three times: in the packed keys, in the recent changes, and as a separator.
    /// </summary>
    const int MaxSharedLeafKeyBytes = IndexNode.MaxBytes / 4;

    /// <summary>
    /// The memory cost of one older revision of a key that has not been compacted. Older revisions are stored in an
    /// array that grows by doubling.
    /// </summary>
    public const int OlderRevision = OlderRow.Bytes * 3 / 2;

    /// <summary>The cost of a lease, its node in the table, and the leader's expiry and checkpoint timers.</summary>
    public const int Lease = 384;

    /// <summary>The memory cost of attaching a key to a lease, which requires a tree node and an array.</summary>
    const int Attachment = 80;

    /// <summary>
    /// The memory multiplier for users and roles. Permissions are stored twice: in the roles and in each user's merged
    /// permission set.
    /// </summary>
    const int AuthFactor = 2;

    public static long Total(long keyBytes, int leases, long authBytes) =>
        keyBytes + (long)leases * Lease + authBytes * AuthFactor;

    /// <summary>
    /// Returns the memory cost of a key. Savings from prefix compression are ignored, because a deletion needs each key
    /// in full.
    /// </summary>
    /// <remarks>
    /// A tombstone at the compacted revision remains until the next compaction, but it is not counted. Otherwise, a
    /// store whose keys have all been deleted could remain over its limit and reject the write that the next compaction
    /// needs.
    /// </remarks>
    public static long ForKey(int keyBytes, int olderRevisions, in KeyChange change) =>
        change.Tombstone && olderRevisions == 0
            ? 0
            : Key
                + (long)CopiesOfKey(keyBytes) * keyBytes
                + (long)olderRevisions * OlderRevision
                + (change.Lease == 0 ? 0 : Attachment + keyBytes);

    public static long ForKey(in KeyEntry? entry) =>
        entry is { } known ? ForKey(known.KeyBytes, known.Older.Count, known.Change) : 0;

    /// <summary>Returns the memory cost of a key without history.</summary>
    public static long ForLiveKey(int keyBytes, long lease) =>
        ForKey(keyBytes, olderRevisions: 0, default(KeyChange) with { Lease = lease });

    /// <summary>
    /// Returns the part of a key's memory cost that compaction frees. For a live key, this is the cost of its older
    /// revisions. For a deleted key, it is the entire cost.
    /// </summary>
    public static long ForHistory(int keyBytes, int olderRevisions, in KeyChange change) =>
        ForKey(keyBytes, olderRevisions, change) - ForKey(keyBytes, 0, change);

    public static long ForHistory(in KeyEntry? entry) =>
        entry is { } known ? ForHistory(known.KeyBytes, known.Older.Count, known.Change) : 0;

    static int CopiesOfKey(int keyBytes) =>
        keyBytes switch
        {
            <= MaxShortKeyBytes => 1,
            <= MaxSharedLeafKeyBytes => 2,
            _ => 3,
        };
}
