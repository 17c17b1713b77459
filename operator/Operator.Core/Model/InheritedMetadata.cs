using k8s;
using k8s.Models;

namespace Operator.Core;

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
        metadata.Labels = UserLabels.Under(
            new Dictionary<string, string>(metadata.Labels ?? new Dictionary<string, string>()),
            inherited.Labels
        );
        if (inherited.Annotations is { Count: > 0 })
            metadata.Annotations = UserLabels.Under(
                new Dictionary<string, string>(metadata.Annotations ?? new Dictionary<string, string>()),
                inherited.Annotations
            );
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
            Labels = UserLabels.Under(
                new Dictionary<string, string>(own?.Labels ?? new Dictionary<string, string>()),
                inherited.Labels
            ),
            Annotations = UserLabels.Under(
                new Dictionary<string, string>(own?.Annotations ?? new Dictionary<string, string>()),
                inherited.Annotations
            ),
        };
    }

    /// <summary>Null when every claim and Secret has what it inherits.</summary>
    public static Decision Keep(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        IEnumerable<IKubernetesObject<V1ObjectMeta>> items =
        [
            .. diagnosis.Members.Select(member => member.Claim).OfType<V1PersistentVolumeClaim>(),
            .. view.Secrets.Where(view.Manages),
        ];
        return view.First(
            items
                .Where(item => item.Metadata.DeletionTimestamp is null)
                .Select(item => Inherit(view, item))
                .OfType<Step>()
        ) ?? Decision.NothingToDo;
    }

    static Step.Inherit? Inherit(ClusterView view, IKubernetesObject<V1ObjectMeta> item)
    {
        var (labels, annotations) = Missing(view.Spec.InheritedMetadata, item.Metadata);
        if (item is V1Secret && view.Status.ClusterToken is { } token && TokenOn(item.Metadata) != token)
            annotations[Annotations.ClusterToken] = token;
        return labels.Count + annotations.Count == 0
            ? null
            : new Step.Inherit(
                item is V1Secret ? "Secret" : "PersistentVolumeClaim",
                item.Metadata.Name,
                item.Metadata.Uid,
                labels,
                annotations
            );
    }

    /// <summary>A StoreRestore gives the cluster another token, and most Secrets are not written anew for it. With the
    /// former one they would be nobody's once they lose their owner (<see cref="RetainedData"/>).</summary>
    static string? TokenOn(V1ObjectMeta metadata) =>
        metadata.Annotations is { } there && there.TryGetValue(Annotations.ClusterToken, out var token) ? token : null;

    /// <summary>As a merge patch: null takes an entry away.</summary>
    static (Dictionary<string, string?> Labels, Dictionary<string, string?> Annotations) Missing(
        InheritedMetadataSpec? inherited,
        V1ObjectMeta metadata
    )
    {
        var before =
            metadata.Annotations is { } there && there.TryGetValue(Annotations.Inherited, out var names)
                ? names.Split(' ')
                : [];
        var labels = Difference("l:", inherited?.Labels, metadata.Labels, before);
        var annotations = Difference("a:", inherited?.Annotations, metadata.Annotations, before);
        var now = Names(inherited);
        if (now != string.Join(' ', before))
            annotations[Annotations.Inherited] = now.Length > 0 ? now : null;
        return (labels, annotations);
    }

    static string Names(InheritedMetadataSpec? inherited) =>
        string.Join(
            ' ',
            (inherited?.Labels?.Keys ?? [])
                .Select(key => $"l:{key}")
                .Concat((inherited?.Annotations?.Keys ?? []).Select(key => $"a:{key}"))
                .Order(StringComparer.Ordinal)
        );

    static Dictionary<string, string?> Difference(
        string kind,
        IReadOnlyDictionary<string, string>? wanted,
        IDictionary<string, string>? there,
        IReadOnlyList<string> before
    )
    {
        var changes = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (
            var name in before.Where(name => name.StartsWith(kind, StringComparison.Ordinal)).Select(name => name[2..])
        )
        {
            if (wanted?.ContainsKey(name) != true && there?.ContainsKey(name) == true)
                changes[name] = null;
        }

        foreach (var (name, value) in wanted ?? new Dictionary<string, string>())
        {
            if (there is null || !there.TryGetValue(name, out var present) || present != value)
                changes[name] = value;
        }

        return changes;
    }
}
