using Store.Agent.Format;
using Store.State;

namespace Store.Agent.Catalog;

/// <summary>A recovery point and the backup that contains it.</summary>
readonly record struct BackupPoint(Manifest Backup, RecoveryPoint Point)
{
    public long TimeMs => Point.Time.ToUnixTimeMilliseconds();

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
    ) =>
        [
            .. Histories(backups)
                .SelectMany(history =>
                    history
                        .SelectMany(backup =>
                            (pointsOf?.Invoke(backup) ?? backup.Points).Select(point => new BackupPoint(backup, point))
                        )
                        .OrderBy(each => (each.Point.Revision, each.TimeMs - each.Point.OffsetMs, each.Backup.Id))
                ),
        ];

    /// <summary>Builds a timeline in which the position of each point is its index plus one.</summary>
    public static Timeline Build(IReadOnlyList<BackupPoint> points, DateTimeOffset now)
    {
        List<ClockRun> runs = [];
        foreach (var each in points)
        {
            var time = each.TimeMs;
            // Ignore small backward steps in time. Consecutive backups may come from different members, whose clocks
            // differ slightly.
            if (runs is [.., var last] && last.LastMs - time is > 0 and <= Timeline.ToleranceMs)
                time = last.LastMs;
            runs.Add(new(time, time, runs.Count + 1, each.Point.Epoch, each.Point.OffsetMs));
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
