using Store.Agent.Format;

namespace Store.Agent.Catalog;

/// <summary>What is kept at least.</summary>
/// <param name="EveryMomentDays">So many days before the newest backup, any moment.</param>
/// <param name="Hourly">The newest full backup of each of so many hours that have one, and any moment since the
/// first.</param>
/// <param name="Daily">The newest full backup of each of so many days (UTC) that have one.</param>
/// <param name="Weekly">The same of weeks.</param>
/// <param name="FullMin">So many full backups, however old.</param>
public sealed record RetentionPolicy(int EveryMomentDays, int Hourly, int Daily, int Weekly, int FullMin)
{
    public static readonly RetentionPolicy Default = new(6, 24, 7, 5, 2);
}

/// <summary>Which backups nothing keeps any more. Each history has a newest full one of its own, wherever one is
/// kept.</summary>
/// <remarks>
/// There is a time from which on every revision is kept; older full backups stand alone, for their own moment. It is
/// counted in days, so that full backups that somebody takes besides do not shorten it, and in hours that have one, so
/// that a cluster that was asleep for weeks, or an agent whose clock was wrong, does not lose what was there before.
/// </remarks>
public static class Retention
{
    /// <param name="fullInterval">Of the schedule: a gap of this length is no sign of a wrong clock.</param>
    public static IReadOnlyList<Manifest> Expired(
        IReadOnlyCollection<Manifest> backups,
        RetentionPolicy policy,
        TimeSpan fullInterval = default
    )
    {
        var originals = RetentionClock.Redate(backups, fullInterval);
        // A long gap may also be a real outage. The backups on its two sides then belong to different days and weeks.
        var byCalendar = DailyAndWeekly(FullsOf(backups), policy).ToHashSet();
        return
        [
            .. ExpiredByTime(originals.Keys, policy)
                .Select(backup => originals[backup])
                .Where(backup => !byCalendar.Contains(backup)),
        ];
    }

    static IReadOnlyList<Manifest> ExpiredByTime(IReadOnlyCollection<Manifest> backups, RetentionPolicy policy)
    {
        var fulls = FullsOf(backups);
        if (fulls.Count == 0)
            return [];
        var continuous = Hourly(fulls, policy.Hourly)
            .Concat(FirstOfDays(backups, policy.EveryMomentDays))
            .Concat(fulls.Take(Math.Max(1, policy.FullMin)))
            .ToHashSet();
        var first = continuous.MinBy(full => full.Time)!;
        var kept = continuous
            .Concat(LinksOf(backups).Where(full => full.Time > first.Time))
            .Concat(DailyAndWeekly(fulls, policy))
            .ToHashSet();
        return [.. backups.Where(backup => backup.IsFull ? !kept.Contains(backup) : IsBefore(backup, first))];
    }

    /// <summary>Newest first.</summary>
    static List<Manifest> FullsOf(IEnumerable<Manifest> backups) =>
        [.. backups.Where(backup => backup.IsFull).OrderByDescending(backup => (backup.Time, backup.Id))];

    /// <summary>Days on which every revision is kept also keep a full backup, so that restores stay short.</summary>
    static IEnumerable<Manifest> DailyAndWeekly(List<Manifest> fulls, RetentionPolicy policy) =>
        Newest(fulls, Math.Max(policy.Daily, policy.EveryMomentDays), time => time.Ticks / TimeSpan.TicksPerDay)
            // Day 0 of the calendar was a Monday.
            .Concat(Newest(fulls, policy.Weekly, time => time.Ticks / TimeSpan.TicksPerDay / 7));

    /// <summary>An incremental backup that leads beyond the first full backup is needed by all that follow.</summary>
    static bool IsBefore(Manifest delta, Manifest first) =>
        delta.Time <= first.Time && (delta.History != first.History || delta.To <= first.To);

    /// <summary>Of the first hour the oldest, too: in a cluster's first hours nobody who takes one more backup should
    /// lose the moments before it.</summary>
    static IEnumerable<Manifest> Hourly(IEnumerable<Manifest> fulls, int count)
    {
        var hours = fulls.GroupBy(full => full.Time.UtcDateTime.Ticks / TimeSpan.TicksPerHour).Take(count).ToList();
        return hours
            .SelectMany(OfEachHistory)
            .Concat(hours.TakeLast(1).SelectMany(hour => OfEachHistory(hour.Reverse())));
    }

    /// <summary>The full backups that the days begin with: the last before them, of each history that went on
    /// since.</summary>
    static IEnumerable<Manifest> FirstOfDays(IReadOnlyCollection<Manifest> backups, int days)
    {
        if (days == 0)
            return [];
        var since = backups.Max(backup => backup.Time).AddDays(-days);
        return backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.Time > since))
            .Select(history => history.Where(backup => backup.IsFull).OrderBy(full => full.Time).ToList())
            .Select(fulls => fulls.LastOrDefault(full => full.Time <= since) ?? fulls.FirstOrDefault())
            .OfType<Manifest>();
    }

    /// <summary>Full backups that deltas go on from and that none leads over: where little was written, they alone have
    /// the last revisions before them.</summary>
    static IEnumerable<Manifest> LinksOf(IReadOnlyCollection<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .SelectMany(history =>
            {
                var deltas = history.Where(backup => !backup.IsFull).ToList();
                return history
                    .Where(full => full.IsFull && deltas.Any(delta => delta.From == full.To))
                    .Where(full => !deltas.Any(delta => delta.From < full.To && delta.To >= full.To))
                    .GroupBy(full => full.To)
                    .Select(same => same.MinBy(full => full.Time)!);
            });

    /// <param name="fulls">Newest first.</param>
    static IEnumerable<Manifest> Newest(IEnumerable<Manifest> fulls, int periods, Func<DateTime, long> periodOf) =>
        fulls.GroupBy(full => periodOf(full.Time.UtcDateTime)).Take(periods).SelectMany(OfEachHistory);

    /// <summary>The first of each. Members that were parted by hand write two histories at once, and the one's deltas
    /// are worth nothing without its own full backup.</summary>
    static IEnumerable<Manifest> OfEachHistory(IEnumerable<Manifest> fulls) => fulls.DistinctBy(full => full.History);
}
