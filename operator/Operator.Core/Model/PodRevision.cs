using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Detects pods that were created from a template that the operator did not write.</summary>
/// <remarks>
/// Webhooks mutate pods, so a pod cannot be compared with its template. Instead, this class compares the revisions that
/// the StatefulSet controller assigns. Some of the operator's own template changes, such as a new bootstrap mode, do
/// not require a restart. Each write therefore records which earlier revisions remain acceptable.
/// </remarks>
public static class PodRevision
{
    public const string Label = "controller-revision-hash";

    internal static bool IsForeign(V1StatefulSet set, V1Pod pod) =>
        pod.GetLabel(Label) is { } revision
        && revision != set.Status?.UpdateRevision
        && !Accepted(set).Contains(revision)
        && Current(set) is not null;

    /// <summary>Returns the value of <see cref="Annotations.AcceptedRevisions"/> for the next write.</summary>
    public static string NextAccepted(V1StatefulSet set, V1Pod? pod) =>
        string.Join(' ', Accepted(set).Where(revision => revision == pod?.GetLabel(Label)).Union([Current(set)]))
            .Trim();

    /// <summary>
    /// Returns the StatefulSet's update revision, or <c>null</c> if the StatefulSet has drifted or its controller has
    /// not observed the latest template.
    /// </summary>
    static string? Current(V1StatefulSet set) =>
        set.Status?.ObservedGeneration >= set.Metadata.Generation && !Drift.HasDrifted(set)
            ? set.Status.UpdateRevision
            : null;

    static string[] Accepted(V1StatefulSet set) => set.GetAnnotation(Annotations.AcceptedRevisions)?.Split(' ') ?? [];
}
