using System.Globalization;
using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Storage;

namespace Operator.Core.Restore;

/// <summary>
/// Makes the members that return after a canceled restore skip the revisions of the restored cluster. They do so before
/// they serve, and cancel every resumed watch as compacted.
/// </summary>
sealed class RevisionFloor : Feature
{
    /// <summary>The setting is a variable, because a store of version 0.1.0 would reject it as a flag.</summary>
    const string Variable = "STORE_REVISION_FLOOR";

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member)
    {
        if (pod.Cluster.Status?.RevisionFloor is not { } floor)
            return;
        var variable = new V1EnvVar { Name = Variable, Value = floor.ToString(CultureInfo.InvariantCulture) };
        pod.Store.Env = [.. pod.Store.Env ?? [], variable];
    }

    /// <summary>Copies the floor to the members' PVCs, from which a StoreCluster without status recovers it.</summary>
    /// <remarks>
    /// The same write raises the incarnation of the PVC, which makes such a StoreCluster prefer it to the restored
    /// volumes. It must therefore follow the stop of the restored members, and precede the start of the previous ones.
    /// </remarks>
    public static Decision? MarkVolumes(Diagnosis diagnosis)
    {
        if (diagnosis.View is not { Status.RevisionFloor: { } floor, IsBootstrapped: true } view)
            return null;
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!);
        return view.NextStep(
            diagnosis
                .Members.Where(member => member.Claim is { } claim && !IsOn(claim, floor))
                .Select(member => ClaimRules.Mark(member, mark))
                .OfType<Step>()
        );
    }

    public static bool IsOn(V1PersistentVolumeClaim claim, long floor) =>
        VolumeIdentity.Of(claim)?.RevisionFloor == floor;

    /// <summary>Removes the floor once the members serve. A site is already ready before its fork.</summary>
    public static Decision? Remove(Diagnosis diagnosis) =>
        diagnosis.View is { Status.RevisionFloor: not null, IsBootstrapped: true, Membership: not null } view
        && diagnosis.HealthyVoters.Count() >= MemberList.Quorum(diagnosis.Voters.Count())
        && (view.Spec.Replication is null || view.Replication?.Role is StoreRole.Primary or StoreRole.Standby)
            ? new RemoveRevisionFloor()
            : null;
}
