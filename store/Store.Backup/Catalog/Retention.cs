using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>The minimum set of backups to retain.</summary>
/// <param name="PitrDays">
/// The length of the point-in-time recovery window in days, counted back from the latest backup.
/// </param>
/// <param name="Hourly">
/// The number of hours for which the latest full backup of each hour is retained. Hours without a full backup are not
/// counted. Point-in-time recovery is possible from the earliest of these hours.
/// </param>
/// <param name="Daily">
/// The number of days (UTC) for which the latest full backup of each day is retained. Days without a full backup are
/// not counted.
/// </param>
/// <param name="Weekly">
/// The number of weeks for which the latest full backup of each week is retained. Weeks without a full backup are not
/// counted.
/// </param>
/// <param name="MinFullBackups">The number of full backups that are retained regardless of age.</param>
public sealed record RetentionPolicy(int PitrDays, int Hourly, int Daily, int Weekly, int MinFullBackups)
{
    public static readonly RetentionPolicy Default = new(6, 24, 7, 5, 2);
}

/// <summary>
/// Determines which backups have expired. In each retained period, the latest full backup of every history is kept.
/// </summary>
/// <remarks>
/// Every revision since the start of the recovery window is retained. An older full backup can restore only the point
/// in time at which it was taken. The window is measured in days, so that on-demand full backups do not shorten it. The
/// window also covers a minimum number of hours in which a full backup was taken. This prevents earlier backups from
/// expiring because of weeks of downtime or a wrong agent clock.
/// </remarks>
public static class Retention
{
    /// <summary>
    /// Returns the backups of a set that have expired and have no hold. No backup expires while any backup is
    /// temporarily unreadable. Once the unreadable backup becomes available again, restores will need the incremental
    /// backups that follow it. A damaged backup expires when it would if it were intact, but never takes the place of
    /// an intact one.
    /// </summary>
    public static IReadOnlyList<Manifest> Expired(
        CatalogContent content,
        RetentionPolicy policy,
        TimeSpan fullInterval = default
    )
    {
        if (content.Unusable.Any(one => one.IsTemporarilyUnreadable))
            return [];
        var damaged = content.Damaged is []
            ? []
            : Expired([.. content.All], policy, fullInterval).Intersect(content.Damaged);
        return
        [
            .. Expired(content.Backups, policy, fullInterval)
                .Concat(damaged)
                .Except(content.Holds.Select(hold => hold.Backup)),
        ];
    }

    /// <summary>Returns the backups that the policy no longer retains.</summary>
    /// <param name="fullInterval">
    /// The scheduled interval between full backups. A gap of this length does not indicate a wrong clock.
    /// </param>
    public static IReadOnlyList<Manifest> Expired(
        IReadOnlyCollection<Manifest> backups,
        RetentionPolicy policy,
        TimeSpan fullInterval = default
    )
    {
        var originals = RetentionClock.AdjustTimes(backups, fullInterval);
        // A long gap between backups may indicate a real outage instead of a clock error. The daily and weekly backups
        // are therefore also selected by their original timestamps.
        var byCalendar = DailyAndWeekly(FullBackupsOf(backups), policy).ToHashSet();
        return
        [
            .. ExpiredByTime(originals.Keys, policy)
                .Select(backup => originals[backup])
                .Where(backup => !byCalendar.Contains(backup)),
        ];
    }

    static IReadOnlyList<Manifest> ExpiredByTime(IReadOnlyCollection<Manifest> backups, RetentionPolicy policy)
    {
        var fullBackups = FullBackupsOf(backups);
        if (fullBackups.Count == 0)
            return [];
        var continuous = Hourly(fullBackups, policy.Hourly)
            .Concat(WindowBaseBackups(backups, policy.PitrDays))
            .Concat(fullBackups.Take(Math.Max(1, policy.MinFullBackups)))
            .ToHashSet();
        var first = continuous.MinBy(full => full.Time)!;
        var kept = continuous
            .Concat(ChainLinkBackups(backups).Concat(SoleCopies(backups)).Where(full => full.Time > first.Time))
            .Concat(DailyAndWeekly(fullBackups, policy))
            .ToHashSet();
        kept.UnionWith([.. ReplayBound.Needed(backups.Where(backup => backup.Time >= first.Time), kept)]);
        return [.. backups.Where(backup => backup.IsFull ? !kept.Contains(backup) : IsBefore(backup, first))];
    }

    /// <summary>Returns the full backups, newest first.</summary>
    static List<Manifest> FullBackupsOf(IEnumerable<Manifest> backups) =>
        [.. backups.Where(backup => backup.IsFull).OrderByDescending(backup => (backup.Time, backup.Id))];

