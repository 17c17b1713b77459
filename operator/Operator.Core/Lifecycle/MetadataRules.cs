using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Maintains the labels and annotations of objects that the operator patches instead of replacing.</summary>
static class MetadataRules
{
    /// <summary>
    /// Restores the operator's labels on PVCs, pods and Secrets, which the operator patches instead of replacing. An
    /// unlabeled PVC would not be marked when its member is removed, and an unlabeled pod would receive no Service
    /// traffic.
    /// </summary>
    public static Decision? Relabel(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        static Step.PatchMetadata? Restore(string kind, V1ObjectMeta metadata, Dictionary<string, string> labels) =>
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
            from claim in view.UnlabeledClaims.Concat(diagnosis.Members.Select(member => member.Claim))
            where claim is not null && VolumeIdentity.Of(claim)?.Token == view.Status.ClusterToken
            let member = MemberName.FromClaimName(view.Name, claim.Metadata.Name)
            where member is not null
            select Restore("PersistentVolumeClaim", claim.Metadata, Labels.ForClaim(member.Value));
        var pods =
            from pod in view.UnlabeledPods.Concat(view.Pods)
            let member = MemberName.FromPodName(view.Name, pod.Metadata.Name)
            where member is not null
            select Restore("Pod", pod.Metadata, Labels.ForMember(member.Value));
        var secrets = view
            .Secrets.Where(view.Manages)
            .Select(secret => Restore("Secret", secret.Metadata, Labels.ForSecret(view.Name, secret.Name())));
        return view.NextStep(claims.Concat(pods).Concat(secrets).OfType<Step>());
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
        return view.NextStep(
            items
                .Where(item => item.Metadata.DeletionTimestamp is null)
                .Select(item => Inherit(view, item))
                .OfType<Step>()
        );
    }

    static Step.PatchMetadata? Inherit(ClusterView view, IKubernetesObject<V1ObjectMeta> item)
    {
        var (labels, annotations) = Missing(view.Spec.InheritedMetadata, item.Metadata);
        // Keep the cluster token on Secrets up to date, because a StoreRestore changes it. A Secret with the old token
        // could not be adopted if it lost its owner reference.
        if (
            item is V1Secret
            && view.Status.ClusterToken is { } token
            && item.GetAnnotation(Annotations.ClusterToken) != token
        )
            annotations[Annotations.ClusterToken] = token;
        return labels.Count + annotations.Count == 0
            ? null
            : new Step.PatchMetadata(
                item is V1Secret ? "Secret" : "PersistentVolumeClaim",
                item.Metadata.Name,
                item.Metadata.Uid,
                labels,
                annotations
            );
    }

    /// <summary>Returns the required changes as a merge patch, in which <c>null</c> removes an entry.</summary>
    static (Dictionary<string, string?> Labels, Dictionary<string, string?> Annotations) Missing(
        InheritedMetadataSpec? inherited,
        V1ObjectMeta metadata
    )
    {
        var before =
            metadata.Annotations is { } current && current.TryGetValue(Annotations.Inherited, out var names)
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
        IReadOnlyDictionary<string, string>? desired,
        IDictionary<string, string>? current,
        IReadOnlyList<string> before
    )
    {
        var changes = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (
            var name in before.Where(name => name.StartsWith(kind, StringComparison.Ordinal)).Select(name => name[2..])
        )
        {
            if (desired?.ContainsKey(name) != true && current?.ContainsKey(name) == true)
                changes[name] = null;
        }

        foreach (var (name, value) in desired ?? new Dictionary<string, string>())
        {
            if (current is null || !current.TryGetValue(name, out var present) || present != value)
                changes[name] = value;
        }

        return changes;
    }
}
