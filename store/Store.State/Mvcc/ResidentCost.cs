using Store.Protocol;

namespace Store.State.Mvcc;

/// <summary>
/// Defines the nominal size, in bytes, of the replicated state that must stay in memory. It follows from the keys
/// alone, so it is the same on every member, and it is normally above the real size. Tenants are charged for it, and
/// their usage is stored, so these numbers are part of the state's format. See <see cref="KeyMemory"/>.
/// </summary>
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
    /// The maximum length of a key that is counted as stored twice. A longer key fills an index leaf alone, and is
    /// counted three times.
    /// </summary>
    const int MaxSharedLeafKeyBytes = 8 << 10;

    /// <summary>The cost of an older revision that has not been compacted, with room for the next ones.</summary>
    public const int OlderRevision = OlderRow.Bytes * 3 / 2;

    /// <summary>The cost of a lease, its node in the table, and the leader's expiry and checkpoint timers.</summary>
    public const int Lease = 384;

    /// <summary>The memory cost of attaching a key to a lease, besides a second copy of the key.</summary>
    const int Attachment = 80;

    /// <summary>
    /// The memory multiplier for users and roles. Permissions are stored twice: in the roles and in each user's merged
    /// permission set.
    /// </summary>
    const int AuthFactor = 2;

    public static long Total(long keyBytes, int leases, long authBytes) =>
        keyBytes + (long)leases * Lease + authBytes * AuthFactor;

    /// <summary>Returns what keys with the given charge, leases, users and roles count toward a state limit.</summary>
    /// <remarks>
    /// The state may use twice its limit, to allow for a second version. A lease then counts half, because most of its
    /// cost is the timers of the leader, which never has a second version of its leases.
    /// </remarks>
    public static long ChargeAt(uint level, long keyBytes, int leases, long authBytes) =>
        Total(keyBytes, leases, authBytes) - (level < FeatureLevels.LargeState ? 0 : (long)leases * Lease / 2);

    /// <summary>Returns the memory cost of a key without prefix compression.</summary>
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
