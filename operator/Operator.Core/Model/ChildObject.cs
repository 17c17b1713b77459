using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>What all child objects have in common, including the annotations that show whether one has to be written:
/// because the operator now renders it differently, or because of <see cref="Drift"/>.</summary>
static class ChildObject
{
    /// <remarks>The cluster token identifies an object that has lost its owner (<see cref="RetainedData"/>).</remarks>
    public static T Complete<T>(StoreCluster cluster, T rendered)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (rendered.Kind is null)
            rendered.Initialize();
        rendered.Metadata.NamespaceProperty = cluster.Namespace();
        rendered.Metadata.OwnerReferences = [Labels.Owner(cluster)];
        rendered.Metadata.Labels ??= Labels.OfCluster(cluster.Name());
        InheritedMetadata.Give(cluster.Spec, rendered.Metadata);
        if (cluster.Status?.ClusterToken is { } token)
            rendered.SetAnnotation(Annotations.ClusterToken, token);
        var (own, template) = (rendered.Metadata, (rendered as V1StatefulSet)?.Spec.Template.Metadata);
        var keys = new[] { own.Labels, own.Annotations, template?.Labels, template?.Annotations }
            .SelectMany(entries => entries?.Keys ?? [])
            .Distinct()
            .Order(StringComparer.Ordinal);
        rendered.SetAnnotation(Annotations.ManagedKeys, string.Join(' ', keys));
        rendered.SetAnnotation(Annotations.Applied, Fingerprint.Of(rendered));
        // If the API server stores the object unchanged, no second write has to record the checksum.
        rendered.SetAnnotation(Annotations.Checksum, Drift.Checksum(rendered));
        return rendered;
    }

    public static bool IsCurrent(IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> rendered) =>
        live.GetAnnotation(Annotations.Applied) == rendered.GetAnnotation(Annotations.Applied) && !Drift.IsOn(live);

    /// <summary>Applies the object, unless the live one is current.</summary>
    public static Decision.Act? Keep<T>(T rendered, IReadOnlyList<T> live)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var there = live.FirstOrDefault(item => item.Metadata.Name == rendered.Metadata.Name);
        return there is not null && IsCurrent(there, rendered) ? null : new Step.Apply(rendered);
    }

    /// <summary>Deletes the object of this name, if it exists.</summary>
    public static Decision.Act? Remove(IEnumerable<IKubernetesObject<V1ObjectMeta>> live, string name) =>
        live.FirstOrDefault(item => item.Name() == name && item.Metadata.DeletionTimestamp is null) is { } unwanted
            ? new Step.Delete(unwanted)
            : null;
}
