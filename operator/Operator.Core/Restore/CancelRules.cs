using k8s.Models;
using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Returns a cluster to the volumes from before an in-place restore.</summary>
/// <remarks>
/// 1. <see cref="CancelRun"/> has accepted spec.cancel, or the StoreRestore was deleted before its cluster served.
/// 2. One status write brings back the token, cluster ID and members that the previous PVCs record. It also retires the
///    restored members, and sets a <see cref="RevisionFloor"/> if clients may have reached them.
/// 3. The restored members stop. Their volumes stay until a user releases them.
/// 4. The previous PVCs record the floor, so that it outlives the status.
/// 5. The usual rules recreate the StatefulSets of the previous members, which needs no additional PVC.
/// </remarks>
static class CancelRules
{
    public static Decision? Reconcile(Diagnosis diagnosis) =>
        StopRestored(diagnosis.View)
        ?? RevisionFloor.Remove(diagnosis)
        ?? RevisionFloor.MarkVolumes(diagnosis)
        ?? Begin(diagnosis);

    static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status is not { InPlaceRestore: { } restore, Quiesce: null })
            return null;
        if (view.Restore.Started is { Status.Phase: StoreRestoreStatus.Canceling, Spec.Cancel: { } request })
            return Cancel(diagnosis, restore, request);
        // If the cluster cannot return, the restore continues as if its StoreRestore still existed.
        return IsAbandoned(view) ? Cancel(diagnosis, restore, StoreRestoreSpec.IfUnused) as Decision.Execute : null;
    }

    /// <summary>Returns whether the cluster is down for a restore, although no StoreRestore wants one.</summary>
    static bool IsAbandoned(ClusterView view) =>
        view is { IsBootstrapped: false, Restore.Approved: null }
        && view.Restore is { IsStartedDeleted: true } or { Started.Status.Phase: StoreRestoreStatus.Canceled };

    static Decision Cancel(Diagnosis diagnosis, InPlaceRestoreStatus restore, string request)
    {
        var view = diagnosis.View;
        // The status records the bootstrap only after the seed has begun to serve.
        var serves = view.IsBootstrapped || view.Membership is not null || view.Pods.Any(pod => IsServing(view, pod));
        if (CancelRun.FindObstacle(view.Cluster, request, serves) is { } obstacle)
            return new Decision.Decline(Reason.RestorePending, obstacle);
        if (serves && RestoreRules.FindDataAtRisk(diagnosis) is { } risk)
            return new Decision.Decline(Reason.VolumeDeleting, risk);
        var previous = RetainedData
            .FindAll(view)
            .FirstOrDefault(data => data.Mark.ClusterId is { } id && id == restore.FormerClusterId);
        if (previous is null)
            return new Decision.Decline(
                Reason.RestorePending,
                "none of the previous volumes exists; to restore other backups, delete the StoreRestore and create a"
                    + " new one"
            );
        var canceled = new CanceledRestoreStatus
        {
            Name = restore.Name,
            Uid = restore.Uid,
            FirstMember = (restore.Fallback?.LastMember ?? restore.RetiredThrough) + 1,
            LastMember = MemberNumbers.Next(view).Number - 1,
            AboveRevision = RevisionHighWater.Highest(view) + RestoreContainer.RevisionBump,
            BackupSetId = view.Status.Backup is { } backup ? backup.BackupSetId ?? view.Status.ClusterId : null,
        };
        return new CancelRestore(canceled with { MayHaveServed = serves || MayHaveServed(view, canceled) }, previous);
    }

    static Decision? StopRestored(ClusterView view)
    {
        if (view.Status.CanceledRestore is not { } canceled)
            return null;
        // The seed can finish its restore between the status write and the deletion of its pod.
        return !canceled.MayHaveServed && view.Pods.Any(pod => IsRestored(pod) && HasStarted(pod))
            ? new SkipCanceledRevisions()
            : RestoreRules.Stop(view, view.IsOfCanceledRestore, "the canceled restore");

        bool IsRestored(V1Pod pod) => view.IsOfCanceledRestore(MemberName.FromPodName(view.Name, pod.Name()));
    }

    /// <summary>Only the first pod of a volume can show that no store has ever run on it.</summary>
    static bool MayHaveServed(ClusterView view, CanceledRestoreStatus canceled) =>
        (
            from claim in view.Claims
            let member = MemberName.FromClaimName(view.Name, claim.Name())
            where member is { } name && canceled.Includes(name.Number) && !ClaimState.IsUnbound(claim)
            let pod = view.Pods.FirstOrDefault(each => each.Name() == member.Value.Pod)
            where pod is null || !SeedRules.IsFirstPod(pod, claim) || HasStarted(pod)
            select claim
        ).Any();

    static bool IsServing(ClusterView view, V1Pod pod) =>
        !view.IsRetired(MemberName.FromPodName(view.Name, pod.Name())) && PodHealth.IsStoreReady(pod);

    static bool HasStarted(V1Pod pod) =>
        PodHealth.StoreStatus(pod)
            is { State: { Running: not null } or { Terminated: not null } }
                or { LastState.Terminated: not null };
}
