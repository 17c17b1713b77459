using k8s;
using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>
/// Builds a pod that runs one command before a disruptive change. It is derived from a member's pod, so that both have
/// the same identity, pull Secrets, security context and nodes.
/// </summary>
static class CheckPod
{
    /// <summary>Reduces a member's pod spec to one container, without the data volume.</summary>
    public static V1PodSpec Spec(ClusterView view, V1PodSpec member, V1Container container)
    {
        container.VolumeMounts =
        [
            .. (container.VolumeMounts ?? []).Where(mount => mount.Name != PodVolumes.Data().Name),
        ];
        var mounted = container.VolumeMounts.Select(mount => mount.Name);
        member.Volumes = [.. member.Volumes.IntersectBy(mounted, volume => volume.Name)];
        (member.Containers, member.InitContainers) = ([container], null);
        (member.RestartPolicy, member.ReadinessGates, member.TopologySpreadConstraints) = ("Never", null, null);
        member.Affinity = new() { NodeAffinity = member.Affinity?.NodeAffinity, PodAffinity = NextToMembers(view) };
        return member;
    }

    /// <param name="name">The pod's name. The chart's admission policy must allow its prefix.</param>
    /// <param name="annotation">An annotation of the operator, without which that policy rejects the pod.</param>
    public static V1Pod Build(
        ClusterView view,
        string name,
        IKubernetesObject<V1ObjectMeta> owner,
        KeyValuePair<string, string> annotation,
        V1PodSpec spec
    )
    {
        var reference = Labels.Owner(owner);
        reference.BlockOwnerDeletion = null;
        var added = InheritedMetadata.ForPods(view.Spec);
        var metadata = new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = view.Namespace,
            // Without the cluster's label, no Service or PodDisruptionBudget selects the pod.
            Labels = UserLabels.Merge([new(Labels.ManagedBy, Labels.Operator)], added?.Labels),
            Annotations = UserLabels.Merge([annotation], added?.Annotations),
            OwnerReferences = [reference],
        };
        return new V1Pod { Metadata = metadata, Spec = spec }.Initialize();
    }

    /// <summary>Reads the container's state, because an injected sidecar can keep the pod running.</summary>
    public static V1ContainerState? StateOf(V1Pod? pod, string container) =>
        pod?.Status?.ContainerStatuses?.FirstOrDefault(status => status.Name == container)?.State;

    /// <summary>A member's node has any ReadWriteOnce backup volume, and will need the image too.</summary>
    static V1PodAffinity NextToMembers(ClusterView view)
    {
        var term = new V1PodAffinityTerm
        {
            LabelSelector = new() { MatchLabels = Labels.Selector(view.Name) },
            TopologyKey = "kubernetes.io/hostname",
        };
        return new()
        {
            PreferredDuringSchedulingIgnoredDuringExecution = [new() { Weight = 100, PodAffinityTerm = term }],
        };
    }
}
