using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Applies spec.inheritedMetadata to the objects that the operator creates.</summary>
/// <remarks>
/// Rendered objects include the metadata from the start (see <see cref="ChildObject"/>). PVCs and Secrets are patched
/// instead, because Kubernetes creates PVCs from an immutable template and Secrets are written only when their contents
/// change. An annotation lists the inherited keys so that they can be removed later.
/// </remarks>
static class InheritedMetadata
{
    public static void Apply(StoreClusterSpec spec, V1ObjectMeta metadata)
    {
        if (spec.InheritedMetadata is not { } inherited)
            return;
        metadata.Labels = UserLabels.Merge(metadata.Labels, inherited.Labels);
        if (inherited.Annotations is { Count: > 0 })
            metadata.Annotations = UserLabels.Merge(metadata.Annotations, inherited.Annotations);
    }

    /// <summary>
    /// Applies the metadata in the same way as <see cref="Apply"/>, and also records the inherited keys. This method is
    /// for objects that are patched later.
    /// </summary>
    public static void ApplyAndRecord(StoreClusterSpec spec, V1ObjectMeta metadata)
    {
        Apply(spec, metadata);
        if (Names(spec.InheritedMetadata) is not { Length: > 0 } names)
            return;
        metadata.Annotations ??= new Dictionary<string, string>();
        metadata.Annotations[Annotations.Inherited] = names;
    }

    /// <summary>Returns the metadata to add to pods. Entries in spec.podTemplate take precedence.</summary>
    public static PodMetadataSpec? ForPods(StoreClusterSpec spec)
    {
        var own = spec.PodTemplate?.Metadata;
        if (spec.InheritedMetadata is not { } inherited)
            return own;
        return new PodMetadataSpec
        {
            Labels = UserLabels.Merge(own?.Labels, inherited.Labels),
            Annotations = UserLabels.Merge(own?.Annotations, inherited.Annotations),
        };
    }

    public static string Names(InheritedMetadataSpec? inherited) =>
        string.Join(
            ' ',
            (inherited?.Labels?.Keys ?? [])
                .Select(key => $"l:{key}")
                .Concat((inherited?.Annotations?.Keys ?? []).Select(key => $"a:{key}"))
                .Order(StringComparer.Ordinal)
        );
}
