using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Maintains the labels and annotations of objects that the operator does not write as a whole.</summary>
static class MetadataRules
{
    /// <summary>Restores the operator's labels on PVCs, pods and Secrets, which it does not write as a whole. Without
    /// them no volume is marked when its member leaves, and no Service leads to the pod.</summary>
    public static Decision? Relabel(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        static Step.Inherit? Restore(string kind, V1ObjectMeta metadata, Dictionary<string, string> labels) =>
            metadata.DeletionTimestamp is null
            && labels.Except(metadata.Labels?.AsEnumerable() ?? []).ToList() is [_, ..] lost
                ? new(
                    kind,
                    metadata.Name,
                    metadata.Uid,
                    lost.ToDictionary(label => label.Key, label => (string?)label.Value),
                    new Dictionary<string, string?>()
                )
                {
                    IsDrift = true,
                }
                : null;
        var claims =
            from claim in view.UnlabelledClaims.Concat(diagnosis.Members.Select(member => member.Claim))
            where claim is not null && VolumeIdentity.Of(claim)?.Token == view.Status.ClusterToken
            let member = MemberName.OfClaim(view.Name, claim.Metadata.Name)
            where member is not null
            select Restore("PersistentVolumeClaim", claim.Metadata, Labels.OfClaim(member.Value));
        var pods =
            from pod in view.UnlabelledPods.Concat(view.Pods)
            let member = MemberName.OfPod(view.Name, pod.Metadata.Name)
            where member is not null
            select Restore("Pod", pod.Metadata, Labels.OfMember(member.Value));
        var secrets = view
            .Secrets.Where(view.Manages)
            .Select(secret => Restore("Secret", secret.Metadata, Labels.OfSecret(view.Name, secret.Name())));
        return view.First(claims.Concat(pods).Concat(secrets).OfType<Step>());
    }

    /// <summary>Propagates spec.inheritedMetadata to PVCs and Secrets.</summary>
    public static Decision? Propagate(Diagnosis diagnosis)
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
        );
    }

    static Step.Inherit? Inherit(ClusterView view, IKubernetesObject<V1ObjectMeta> item)
    {
        var (labels, annotations) = Missing(view.Spec.InheritedMetadata, item.Metadata);
        // A StoreRestore changes the token. A Secret with the old one could not be adopted after losing its owner.
        if (
            item is V1Secret
            && view.Status.ClusterToken is { } token
            && item.GetAnnotation(Annotations.ClusterToken) != token
        )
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
        var now = InheritedMetadata.Names(inherited);
        if (now != string.Join(' ', before))
            annotations[Annotations.Inherited] = now.Length > 0 ? now : null;
        return (labels, annotations);
    }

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
