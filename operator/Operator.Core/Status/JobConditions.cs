using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Restore;

namespace Operator.Core.Status;

/// <summary>
/// Computes the conditions of a StoreBackup or StoreRestore. The Complete and Failed conditions work as in a Job and
/// support <c>kubectl wait</c>. The <see cref="ProgressCondition"/> supports Helm and Flux.
/// </summary>
public static class JobConditions
{
    public const string Complete = "Complete",
        Failed = "Failed";

    public static StoreBackupStatus Report(StoreBackup backup, StoreBackupStatus status, DateTime now)
    {
        var reason = TerminalReason(status.Phase) ?? Reason.BackupRunning;
        return status with
        {
            ObservedGeneration = backup.Metadata.Generation,
            Conditions = Build(backup.Status?.Conditions, reason, status.Message, backup.Metadata.Generation, now),
        };
    }

    public static StoreRestoreStatus Report(
        StoreRestore restore,
        StoreRestoreStatus status,
        StoreCluster? cluster,
        DateTime now
    )
    {
        var stalled = Conditions.Find(cluster?.Status?.Conditions, ConditionTypes.Stalled);
        // Ignore a Stalled condition that predates the restore, because it reports the fault that the restore is meant
        // to repair.
        var (reason, message) = status.Phase switch
        {
            StoreRestoreStatus.Pending => (Reason.RestorePending, status.Message),
            StoreRestoreStatus.AwaitingConfirmation => (Reason.AwaitingConfirmation, status.Message),
            StoreRestoreStatus.Restoring
            or StoreRestoreStatus.Joining when stalled?.LastTransitionTime > status.StartedAt => (
                Reasons.FromCondition(stalled),
                stalled.Message + CancelRun.Advice(cluster)
            ),
            StoreRestoreStatus.Canceled => (RestoreReasons.Canceled, status.Message),
            _ => (TerminalReason(status.Phase) ?? Reason.Restoring, status.Message),
        };
        return status with
        {
            ObservedGeneration = restore.Metadata.Generation,
            Conditions = Build(restore.Status?.Conditions, reason, message, restore.Metadata.Generation, now),
        };
    }

    /// <summary>
    /// Returns the reason for a terminal phase. StoreBackup and StoreRestore use the same names for these phases.
    /// </summary>
    static Reason? TerminalReason(string? phase) =>
        phase switch
        {
            StoreBackupStatus.Succeeded => Reason.Succeeded,
            StoreBackupStatus.Failed => Reason.Failed,
            _ => null,
        };

    static IReadOnlyList<V1Condition> Build(
        IReadOnlyList<V1Condition>? before,
        Reason reason,
        string? message,
        long? generation,
        DateTime now
    )
    {
        var value = ConditionValue.True(reason, message ?? "");
        V1Condition[] conditions = reason switch
        {
            _ when reason == Reason.Succeeded => [Conditions.Set(before, Complete, value, generation, now)],
            _ when reason == RestoreReasons.Canceled => [Conditions.Set(before, Failed, value, generation, now)],
            _ when reason == Reason.Failed =>
            [
                Conditions.Set(before, Failed, value, generation, now),
                Conditions.Set(before, ConditionTypes.Stalled, value, generation, now),
            ],
            _ => [ProgressCondition.Build(before, value, generation, now)],
        };
        // Record equality compares lists by reference, so an unchanged list must be reused.
        return before is not null && KubernetesJson.Serialize(conditions) == KubernetesJson.Serialize(before)
            ? before
            : conditions;
    }
}
