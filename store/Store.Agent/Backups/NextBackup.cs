using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Members;

namespace Store.Agent.Backups;

/// <param name="FullInterval">From the beginning of one to the next.</param>
/// <param name="DeltaInterval">How far behind the newest recoverable moment may be, while there are writes.</param>
public sealed record BackupSchedule(TimeSpan FullInterval, TimeSpan DeltaInterval)
{
    public static readonly BackupSchedule Default = new(TimeSpan.FromHours(6), TimeSpan.FromSeconds(2));

    /// <summary>Leases and users change without a revision, and the log moves on for reasons that no backup
    /// shows.</summary>
    public static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(30);
}

/// <summary>A request for a full backup that is newer than a given one.</summary>
/// <param name="After">The id of that one; empty when there was none.</param>
/// <param name="Since">When it was asked for first.</param>
public sealed record FullBackupRequest(string After, DateTimeOffset Since)
{
    /// <summary>Older ones are not it, should that of <see cref="After"/> be gone. It may be of a time still to come,
    /// where a clock was ahead: then what was taken since is newer.</summary>
    /// <param name="newest">Of the full backups that are there.</param>
    public bool IsMetBy(Manifest newest) =>
        newest.Id != After
        && string.CompareOrdinal(
            BackupName.SecondOf(newest.Id),
            new[] { BackupName.SecondOf(After), BackupName.SecondOf(BackupName.NewId(Since, 0)) }.Min(
                StringComparer.Ordinal
            )
        ) >= 0;
}

/// <summary>Decides which backup is due.</summary>
public abstract record NextBackup
{
    NextBackup() { }

    public sealed record Nothing : NextBackup;

    public sealed record Full(string Why) : NextBackup;

    /// <param name="After">The end of the chain that it goes on from.</param>
    public sealed record Delta(Manifest After) : NextBackup;

    /// <param name="backups">Of this cluster.</param>
    /// <param name="isFullUnderWay">Or has just failed: no other one is begun then.</param>
    /// <param name="begun">The one that is under way, as soon as it is known what it will be.</param>
    public static NextBackup Decide(
        IReadOnlyCollection<Manifest> backups,
        MemberStatus member,
        BackupSchedule schedule,
        DateTimeOffset now,
        bool isFullUnderWay,
        Manifest? begun = null,
        FullBackupRequest? wanted = null
    )
    {
        if (EndOf(backups, begun) is not { } end)
            return isFullUnderWay ? new Nothing() : new Full("there is none");
        if (!isFullUnderWay && wanted is not null && NewestFull(backups) is { } newest && !wanted.IsMetBy(newest))
            return new Full("it was asked for");
        if (!isFullUnderWay && !backups.Any(backup => backup.IsFull && IsRecent(backup, schedule.FullInterval, now)))
            return new Full("it is due");
        var quiet =
            schedule.DeltaInterval > BackupSchedule.QuietInterval
                ? schedule.DeltaInterval
                : BackupSchedule.QuietInterval;
        var interval = member.Revision > end.To ? schedule.DeltaInterval : quiet;
        // How long ago a time still to come was, nobody knows.
        return HasMoved(member, end) && (now < end.Time || now - end.Time >= interval) ? new Delta(end) : new Nothing();
    }

    /// <summary>The one that was started last, whatever the clocks showed.</summary>
    public static Manifest? NewestFull(IEnumerable<Manifest> backups) =>
        backups.Where(backup => backup.IsFull).MaxBy(backup => (backup.Sequence, backup.Time, backup.Id));

    /// <summary>
    /// A backup that is dated in the future does not postpone the next one. Its id counts if the member's clock differs
    /// from the agent's: otherwise each new backup would be due again at once.
    /// </summary>
    static bool IsRecent(Manifest full, TimeSpan interval, DateTimeOffset now)
    {
        var skew = TimeSpan.FromMilliseconds(State.Timeline.SkewMaxMs);
        var taken =
            BackupName.TimeOf(full.Id) is { } named && (named - full.Time).Duration() > skew ? named : full.Time;
        return now - taken < interval && taken - now <= skew;
    }

    /// <summary>
    /// What a delta goes on from. While the first full backup of a history is stored and verified, deltas already go on
    /// from where it ends: the moment that it is there, they are, too. While a later one is, they go on from what is
    /// there, or there would be a hole should it fail.
    /// </summary>
    static Manifest? EndOf(IReadOnlyCollection<Manifest> backups, Manifest? begun)
    {
        var newest = RecoveryPlan.Newest(backups);
        return begun is null || newest?.Chain[^1].History == begun.History
            ? newest?.Chain[^1]
            : RecoveryPlan.Newest([.. backups.Where(backup => backup.History == begun.History), begun])!.Chain[^1];
    }

    /// <summary>A member that stands elsewhere than the chain's end, in either direction: one that is behind it may
    /// have been put back.</summary>
    public static bool HasMoved(MemberStatus member, Manifest end) =>
        member.Revision != end.To || member.AppliedIndex != end.AppliedIndex;
}
