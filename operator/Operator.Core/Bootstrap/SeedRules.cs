using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Replaces the seed member if its node is lost before the cluster is bootstrapped.</summary>
/// <remarks>
/// For example:
/// 1. orders-1 is scheduled on node-1, which loses power before the store has started.
/// 2. Its PVC is marked as belonging to a removed member, so the cluster never resumes from it.
/// 3. Its StatefulSet is deleted, and then its pod.
/// 4. orders-2 bootstraps the cluster. Once all members are ready, the PVC of orders-1 is handled like that of any
///    removed member.
/// </remarks>
static class SeedRules
{
    /// <summary>
    /// The maximum time between the creation of a PVC and the creation of its first pod. Kubernetes creates the two
    /// together.
    /// </summary>
    static readonly TimeSpan MaxCreationGap = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the next step in abandoning the seed, or <c>null</c> while the seed may still bootstrap the cluster.
    /// </summary>
    public static Decision? Abandon(Diagnosis diagnosis, MemberHealth seed)
    {
        var view = diagnosis.View;
        if (seed.Claim is { } claim && VolumeIdentity.Of(claim) is { IsRemoved: true })
            return TearDown(view, seed);
        if (
            seed is not { Loss: { } loss, Claim: { Metadata.DeletionTimestamp: null } volume, Pod: { } pod }
            || view.Spec.Healing.Mode == HealingSpec.Manual
            || view.ObservedAt < loss.DueAt(view.Spec.Healing)
        )
            return null;
        if (!HasNeverServed(pod, volume))
            return new Decision.Halt(
                BootstrapReasons.SeedLost,
                $"{loss.Message}. {seed.Name} may already have served clients, so no new cluster is bootstrapped while"
                    + $" its volume exists. Recover the node or, if the data is not needed, delete StoreCluster"
                    + $" {view.Name} and PVC {volume.Metadata.Name} and apply the StoreCluster again"
            );
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!) with
        {
            Removed = view.Spec.Storage.RetentionPolicy.WhenScaled,
        };
        return new Step.MarkClaim(volume.Metadata.Name, mark);
    }

    /// <summary>
    /// Returns whether it is certain that the pod has never acknowledged a write. This is true if the pod is the first
    /// to use its volume and its store has never started. Clients cannot have reached such a pod, because the Service
    /// routes only to ready pods.
    /// </summary>
    static bool HasNeverServed(V1Pod pod, V1PersistentVolumeClaim claim) =>
        IsFirstPod(pod, claim)
        && !Conditions.IsReady(pod)
        && PodHealth.StoreStatus(pod)
            is null
                or { Started: not true, Ready: false, RestartCount: 0, LastState: null or { Terminated: null } };

    /// <summary>Returns whether no other pod has used the volume before.</summary>
    public static bool IsFirstPod(V1Pod pod, V1PersistentVolumeClaim claim) =>
        pod.Metadata.CreationTimestamp - claim.Metadata.CreationTimestamp <= MaxCreationGap;

    static Decision? TearDown(ClusterView view, MemberHealth seed)
    {
        if (seed.StatefulSet is { Metadata.DeletionTimestamp: null } set)
            return new Step.DeleteStatefulSet(seed.Name, set.Metadata.Uid);
        if (seed.Pod is not { } pod)
            return new Step.StartOperation(Operations.Bootstrap, MemberNumbers.Next(view));
        return PodRemoval.Await(view, pod);
    }
}
