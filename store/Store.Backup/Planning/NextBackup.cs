using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.State.Time;

namespace Store.Backup.Planning;

/// <summary>The intervals at which backups are taken.</summary>
/// <param name="FullInterval">The time from the start of one full backup to the start of the next.</param>
/// <param name="IncrementalInterval">
/// The maximum age of the latest recovery point while the cluster receives writes.
/// </param>
public sealed record BackupSchedule(TimeSpan FullInterval, TimeSpan IncrementalInterval)
{
    public static readonly BackupSchedule Default = new(TimeSpan.FromHours(6), TimeSpan.FromSeconds(2));

    /// <summary>
    /// The minimum interval between incremental backups while the revision is unchanged. Such backups are needed
    /// because leases and users can change without a new revision. They are less frequent because the Raft log also
    /// advances for reasons that do not affect backups.
    /// </summary>
    public static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(30);
}

/// <summary>A request for a full backup that is newer than a given backup.</summary>
/// <param name="After">The ID of the given backup, or an empty string if no full backup existed.</param>
/// <param name="Since">The time when the request was first received.</param>
public sealed record FullBackupRequest(string After, DateTimeOffset Since)
{
    /// <summary>
    /// Returns whether a backup satisfies the request. A backup that is older than the one named by <see cref="After"/>
    /// never does, even if the named backup has been deleted. If the named backup has a future timestamp because of
    /// clock skew, any backup taken since the request was received counts as newer.
    /// </summary>
    /// <param name="newest">The latest existing full backup.</param>
    public bool IsSatisfiedBy(Manifest newest) =>
        newest.Id != After
        && string.CompareOrdinal(
            BackupName.TimestampOf(newest.Id),
            new[] { BackupName.TimestampOf(After), BackupName.TimestampOf(BackupName.NewId(Since, 0)) }.Min(
                StringComparer.Ordinal
            )
        ) >= 0;
}

