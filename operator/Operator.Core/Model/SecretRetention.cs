using k8s;
using k8s.Models;

namespace Operator.Core.Model;

/// <summary>The CAs and the applications' Secret live as long as the data, because clients keep copies of them. Like
/// PVCs, they have an owner reference only with spec.storage.retentionPolicy.whenDeleted: Delete.</summary>
/// <remarks>They are found by name and not by cluster token. A cluster that is recreated from a backup has a new
/// token, but the same clients.</remarks>
public static class SecretRetention
{
    public static bool Covers(string cluster, string secret) =>
        secret == SecretNames.Applications(cluster)
        || TlsSides.All.Any(side => secret == SecretNames.CA(cluster, side));

    /// <summary>Whether it is such a Secret, written by the operator, and has no owner.</summary>
    public static bool IsReleased(ClusterView view, IKubernetesObject<V1ObjectMeta> child) =>
        child is V1Secret { Metadata: { OwnerReferences: null or { Count: 0 } } metadata }
        && metadata.Annotations?.ContainsKey(Annotations.ClusterToken) == true
        && Covers(view.Name, metadata.Name);

    /// <summary>Adds the owner reference to, or removes it from, each Secret that needs it.</summary>
    internal static IEnumerable<Step> Changes(ClusterView view, bool owned) =>
        from secret in view.Secrets
        where secret.Metadata.DeletionTimestamp is null && Covers(view.Name, secret.Metadata.Name)
        where owned ? IsReleased(view, secret) : view.Owns(secret)
        select new Step.OwnSecret(secret.Metadata.Name, secret.Metadata.Uid, owned);
}
