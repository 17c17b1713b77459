using Store.Backup.Format;
using Store.State.Time;

namespace Store.Backup.Catalog;

/// <summary>
/// Computes the backup timestamps that retention uses. The timestamps follow the order in which the backups were taken
/// and reflect the time that actually elapsed between them. Known clock adjustments are subtracted. A gap that the
/// backup schedule does not explain counts as zero elapsed time, so an uncertain clock can only cause backups to be
/// retained longer.
/// </summary>
static class RetentionClock
{
    /// <summary>
    /// The longest plausible gap between recent backups, in milliseconds. The full backup interval is added to this
    /// value. Within the recovery window, retention keeps one full backup per day.
    /// </summary>
    const long RecentGapMs = 2 * TimeSpan.MillisecondsPerDay;

    /// <summary>
    /// The longest plausible gap, in milliseconds, between backups that are older than the oldest incremental backup.
    /// For that period, retention keeps one full backup per week.
    /// </summary>
    const long OldGapMs = 15 * TimeSpan.MillisecondsPerDay;

    /// <summary>
    /// Creates a copy of each backup with an adjusted timestamp. Returns a dictionary that maps each copy to the
    /// original backup.
    /// </summary>
    public static Dictionary<Manifest, Manifest> AdjustTimes(IEnumerable<Manifest> backups, TimeSpan fullInterval)
    {
        var dated = new Dictionary<Manifest, Manifest>(ReferenceEqualityComparer.Instance);
        var done = new HashSet<Manifest>(ReferenceEqualityComparer.Instance);
        var measured = 0L;
        var assumed = 0L;
        var maxGap = OldGapMs;
        (RecoveryPoint Point, long TimeMs)? previous = null;
        foreach (var each in BackupTimeline.Points(backups))
        {
            var time = each.TimeMs;
            if (!each.Backup.IsFull)
                maxGap = RecentGapMs;
            if (previous is { } last)
            {
                if (each.Point.Era == last.Point.Era)
                    measured += each.Point.OffsetMs - last.Point.OffsetMs;
                assumed = EstimateClockError(
                    time - measured - last.TimeMs,
                    assumed,
                    maxGap + (long)fullInterval.TotalMilliseconds
                );
                time = Math.Max(time - measured - assumed, last.TimeMs + 1);
            }
            previous = (each.Point, time);
            if (each.IsLast && done.Add(each.Backup))
                dated[BackupTimeline.WithTime(each.Backup, time)] = each.Backup;
        }
        return dated;
    }

    /// <summary>Returns how many milliseconds the clock is assumed to be ahead at a recovery point.</summary>
    /// <param name="gap">The time since the previous point, assuming that the clock is correct.</param>
    /// <param name="error">The clock error that was assumed at the previous point.</param>
    static long EstimateClockError(long gap, long error, long maxGap)
    {
        bool IsPlausible(long elapsed) => elapsed >= -Timeline.ToleranceMs && elapsed <= maxGap;
        return IsPlausible(gap) ? 0
            : IsPlausible(gap - error) ? error
            : gap;
    }
}
