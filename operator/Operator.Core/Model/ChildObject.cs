using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Applies the metadata that all child objects share. This includes the annotations that the operator uses to detect
/// that an object must be rewritten. A rewrite is needed when the desired object has changed or the live object has
/// drifted (see <see cref="Drift"/>).
/// </summary>
static class ChildObject
{
    /// <summary>Adds the namespace, owner reference, labels and annotations to a rendered object.</summary>
    /// <remarks>
    /// The cluster token identifies an object that has lost its owner reference (see <see cref="RetainedData"/>).
    /// </remarks>
    public static T Complete<T>(StoreCluster cluster, T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (rendered.Kind is null)
            rendered.Initialize();
        rendered.Metadata.NamespaceProperty = cluster.Namespace();
        rendered.Metadata.OwnerReferences = [Labels.Owner(cluster)];
        rendered.Metadata.Labels ??= Labels.ForCluster(cluster.Name());
        InheritedMetadata.Apply(cluster.Spec, rendered.Metadata);
        if (cluster.Status?.ClusterToken is { } token)
            rendered.SetAnnotation(Annotations.ClusterToken, token);
        var own = rendered.Metadata;
        var template = (rendered as V1StatefulSet)?.Spec.Template.Metadata;
        var keys = new[] { own.Labels, own.Annotations, template?.Labels, template?.Annotations }
            .SelectMany(entries => entries?.Keys ?? [])
            .Distinct()
            .Order(StringComparer.Ordinal);
        rendered.SetAnnotation(Annotations.ManagedKeys, string.Join(' ', keys));
        rendered.SetAnnotation(Annotations.AppliedHash, Fingerprint.Of(rendered));
        // If the API server stores the object unchanged, no second write is needed to record the checksum.
        rendered.SetAnnotation(Annotations.Checksum, Drift.Checksum(rendered));
        return rendered;
    }

    public static bool IsCurrent(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> rendered) =>
        live.GetAnnotation(Annotations.AppliedHash) == rendered.GetAnnotation(Annotations.AppliedHash)
        && !Drift.HasDrifted(live);

    /// <summary>Returns the step that applies the object, or <c>null</c> if the live object is up to date.</summary>
    public static Decision.Execute? Ensure<T>(T rendered, IReadOnlyList<T> live)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var existing = live.FirstOrDefault(item => item.Metadata.Name == rendered.Metadata.Name);
        return existing is not null && IsCurrent(existing, rendered) ? null : new Step.Apply(rendered);
    }

    /// <summary>Returns the step that deletes the named object, or <c>null</c> if it does not exist.</summary>
    public static Decision.Execute? Remove(IEnumerable<IKubernetesObject<V1ObjectMeta>> live, string name) =>
        live.FirstOrDefault(item => item.Name() == name && item.Metadata.DeletionTimestamp is null) is { } obsolete
            ? new Step.Delete(obsolete)
            : null;
}
