using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>The node of the first member is lost before the cluster has formed: another one begins elsewhere.</summary>
/// <remarks>
/// 1. orders-1 is put on node-1, whose power is cut before the store has started;
/// 2. its volume is marked as a removed member's. From here on nobody goes on with it;
/// 3. its StatefulSet goes, and then its pod;
/// 4. orders-2 forms the cluster. When all members serve, the volume of orders-1 goes as any removed member's.
/// </remarks>
static class SeedRules
{
    /// <summary>Kubernetes makes a claim and its first pod in one go.</summary>
    static readonly TimeSpan InOneGo = TimeSpan.FromSeconds(1);

    /// <summary>Null while it may still form the cluster.</summary>
    public static Decision? Leave(Diagnosis diagnosis, MemberHealth seed)
    {
        var view = diagnosis.View;
        if (seed.Claim is { } claim && VolumeIdentity.Of(claim) is { IsRemoved: true })
            return End(view, seed);
        if (
            seed is not { Loss: { } loss, Claim: { Metadata.DeletionTimestamp: null } volume, Pod: { } pod }
            || view.Spec.Healing.Mode == HealingSpec.Manual
            || view.ObservedAt < loss.DueAt(view.Spec.Healing)
        )
            return null;
        if (!HasNeverServed(pod, volume))
            return new Decision.Halt(
                BootstrapReasons.SeedLost,
                $"{loss.Message}. {seed.Name} may have served before, so nothing begins beside its volume."
                    + $" Bring the node back; or, if nobody needs what was written, delete StoreCluster {view.Name}"
                    + $" and volume claim {volume.Metadata.Name}, and apply the StoreCluster again"
            );
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!) with
        {
            Removed = view.Spec.Storage.RetentionPolicy.WhenScaled,
        };
        return new Step.MarkClaim(volume.Metadata.Name, mark);
    }

    /// <summary>Clients come through a Service, which leads to pods that are ready. This one is the first that was made
    /// for its volume, and its store has not started: no client was ever told that anything is stored.</summary>
    static bool HasNeverServed(V1Pod pod, V1PersistentVolumeClaim claim) =>
        pod.Metadata.CreationTimestamp - claim.Metadata.CreationTimestamp <= InOneGo
        && Conditions.Find(pod, "Ready")?.Status != "True"
        && PodHealth.StoreStatus(pod)
            is null
                or { Started: not true, Ready: false, RestartCount: 0, LastState: null or { Terminated: null } };

    static Decision? End(ClusterView view, MemberHealth seed)
    {
        if (seed.Set is { Metadata.DeletionTimestamp: null } set)
            return new Step.DeleteStatefulSet(seed.Name, set.Metadata.Uid);
        if (seed.Pod is not { } pod)
            return new Step.StartOperation(Operations.Form, MemberNumbers.Next(view));
        return PodRemoval.Await(view, pod);
    }
}
