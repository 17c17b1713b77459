using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Everything known about one member: its Kubernetes objects, its entry in the member list, its own status report, and
/// the resulting health.
/// </summary>
public sealed record MemberHealth(MemberName Name, Health Health)
{
    public V1StatefulSet? StatefulSet { get; init; }
    public V1Pod? Pod { get; init; }
    public V1PersistentVolumeClaim? Claim { get; init; }
    public ListedMember? Listed { get; init; }
    public MemberReport? Report { get; init; }

    /// <summary>The error that the member returned if it is reachable but denied the operator access.</summary>
    public string? AccessError { get; init; }

    /// <summary>
    /// The loss of the member's disk or node, or <c>null</c> if the member can recover without being replaced.
    /// </summary>
    public MemberLoss? Loss { get; init; }

    public bool Ready => Health.State == MemberState.Ready;
    public bool Voter => Listed is { Learner: false, Started: true };
    public bool Learner => Listed is { Learner: true };

    /// <summary>
    /// The fingerprint of the desired template, as in <see cref="Annotations.TemplateHash"/>. It is <c>null</c> while
    /// the spec is invalid, in which case the existing template is treated as the desired template.
    /// </summary>
    public string? DesiredTemplate { get; init; }

    /// <summary>
    /// The fingerprint of the StatefulSet's template, which lags behind the desired template until it is this member's
    /// turn to restart (see <c>StagedTemplate</c>).
    /// </summary>
    public string? CurrentTemplate => Annotation(StatefulSet?.Spec.Template.Metadata, Annotations.TemplateHash);

    /// <summary>The fingerprint of the template that the member's pod was created from.</summary>
    public string? RunningTemplate => Annotation(Pod?.Metadata, Annotations.TemplateHash);

    /// <summary>Whether a new pod would be created from the desired template.</summary>
    public bool HasDesiredTemplate =>
        StatefulSet is not null && (DesiredTemplate is null || CurrentTemplate == DesiredTemplate);

    /// <summary>The value of the StoreCluster's <see cref="Annotations.RestartedAt"/> annotation.</summary>
    public string? RestartedAt { get; init; }

    /// <summary>
    /// Whether the member's pod must be recreated. A change of <see cref="BootstrapMode"/> alone does not make a pod
    /// outdated.
    /// </summary>
    public bool Outdated =>
        StatefulSet is not null
        && Pod is not null
        && (
            RunningTemplate != (DesiredTemplate ?? CurrentTemplate)
            || HasStalePeerUrl
            || IsRestartRequested
            || HasForeignPod
            || HoldsRestoreVolume
        );

    public bool IsRestartRequested =>
        Predates(Annotations.ClusterRestartedAt, RestartedAt)
        || Predates(Annotations.RestartedAt, Annotation(StatefulSet?.Spec.Template.Metadata, Annotations.RestartedAt));

    public bool HasForeignPod => StatefulSet is not null && Pod is not null && PodRevision.IsForeign(StatefulSet, Pod);

    /// <summary>
    /// Whether the seed's pod still has the PVC from which it read backups. The volume stays attached while the pod
    /// exists, and the kubelet could not start the pod again without it, as after a reboot.
    /// </summary>
    bool HoldsRestoreVolume => HasRestoreVolume(Pod?.Spec) && !HasRestoreVolume(StatefulSet?.Spec.Template.Spec);

    static bool HasRestoreVolume(V1PodSpec? pod) =>
        pod?.Volumes?.Any(volume => volume.Name == $"{ContainerNames.Restore}-volume") == true;

    bool Predates(string annotation, string? request) =>
        request is not null && Pod is not null && Pod.GetAnnotation(annotation) != request;

    /// <summary>
    /// Whether the pod's peer URL refers to another namespace. This happens when Velero restores the pod into a
    /// different namespace.
    /// </summary>
    bool HasStalePeerUrl =>
        PeerUrlOf(Pod?.Spec) is { } address && address != PeerUrlOf(StatefulSet?.Spec.Template.Spec);

    static string? PeerUrlOf(V1PodSpec? pod) =>
        pod
            ?.Containers?.SelectMany(container => container.Args ?? [])
            .FirstOrDefault(argument => argument.StartsWith(MemberName.PeerUrlFlag, StringComparison.Ordinal));

    static string? Annotation(V1ObjectMeta? metadata, string name) =>
        metadata?.Annotations is { } annotations && annotations.TryGetValue(name, out var value) ? value : null;
}
