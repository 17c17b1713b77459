using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Quotas;

/// <summary>
/// Computes thresholds for <see cref="StateView.ResidentBytes"/>. The limit passed to each method is
/// the state limit in <see cref="StateView.Limits"/>.
/// </summary>
public static class StatePressure
{
    /// <inheritdoc cref="MemberLimits.EntriesBytes"/>
    public static long MaxEntriesBytes(long limit) => MemberLimits.EntriesBytesOf(limit);

    /// <summary>Returns whether even root cannot add keys.</summary>
    public static bool IsFull(StateView view)
    {
        var threshold = MaxEntriesBytes(view.Limits.StateBytes);
        return view.ResidentBytes >= threshold
            && view.ResidentBytes >= threshold + ToleranceFor(view, view.Limits.StateBytes, tenant: 0, threshold);
    }

    /// <summary>
    /// Returns whether memory and disks have room for compacted history. Otherwise, a compaction must free its space at
    /// once, because retained history must never cause a write to be rejected.
    /// </summary>
    public static bool CanRetainHistory(StateView view, long limit) =>
        view.HistoryBytes < HistoryCapacity(view, limit) / 2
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
        // Wait for a running compaction to finish, because the memory that it will free is still counted as used.
        if (view.IsCompacting || !IsHistoryScarce(view, limit))
            return null;
        var revisions = view.Revision.Value - view.Compacted.Value;
        return revisions > 0 ? new Revision(view.Revision.Value - revisions / 2) : null;
    }

    /// <summary>Returns whether history uses three quarters of the memory that live data leaves.</summary>
    internal static bool IsHistoryScarce(StateView view, long limit) =>
        view.HistoryBytes >= HistoryCapacity(view, limit) / 4 * 3 && IsHistoryWorthCompacting(view, limit);

    /// <summary>
    /// Returns whether a tenant must stop writing because trimming has fallen behind. This applies to the tenants with
    /// about the most history, which are trimmed next.
    /// </summary>
    internal static bool OutrunsTrimming(StateView view, long limit, uint tenant)
    {
        var own = view.HistoryMemory.GetValueOrDefault(tenant);
        return IsHistoryScarce(view, limit)
            && own > view.KeyMemory.NominalHistoryBytes / 2 / view.HistoryMemory.Count
            && own > view.HistoryMemory.Values.Max() / 2;
    }

    /// <summary>
    /// Returns the bytes by which a writer may exceed a threshold. Tenants' history is about to be trimmed, so it stops
    /// neither root nor a tenant that uses less than half of the average. The result falls as a tenant grows, so that
    /// several small attackers cannot take it from a smaller tenant.
    /// </summary>
    /// <param name="tenant">The writer's tenant, or zero.</param>
    /// <param name="threshold">
    /// The usage at which this kind of write is rejected otherwise. All kinds share one ceiling, because the updates of
    /// tenants could else keep root from adding anything.
    /// </param>
    internal static long ToleranceFor(StateView view, long limit, uint tenant, long threshold)
    {
        var own = MemoryOf(view, tenant);
        var unused = tenant == 0 ? 1 : Math.Max(0, 1 - 2.0 * own * view.HistoryMemory.Count / view.NominalBytes);
        return Math.Min(view.TenantHistoryBytes, (long)(unused * (limit + MaxTolerance(limit) - threshold)));
    }

    /// <summary>Returns the nominal memory of a tenant's keys, leases and history.</summary>
    internal static long MemoryOf(StateView view, uint tenant) =>
        view.UsageOf(tenant).ResidentBytes + view.HistoryMemory.GetValueOrDefault(tenant);

    internal static long MaxTolerance(long limit) => limit / 4;

    static long HistoryCapacity(StateView view, long limit) =>
        MaxEntriesBytes(limit) - (view.ResidentBytes - view.HistoryBytes);
}
