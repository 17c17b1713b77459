using Store.Backup.Format;
using Store.State.Time;

namespace Store.Backup.Catalog;

/// <summary>A recovery point and the backup that contains it.</summary>
readonly record struct BackupPoint(Manifest Backup, RecoveryPoint Point)
{
    public long TimeMs => Point.Time.ToUnixTimeMilliseconds();

    /// <summary>The time without the measured clock jumps.</summary>
    public long SteadyMs => TimeMs - Point.OffsetMs;

    public bool IsLast => Point == Backup.Points[^1];
}

/// <summary>
/// Orders the recovery points of one cluster in the sequence in which they occurred, regardless of their timestamps.
/// </summary>
static class BackupTimeline
{
    static readonly long LatestMs = new DateTimeOffset(8999, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    /// <summary>Groups backups by history, in the order in which the histories started.</summary>
    static IEnumerable<IReadOnlyCollection<Manifest>> Histories(IEnumerable<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .OrderBy(history => history.Min(backup => backup.Sequence))
            .ThenBy(history => history.Min(backup => backup.Time))
            .Select(history => history.ToList());

    /// <summary>Returns the recovery points, oldest first.</summary>
    /// <param name="pointsOf">
    /// A function that selects a subset of a merged backup's recovery points, or <c>null</c> to use all points.
    /// </param>
    public static List<BackupPoint> Points(
        IEnumerable<Manifest> backups,
        Func<Manifest, IEnumerable<RecoveryPoint>>? pointsOf = null
    )
    {
        List<List<BackupPoint>> sections = [];
        foreach (var history in Histories(backups))
        {
            var points = InRevisionOrder(
                history.SelectMany(backup =>
                    (pointsOf?.Invoke(backup) ?? backup.Points).Select(point => new BackupPoint(backup, point))
                )
            );
            if (sections is [.., var previous] && Interleave(previous, points) is { } both)
                sections[^1] = both;
            else
                sections.Add(points);
        }
        return [.. sections.SelectMany(section => section)];
    }

    /// <summary>
    /// Combines two histories that record the same writes, or returns <c>null</c> if one follows the other. Agents are
    /// ranked without a lock, so two of them can each start a history. Placing the abandoned history after the
    /// continued one would look like a clock that was set back.
    /// </summary>
    static List<BackupPoint>? Interleave(List<BackupPoint> first, List<BackupPoint> second)
    {
        if (first.Max(each => each.Backup.Sequence) < second.Min(each => each.Backup.Sequence))
            return null;
        // A cluster that was split also writes concurrent histories, but their revisions do not have matching times.
        var both = InRevisionOrder([.. first, .. second]);
        return BackwardMs(both) < BackwardMs([.. first, .. second]) ? both : null;
    }

    static List<BackupPoint> InRevisionOrder(IEnumerable<BackupPoint> points) =>
        [.. points.OrderBy(each => (each.Point.Revision, each.SteadyMs, each.Backup.Id))];

    /// <summary>Returns the sum of all steps back in time.</summary>
    static double BackwardMs(List<BackupPoint> points) =>
        points.Zip(points.Skip(1), (point, next) => Math.Max(0, (double)point.SteadyMs - next.SteadyMs)).Sum();

    /// <summary>Builds a timeline in which the position of each point is its index plus one.</summary>
    public static Timeline Build(IReadOnlyList<BackupPoint> points, DateTimeOffset now)
    {
        List<TimestampRun> runs = [];
        foreach (var each in points)
        {
            var time = each.TimeMs;
            // Ignore small backward steps in time. Consecutive backups may come from different members, whose clocks
            // differ slightly.
            if (runs is [.., var last] && last.LastMs - time is > 0 and <= Timeline.ToleranceMs)
                time = last.LastMs;
            runs.Add(new(time, time, runs.Count + 1, each.Point.Era, each.Point.OffsetMs));
        }
        return new(runs, now.ToUnixTimeMilliseconds());
    }

    /// <summary>
    /// Returns copies of the backups with their timestamps adjusted to the current clock. The copies are used to
    /// compute the recovery window. A backup whose timestamp is known to be wrong gets the timestamp of an adjacent
    /// backup.
    /// </summary>
    public static IReadOnlyCollection<Manifest> WithCorrectedTimes(IEnumerable<Manifest> backups, DateTimeOffset now)
    {
        var points = Points(backups, static backup => [backup.Points[^1]]);
        var times = Build(points, now).CorrectedTimes();
        var time = times.FirstOrDefault(known => known is not null) ?? 0;
        return [.. points.Select((each, i) => WithTime(each.Backup, time = times[i] ?? time))];
    }

    /// <summary>Converts Unix milliseconds to a time, clamped to the years that are valid in a manifest.</summary>
    public static DateTimeOffset TimeOf(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(timeMs, 0, LatestMs));

    /// <summary>Returns a copy of a backup with a single recovery point at the given time.</summary>
    public static Manifest WithTime(Manifest backup, long timeMs) =>
        backup with
        {
            Points = [new(backup.To, TimeOf(timeMs))],
        };
}
