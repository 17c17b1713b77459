namespace Store.State.Mvcc;

/// <summary>
/// Tracks the bytes that count toward the quota. The value is the same on every member, regardless of physical
/// compaction progress.
/// </summary>
/// <remarks>
/// Each put counts as 256 bytes plus the size of its key and value. A tombstone counts as zero bytes. Two cumulative
/// totals are tracked: the bytes written by puts, and the bytes superseded by later changes. Compaction frees
/// everything that was superseded up to the compacted revision. Live usage is therefore the bytes written minus the
/// bytes superseded up to that revision. Each row stores the superseded total from just before that row was written. A
/// compaction to revision C can therefore read the total from the first row of revision C + 1 without a scan.
/// </remarks>
readonly record struct SpaceUsage(long PutBytes, long SupersededBytes, long CompactedBytes)
{
    const int RowCost = 256;

    public long Live => PutBytes - CompactedBytes;

    public static int CostOf(int keyBytes, int valueBytes) => RowCost + keyBytes + valueBytes;
}
