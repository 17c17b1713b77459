using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>
/// Decides the next step of a StoreRestore's safety backup, which is taken twice, each time like a StoreBackup (see
/// <see cref="BackupRun"/>). The first backup shows that backups work while the members still serve. The final one
/// replaces it once they are quiesced (see <see cref="QuiesceRules"/>).
/// </summary>
static class SafetyBackup
{
    /// <summary>
    /// Returns whether the restore needs a safety backup. A cluster whose current incarnation has not bootstrapped has
    /// no data to back up.
    /// </summary>
    public static bool IsNeeded(StoreRestoreSpec spec, StoreCluster cluster) =>
        spec.SafetyBackup != StoreRestoreSpec.None
        && cluster.Status!.BootstrappedAt is not null
        && cluster.Spec.Backup is not null;

    public static RestoreRun TakeFirst(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext context,
        DateTime now
    )
    {
        if (context.Cluster is null)
            return new RestoreRun(
                RestoreRun.Fail(status, $"StoreCluster {restore.Spec.Cluster} no longer exists", now)
            );
        // The timeout does not run while the cluster is suspended. Otherwise the safety backup would time out, and the
        // restore could proceed without it.
        if (context.Cluster.Spec.Suspend)
            return new RestoreRun(
                StartOver(status) with
                {
                    StartedAt = null,
                    Message =
                        $"waiting for the safety backup: StoreCluster {restore.Spec.Cluster} is suspended; set"
                        + $" spec.suspend to false. To cancel without changing anything, delete this StoreRestore",
                }
            );
        status = status with { StartedAt = status.StartedAt ?? now };
        var backup = AsStoreBackup(restore, status);
        var run = BackupRun.Decide(backup, context.Cluster, context.Agents, now, context.RequestError);
        status = status with { SafetyBackup = run.Status };
        // If no agent responds, the backup never leaves the Pending phase.
        var hasFailed =
            run.Status.Phase == StoreBackupStatus.Failed
            || (
                run.Status.Phase == StoreBackupStatus.Pending
                && now - status.StartedAt >= TimeSpan.FromSeconds(backup.Spec.TimeoutSeconds)
            );
        return run.Status.Phase switch
        {
            // Check the recovery window again, because an agent may have discovered missing backup data since the
            // restore was planned.
            StoreBackupStatus.Succeeded when RestorePlan.CheckRecoveryWindow(status.Source!, context) is { } problem =>
                new RestoreRun(status with { Message = $"nothing has been changed yet: {problem}" }),
            StoreBackupStatus.Succeeded => Proceed(status),
            _ when hasFailed && restore.Spec.SafetyBackup == StoreRestoreSpec.IfPossible => Skip(status),
            StoreBackupStatus.Failed => Abort(status, now),
            _ => new RestoreRun(
                status with
                {
                    Message =
                        $"waiting for the safety backup: {run.Status.Message}. To cancel without changing anything,"
                        + $" delete this StoreRestore",
                },
                run.RequestFrom
            ),
        };
    }

    public static RestoreRun TakeFinal(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext context,
        DateTime now
    )
    {
        var quiesce = context.Cluster!.Status!.Quiesce!;
        if (status.QuiescedAt != quiesce.StartedAt)
            status = StartOver(status) with { QuiescedAt = quiesce.StartedAt };
        var backup = AsStoreBackup(restore, status);
        // Only the deadline limits this backup.
        backup = backup with { Spec = backup.Spec with { TimeoutSeconds = int.MaxValue } };
        var run = BackupRun.Decide(
            backup,
            context.Cluster,
            QuiescedAgents(context, quiesce),
            now,
            context.RequestError
        );
        var isOverdue = !run.Status.IsFinished && now >= quiesce.Deadline;
        status = status with
        {
            SafetyBackup = isOverdue
                ? BackupRun.Fail(run.Status, $"it did not complete in time: {run.Status.Message}", now)
                : run.Status,
        };
        return status.SafetyBackup.Phase switch
        {
            StoreBackupStatus.Succeeded => Proceed(status),
            StoreBackupStatus.Failed when restore.Spec.SafetyBackup == StoreRestoreSpec.IfPossible => Skip(status),
            StoreBackupStatus.Failed => Abort(status, now),
            _ => new RestoreRun(
                status with
                {
                    Message = RestorePlan.CheckNotStopped(context.Cluster)
                        ?? $"the members restart without serving clients, so that the safety backup has every write:"
                            + $" {run.Status.Message}. To cancel and serve clients again, delete this StoreRestore",
                },
                run.RequestFrom
            ),
        };
    }

    /// <summary>
    /// Returns the agents that started after the last write. A member that is joining or leaving may never serve its
    /// agent, and must not raise the number of agents that have to agree.
    /// </summary>
    static Dictionary<MemberName, AgentReport> QuiescedAgents(RestoreContext context, QuiesceStatus quiesce) =>
        context
            .Agents.Where(agent =>
                !HasEarlierAgent(context, quiesce)
                && context.Pods.Any(pod =>
                    pod.Metadata.Name == agent.Key.Pod && QuiescedPod.IsQuiesced(pod.Metadata, quiesce)
                )
                && (agent.Value.HasScanned || $"{agent.Key}" != context.Cluster!.Status!.Operation?.Member)
            )
            .ToDictionary();

    /// <summary>
    /// Returns whether an agent in its own pod has outlived its member. It could still complete a backup that lacks the
    /// last writes, which would be taken for the final one.
    /// </summary>
    static bool HasEarlierAgent(RestoreContext context, QuiesceStatus quiesce) =>
        context.Agents.Keys.Any(member =>
            context.Pods.Any(pod =>
                pod.Metadata.Name == member.AgentPod && !QuiescedPod.IsQuiesced(pod.Metadata, quiesce)
            )
        );

    /// <summary>Forgets the current backup, except for its hold, which must still be released.</summary>
    static StoreRestoreStatus StartOver(StoreRestoreStatus status) =>
        status with
        {
            SafetyBackup = null,
            EarlierHolds = status.SafetyBackup?.Hold is { } hold
                ? [.. status.EarlierHolds ?? [], hold]
                : status.EarlierHolds,
        };

    static StoreBackup AsStoreBackup(StoreRestore restore, StoreRestoreStatus status) =>
        new()
        {
            // The name of the hold is derived from this metadata, and must differ for each backup.
            Metadata = new()
            {
                Name = $"safety-{(status.EarlierHolds?.Count ?? 0) + 1}.{restore.Metadata.Name}",
                Uid = restore.Metadata.Uid,
            },
            Spec = new StoreBackupSpec
            {
                ClusterRef = new() { Name = restore.Spec.Cluster },
                Keep = restore.Spec.KeepSafetyBackup,
            },
            Status = status.SafetyBackup,
        };

    static RestoreRun Proceed(StoreRestoreStatus status) =>
        new(
            status with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message = "waiting for the operator to start restoring the StoreCluster",
            }
        );

    static RestoreRun Skip(StoreRestoreStatus status) =>
        new(
            status with
            {
                Phase = StoreRestoreStatus.Restoring,
                Message =
                    $"the safety backup failed ({status.SafetyBackup!.Message}), so the StoreCluster will be restored"
                    + $" without it",
            }
        );

    static RestoreRun Abort(StoreRestoreStatus status, DateTime now) =>
        new(
            RestoreRun.Fail(
                status,
                $"the safety backup failed, and nothing was changed: {status.SafetyBackup!.Message}. Create a new"
                    + $" StoreRestore, with safetyBackup: None if the current data is not needed",
                now
            )
        );
}
