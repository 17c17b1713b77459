using Store.Agent.Format;
using Store.State;

namespace Store.Agent.Catalog;

/// <summary>
/// Dates backups for retention: in the order in which they were taken, and apart by the time that has really elapsed.
/// Measured steps of the clock are removed. A gap that the schedule does not explain counts as no time, so a doubt only
/// ever keeps backups for longer.
/// </summary>
static class RetentionClock
{
    /// <summary>Beside the interval of full backups: retention keeps one a day where it keeps all revisions.</summary>
    const long RecentGapMs = 2 * TimeSpan.MillisecondsPerDay;

    /// <summary>The same before the oldest incremental backup, where it keeps one a week.</summary>
    const long OldGapMs = 15 * TimeSpan.MillisecondsPerDay;

    /// <summary>Returns each backup under its redated copy.</summary>
    public static Dictionary<Manifest, Manifest> Redate(IEnumerable<Manifest> backups, TimeSpan fullInterval)
    {
        var dated = new Dictionary<Manifest, Manifest>(ReferenceEqualityComparer.Instance);
        var done = new HashSet<Manifest>(ReferenceEqualityComparer.Instance);
        var (measured, assumed, gapMax) = (0L, 0L, OldGapMs);
        (RecoveryPoint Point, long TimeMs)? previous = null;
        foreach (var each in BackupTimeline.Points(backups))
        {
            var time = each.TimeMs;
            if (!each.Backup.IsFull)
                gapMax = RecentGapMs;
            if (previous is { } last)
            {
                if (each.Point.Epoch == last.Point.Epoch)
                    measured += each.Point.OffsetMs - last.Point.OffsetMs;
                assumed = Error(time - measured - last.TimeMs, assumed, gapMax + (long)fullInterval.TotalMilliseconds);
                time = Math.Max(time - measured - assumed, last.TimeMs + 1);
            }
            previous = (each.Point, time);
            if (each.IsLast && done.Add(each.Backup))
                dated[BackupTimeline.Dated(each.Backup, time)] = each.Backup;
        }
        return dated;
    }

    /// <summary>By how much the clock is assumed to be ahead at this point.</summary>
    /// <param name="gap">Since the previous point, if the clock is right.</param>
    /// <param name="error">What was assumed at the previous point.</param>
    static long Error(long gap, long error, long gapMax)
    {
        bool IsPlausible(long elapsed) => elapsed >= -Timeline.ToleranceMs && elapsed <= gapMax;
        return IsPlausible(gap) ? 0
            : IsPlausible(gap - error) ? error
            : gap;
    }
}
