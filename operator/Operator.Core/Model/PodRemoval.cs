using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Waits for the pod of a permanently removed member to terminate.</summary>
static class PodRemoval
{
    /// <summary>How long to wait for the pod after its grace period has ended.</summary>
    static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Waits for the pod to terminate, and force-deletes it if its node does not confirm the termination. This is safe
    /// because the member has left the cluster and its name is never reused.
    /// </summary>
    /// <param name="isNodeLost">
    /// Whether the node is lost. A lost node never confirms the termination, so there is no need to wait.
    /// </param>
    /// <param name="qualifier">The text that follows the pod's name in the message.</param>
    public static Decision Await(ClusterView view, V1Pod pod, bool isNodeLost = false, string qualifier = "") =>
        isNodeLost || view.ObservedAt - pod.Metadata.DeletionTimestamp >= Margin
            ? new Step.DeletePod(pod, "its node has not confirmed the termination") { Force = true }
            : new Decision.Halt(Reason.PodTerminating, $"waiting for pod {pod.Metadata.Name}{qualifier} to terminate");
}
