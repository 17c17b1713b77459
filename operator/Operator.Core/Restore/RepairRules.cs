using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>Forming a cluster that has lost its quorum for good anew, from one member's disk.</summary>
/// <remarks>
/// 1. a StoreRestore names the member and was confirmed. Its uid and the others' names go to status;
/// 2. the others' StatefulSets go, and the end of their pods is awaited. Nobody makes them again, for the rules below
///    wait;
/// 3. the member is started with --force-new-cluster: in its log everybody else is removed. The cluster keeps its id;
/// 4. as soon as its store has run, the others' volumes are marked as no member's: two of three that came back together
///    would be a quorum of the former cluster. With a long log the member serves minutes later;
/// 5. it serves alone, and the others are given up;
/// 6. it is restarted without the flag, which would remove those who join from now on;
/// 7. Scale adds the others, with new numbers and empty volumes.
/// Should the member be lost before 4, another StoreRestore names another one, whose volume is as it was. Or the
/// StoreCluster is deleted and applied again, and goes on with all volumes that are left. Later it does so only when
/// somebody takes the marks away (<see cref="BootstrapRules"/>).
/// </remarks>
static class RepairRules
{
    public static Decision? Begin(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Restore.Approved is not { Status: { Member: { } name, EpochAfter: { } next } approved } restore
            || next != view.Epoch + 1
            || approved.ClusterUid != view.Cluster.Metadata.Uid
            || !view.Formed
            // The lost ones are back. The StoreRestore says that nothing was needed.
            || view.Membership is not null
            || diagnosis.Find(name) is not { Claim: not null } chosen
        )
            return null;
        if (Endangered(diagnosis, chosen) is { } endangered)
            return new Decision.Decline(Reason.VolumeDeleting, endangered);
        // Who was asked for answered when that was confirmed. By now its volume may be a new one, and empty. Those that
        // an earlier repair has stopped have no StatefulSet that would make one.
        if (chosen is { Report: null, Set.Metadata.DeletionTimestamp: null })
            return new Decision.Decline(
                Reason.MemberNotReady,
                $"{chosen.Health.Message}. {name} has to answer first. If it does not come back, delete the"
                    + " StoreRestore, and make another with another member"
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

    /// <summary>How to keep the data of the last that has it. The claims of lost members say whose data they hold. If
    /// this one did not say it as well, the cluster would go on without it.</summary>
    const string MakeAnew =
        $"save the YAML of that claim, {ClaimState.RetainAdvice}, delete the StoreCluster,"
        + $" {ClaimState.ReleaseAdvice}, make the claim"
        + " anew for that volume with the same labels and annotations, and apply the StoreCluster again";

    /// <summary>Which data would go with the pods that a repair ends, and how to go on; null when none would. Somebody
    /// has deleted a volume claim, and Kubernetes waits with that until its pod is gone. For a pod on a lost node that
    /// is when the repair forgets it.</summary>
    static string? Endangered(Diagnosis diagnosis, MemberHealth chosen)
    {
        // Also when its pod is ending already: who forced that would have the repair go on with an empty volume.
        if (ClaimState.LostForGood(diagnosis.View, chosen, "a repair") is not null)
            return $"somebody deleted volume claim {chosen.Name.Claim}, which goes with its data as soon as pod"
                + $" {chosen.Name.Pod} stops, and {chosen.Name} has to restart to go on alone. Delete the StoreRestore,"
                + $" and make another with another member. If there is none, {MakeAnew}";
        return diagnosis
            .Members.Select(member => ClaimState.LostForGood(diagnosis.View, member, "a repair"))
            .FirstOrDefault(lost => lost is not null);
    }

    public static Decision? Go(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.Repair is not { } repair || diagnosis.Find(repair.Member) is not { } member)
            return null;
        if (repair.CompletedAt is not null)
            return Release(diagnosis, member);
        if (Retire(diagnosis, repair) is { } retire)
            return retire;
        var servesAlone = view.Membership is { Members: [var only] } && only.Name == member.Name;
        if ((servesAlone || HasRunForced(member, repair)) && MarkLost(view, repair) is { } mark)
            return mark;
        if (servesAlone)
            return new FinishRepair();
        return Give(diagnosis, member, BootstrapMode.Forced(member.Name, view.Namespace))
            ?? (
                member.Pod is { Metadata.DeletionTimestamp: null } pod && !IsForced(pod)
                    ? Restart(member, pod, "it is to go on without the lost members")
                    : Wait(member)
            );
    }

    static Decision.Halt Wait(MemberHealth member) =>
        member.Health.Reason == Reason.DiskLost
            ? new Decision.Halt(
                Reason.DiskLost,
                $"{member.Health.Message}. The others' volumes are kept: delete the StoreRestore, and make another with"
                    + " another member"
            )
            : new Decision.Halt(RestoreReasons.Repairing, $"waiting for {member.Name} to serve alone");

    /// <summary>Takes the flag away before anybody joins: a container that is started again with it would remove
    /// them.</summary>
    static Decision? Release(Diagnosis diagnosis, MemberHealth member)
    {
        if (member.Pod is not { } pod || !IsForced(pod))
            return null;
        return Give(diagnosis, member, BootstrapMode.Existing(member.Name, diagnosis.View.Namespace))
            ?? (
                pod.Metadata.DeletionTimestamp is null
                    ? Restart(member, pod, "it serves alone, and others may join")
                    : new Decision.Halt(Reason.PodTerminating, $"waiting for pod {pod.Metadata.Name} to end")
            );
    }

    static Decision.Act? Give(Diagnosis diagnosis, MemberHealth member, BootstrapMode mode) =>
        member.Set is null || BootstrapMode.Of(member.Set) != mode || Drift.IsOn(member.Set)
            ? new Step.Apply(DesiredStatefulSet.Member(diagnosis.View, member.Name, mode, member.Set))
            : null;

    /// <summary>It is the last that has the data.</summary>
    static Decision Restart(MemberHealth member, V1Pod pod, string why) =>
        ClaimState.LostWithPod(member) is { } lost
            ? new Decision.Halt(Reason.VolumeDeleting, $"{lost}, so it is not restarted. To go on, {MakeAnew}")
            : new Step.DeletePod(pod, why);

    /// <summary>Null when nothing of the lost members runs.</summary>
    static Decision? Retire(Diagnosis diagnosis, RepairStatus repair)
    {
        var lost = (repair.Lost ?? []).Select(diagnosis.Find).OfType<MemberHealth>().ToList();
        // All of them first: their pods' time to end runs at once.
        if (lost.FirstOrDefault(member => member.Set is { Metadata.DeletionTimestamp: null }) is { Set: { } set } kept)
            return new Step.DeleteStatefulSet(kept.Name, set.Metadata.Uid);
        return lost.FirstOrDefault(member => member.Pod is not null) is { Pod: { } pod } running
            ? PodRemoval.Await(diagnosis.View, pod, isNodeLost: running.Loss?.Reason == Reason.NodeLost)
            : null;
    }

    /// <summary>Null when nobody can take the lost members' volumes for members' any more.</summary>
    static Decision.Act? MarkLost(ClusterView view, RepairStatus repair)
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

    /// <summary>Whether its log may be without the others. That the kubelet calls it started may come minutes
    /// later.</summary>
    /// <remarks>An empty disk has no log, and then the others have the only data that is left:
    ///   1. the repair has begun, and somebody deletes the member's volume claim and its pod;
    ///   2. its StatefulSet makes both anew, and the store ends at once, for it finds nothing.</remarks>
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
