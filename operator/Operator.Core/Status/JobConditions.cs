using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Status;

/// <summary>The conditions of a StoreBackup or StoreRestore: Complete or Failed as in a Job, for <c>kubectl wait</c>,
/// and <see cref="ProgressCondition"/> for Helm and Flux.</summary>
public static class JobConditions
{
    public const string Complete = "Complete",
        Failed = "Failed";

    public static StoreBackupStatus Report(StoreBackup backup, StoreBackupStatus status, DateTime now)
    {
        var reason = Final(status.Phase) ?? Reason.BackupRunning;
        return status with
        {
            ObservedGeneration = backup.Metadata.Generation,
            Conditions = Of(backup.Status?.Conditions, reason, status.Message, backup.Metadata.Generation, now),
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
        // A cluster that stalled before the restore began has the very fault that the restore is meant to repair.
        var (reason, message) = status.Phase switch
        {
            StoreRestoreStatus.Pending => (Reason.RestorePending, status.Message),
            StoreRestoreStatus.AwaitingConfirmation => (Reason.AwaitingConfirmation, status.Message),
            StoreRestoreStatus.Restoring
            or StoreRestoreStatus.Joining when stalled?.LastTransitionTime > status.StartedAt => (
                Reasons.Of(stalled),
                stalled.Message
            ),
            _ => (Final(status.Phase) ?? Reason.Restoring, status.Message),
        };
        return status with
        {
            ObservedGeneration = restore.Metadata.Generation,
            Conditions = Of(restore.Status?.Conditions, reason, message, restore.Metadata.Generation, now),
        };
    }

    /// <summary>Both kinds have the same names for their final phases.</summary>
    static Reason? Final(string? phase) =>
        phase switch
        {
            StoreBackupStatus.Succeeded => Reason.Succeeded,
            StoreBackupStatus.Failed => Reason.Failed,
            _ => null,
        };

    static IReadOnlyList<V1Condition> Of(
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
            _ when reason == Reason.Failed =>
            [
                Conditions.Set(before, Failed, value, generation, now),
                Conditions.Set(before, ConditionTypes.Stalled, value, generation, now),
            ],
            _ => [ProgressCondition.Of(before, value, generation, now)],
        };
        // Statuses are compared as records, and so their lists by reference.
        return before is not null && KubernetesJson.Serialize(conditions) == KubernetesJson.Serialize(before)
            ? before
            : conditions;
    }
}
