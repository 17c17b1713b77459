using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// An event of a StoreBackupSchedule. Events are derived from status changes, so each is recorded once.
/// </summary>
public sealed record ScheduleEvent(Reason Reason, string Note)
{
    /// <summary>Returns the events for a status change.</summary>
    /// <param name="schedule">The schedule with its previous status.</param>
    /// <param name="now">The new status.</param>
    /// <param name="owned">The StoreBackups that the schedule owns.</param>
    public static IReadOnlyList<ScheduleEvent> FromStatusChange(
        StoreBackupSchedule schedule,
        StoreBackupScheduleStatus now,
        IReadOnlyList<StoreBackup> owned
    )
    {
        var before = schedule.Status ?? new StoreBackupScheduleStatus();
        var created =
            now.LastScheduleTime is { } time && time != before.LastScheduleTime
                ? ScheduleRun.NameOf(schedule, time)
                : null;
        var finished = owned
            .Where(backup =>
                backup.Status is { IsFinished: true } && now.Active?.Contains(backup.Metadata.Name) != true
            )
            .Where(backup => backup.Metadata.Name == created || before.Active?.Contains(backup.Metadata.Name) == true);
        return
        [
            .. created is null
                ? []
                : new[]
                {
                    new ScheduleEvent(
                        BackupReasons.BackupCreated,
                        $"created StoreBackup {created} for {now.LastScheduleTime:u}"
                    ),
                },
            .. finished.Select(FromFinishedBackup),
            .. FindScheduled(now) is { } condition && FindScheduled(before) is var last && HasChanged(condition, last)
                ? new[] { FromCondition(condition) }
                : [],
        ];
    }

    static ScheduleEvent FromFinishedBackup(StoreBackup backup) =>
        backup.Status!.Phase == StoreBackupStatus.Succeeded
            ? new(BackupReasons.BackupSucceeded, $"StoreBackup {backup.Metadata.Name} succeeded")
            : new(Reason.BackupFailed, $"StoreBackup {backup.Metadata.Name} failed: {backup.Status.Message}");

    /// <summary>
    /// Returns whether the condition has changed enough to record a new event. A change to the message alone, such as
    /// after a failed retry, is ignored.
    /// </summary>
    static bool HasChanged(V1Condition condition, V1Condition? last) =>
        Reasons.FromCondition(condition) is var reason
        && reason != BackupReasons.Scheduled
        && (
            reason != Reasons.FromCondition(last)
            || (
                condition.Message != last?.Message
                && !reason.IsAnyOf(BackupReasons.BackupNotCreated, BackupReasons.BackupNotDeleted)
            )
        );

    static ScheduleEvent FromCondition(V1Condition condition) =>
        new(Reasons.FromCondition(condition), condition.Message);

    static V1Condition? FindScheduled(StoreBackupScheduleStatus status) =>
        Conditions.Find(status.Conditions, ScheduleRun.ScheduledCondition);
}
