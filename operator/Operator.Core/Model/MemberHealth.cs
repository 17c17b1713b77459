using k8s.Models;

namespace Operator.Core.Model;

/// <summary>One member from every side: its objects, its place in the member list, its own words, and the sum of
/// it.</summary>
public sealed record MemberHealth(MemberName Name, Health Health)
{
    public V1StatefulSet? Set { get; init; }
    public V1Pod? Pod { get; init; }
    public V1PersistentVolumeClaim? Claim { get; init; }
    public ListedMember? Listed { get; init; }
    public MemberReport? Report { get; init; }

    /// <summary>What it says when it answers but does not let the operator in.</summary>
    public string? Refusal { get; init; }

    /// <summary>Set when it will not come back by itself.</summary>
    public MemberLoss? Loss { get; init; }

    public bool Ready => Health.State == MemberState.Ready;
    public bool Voter => Listed is { Learner: false, Started: true };
    public bool Learner => Listed is { Learner: true };

    /// <summary>Names the template that is wanted, as <see cref="Annotations.Render"/> does. Null while the spec is
    /// invalid: then nothing else is wanted than what is there.</summary>
    public string? Wanted { get; init; }

    /// <summary>Names the template that its StatefulSet has, which is older than the wanted one until its turn has come
    /// (<c>StagedTemplate</c>).</summary>
    public string? Held => Annotation(Set?.Spec.Template.Metadata, Annotations.Render);

    /// <summary>Names the template that its pod was made from.</summary>
    public string? Running => Annotation(Pod?.Metadata, Annotations.Render);

    /// <summary>A pod that is made now is made from what is wanted.</summary>
    public bool HasWantedTemplate => Set is not null && (Wanted is null || Held == Wanted);

    /// <summary>The StoreCluster's <see cref="Annotations.RestartedAt"/>.</summary>
    public string? RestartedAt { get; init; }

    /// <summary>Its pod has to be replaced. A different <see cref="BootstrapMode"/> does not count.</summary>
    public bool Outdated =>
        Set is not null
        && Pod is not null
        && (Running != (Wanted ?? Held) || HasFormerAddress || IsRestartRequested || HasForeignPod);

    public bool IsRestartRequested =>
        Predates(Annotations.ClusterRestartedAt, RestartedAt)
        || Predates(Annotations.RestartedAt, Annotation(Set?.Spec.Template.Metadata, Annotations.RestartedAt));

    public bool HasForeignPod => Set is not null && Pod is not null && PodRevision.IsForeign(Set, Pod);

    bool Predates(string annotation, string? request) =>
        request is not null && Pod is not null && Pod.GetAnnotation(annotation) != request;

    /// <summary>Its pod was made from what Velero brought from another namespace, with addresses of that
    /// one.</summary>
    bool HasFormerAddress => PeerUrlOf(Pod?.Spec) is { } address && address != PeerUrlOf(Set?.Spec.Template.Spec);

    static string? PeerUrlOf(V1PodSpec? pod) =>
        pod
            ?.Containers?.SelectMany(container => container.Args ?? [])
            .FirstOrDefault(argument => argument.StartsWith(MemberName.PeerUrlFlag, StringComparison.Ordinal));

    static string? Annotation(V1ObjectMeta? metadata, string name) =>
        metadata?.Annotations is { } annotations && annotations.TryGetValue(name, out var value) ? value : null;
}
