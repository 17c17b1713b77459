using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>Recovers from permanent quorum loss by rebuilding the cluster from one member's disk.</summary>
/// <remarks>
/// 1. A confirmed StoreRestore names the surviving member. The UID of the StoreRestore and the names of the other
///    members are recorded in the status.
/// 2. The other members' StatefulSets are deleted, and the operator waits for their pods to terminate. The StatefulSets
///    are not recreated, because the repair blocks all later rules.
/// 3. The survivor is started with --force-new-cluster, which records the removal of all other members in the
///    survivor's Raft log. The cluster keeps its ID.
/// 4. As soon as the survivor's store has started, the other members' volumes are marked as removed. Otherwise, two old
///    members of a three-member cluster could come back and form a separate quorum. If the Raft log is long, the
///    survivor may need several more minutes before it serves requests.
/// 5. The survivor serves requests as a single-member cluster, and the other members are recorded as removed.
/// 6. The survivor is restarted without --force-new-cluster, because that flag would remove any members that join.
/// 7. The Scale rule adds new members, with new member numbers and empty volumes.
/// If the survivor is lost before step 4, the other volumes are still unchanged, and a new StoreRestore can name
/// another member. Alternatively, a user can delete and recreate the StoreCluster, which then reuses all remaining
/// volumes. After step 4, those volumes are reused only if a user deletes the annotations that mark them as removed
/// (see <see cref="BootstrapRules"/>).
/// </remarks>
static class RepairRules
{
    public static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Restore.Approved is not { Status: { Member: { } name, IncarnationAfter: { } next } approved } restore
            || next != view.Incarnation + 1
            || approved.ClusterUid != view.Cluster.Metadata.Uid
            || !view.IsBootstrapped
            // If the lost members have returned, the StoreRestore reports that no repair was needed.
            || view.Membership is not null
            || diagnosis.Find(name) is not { Claim: not null } chosen
        )
            return null;
        if (FindDataAtRisk(diagnosis, chosen) is { } risk)
            return new Decision.Decline(Reason.VolumeDeleting, risk);
        // The chosen member responded when the repair was confirmed, but its volume may since have been replaced with
        // an empty volume. Members that an earlier repair stopped are not at risk, because they have no StatefulSet
        // that could recreate a volume.
        if (chosen is { Report: null, StatefulSet.Metadata.DeletionTimestamp: null })
            return new Decision.Decline(
                Reason.MemberNotReady,
                $"{chosen.Health.Message}. The repair cannot start until {name} responds. If it does not recover,"
                    + $" delete the StoreRestore and create a new one for another member"
            );
        return new BeginRepair(
            new RepairStatus
            {
                Name = restore.Metadata.Name,
                Uid = restore.Metadata.Uid,
                Member = name,
                Lost = [.. diagnosis.Members.Select(member => member.Name.ToString()).Where(member => member != name)],
                StartedAt = view.ObservedAt,
            }
        );
    }

    /// <summary>
    /// The instructions for preserving the only remaining copy of the data. The recreated PVC needs the same cluster
    /// identity annotations as the PVCs of the lost members. Otherwise, the cluster would resume without the recreated
    /// PVC.
    /// </summary>
    const string RecreateClaimAdvice =
        $"save the YAML of that PVC, {ClaimState.RetainAdvice}, delete the StoreCluster, {ClaimState.ReleaseAdvice},"
        + $" recreate the PVC for that volume with the same labels and annotations, and apply the StoreCluster"
        + $" again";

    /// <summary>
    /// Returns a message with a remedy if stopping pods for the repair would destroy data, or <c>null</c> otherwise.
    /// Kubernetes removes a deleted PVC as soon as its pod is gone. A pod on a lost node is gone as soon as the repair
    /// force-deletes it.
    /// </summary>
    static string? FindDataAtRisk(Diagnosis diagnosis, MemberHealth chosen)
    {
        // This check also applies if the pod is already terminating. Force-deleting the pod would cause the repair to
        // continue with an empty volume.
        if (ClaimState.ForceDeleteBlocker(diagnosis.View, chosen, "a repair") is not null)
            return $"PVC {chosen.Name.Claim} was deleted, and its data will be lost as soon as pod {chosen.Name.Pod}"
                + $" stops, but the repair has to restart {chosen.Name}. Delete the StoreRestore and create a new one"
                + $" for another member. If no other member is available, {RecreateClaimAdvice}";
        return diagnosis
            .Members.Select(member => ClaimState.ForceDeleteBlocker(diagnosis.View, member, "a repair"))
            .FirstOrDefault(lost => lost is not null);
    }

    public static Decision? Continue(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.Repair is not { } repair || diagnosis.Find(repair.Member) is not { } member)
            return null;
        if (repair.CompletedAt is not null)
            return RemoveForceFlag(diagnosis, member);
        if (Retire(diagnosis, repair) is { } retire)
            return retire;
        var servesAlone = view.Membership is { Members: [var only] } && only.Name == member.Name;
        if ((servesAlone || HasRunForced(member, repair)) && MarkLost(view, repair) is { } mark)
            return mark;
        if (servesAlone)
            return new FinishRepair();
        return ApplyMode(diagnosis, member, BootstrapMode.Forced(member.Name, view.Namespace))
            ?? (
                member.Pod is { Metadata.DeletionTimestamp: null } pod && !IsForced(pod)
                    ? Restart(member, pod, "the member must restart without the lost members")
                    : Wait(member)
            );
    }

    static Decision.Halt Wait(MemberHealth member) =>
        member.Health.Reason == Reason.DiskLost
            ? new Decision.Halt(
                Reason.DiskLost,
                $"{member.Health.Message}. The volumes of the other members are retained; delete the StoreRestore and"
                    + $" create a new one for another member"
            )
            : new Decision.Halt(
                RestoreReasons.Repairing,
                $"waiting for {member.Name} to serve as a single-member cluster"
            );

    /// <summary>
    /// Removes --force-new-cluster before other members join, because a container restart with that flag would remove
    /// the new members.
    /// </summary>
    static Decision? RemoveForceFlag(Diagnosis diagnosis, MemberHealth member)
    {
        if (member.Pod is not { } pod || !IsForced(pod))
            return null;
        return ApplyMode(diagnosis, member, BootstrapMode.Existing(member.Name, diagnosis.View.Namespace))
            ?? (
                pod.Metadata.DeletionTimestamp is null
                    ? Restart(
                        member,
                        pod,
                        "the member must restart without --force-new-cluster before other members join"
                    )
                    : new Decision.Halt(Reason.PodTerminating, $"waiting for pod {pod.Metadata.Name} to terminate")
            );
    }

    static Decision.Execute? ApplyMode(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        member.StatefulSet is null
        || BootstrapMode.FromAnnotations(member.StatefulSet) != mode
        || Drift.HasDrifted(member.StatefulSet)
            ? new Step.Apply(DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.StatefulSet))
            : null;

    /// <summary>
    /// Restarts the survivor, unless the restart would destroy its volume. That volume contains the only remaining copy
    /// of the data.
    /// </summary>
    static Decision Restart(MemberHealth member, V1Pod pod, string cause) =>
        ClaimState.StopBlocker(member) is { } lost
            ? new Decision.Halt(
                Reason.VolumeDeleting,
                $"{lost}, so the pod is not restarted. To continue, {RecreateClaimAdvice}"
            )
            : new Step.DeletePod(pod, cause);

    /// <summary>Stops the lost members. Returns <c>null</c> once none of them is running.</summary>
    static Decision? Retire(Diagnosis diagnosis, RepairStatus repair)
    {
        var lost = (repair.Lost ?? []).Select(diagnosis.Find).OfType<MemberHealth>().ToList();
        // All StatefulSets are deleted first, so that the grace periods of their pods run in parallel.
        if (
            lost.FirstOrDefault(member => member.StatefulSet is { Metadata.DeletionTimestamp: null }) is
            { StatefulSet: { } set } kept
        )
            return new Step.DeleteStatefulSet(kept.Name, set.Metadata.Uid);
        return lost.FirstOrDefault(member => member.Pod is not null) is { Pod: { } pod } running
            ? PodRemoval.Await(diagnosis.View, pod, isNodeLost: running.Loss?.Reason == Reason.NodeLost)
            : null;
    }

    /// <summary>
    /// Marks the volumes of the lost members as removed, so that they cannot be reused as member volumes. Returns
    /// <c>null</c> once all are marked.
    /// </summary>
    static Decision.Execute? MarkLost(ClusterView view, RepairStatus repair)
    {
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!) with
        {
            Removed = VolumeIdentity.Repaired,
        };
        var claim = view.Claims.FirstOrDefault(claim =>
            claim.Metadata.DeletionTimestamp is null
            && repair.Lost?.Any(name => $"data-{name}-0" == claim.Metadata.Name) == true
            && VolumeIdentity.Of(claim)?.IsRemoved != true
        );
        return claim is null ? null : new Step.MarkClaim(claim.Metadata.Name, mark);
    }

    /// <summary>
    /// Returns whether the survivor may already have recorded the removal of the other members in its Raft log. The
    /// kubelet may not report the container as started until minutes later.
    /// </summary>
    /// <remarks>
    /// A start with an empty disk does not count, because such a disk has no Raft log. The other members then have the
    /// only remaining data. For example:
    /// 1. The repair starts, and a user deletes the survivor's PVC and pod.
    /// 2. The StatefulSet recreates the PVC and the pod, and the store exits immediately because it finds no data.
    /// </remarks>
    static bool HasRunForced(MemberHealth member, RepairStatus repair) =>
        member.Pod is { } pod
        && IsForced(pod)
        && member.Health.Reason != Reason.DiskLost
        && !(member.Claim?.Metadata.CreationTimestamp > repair.StartedAt)
        && pod.Status?.ContainerStatuses?.Any(status =>
            status.Name == "store"
            && (
                status.State is { Running: not null } or { Terminated: not null }
                || status.LastState?.Terminated is not null
            )
        ) == true;

    static bool IsForced(V1Pod pod) =>
        pod.Spec.Containers.Any(container => container.Args?.Contains(BootstrapMode.ForceFlag) == true);
}
