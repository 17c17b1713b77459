using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>An event of a StoreBackupSchedule. Events derive from status changes, so each is recorded once.</summary>
public sealed record ScheduleEvent(Reason Reason, string Note)
{
    /// <param name="schedule">With its status as it was.</param>
    /// <param name="now">As it is.</param>
    /// <param name="mine">The StoreBackups that it owns.</param>
    public static IReadOnlyList<ScheduleEvent> Of(
        StoreBackupSchedule schedule,
        StoreBackupScheduleStatus now,
        IReadOnlyList<StoreBackup> mine
    )
    {
        var before = schedule.Status ?? new StoreBackupScheduleStatus();
        var made =
            now.LastScheduleTime is { } time && time != before.LastScheduleTime
                ? ScheduleRun.NameOf(schedule, time)
                : null;
        var ended = mine.Where(backup =>
                backup.Status is { Ended: true } && now.Active?.Contains(backup.Metadata.Name) != true
            )
            .Where(backup => backup.Metadata.Name == made || before.Active?.Contains(backup.Metadata.Name) == true);
        return
        [
            .. made is null
                ? []
                : new[]
                {
                    new ScheduleEvent(
                        BackupReasons.BackupCreated,
                        $"StoreBackup {made} was made, for {now.LastScheduleTime:u}"
                    ),
                },
            .. ended.Select(Ended),
            .. Said(now) is { } said && Said(before) is var last && IsNews(said, last) ? new[] { Told(said) } : [],
        ];
    }

    static ScheduleEvent Ended(StoreBackup backup) =>
        backup.Status!.Phase == StoreBackupStatus.Succeeded
            ? new(BackupReasons.BackupSucceeded, $"StoreBackup {backup.Metadata.Name} succeeded")
            : new(Reason.BackupFailed, $"StoreBackup {backup.Metadata.Name} failed: {backup.Status.Message}");

    /// <summary>A retry can fail with a different message each time, which is not a new event.</summary>
    static bool IsNews(V1Condition said, V1Condition? last) =>
        Reasons.Of(said) is var reason
        && reason != BackupReasons.Scheduled
        && (
            reason != Reasons.Of(last)
            || (
                said.Message != last?.Message
                && !reason.IsAnyOf(BackupReasons.BackupNotCreated, BackupReasons.BackupNotDeleted)
            )
        );

    static ScheduleEvent Told(V1Condition said) => new(Reasons.Of(said), said.Message);

    static V1Condition? Said(StoreBackupScheduleStatus status) =>
        Conditions.Find(status.Conditions, ScheduleRun.ScheduledCondition);
}
