using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>Keeps the migrating pod's source and switchover annotation in sync with the spec.</summary>
static class MigrationRules
{
    /// <summary>Restarts the pod if its source has changed, or updates its switchover annotation.</summary>
    /// <param name="desired">The pod template that the current spec renders.</param>
    /// <returns>The step to execute, or <c>null</c> if the pod is up to date.</returns>
    public static Decision.Execute? Reconcile(ClusterView view, MemberHealth seed, k8s.Models.V1PodSpec desired)
    {
        if (
            seed is not { Pod: { Metadata.DeletionTimestamp: null } pod }
            || PodHealth.MigrationStatus(pod) is null
            || view.Spec.Bootstrap?.Etcd is not { } etcd
        )
            return null;
        if (MigrationContainer.SourceOf(pod.Spec) != MigrationContainer.SourceOf(desired))
            return new Step.DeletePod(pod, "the migration source has changed");
        var isRequested = pod.GetAnnotation(Annotations.SwitchOver) == "true";
        return isRequested == etcd.SwitchOver
            ? null
            : new SetSwitchOver(pod.Metadata.Name, pod.Metadata.Uid, etcd.SwitchOver);
    }
}
