using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Decides whether the backup agents run in the members' pods or in their own.</summary>
/// <remarks>
/// The kubelet starts no container until all volumes of the pod are mounted, and evicts the whole pod if its emptyDir
/// volumes and logs exceed the sum of the containers' ephemeral-storage limits. An agent is therefore a sidecar only if
/// it needs nothing that can be unavailable, and the spec sets no such limit. A limit that is added at admission, as by
/// a LimitRange, reaches the agent through the downward API, and the agent stays below it. If it cannot, the
/// journal records that the agents need their own pods.
/// </remarks>
static class AgentPlacement
{
    /// <summary>
    /// The volume for restore verification and for the backups of version 0.1.0, which could fill the data volume.
    /// An emptyDir volume is therefore used, even though kubectl drain then needs an extra flag.
    /// </summary>
    public const string ScratchVolume = "backup-scratch";

    public const string EphemeralStorage = "ephemeral-storage";

    public static bool IsSeparate(StoreCluster cluster) =>
        cluster.Spec is { Backup: { } backup } spec
        && (
            cluster.Status?.Journal?.AgentsSeparated == true
            || backup.Targets.Any(target => target.Volume is not null)
            || HasStorageLimit(spec)
            || AgentVolumes(spec).Any(CanStopPod)
            || Containers(spec).Where(IsAgent).Any(HasRequiredVariables)
        );

    /// <summary>
    /// Returns whether the sidecar of an admitted pod could exceed the pod's storage limit. An agent knows only the
    /// limit of its own container, and at feature level 1 it may be of version 0.1.0, which ignores that too.
    /// </summary>
    public static bool MayBeEvicted(V1Pod pod, int? featureLevel) =>
        pod.Spec?.Containers?.FirstOrDefault(IsAgent) is { } agent
        && (
            HasStorageLimit(agent)
                ? featureLevel == 1
                : pod.Spec.Containers.Concat(pod.Spec.InitContainers ?? []).Any(HasStorageLimit)
        );

    /// <summary>Returns whether the scratch volume counts as ephemeral storage, unlike a PVC or a tmpfs.</summary>
    public static bool HasEphemeralScratch(StoreClusterSpec spec) =>
        spec.PodTemplate?.Spec?.Volumes?.FirstOrDefault(volume => volume.Name == ScratchVolume)
            is null
                or { EmptyDir.Medium: null or "" };

    static bool HasStorageLimit(StoreClusterSpec spec) =>
        spec.Resources?.Limits?.ContainsKey(EphemeralStorage) == true
        || spec.Backup?.Resources?.Limits?.ContainsKey(EphemeralStorage) == true
        || Containers(spec).Any(HasStorageLimit);

    static bool HasStorageLimit(V1Container container) =>
        container.Resources?.Limits?.ContainsKey(EphemeralStorage) == true;

    /// <summary>Returns the volumes in spec.podTemplate that the agent mounts, and a running member does not.</summary>
    static IEnumerable<V1Volume> AgentVolumes(StoreClusterSpec spec)
    {
        var others = Containers(spec).Where(each => each.Name is not (ContainerNames.Agent or ContainerNames.Restore));
        var names = PodVolumes
            .MountedBy(Containers(spec).Where(IsAgent))
            .Append(ScratchVolume)
            .Except(PodVolumes.MountedBy(others), StringComparer.Ordinal);
        return (spec.PodTemplate?.Spec?.Volumes ?? []).IntersectBy(
            names,
            volume => volume.Name,
            StringComparer.Ordinal
        );
    }

    /// <summary>Returns whether a volume can be unavailable, or has a limit that the agent does not know.</summary>
    static bool CanStopPod(V1Volume volume) =>
        volume switch
        {
            { EmptyDir: { } directory } => directory.SizeLimit is not null,
            { Secret: { } secret } => secret.Optional != true,
            { ConfigMap: { } map } => map.Optional != true,
            _ => volume.DownwardAPI is null,
        };

    /// <summary>A pod stays Pending while the source of such a variable is missing.</summary>
    static bool HasRequiredVariables(V1Container container) =>
        (container.Env ?? []).Any(variable =>
            variable.ValueFrom is { SecretKeyRef.Optional: not true } or { ConfigMapKeyRef.Optional: not true }
        )
        || (container.EnvFrom ?? []).Any(source =>
            source is { SecretRef.Optional: not true } or { ConfigMapRef.Optional: not true }
        );

    static IEnumerable<V1Container> Containers(StoreClusterSpec spec) =>
        [.. spec.PodTemplate?.Spec?.Containers ?? [], .. spec.PodTemplate?.Spec?.InitContainers ?? []];

    static bool IsAgent(V1Container container) => container.Name == ContainerNames.Agent;
}
