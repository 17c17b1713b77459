using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>spec.inheritedMetadata on what the operator makes.</summary>
/// <remarks>
/// What is applied has it from the beginning (<see cref="ChildObject"/>). Volume claims are made by Kubernetes from a
/// template that cannot change, and Secrets are written when their contents change: both are patched. An annotation
/// says what they have inherited, so that it can be taken away again.
/// </remarks>
static class InheritedMetadata
{
    public static void Give(StoreClusterSpec spec, V1ObjectMeta metadata)
    {
        if (spec.InheritedMetadata is not { } inherited)
            return;
        metadata.Labels = UserLabels.Under(metadata.Labels, inherited.Labels);
        if (inherited.Annotations is { Count: > 0 })
            metadata.Annotations = UserLabels.Under(metadata.Annotations, inherited.Annotations);
    }

    /// <summary>As <see cref="Give"/>, to what is patched later on.</summary>
    public static void GiveAndNote(StoreClusterSpec spec, V1ObjectMeta metadata)
    {
        Give(spec, metadata);
        if (Names(spec.InheritedMetadata) is not { Length: > 0 } names)
            return;
        metadata.Annotations ??= new Dictionary<string, string>();
        metadata.Annotations[Annotations.Inherited] = names;
    }

    /// <summary>What is added to pods: those of podTemplate decide.</summary>
    public static PodMetadataSpec? OfPods(StoreClusterSpec spec)
    {
        var own = spec.PodTemplate?.Metadata;
        if (spec.InheritedMetadata is not { } inherited)
            return own;
        return new PodMetadataSpec
        {
            Labels = UserLabels.Under(own?.Labels, inherited.Labels),
            Annotations = UserLabels.Under(own?.Annotations, inherited.Annotations),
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