/// <summary>Decides which backup is due.</summary>
public closed record NextBackup
{
    public sealed record Nothing : NextBackup;

    public sealed record Full(string Reason) : NextBackup
    {
        /// <summary>Whether later backups must not depend on the existing ones.</summary>
        public bool StartsHistory { get; init; }
    }

    /// <summary>An incremental backup is due.</summary>
    /// <param name="After">The last backup of the chain that the new backup extends.</param>
    public sealed record Incremental(Manifest After) : NextBackup
    {
        /// <summary>Whether to store it in the <see cref="Placement.Slot"/> after that backup.</summary>
        public bool UsesSlot { get; init; }

        /// <summary>The highest <see cref="Manifest.Sequence"/> of the history.</summary>
        public long Sequence { get; init; }
    }

    /// <summary>Returns the backup that is due.</summary>
    /// <param name="backups">The backups of the member's history.</param>
    /// <param name="isFullInProgress">
    /// Whether a full backup is in progress or has just failed, in which case no other full backup is started.
    /// </param>
    /// <param name="inProgress">The draft manifest of the full backup in progress, once it is known.</param>
    /// <param name="keyId">The ID of the current encryption key, or <c>null</c> without encryption.</param>
    /// <param name="isUrgent">Whether an incremental backup is needed at once, even if nothing has changed.</param>
    public static NextBackup Decide(
        IReadOnlyCollection<Manifest> backups,
        MemberStatus member,
        BackupSchedule schedule,
        DateTimeOffset now,
        bool isFullInProgress,
        Manifest? inProgress = null,
        IEnumerable<FullBackupRequest>? requests = null,
        string? keyId = null,
        bool isUrgent = false
    )
    {
        if (FindChainEnd(backups, inProgress, member.IsStreamed) is not { } end)
            return isFullInProgress ? new Nothing() : new Full("no full backup exists");
        if (!isFullInProgress && NewestFull(backups) is { } newest)
        {
            if (requests?.All(request => request.IsSatisfiedBy(newest)) is false)
                return new Full("a full backup was requested");
            if (!backups.Any(backup => backup.IsFull && IsRecent(backup, schedule.FullInterval, now)))
                return new Full("the full backup interval has elapsed");
            if (keyId is not null && !backups.Any(backup => backup.IsFull && backup.KeyId == keyId))
                return new Full("the encryption key has changed");
            // Earlier versions do not read the log. This backup keeps them from taking an older one for the latest.
            if (member.IsStreamed && !newest.IsStreamed)
                return new Full("the feature level has changed");
            if (ReplayBound.IsExceeded(newest, end.To, backups))
                return new Full("the incremental backups have outgrown the last full backup");
        }
        var quiet =
            schedule.IncrementalInterval > BackupSchedule.IdleInterval
                ? schedule.IncrementalInterval
                : BackupSchedule.IdleInterval;
        var interval = member.Revision > end.To ? schedule.IncrementalInterval : quiet;
        // A backup with a future timestamp has an unknown age, so it does not delay the next backup.
        return isUrgent || (HasChanged(member, end) && (now < end.Time || now - end.Time >= interval))
            ? new Incremental(end)
            : new Nothing();
    }

    /// <summary>Returns the full backup that was started last, regardless of clock errors.</summary>
    public static Manifest? NewestFull(IEnumerable<Manifest> backups) =>
        backups.Where(backup => backup.IsFull).MaxBy(backup => (backup.Sequence, backup.Time, backup.Id));

    /// <summary>Returns the <see cref="Manifest.Sequence"/> of a full backup that starts now.</summary>
    public static long NextSequence(IEnumerable<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.IsFull))
            .SelectMany(history => history.Select(backup => backup.Sequence))
            .DefaultIfEmpty()
            .Max() + 1;

    /// <summary>
    /// Returns whether a full backup is recent enough to postpone the next full backup. A backup with a future
    /// timestamp is not considered recent. If the member's clock differs from the agent's clock, the time in the backup
    /// ID is used. Otherwise, another full backup would be due immediately after each one.
    /// </summary>
    static bool IsRecent(Manifest full, TimeSpan interval, DateTimeOffset now)
    {
        var skew = TimeSpan.FromMilliseconds(Timeline.MaxSkewMs);
        var taken =
            BackupName.TimeOf(full.Id) is { } named && (named - full.Time).Duration() > skew ? named : full.Time;
        return now - taken < interval && taken - now <= skew;
    }

    /// <summary>
    /// Returns the backup that the next incremental backup builds on. Incremental backups build on the first full
    /// backup of a history while it is still being stored and verified, so they are usable as soon as it is published.
    /// While a later full backup is in progress, incremental backups extend the existing chain, so that a failed full
    /// backup leaves no gap.
    /// </summary>
    /// <param name="isStreamed">
    /// Whether the history has a log, which continues past full backups without a branch.
    /// </param>
    internal static Manifest? FindChainEnd(IReadOnlyCollection<Manifest> backups, Manifest? inProgress, bool isStreamed)
    {
        var newest = RecoveryPlan.Newest(backups);
        return inProgress is null || newest?.Chain[^1].History == inProgress.History
            ? (
                newest?.Chain is [var full]
                    ? (isStreamed ? FindLogEnd(backups, full) : null) ?? FindGapStart(backups, full)
                    : null
            ) ?? newest?.Chain[^1]
            : RecoveryPlan
                .Newest([.. backups.Where(backup => backup.History == inProgress.History), inProgress])!
                .Chain[^1];
    }

    /// <summary>
    /// Returns the last incremental backup, if the member still had its revision at a later full backup.
    /// </summary>
    static Manifest? FindLogEnd(IReadOnlyCollection<Manifest> backups, Manifest full) =>
        backups
            .Where(backup => backup.History == full.History && !backup.IsFull)
            .MaxBy(backup => (backup.Position, backup.Time))
            is { } last
        && last.Position <= full.Position
        && last.To >= full.Previous
            ? last
            : null;

    /// <summary>
    /// Returns the backup before a full backup if the revisions between them are missing from both. That happens when
    /// a client compacts revisions as soon as they are written. The member still retains them, so the next incremental
    /// backup can close the gap. A much older full backup does not count, because the backups after it have expired.
    /// </summary>
    static Manifest? FindGapStart(IReadOnlyCollection<Manifest> backups, Manifest full) =>
        backups
            .Where(backup => backup.History == full.History && backup.To < full.To)
            .MaxBy(backup => (backup.To, backup.AppliedIndex))
            is { } before
        && before.To < full.Compacted
        && (!before.IsFull || full.Time - before.Time < RecoveryWindow.MinGap)
        && !backups.Any(backup => backup.History == full.History && !backup.IsFull && backup.To == full.To)
            ? before
            : null;

    /// <summary>
    /// Returns whether the member's state is ahead of or behind the last backup in the chain. A member that is behind
    /// may have been restored.
    /// </summary>
    public static bool HasChanged(MemberStatus member, Manifest end) =>
        member.Revision != end.To || member.AppliedIndex != end.AppliedIndex;
}
