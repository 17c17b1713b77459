namespace Store.State;

/// <summary>Thresholds for <see cref="StateView.ResidentBytes"/>. Each takes
/// <see cref="StateOptions.ResidentBytesMax"/> as its limit.</summary>
public static class StatePressure
{
    /// <summary>From this size on, new keys, leases, users and roles are rejected. The last eighth is reserved for
    /// updates: Kubernetes has to update a key before it compacts.</summary>
    public static long EntriesBytesMax(long limit) => limit - limit / 8;

    /// <summary>
    /// The revision to compact to so that history does not cause writes to be rejected, or null if there is no need.
    /// It drops the older half of the history when that takes three quarters of the room that live entries leave.
    /// </summary>
    /// <remarks>A small history is always kept. Dropping it would break watches and backups without making room.
    /// </remarks>
    public static Revision? CompactionTarget(StateView view, long limit)
    {
        var room = EntriesBytesMax(limit) - (view.ResidentBytes - view.HistoryBytes);
        // The memory of a compaction in progress is still counted.
        if (view.IsCompacting || view.HistoryBytes < Math.Max(room / 4 * 3, limit / 32))
            return null;
        var revisions = view.Revision.Value - view.Compacted.Value;
        return revisions > 0 ? new Revision(view.Revision.Value - revisions / 2) : null;
    }
}
