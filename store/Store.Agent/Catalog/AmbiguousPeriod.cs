using Store.Agent.Format;
using Store.State;

namespace Store.Agent.Catalog;

/// <summary>
/// Times that may not identify one revision, because a clock was wrong. The operator rejects a restore to such a time
/// before it stops the cluster.
/// </summary>
/// <param name="FirstRevision">The lowest candidate.</param>
/// <param name="LastRevision">The highest candidate.</param>
public sealed record AmbiguousPeriod(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision)
{
    /// <summary>Further ones are reported as one.</summary>
    const int CountMax = 20;

    /// <summary>Oldest first.</summary>
    /// <param name="backups">Of one cluster.</param>
    public static IReadOnlyList<AmbiguousPeriod> Of(IReadOnlyCollection<Manifest> backups, DateTimeOffset now)
    {
        var points = BackupTimeline.Points(backups, Corners);
        var timeline = BackupTimeline.Of(points, now);
        var periods = timeline.DoubtfulPeriods();
        if (periods.Count > CountMax)
            periods = [(periods[0].FromMs, periods[^CountMax].UntilMs), .. periods[^(CountMax - 1)..]];
        return periods.ConvertAll(period =>
        {
            var found = new[] { period.FromMs, period.UntilMs }
                .SelectMany(time => timeline.Resolve(time, isAge: false, static (index, _) => index + 1))
                .ToList();
            long RevisionAt(long position) => points[(int)Math.Clamp(position - 1, 0, points.Count - 1)].Point.Revision;
            // The points between two corners were left out.
            return new AmbiguousPeriod(
                BackupTimeline.TimeOf(period.FromMs),
                BackupTimeline.TimeOf(period.UntilMs),
                RevisionAt(found.Min(range => range.First)),
                RevisionAt(found.Max(range => range.Last) + 1)
            );
        });
    }

    /// <summary>The first and last points, and those next to an irregularity. The others add no ambiguity.</summary>
    static IEnumerable<RecoveryPoint> Corners(Manifest backup)
    {
        var points = backup.Points;
        return points.Where(
            (point, i) =>
                i == 0 || i == points.Length - 1 || !IsRegular(points[i - 1], point) || !IsRegular(point, points[i + 1])
        );
    }

    static bool IsRegular(RecoveryPoint point, RecoveryPoint next) =>
        (point.Epoch, point.OffsetMs) == (next.Epoch, next.OffsetMs)
        && (next.Time - point.Time).TotalMilliseconds is >= 0 and < Timeline.ImplausibleMs;
}
