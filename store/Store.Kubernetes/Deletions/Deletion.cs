using Store.State.History;

namespace Store.Kubernetes.Deletions;

/// <summary>The revisions during which a Kubernetes object was being deleted.</summary>
/// <param name="First">The write that set the deletion timestamp, or the first readable revision after it.</param>
/// <param name="Last">The deletion of the key, or the maximum value if the object is still terminating.</param>
/// <param name="IsPartial">Whether the deletion began before the readable history.</param>
/// <param name="Namespace">The namespace that contains the object, or that the object is.</param>
public sealed record Deletion(long First, long Last, bool IsPartial, string Namespace, KubernetesResource Resource)
{
    /// <summary>The revision of the version that was deleted, or 0 if it is unknown.</summary>
    public long Written { get; init; }

    public bool IsOfNamespace => Resource.Directory == "namespaces";

    public bool IsTerminating => Last == long.MaxValue;

    public bool Contains(long revision) => First <= revision && revision <= Last;
}
