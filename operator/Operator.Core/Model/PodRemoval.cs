using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Waits for the pod of a member that has left the cluster for good.</summary>
static class PodRemoval
{
    /// <summary>How long after the end of its grace period the pod is waited for.</summary>
    static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    /// <summary>Force-deletes the pod if its node does not confirm the termination. That is safe because the member is
    /// out of the cluster and its name is never reused.</summary>
    /// <param name="isNodeLost">A lost node never confirms, so there is no need to wait.</param>
    /// <param name="whose">Follows the pod's name in the message.</param>
    public static Decision Await(ClusterView view, V1Pod pod, bool isNodeLost = false, string whose = "") =>
        isNodeLost || view.ObservedAt - pod.Metadata.DeletionTimestamp >= Margin
            ? new Step.DeletePod(pod, "its node does not confirm that it ended") { Force = true }
            : new Decision.Halt(Reason.PodTerminating, $"waiting for pod {pod.Metadata.Name}{whose} to end");
}
