using Store.Agent.Format;
using Store.State;

namespace Store.Agent.Catalog;

/// <summary>A recovery point, and the backup that holds it.</summary>
readonly record struct BackupPoint(Manifest Backup, RecoveryPoint Point)
{
    public long TimeMs => Point.Time.ToUnixTimeMilliseconds();

    public bool IsLast => Point == Backup.Points[^1];
}

/// <summary>The recovery points of one cluster in the order in which they happened, whatever their times are.</summary>
static class BackupTimeline
{
    static readonly long LatestMs = new DateTimeOffset(8999, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    /// <summary>In the order in which they began.</summary>
    static IEnumerable<IReadOnlyCollection<Manifest>> Histories(IEnumerable<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .OrderBy(history => history.Min(backup => backup.Sequence))
            .ThenBy(history => history.Min(backup => backup.Time))
            .Select(history => history.ToList());

    /// <summary>Oldest first.</summary>
    /// <param name="pointsOf">Selects some of a merged backup's points; null for all.</param>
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

    /// <summary>The position of a point is its index plus one.</summary>
    public static Timeline Of(IReadOnlyList<BackupPoint> points, DateTimeOffset now)
    {
        List<ClockRun> runs = [];
        foreach (var each in points)
        {
            var time = each.TimeMs;
            // Agents take turns, and the clocks of their members differ slightly.
            if (runs is [.., var last] && last.LastMs - time is > 0 and <= Timeline.ToleranceMs)
                time = last.LastMs;
            runs.Add(new(time, time, runs.Count + 1, each.Point.Epoch, each.Point.OffsetMs));
        }
        return new(runs, now.ToUnixTimeMilliseconds());
    }

    /// <summary>Copies that are dated by the current clock, for the recovery window. A backup whose time is known to be
    /// wrong has that of its neighbor.</summary>
    public static IReadOnlyCollection<Manifest> Corrected(IEnumerable<Manifest> backups, DateTimeOffset now)
    {
        var points = Points(backups, static backup => [backup.Points[^1]]);
        var times = Of(points, now).CorrectedTimes();
        var time = times.FirstOrDefault(known => known is not null) ?? 0;
        return [.. points.Select((each, i) => Dated(each.Backup, time = times[i] ?? time))];
    }

    /// <summary>Limited to the years that a manifest may have.</summary>
    public static DateTimeOffset TimeOf(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(timeMs, 0, LatestMs));

    /// <summary>A copy with a single recovery point.</summary>
    public static Manifest Dated(Manifest backup, long timeMs) =>
        backup with
        {
            Points = [new(backup.To, TimeOf(timeMs))],
        };
}
