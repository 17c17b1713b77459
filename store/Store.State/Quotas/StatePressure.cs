using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Quotas;

/// <summary>
/// Computes thresholds for <see cref="StateView.ResidentBytes"/>. The limit passed to each method is
/// <see cref="StateOptions.MaxResidentBytes"/>.
/// </summary>
public static class StatePressure
{
    /// <summary>
    /// Returns the memory usage at which new keys, leases, users and roles are rejected. The last eighth of the limit
    /// is reserved for updates to existing keys, because Kubernetes must update a key before it requests a compaction.
    /// </summary>
    public static long MaxEntriesBytes(long limit) => limit - limit / 8;

    /// <summary>
    /// Returns whether memory and disks have room for compacted history. Otherwise, a compaction must free its space at
    /// once, because retained history must never cause a write to be rejected.
    /// </summary>
    public static bool CanRetainHistory(StateView view, long limit) =>
        view.HistoryBytes < (MaxEntriesBytes(limit) - (view.ResidentBytes - view.HistoryBytes)) / 2
        && view.Cluster.Disks.Values.All(level => level == Protocol.Replicated.DiskLevel.Sufficient);

    /// <summary>
    /// Returns whether compacting the history would free a useful amount of memory. A small history is always kept,
    /// because removing it would break watches and backups.
    /// </summary>
    public static bool IsHistoryWorthCompacting(StateView view, long limit) => view.HistoryBytes >= limit / 32;

    /// <summary>
    /// Returns the revision to compact to under memory pressure, or <c>null</c> if no compaction is needed. This
    /// compaction prevents old revisions from causing writes to be rejected. It removes the older half of the history
    /// once the history uses three quarters of the memory that is not used by live data.
    /// </summary>
    public static Revision? CompactionTarget(StateView view, long limit)
    {
        var available = MaxEntriesBytes(limit) - (view.ResidentBytes - view.HistoryBytes);
        // Wait for a running compaction to finish, because the memory that it will free is still counted as used.
        if (view.IsCompacting || view.HistoryBytes < available / 4 * 3 || !IsHistoryWorthCompacting(view, limit))
            return null;
        var revisions = view.Revision.Value - view.Compacted.Value;
        return revisions > 0 ? new Revision(view.Revision.Value - revisions / 2) : null;
    }
}
