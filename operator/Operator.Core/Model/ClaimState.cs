using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Whether a PVC holds data, and whether stopping its pod would destroy that data.</summary>
static class ClaimState
{
    /// <summary>Whether no volume was ever bound to it, and so no data written. One that asks for a snapshot, or for a
    /// certain volume, is about to hold data, and somebody has made it for that.</summary>
    public static bool IsUnbound(V1PersistentVolumeClaim? claim) =>
        claim
            is {
                Status.Phase: "Pending",
                Spec: { VolumeName: null or "", DataSource: null, DataSourceRef: null, Selector: null }
            };

    /// <summary>Why a member's pod is not stopped: somebody has deleted its volume claim, and Kubernetes waits with
    /// that for as long as the pod uses it. Null when it may be stopped.</summary>
    public static string? LostWithPod(MemberHealth member) =>
        member
            is {
                Claim: { Metadata: { DeletionTimestamp: not null } claim } volume,
                Pod.Metadata: { DeletionTimestamp: null } pod
            }
        && !IsUnbound(volume)
            ? $"somebody deleted volume claim {claim.Name}, which goes with its data as soon as pod {pod.Name} stops"
            : null;

    /// <summary>How to keep the data of a claim that somebody has deleted.</summary>
    public const string RetainAdvice = "set persistentVolumeReclaimPolicy of its PersistentVolume to Retain";

    /// <summary>What comes before another claim for a volume whose claim is gone. Kubernetes gives it to none
    /// else.</summary>
    public const string ReleaseAdvice = "take spec.claimRef off that PersistentVolume";

    /// <summary>Why a StoreRestore does not end a member's pod for good, and how to go on; null when it may. It forgets
    /// the pod of a lost node, which Kubernetes has told to end long before, and the volume claim goes then.</summary>
    /// <param name="what">What ends the pod.</param>
    public static string? LostForGood(ClusterView view, MemberHealth member, string what) =>
        member is { Pod: not null, Claim: { Metadata.DeletionTimestamp: not null } claim } && !IsUnbound(claim)
            ? $"somebody deleted volume claim {claim.Metadata.Name}, which goes with its data as soon as pod"
                + $" {member.Name.Pod} is gone, and {what} ends that pod. To keep the data,"
                + $" {RetainAdvice}. Then, or if nobody"
                + $" needs it, run kubectl delete pod {member.Name.Pod} -n {view.Namespace} --force"
            : null;

    /// <summary>Whether a claim can be made anew and nothing is lost.</summary>
    /// <remarks>One without a volume may stand for data all the same:
    ///   1. Velero makes the claims and pods of a cluster anew that had formed;
    ///   2. it fills the volumes that these get with what its file-system backup has;
    ///   3. so until members serve, what belonged to a formed cluster is awaited.</remarks>
    public static bool IsDisposable(ClusterView view, V1PersistentVolumeClaim? claim) =>
        IsUnbound(claim) && (view.Membership is not null || VolumeIdentity.Of(claim!)?.ClusterId is null);
}