    /// <summary>
    /// Returns the daily and weekly full backups. One full backup is also retained for each day in the recovery window,
    /// so that restores stay fast.
    /// </summary>
    static IEnumerable<Manifest> DailyAndWeekly(List<Manifest> fullBackups, RetentionPolicy policy) =>
        Newest(fullBackups, Math.Max(policy.Daily, policy.PitrDays), time => time.Ticks / TimeSpan.TicksPerDay)
            // Day 0 of the calendar was a Monday.
            .Concat(Newest(fullBackups, policy.Weekly, time => time.Ticks / TimeSpan.TicksPerDay / 7));

    /// <summary>
    /// Returns whether an incremental backup precedes the first full backup of the recovery window. An incremental
    /// backup that extends past that full backup must be retained, because all later incremental backups depend on it.
    /// </summary>
    static bool IsBefore(Manifest incremental, Manifest first) =>
        incremental.Time <= first.Time && (incremental.History != first.History || incremental.To <= first.To);

    /// <summary>
    /// Returns the hourly full backups. The oldest full backup of the earliest hour is included as well. Otherwise, an
    /// additional backup during a cluster's first hours would cause the earlier recovery points to expire.
    /// </summary>
    static IEnumerable<Manifest> Hourly(IEnumerable<Manifest> fullBackups, int count)
    {
        var hours = fullBackups
            .GroupBy(full => full.Time.UtcDateTime.Ticks / TimeSpan.TicksPerHour)
            .Take(count)
            .ToList();
        return hours
            .SelectMany(FirstPerHistory)
            .Concat(hours.TakeLast(1).SelectMany(hour => FirstPerHistory(hour.Reverse())));
    }

    /// <summary>
    /// Returns the full backups that the recovery window starts from. For each history that extends into the window,
    /// the result contains the last full backup before the window.
    /// </summary>
    static IEnumerable<Manifest> WindowBaseBackups(IReadOnlyCollection<Manifest> backups, int days)
    {
        if (days == 0)
            return [];
        var since = backups.Max(backup => backup.Time).AddDays(-days);
        return backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.Time > since))
            .Select(history => history.Where(backup => backup.IsFull).OrderBy(full => full.Time).ToList())
            .Select(fullBackups =>
                fullBackups.LastOrDefault(full => full.Time <= since) ?? fullBackups.FirstOrDefault()
            )
            .OfType<Manifest>();
    }

    /// <summary>
    /// Returns the full backups that bridge a gap in a chain of incremental backups. When writes are infrequent, such a
    /// full backup contains the only copy of the revisions just before it, and the next incremental backup builds on
    /// it.
    /// </summary>
    static IEnumerable<Manifest> ChainLinkBackups(IReadOnlyCollection<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .SelectMany(history =>
            {
                var incrementals = history.Where(backup => !backup.IsFull).ToList();
                return history
                    .Where(full => full.IsFull && incrementals.Any(incremental => incremental.From == full.To))
                    .Where(full =>
                        !incrementals.Any(incremental => incremental.From < full.To && incremental.To >= full.To)
                    )
                    .GroupBy(full => full.To)
                    .Select(same => same.MinBy(full => full.Time)!);
            });

    /// <summary>
    /// Returns the full backups whose state no incremental backup has or closely follows, as when users change while
    /// no key does. Without them, the times until the next backup would restore an earlier state.
    /// </summary>
    static IEnumerable<Manifest> SoleCopies(IReadOnlyCollection<Manifest> backups) =>
        backups
            .Where(full =>
                full is { IsFull: true, Previous: not null }
                && !backups.Any(other =>
                    !other.IsFull
                    && other.History == full.History
                    && other.From <= full.To
                    && other.To >= full.To
                    && ((other.From < full.To && other.Position >= full.Position) || HasState(other, full.Position))
                )
            )
            .GroupBy(full => (full.History, full.Position))
            .Select(same => same.MinBy(full => full.Time)!);

    static bool HasState(Manifest backup, Position position) =>
        BackupStates.Of(backup).Any(state => state.Position == position);

    /// <summary>Returns the latest full backup of each history in each of the most recent periods.</summary>
    /// <param name="fullBackups">The full backups, newest first.</param>
    static IEnumerable<Manifest> Newest(
        IEnumerable<Manifest> fullBackups,
        int periods,
        Func<DateTime, long> periodOf
    ) => fullBackups.GroupBy(full => periodOf(full.Time.UtcDateTime)).Take(periods).SelectMany(FirstPerHistory);

    /// <summary>
    /// Returns the first full backup of each history. If a cluster was split manually, its members write two histories
    /// at the same time. The incremental backups of each history require a full backup from the same history.
    /// </summary>
    static IEnumerable<Manifest> FirstPerHistory(IEnumerable<Manifest> fullBackups) =>
        fullBackups.DistinctBy(full => full.History);
}
