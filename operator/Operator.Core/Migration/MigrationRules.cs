using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>Keeps the migrating pod's source and switchover annotation in line with the spec.</summary>
static class MigrationRules
{
    /// <param name="wanted">Its pod's template, as the spec asks for it now.</param>
    /// <returns>Null when there is nothing to tell.</returns>
    public static Decision.Act? Tell(ClusterView view, MemberHealth seed, k8s.Models.V1PodSpec wanted)
    {
        if (
            seed is not { Pod: { Metadata.DeletionTimestamp: null } pod }
            || PodHealth.MigrationStatus(pod) is null
            || view.Spec.Bootstrap?.Etcd is not { } etcd
        )
            return null;
        if (MigrationContainer.SourceOf(pod.Spec) != MigrationContainer.SourceOf(wanted))
            return new Step.DeletePod(pod, "it copies etcd from where it is no more");
        var told = pod.GetAnnotation(Annotations.SwitchOver) == "true";
        return told == etcd.SwitchOver
            ? null
            : new TellSwitchOver(pod.Metadata.Name, pod.Metadata.Uid, etcd.SwitchOver);
    }
}
