using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>A member whose disk or node is gone, so that it does not recover without being replaced.</summary>
/// <param name="Since">When that began; what healing waits is counted from here.</param>
public sealed record MemberLoss(Reason Reason, DateTime Since, string Message)
{
    /// <param name="now">By the operator's clock. Only the end of a pod's grace period is yet to come: whatever else
    /// Kubernetes tells has happened, also where that clock is behind.</param>
    public static MemberLoss? Of(
        V1Pod? pod,
        V1PersistentVolumeClaim? claim,
        VolumeNodeAffinity? home,
        bool answers,
        Health health,
        DateTime now
    )
    {
        if (answers || pod is null)
            return null;
        var unready = Transition(pod, "Ready") ?? pod.Metadata.CreationTimestamp;
        if (health.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged))
            return new MemberLoss(health.Reason, unready ?? DateTime.MinValue, health.Message);
        if (claim?.Status?.Phase == "Lost")
            return new MemberLoss(
                Reason.DiskLost,
                unready ?? DateTime.MinValue,
                $"volume claim {claim.Metadata.Name} has lost its volume"
            );
        // deletionTimestamp is when the grace period ends, and a kubelet that lives is done by then. A grace of 0 is
        // its last word, just before the pod goes.
        if (pod.Metadata is { DeletionTimestamp: not null, DeletionGracePeriodSeconds: 0 })
            return null;
        if (pod.Metadata.DeletionTimestamp is not { } due)
            return Homeless(pod, home) ?? Silent(pod, unready);
        // Kubernetes deletes the pods of a silent node after five minutes. It has been silent for longer.
        if (Silent(pod, unready) is { } silent && silent.Since < due)
            return silent;
        return due < now
            ? new MemberLoss(
                Reason.NodeLost,
                due,
                $"pod {pod.Metadata.Name} should have ended on node {pod.Spec?.NodeName}, whose kubelet does not say so"
            )
            : null;
    }

    /// <summary>Whether it matters where the volume of a claim is: its pod finds no node.</summary>
    public static bool NeedsNodeAffinity(ClusterView view, V1PersistentVolumeClaim claim) =>
        claim is { Status.Phase: "Bound", Spec.VolumeName: { Length: > 0 } }
        && view.Pods.FirstOrDefault(pod => $"data-{pod.Metadata.Name}" == claim.Metadata.Name) is { } pod
        && Conditions.Find(pod, "PodScheduled")?.Status == "False";

    /// <summary>Its data is on a node that is gone. One that is full, tainted or cordoned is not.</summary>
    static MemberLoss? Homeless(V1Pod pod, VolumeNodeAffinity? home) =>
        Conditions.Find(pod, "PodScheduled") is not { Status: "False" } scheduled
            ? null
            : home switch
            {
                VolumeNodeAffinity.Gone when scheduled.LastTransitionTime is { } since => new MemberLoss(
                    Reason.NodeLost,
                    since,
                    $"the node that holds the volume of pod {pod.Metadata.Name} is gone"
                ),
                VolumeNodeAffinity.Silent silent => new MemberLoss(
                    Reason.NodeLost,
                    silent.Since,
                    $"node {silent.Node}, which holds the volume of pod {pod.Metadata.Name}, is silent"
                ),
                _ => null,
            };

    /// <summary>
    /// The kubelet's last word was that everything in the pod is ready; that the pod is unready can then only come from
    /// the node controller, which no longer hears the kubelet. A kubelet that lives says it of the container first:
    /// such a member starts late, reads a long log or hangs, and comes back or is restarted.
    /// </summary>
    static MemberLoss? Silent(V1Pod pod, DateTime? since)
    {
        var container = PodHealth.StoreStatus(pod);
        return
            container is { Ready: true }
            && !KubeletWaits(pod)
            && Conditions.Find(pod, "Ready")?.Status == "False"
            && since is { } began
            ? new MemberLoss(Reason.NodeLost, began, $"node {pod.Spec?.NodeName} of pod {pod.Metadata.Name} is silent")
            : null;
    }

    /// <summary>For another container beside the store, or for a readiness gate, such as a load balancer's. Then it is
    /// the kubelet that calls the pod unready.</summary>
    static bool KubeletWaits(V1Pod pod) =>
        Conditions.Find(pod, "ContainersReady")?.Status == "False"
        || pod.Spec?.ReadinessGates?.Any(gate => Conditions.Find(pod, gate.ConditionType)?.Status != "True") == true;

    static DateTime? Transition(V1Pod pod, string type) => Conditions.Find(pod, type)?.LastTransitionTime;

    /// <summary>When healing replaces the member.</summary>
    public DateTime DueAt(HealingSpec healing)
    {
        var seconds = Reason == Reason.NodeLost ? healing.NodeLostAfterSeconds : healing.DiskLostAfterSeconds;
        return Since > DateTime.MaxValue.AddSeconds(-seconds) ? DateTime.MaxValue : Since.AddSeconds(seconds);
    }
}
