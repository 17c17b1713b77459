using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Determines whether a PVC contains data, and whether stopping its pod would destroy that data.</summary>
static class ClaimState
{
    /// <summary>
    /// Returns whether the PVC has never been bound and therefore contains no data. Returns <c>false</c> for a PVC that
    /// references a snapshot or a specific volume, because such a PVC was created to receive existing data.
    /// </summary>
    public static bool IsUnbound(V1PersistentVolumeClaim? claim) =>
        claim
            is {
                Status.Phase: "Pending",
                Spec: { VolumeName: null or "", DataSource: null, DataSourceRef: null, Selector: null }
            };

    /// <summary>
    /// Returns the reason why a member's pod must not be stopped, or <c>null</c> if it is safe to stop. Kubernetes
    /// postpones the deletion of a PVC only for as long as a pod uses the PVC.
    /// </summary>
    public static string? StopBlocker(MemberHealth member) =>
        member
            is {
                Claim: { Metadata: { DeletionTimestamp: not null } claim } volume,
                Pod.Metadata: { DeletionTimestamp: null } pod
            }
        && !IsUnbound(volume)
            ? $"PVC {claim.Name} is marked for deletion and will be removed with its data as soon as pod {pod.Name}"
                + $" stops"
            : null;

    /// <summary>Instructions for preserving the data of a PVC that is marked for deletion.</summary>
    public const string RetainAdvice = "set persistentVolumeReclaimPolicy of its PersistentVolume to Retain";

    /// <summary>
    /// Instructions for releasing a volume whose PVC was deleted. Kubernetes does not bind the volume to a new PVC
    /// until it is released.
    /// </summary>
    public const string ReleaseAdvice = "remove spec.claimRef from that PersistentVolume";

    /// <summary>
    /// Returns a message that explains why a StoreRestore must not remove a member's pod and how to proceed. Returns
    /// <c>null</c> if the pod can be removed safely. A StoreRestore force-deletes pods, including a pod that is stuck
    /// terminating on a lost node. Removing such a pod would complete the pending deletion of its PVC.
    /// </summary>
    /// <param name="operation">The operation that would delete the pod.</param>
    public static string? ForceDeleteBlocker(ClusterView view, MemberHealth member, string operation) =>
        member is { Pod: not null, Claim: { Metadata.DeletionTimestamp: not null } claim } && !IsUnbound(claim)
            ? $"PVC {claim.Metadata.Name} is marked for deletion and will be removed with its data as soon as pod"
                + $" {member.Name.Pod} is deleted, and {operation} has to delete that pod. To preserve the data,"
                + $" {RetainAdvice}. After that, or if the data is not needed, run 'kubectl delete pod"
                + $" {member.Name.Pod} -n {view.Namespace} --force'"
            : null;

    /// <summary>Returns whether a PVC can be recreated without losing data.</summary>
    /// <remarks>
    /// An unbound PVC may be about to receive data. Velero first recreates the PVCs and pods of a bootstrapped cluster,
    /// and then fills the new volumes from its file system backup. A PVC of a bootstrapped cluster is therefore not
    /// disposable until the members have a quorum.
    /// </remarks>
    public static bool IsDisposable(ClusterView view, V1PersistentVolumeClaim? claim) =>
        IsUnbound(claim) && (view.Membership is not null || VolumeIdentity.Of(claim!)?.ClusterId is null);
}
