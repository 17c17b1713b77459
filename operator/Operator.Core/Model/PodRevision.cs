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

    /// <summary>Returns whether a new pod would differ from this one in any way.</summary>
    internal static bool IsSuperseded(V1StatefulSet set, V1Pod pod) =>
        pod.GetLabel(Label) is { } revision && Current(set) is { } current && revision != current;

    /// <summary>
    /// Returns the value of <see cref="Annotations.AcceptedRevisions"/> for the next write. Dropping a revision that a
    /// pod uses would restart a healthy member. Revisions are therefore dropped only after the StatefulSet controller
    /// has observed the latest template, because it may create a pod from an earlier one until then.
    /// </summary>
    /// <param name="pod">The member's pod, which must have been read from the API server after the StatefulSet.</param>
    public static string NextAccepted(V1StatefulSet set, V1Pod? pod) =>
        string.Join(
            ' ',
            Current(set) is { } current
                ? Accepted(set).Where(revision => revision == pod?.GetLabel(Label)).Union([current])
                : Accepted(set)
        );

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
