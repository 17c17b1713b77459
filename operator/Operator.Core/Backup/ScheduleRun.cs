using System.Globalization;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// Decides the next step for a StoreBackupSchedule. The decision has no side effects. The controller creates the new
/// StoreBackup, writes the status, and then deletes an old StoreBackup.
/// </summary>
/// <remarks>
/// 1. The schedule takes effect. The status records the schedule and the time from which it applies.
/// 2. A run is due. Its StoreBackup is created with a name that is derived from the scheduled time.
/// 3. The status records the scheduled time as processed.
/// 4. The StoreBackup finishes. Once the history limit is exceeded, the oldest StoreBackup is deleted.
/// After a crash or failover between steps 2 and 3, the create request is repeated and finds the existing object. A
/// StoreBackup is never deleted before its scheduled time is recorded as processed, because the schedule would create
/// it again.
/// </remarks>
/// <param name="Create">The StoreBackup to create before the status is written, or <c>null</c>.</param>
/// <param name="Delete">The StoreBackup to delete after the status is written, or <c>null</c>.</param>
/// <param name="RequeueAfter">The maximum delay until the next reconcile, or <c>null</c> to wait for a change.</param>
public sealed record ScheduleRun(
    StoreBackupScheduleStatus Status,
    StoreBackup? Create,
    StoreBackup? Delete,
    TimeSpan? RequeueAfter
)
{
    public const string ScheduledCondition = "Scheduled";
    const string NameTimeFormat = "yyyyMMddHHmm";

    /// <summary>
    /// The maximum requeue interval. It is short, because the wall clock can be adjusted in either direction.
    /// </summary>
    static readonly TimeSpan MaxRequeueInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The requeue interval while a StoreBackup is running. Polling is needed because a finished backup does not
    /// trigger a reconcile of the schedule.
    /// </summary>
    static readonly TimeSpan ActiveRequeueInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The requeue interval while the StoreCluster is missing. Polling is needed because creating the StoreCluster does
    /// not trigger a reconcile of the schedule.
    /// </summary>
    static readonly TimeSpan MissingClusterRequeueInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How far in the future the last processed time in the status may be. A later value is assumed to come from a
    /// wrong clock and is reset.
    /// </summary>
    static readonly TimeSpan MaxClockSkew = TimeSpan.FromDays(1);

    /// <summary>Computes the new status and the StoreBackups to create and delete.</summary>
    /// <param name="cluster">The StoreCluster in spec.clusterRef, or <c>null</c> if it does not exist.</param>
    /// <param name="zone">The zone in spec.timeZone, or <c>null</c> if it is unknown.</param>
    /// <param name="owned">The StoreBackups that this schedule owns.</param>
    /// <param name="deleteError">
    /// The error from the last deletion, or <c>null</c>. It is reported unless there is a more serious problem.
    /// </param>
    public static ScheduleRun Decide(
        StoreBackupSchedule schedule,
        StoreCluster? cluster,
        TimeZoneInfo? zone,
        IReadOnlyList<StoreBackup> owned,
        DateTime now,
        string? deleteError = null
    )
    {
        var run = Next(schedule, cluster, zone, owned, now);
        return
            deleteError is not null
            && run is { Delete: not null, Status.Conditions: [var only] }
            && Reasons.FromCondition(only) == BackupReasons.Scheduled
            ? run.WithCondition(
                schedule,
                ConditionValue.True(BackupReasons.BackupNotDeleted, deleteError),
                now,
                run.Status.NextScheduleTime
            )
            : run;
    }

    static ScheduleRun Next(
        StoreBackupSchedule schedule,
        StoreCluster? cluster,
        TimeZoneInfo? zone,
        IReadOnlyList<StoreBackup> owned,
        DateTime now
    )
    {
        var status = UpdateFromBackups(schedule, owned);
        var old = FindExpired(schedule, owned);
        var baseline = new ScheduleRun(
            status,
            Create: null,
            Delete: old,
            old is not null ? TimeSpan.Zero
                : owned.Any(backup => !IsFinished(backup)) ? ActiveRequeueInterval
                : null
        );
        // Runs that are due before the schedule first takes effect count as processed, so they are not started later.
        var idle = status with { ProcessedUntil = status.ProcessedUntil ?? now };
        if (Validate(schedule, zone, out var times) is { } error)
            return (baseline with { Status = idle }).WithCondition(schedule, error, now, next: null);
        if (schedule.Spec.Suspend)
            return (baseline with { Status = idle with { ActiveSchedule = null } }).WithCondition(
                schedule,
                ConditionValue.False(
                    Reason.Suspended,
                    "the schedule is suspended; set spec.suspend to false to resume backups"
                ),
                now,
                next: null
            );
        if (BackupRun.NothingToBackUp(schedule.Spec.Cluster, cluster) is { } blocker)
            return (
                baseline with
                {
                    Status = idle,
                    RequeueAfter = baseline.RequeueAfter ?? MissingClusterRequeueInterval,
                }
            ).WithCondition(schedule, ConditionValue.False(BackupReasons.NothingToBackUp, blocker), now, next: null);

        var activeSchedule = $"{schedule.Spec.Schedule} {schedule.Spec.TimeZone}";
        if (status.ActiveSchedule != activeSchedule || status.ProcessedUntil > now + MaxClockSkew)
        {
            // When the schedule changes, do not start runs that would have been due earlier under the new schedule.
            var since =
                status.ProcessedUntil is null && schedule.Metadata.CreationTimestamp is { } created
                    ? created.ToUniversalTime()
                    : now;
            status = status with { ActiveSchedule = activeSchedule, ProcessedUntil = since };
            if (!(schedule.Spec.Immediate && status.LastScheduleTime is null))
                return (baseline with { Status = status, RequeueAfter = TimeSpan.Zero }).WaitForNext(
                    schedule,
                    times!,
                    now,
                    outcome: null
                );
            return ProcessDueRun(schedule, baseline with { Status = status }, times!, owned, since, now);
        }

        return times!.LastWithin(status.ProcessedUntil!.Value, now) is { } due
            ? ProcessDueRun(schedule, baseline, times, owned, due, now)
            : baseline.WaitForNext(schedule, times, now, outcome: null);
    }

    /// <summary>
    /// Returns the schedule's status after a StoreBackup could not be created. The scheduled time is not recorded as
    /// processed, so the creation is retried.
    /// </summary>
    public static StoreBackupScheduleStatus CreateFailed(
        StoreBackupSchedule schedule,
        StoreBackup desired,
        string message,
        DateTime now
    )
    {
        var before = schedule.Status ?? new StoreBackupScheduleStatus();
        var value = ConditionValue.False(
            BackupReasons.BackupNotCreated,
            $"StoreBackup {desired.Metadata.Name} could not be created: {message}"
        );
        return before with
        {
            ObservedGeneration = schedule.Metadata.Generation,
            Conditions = ConditionsOf(schedule, value, now),
        };
    }

    /// <summary>Processes a run that is due, by either starting or skipping it.</summary>
    static ScheduleRun ProcessDueRun(
        StoreBackupSchedule schedule,
        ScheduleRun baseline,
        CronSchedule times,
        IReadOnlyList<StoreBackup> owned,
        DateTime due,
        DateTime now
    )
    {
        var name = NameOf(schedule, due);
        var settled = baseline with
        {
            Status = baseline.Status with { ProcessedUntil = due },
            RequeueAfter = TimeSpan.Zero,
        };
        if (schedule.Spec.StartingDeadlineSeconds is { } deadline && now - due > TimeSpan.FromSeconds(deadline))
            return settled.WaitForNext(
                schedule,
                times,
                now,
                ConditionValue.True(
                    BackupReasons.BackupMissed,
                    $"the run at {due:u} was missed, because the operator could not start it within {deadline} s"
                        + $" (startingDeadlineSeconds)"
                )
            );
        if (owned.FirstOrDefault(backup => !IsFinished(backup) && backup.Metadata.Name != name) is { } before)
            return settled.WaitForNext(
                schedule,
                times,
                now,
                ConditionValue.True(
                    BackupReasons.BackupSkipped,
                    $"the run at {due:u} was skipped, because StoreBackup {before.Metadata.Name} is still in progress"
                        + $" ({before.Status?.Message ?? "not reconciled yet"})"
                )
            );
        var taken = settled with
        {
            Create = owned.Any(backup => backup.Metadata.Name == name) ? null : Backup(schedule, name),
            Status = settled.Status with
            {
                LastScheduleTime = due,
                Active = [.. (settled.Status.Active ?? []).Append(name).Distinct().Order(StringComparer.Ordinal)],
            },
        };
        return taken.WaitForNext(schedule, times, now, outcome: null);
    }

    /// <summary>
    /// Returns the name of a StoreBackup, such as nightly-202611280200. Minutes are precise enough, because a schedule
    /// runs at most once a minute.
    /// </summary>
    internal static string NameOf(StoreBackupSchedule schedule, DateTime time) =>
        $"{schedule.Metadata.Name}-{time.ToString(NameTimeFormat, CultureInfo.InvariantCulture)}";

    /// <summary>
    /// Parses the scheduled time from the name of a StoreBackup. Returns <c>null</c> if the name was not generated by a
    /// schedule.
    /// </summary>
    static DateTime? TimeOf(StoreBackup backup) =>
        backup.Metadata.Name.Length > NameTimeFormat.Length
        && DateTime.TryParseExact(
            backup.Metadata.Name[^NameTimeFormat.Length..],
            NameTimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
            out var time
        )
            ? time
            : null;

    static StoreBackup Backup(StoreBackupSchedule schedule, string name) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = name,
                NamespaceProperty = schedule.Metadata.NamespaceProperty,
                OwnerReferences = [Labels.Owner(schedule)],
            },
            Spec = new StoreBackupSpec
            {
                ClusterRef = schedule.Spec.ClusterRef,
                TimeoutSeconds = schedule.Spec.TimeoutSeconds,
                Keep = false,
            },
        };

    /// <summary>
    /// Updates the schedule's status from the StoreBackups that it owns. The last successful backup stays in the status
    /// after its StoreBackup is deleted. The last schedule time is recovered from the StoreBackups, because each is
    /// created before the status records it. Otherwise, the following could happen:
    /// 1. The immediate first backup is created, and the operator crashes.
    /// 2. The schedule is suspended.
    /// 3. A user deletes the StoreBackup.
    /// 4. The schedule is resumed, and creates a second immediate backup.
    /// </summary>
    static StoreBackupScheduleStatus UpdateFromBackups(StoreBackupSchedule schedule, IReadOnlyList<StoreBackup> owned)
    {
        var before = schedule.Status ?? new StoreBackupScheduleStatus();
        var active = owned
            .Where(backup => !IsFinished(backup))
            .Select(backup => backup.Metadata.Name)
            .Order(StringComparer.Ordinal)
            .ToList();
        return before with
        {
            ObservedGeneration = schedule.Metadata.Generation,
            Active = active.Count > 0 ? active : null,
            LastScheduleTime = before.LastScheduleTime ?? owned.Max(TimeOf),
            LastSuccessfulTime = owned
                .Where(backup => backup.Status is { Phase: StoreBackupStatus.Succeeded })
                .Select(backup => backup.Status!.CompletedAt)
                .Append(before.LastSuccessfulTime)
                .Max(),
        };
    }

    /// <summary>
    /// Returns the oldest finished StoreBackup beyond the history limit. StoreBackup names sort in chronological order.
    /// </summary>
    static StoreBackup? FindExpired(StoreBackupSchedule schedule, IReadOnlyList<StoreBackup> owned)
    {
        if (schedule.Status?.ProcessedUntil is not { } settled)
            return null;
        var last = NameOf(schedule, settled);
        var limits = schedule.Spec.HistoryLimit;
        IEnumerable<StoreBackup> OverHistoryLimit(string phase, int limit) =>
            owned
                .Where(backup => backup.Status?.Phase == phase && backup.Metadata.DeletionTimestamp is null)
                .OrderByDescending(backup => backup.Metadata.Name, StringComparer.Ordinal)
                .Skip(limit)
                .Where(backup => string.CompareOrdinal(backup.Metadata.Name, last) <= 0);
        return OverHistoryLimit(StoreBackupStatus.Succeeded, limits.Succeeded)
            .Concat(OverHistoryLimit(StoreBackupStatus.Failed, limits.Failed))
            .MinBy(backup => backup.Metadata.Name, StringComparer.Ordinal);
    }

    static bool IsFinished(StoreBackup backup) => backup.Status is { IsFinished: true };

    /// <summary>
    /// Returns an error in the schedule that CEL cannot detect, or <c>null</c> if the schedule is valid.
    /// </summary>
    public static string? SpecError(StoreBackupSchedule schedule) =>
        Validate(schedule, CronSchedule.ZoneOf(schedule.Spec.TimeZone), out _)?.Message;

    static ConditionValue? Validate(StoreBackupSchedule schedule, TimeZoneInfo? zone, out CronSchedule? times)
    {
        times = null;
        if (zone is null)
            return ConditionValue.False(
                BackupReasons.InvalidSchedule,
                $"spec.timeZone \"{schedule.Spec.TimeZone}\" is unknown to the operator; use an IANA name such as"
                    + $" Europe/Lisbon, or UTC"
            );
        (times, var error) = CronSchedule.Parse(schedule.Spec.Schedule, zone);
        return error is null ? null : ConditionValue.False(BackupReasons.InvalidSchedule, error);
    }

    /// <summary>Returns a result that waits for the next scheduled time.</summary>
    /// <param name="outcome">
    /// The condition for a skipped or missed run, if any. It is kept until the next backup is created.
    /// </param>
    ScheduleRun WaitForNext(StoreBackupSchedule schedule, CronSchedule times, DateTime now, ConditionValue? outcome)
    {
        var next = times.After(Status.ProcessedUntil > now ? Status.ProcessedUntil.Value : now);
        var until = next is { } time && time - now < MaxRequeueInterval ? time - now : MaxRequeueInterval;
        var waiting = this with { RequeueAfter = RequeueAfter is { } sooner && sooner < until ? sooner : until };
        if (next is null)
            return waiting.WithCondition(
                schedule,
                ConditionValue.False(
                    BackupReasons.InvalidSchedule,
                    $"spec.schedule {schedule.Spec.Schedule} never matches a future time"
                ),
                now,
                next
            );
        var kept = Create is null ? LastSkippedRun(schedule) : null;
        return waiting.WithCondition(
            schedule,
            outcome
                ?? kept
                ?? ConditionValue.True(BackupReasons.Scheduled, "the next backup starts at nextScheduleTime"),
            now,
            next
        );
    }

    /// <summary>
    /// Returns the condition for the last skipped or missed run, unless a backup was created after that run.
    /// </summary>
    ConditionValue? LastSkippedRun(StoreBackupSchedule schedule) =>
        schedule.Status?.ActiveSchedule == Status.ActiveSchedule
        && schedule.Status?.LastScheduleTime == Status.LastScheduleTime
        && Conditions.Find(schedule.Status?.Conditions, ScheduledCondition) is { } before
        && Reasons.FromCondition(before).IsAnyOf(BackupReasons.BackupSkipped, BackupReasons.BackupMissed)
            ? new ConditionValue(before.Status, Reasons.FromCondition(before), before.Message)
            : null;

    ScheduleRun WithCondition(StoreBackupSchedule schedule, ConditionValue value, DateTime now, DateTime? next) =>
        this with
        {
            Status = Status with { NextScheduleTime = next, Conditions = ConditionsOf(schedule, value, now) },
        };

    static IReadOnlyList<V1Condition> ConditionsOf(StoreBackupSchedule schedule, ConditionValue value, DateTime now)
    {
        var before = schedule.Status?.Conditions;
        var generation = schedule.Metadata.Generation;
        var scheduled = Conditions.Set(before, ScheduledCondition, value, generation, now);
        return value.Reason.Class == ReasonClass.NeedsAction
            ? [scheduled, ProgressCondition.Build(before, value, generation, now)]
            : [scheduled];
    }
}
