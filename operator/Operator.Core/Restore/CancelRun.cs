using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Restore;

/// <summary>
/// Accepts or rejects spec.cancel of a StoreRestore, and tracks the cancellation. The changes themselves are made when
/// the StoreCluster is reconciled (see <see cref="CancelRules"/>).
/// </summary>
/// <remarks>
/// A rejected request is not evaluated again. It could otherwise discard writes weeks later, when an unrelated change
/// removes the obstacle.
/// </remarks>
static class CancelRun
{
    /// <summary>Returns the status, which is Canceling or Canceled unless the restore stays in effect.</summary>
    public static StoreRestoreStatus Decide(
        StoreRestore restore,
        StoreRestoreStatus status,
        RestoreContext context,
        DateTime now
    )
    {
        var seen = context.Cluster?.Status;
        if (seen?.CanceledRestore is { } canceled && canceled.Uid == restore.Uid())
            return Track(status, canceled, context, now);
        if (restore.Spec is not { Cancel: { } request, Member: null })
            return Resume(status) with { RejectedCancel = null };
        if (status.RejectedCancel?.Request == request)
            return status;
        status = status with { RejectedCancel = null };
        if (seen?.InPlaceRestore?.Uid == restore.Uid())
            return
                (
                    FindObstacle(context.Cluster!, request, seen!.BootstrappedAt is not null)
                    ?? FindConflict(status, context)
                )
                    is { } obstacle
                ? Reject(status, request, obstacle)
                : Canceling(status, WaitingMessage(context.Cluster!));
        if (status.Phase == StoreRestoreStatus.Succeeded)
            return Reject(
                status,
                request,
                $"StoreCluster {restore.Spec.Cluster} has been restored again or recreated since;"
                    + $" {UseBackups(status.ClusterId)}"
            );
        // The StoreCluster has lost its status, and recovers the record of the restore only while that is in progress.
        if (
            status.IsInProgress
            && context.Cluster is not null
            && (seen?.ClusterToken ?? restore.Uid()) == restore.Uid()
        )
            return Resume(status);
        return seen?.Quiesce?.Uid == restore.Uid()
            ? Canceling(status, WaitingMessage(context.Cluster!))
            : Canceled(
                status,
                $"the restore was canceled, and StoreCluster {restore.Spec.Cluster} keeps its data",
                now
            );
    }

    /// <summary>Returns why the cluster cannot return to its previous volumes, or <c>null</c> if it can.</summary>
    /// <param name="serves">Whether the restored cluster has begun to serve.</param>
    public static string? FindObstacle(StoreCluster cluster, string request, bool serves)
    {
        var (status, restore) = (cluster.Status!, cluster.Status!.InPlaceRestore!);
        if (!serves)
            return null;
        if (request != StoreRestoreSpec.DiscardWrites)
            return "the restored cluster may have accepted writes; to remove them from the cluster, set spec.cancel to"
                + $" {StoreRestoreSpec.DiscardWrites}";
        if (status.Replication?.Role is StandbyStatus.Standby or StandbyStatus.Fenced)
            return $"StoreCluster {cluster.Name()} is no longer the primary; restore the primary instead";
        // The store cannot raise the revision of a cluster that has never had a write.
        if (restore.AboveRevision == 1)
            return "the previous volumes have no keys; delete the restored keys instead";
        var kept = (status.RetainedVolumes ?? [])
            .Where(volume => cluster.Spec.Storage.ReleasedVolumes?.Contains(volume.Uid) != true)
            .Select(volume => MemberName.FromClaimName(cluster.Name(), volume.ClaimName)?.ToString());
        return restore.Fallback is { Members: { Count: > 0 } members } && !members.Except(kept).Any()
            ? null
            : $"the previous volumes have been released, or are not on record; {UseBackups(restore.FormerClusterId)}";
    }

    /// <summary>Returns the sentence that offers the previous volumes while a restore keeps the cluster down.</summary>
    public static string Advice(StoreCluster? cluster) =>
        cluster?.Status is { BootstrappedAt: null, InPlaceRestore.Retired: { Count: > 0 } retired }
            ? $". The volumes of {string.Join(", ", retired)} are untouched; to return to them, run {Command(cluster)}"
            : "";

