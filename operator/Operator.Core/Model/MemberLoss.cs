using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The loss of a member's disk or node, from which the member cannot recover without being replaced.</summary>
/// <param name="Since">The time of the loss, from which the healing delay is measured.</param>
public sealed record MemberLoss(Reason Reason, DateTime Since, string Message)
{
    /// <summary>Returns the member's loss, or <c>null</c> if the member is not lost.</summary>
    /// <param name="now">
    /// The time on the operator's clock. It is compared only with the end of a pod's grace period. All other Kubernetes
    /// timestamps describe events that have already happened, even if the operator's clock is behind.
    /// </param>
    public static MemberLoss? Detect(
        V1Pod? pod,
        V1PersistentVolumeClaim? claim,
        VolumeNodeAffinity? affinity,
        bool responds,
        Health health,
        DateTime now
    )
    {
        if (responds || pod is null)
            return null;
        var unready = Transition(pod, "Ready") ?? pod.Metadata.CreationTimestamp;
        if (health.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged))
            return new MemberLoss(health.Reason, unready ?? DateTime.MinValue, health.Message);
        if (claim?.Status?.Phase == "Lost")
            return new MemberLoss(
                Reason.DiskLost,
                unready ?? DateTime.MinValue,
                $"PVC {claim.Metadata.Name} has lost its PersistentVolume"
            );
        // deletionTimestamp marks the end of the grace period, and a healthy kubelet stops the pod before then. The
        // kubelet sets the grace period to 0 just before the pod is removed.
        if (pod.Metadata is { DeletionTimestamp: not null, DeletionGracePeriodSeconds: 0 })
            return null;
        if (pod.Metadata.DeletionTimestamp is not { } due)
            return DetectLostVolumeNode(pod, affinity) ?? DetectUnreachableNode(pod, unready);
        // Kubernetes evicts the pods of an unreachable node after five minutes, so the node was lost before the pod was
        // deleted.
        if (DetectUnreachableNode(pod, unready) is { } unreachable && unreachable.Since < due)
            return unreachable;
        return due < now
            ? new MemberLoss(
                Reason.NodeLost,
                due,
                $"pod {pod.Metadata.Name} has exceeded its termination grace period, and the kubelet on node"
                    + $" {pod.Spec?.NodeName} has not confirmed that it stopped"
            )
            : null;
    }

    /// <summary>
    /// Returns whether the operator must read the node affinity of the PVC's volume. This is necessary only if the pod
    /// that uses the PVC is unschedulable.
    /// </summary>
    public static bool NeedsNodeAffinity(ClusterView view, V1PersistentVolumeClaim claim) =>
        claim is { Status.Phase: "Bound", Spec.VolumeName: { Length: > 0 } }
        && view.Pods.FirstOrDefault(pod => $"data-{pod.Metadata.Name}" == claim.Metadata.Name) is { } pod
        && Conditions.Find(pod, "PodScheduled")?.Status == "False";

    /// <summary>
    /// Detects a pod that is unschedulable because the node with its volume is lost. A node that is full, tainted or
    /// cordoned does not count as lost.
    /// </summary>
    static MemberLoss? DetectLostVolumeNode(V1Pod pod, VolumeNodeAffinity? affinity) =>
        Conditions.Find(pod, "PodScheduled") is not { Status: "False" } scheduled
            ? null
            : affinity switch
            {
                VolumeNodeAffinity.NodeDeleted when scheduled.LastTransitionTime is { } since => new MemberLoss(
                    Reason.NodeLost,
                    since,
                    $"the node that hosted the volume of pod {pod.Metadata.Name} no longer exists"
                ),
                VolumeNodeAffinity.Unreachable unreachable => new MemberLoss(
                    Reason.NodeLost,
                    unreachable.Since,
                    $"node {unreachable.Node}, which hosts the volume of pod {pod.Metadata.Name}, is unreachable"
                ),
                _ => null,
            };

    /// <summary>
    /// Detects an unreachable node. The indicator is a pod that is unready although the kubelet last reported all of
    /// its containers as ready. Only the node controller sets that combination, after it loses contact with the
    /// kubelet. A healthy kubelet marks the container as unready first, for example while a member starts, replays a
    /// long log or hangs. A member in that state either recovers or is restarted.
    /// </summary>
    static MemberLoss? DetectUnreachableNode(V1Pod pod, DateTime? since)
    {
        var container = PodHealth.StoreStatus(pod);
        return
            container is { Ready: true }
            && !IsUnreadyByKubelet(pod)
            && Conditions.Find(pod, "Ready")?.Status == "False"
            && since is { } began
            ? new MemberLoss(
                Reason.NodeLost,
                began,
                $"node {pod.Spec?.NodeName} of pod {pod.Metadata.Name} is unreachable"
            )
            : null;
    }

    /// <summary>
    /// Returns whether the kubelet itself has marked the pod as unready, because of another container or a readiness
    /// gate (such as a load balancer's).
    /// </summary>
    static bool IsUnreadyByKubelet(V1Pod pod) =>
        Conditions.Find(pod, "ContainersReady")?.Status == "False"
        || pod.Spec?.ReadinessGates?.Any(gate => Conditions.Find(pod, gate.ConditionType)?.Status != "True") == true;

    static DateTime? Transition(V1Pod pod, string type) => Conditions.Find(pod, type)?.LastTransitionTime;

    /// <summary>Returns the time at which healing replaces the member.</summary>
    public DateTime DueAt(HealingSpec healing)
    {
        var seconds = Reason == Reason.NodeLost ? healing.NodeLostAfterSeconds : healing.DiskLostAfterSeconds;
        return Since > DateTime.MaxValue.AddSeconds(-seconds) ? DateTime.MaxValue : Since.AddSeconds(seconds);
    }
}
