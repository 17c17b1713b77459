using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// A period in which a timestamp may match more than one revision, because a clock was wrong. The operator rejects a
/// restore to a time in such a period before it stops the cluster.
/// </summary>
/// <param name="FirstRevision">The lowest candidate revision.</param>
/// <param name="LastRevision">The highest candidate revision.</param>
public sealed record AmbiguousPeriod(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision)
{
    /// <summary>
    /// The maximum number of periods to report. If there are more periods, the oldest are combined into a single
    /// period.
    /// </summary>
    const int MaxCount = 20;

    /// <summary>Returns the ambiguous periods, oldest first.</summary>
    /// <param name="backups">The backups of one cluster.</param>
    public static IReadOnlyList<AmbiguousPeriod> FindAll(IReadOnlyCollection<Manifest> backups, DateTimeOffset now)
    {
        var points = BackupTimeline.Points(backups, backup => backup.BoundaryPoints());
        var timeline = BackupTimeline.Build(points, now);
        var periods = timeline.AmbiguousPeriods();
        if (periods.Count > MaxCount)
            periods = [(periods[0].FromMs, periods[^MaxCount].UntilMs), .. periods[^(MaxCount - 1)..]];
        return periods.ConvertAll(period =>
        {
            var found = new[] { period.FromMs, period.UntilMs }
                .SelectMany(time => timeline.Resolve(time, isAge: false, static (index, _) => index + 1))
                .ToList();
            long RevisionAt(long position) => points[(int)Math.Clamp(position - 1, 0, points.Count - 1)].Point.Revision;
            // Extend the range to the next boundary point, because the recovery points between two boundary points were
            // omitted and may also match.
            return new AmbiguousPeriod(
                BackupTimeline.TimeOf(period.FromMs),
                BackupTimeline.TimeOf(period.UntilMs),
                RevisionAt(found.Min(range => range.First)),
                RevisionAt(found.Max(range => range.Last) + 1)
            );
        });
    }
}