    public static string Command(StoreCluster cluster) =>
        $"'kubectl storecluster cancel-restore {cluster.Name()} -n {cluster.Namespace()}'";

    /// <summary>Checks what the StoreCluster does not record. An accepted request is not checked again.</summary>
    static string? FindConflict(StoreRestoreStatus status, RestoreContext context) =>
        context switch
        {
            _ when status.Phase == StoreRestoreStatus.Canceling => null,
            { OtherRestore: { } other } => $"StoreRestore {other} is in progress; cancel or delete it first",
            // Unreleased builds have the version of the last release, but their agents report holds.
            { Cluster.Status: { BootstrappedAt: not null, Version: "0.1.0" } }
                when context.Agents.Values.All(agent => agent.Holds is null) =>
                $"members of version 0.1.0 would return to earlier revisions; {UseBackups(status.ClusterId)}",
            _ => null,
        };

    static StoreRestoreStatus Track(
        StoreRestoreStatus status,
        CanceledRestoreStatus canceled,
        RestoreContext context,
        DateTime now
    )
    {
        var cluster = context.Cluster!;
        status = status with { RejectedCancel = null };
        var running = context.Pods.FirstOrDefault(pod =>
            MemberName.FromPodName(cluster.Name(), pod.Name()) is { } member && canceled.Includes(member.Number)
        );
        if (running is not null)
            return Canceling(status, $"waiting for pod {running.Name()} to terminate");
        // Until a previous PVC has the floor, a StoreCluster that lost its status would resume the restored cluster.
        if (
            cluster.Status!.RevisionFloor is { } floor
            && !context.Claims.Any(claim => RevisionFloor.IsOn(claim, floor))
        )
            return Canceling(
                status,
                "waiting for the operator to annotate the previous PVCs; see the conditions of StoreCluster"
                    + $" {cluster.Name()}"
            );
        var backups = canceled.BackupSetId is { } id ? $", and up to its last backup in backup set {id}" : "";
        var writes = canceled.MayHaveServed
            ? $". Any writes to the restored cluster remain only on its retained volumes{backups}"
                + SiteAdvice.AfterRepair(cluster)
            : "";
        return Canceled(
            status,
            $"the restore was canceled, and StoreCluster {cluster.Name()} starts from its previous volumes{writes}",
            now
        );
    }

    static string WaitingMessage(StoreCluster cluster) =>
        cluster.Status!.Blocked?.FirstOrDefault(blocked =>
            blocked.IsFrom(
                RuleNames.Pause,
                RuleNames.Validate,
                RuleNames.Ownership,
                RuleNames.Identity,
                RuleNames.Cancel
            )
        )
            is { Message: { } message }
            ? $"the restore cannot be canceled yet: {message}"
            : "waiting for the operator to cancel the restore";

    static string UseBackups(string? formerClusterId) =>
        $"to return to the previous data, create a StoreRestore with backupSetID {formerClusterId}";

    static StoreRestoreStatus Reject(StoreRestoreStatus status, string request, string message) =>
        Resume(status) with
        {
            RejectedCancel = new() { Request = request, Message = message },
        };

    /// <summary>Continues a restore whose cancellation has not started. The cluster then decides its phase.</summary>
    static StoreRestoreStatus Resume(StoreRestoreStatus status) =>
        status.Phase == StoreRestoreStatus.Canceling ? status with { Phase = StoreRestoreStatus.Restoring } : status;

    static StoreRestoreStatus Canceling(StoreRestoreStatus status, string message) =>
        status with
        {
            Phase = StoreRestoreStatus.Canceling,
            Message = message,
            CompletedAt = null,
        };

    static StoreRestoreStatus Canceled(StoreRestoreStatus status, string message, DateTime now) =>
        status with
        {
            Phase = StoreRestoreStatus.Canceled,
            Message = message,
            CompletedAt = now,
        };
}
