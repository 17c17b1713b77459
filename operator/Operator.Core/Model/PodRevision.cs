using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Finds pods that were created from a template that the operator did not write.</summary>
/// <remarks>Webhooks change pods, so a pod cannot be compared with its template. The StatefulSet controller's revision
/// is compared instead. The operator also changes templates without a restart, for example for a new bootstrap mode.
/// Each write therefore records which earlier revisions remain acceptable.</remarks>
public static class PodRevision
{
    public const string Label = "controller-revision-hash";

    internal static bool IsForeign(V1StatefulSet set, V1Pod pod) =>
        pod.GetLabel(Label) is { } revision
        && revision != set.Status?.UpdateRevision
        && !Accepted(set).Contains(revision)
        && Current(set) is not null;

    /// <summary>The value of <see cref="Annotations.AcceptedRevisions"/> for the next write.</summary>
    public static string AcceptedNext(V1StatefulSet set, V1Pod? pod) =>
        string.Join(' ', Accepted(set).Where(revision => revision == pod?.GetLabel(Label)).Union([Current(set)]))
            .Trim();

    /// <summary>Null while the StatefulSet has drifted, or its controller has not seen the latest template.</summary>
    static string? Current(V1StatefulSet set) =>
        set.Status?.ObservedGeneration >= set.Metadata.Generation && !Drift.IsOn(set)
            ? set.Status.UpdateRevision
            : null;

    static string[] Accepted(V1StatefulSet set) => set.GetAnnotation(Annotations.AcceptedRevisions)?.Split(' ') ?? [];
}
