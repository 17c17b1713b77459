using k8s;
using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Retains Secrets for as long as the cluster's data is retained. Clients keep copies of the CAs and the client
/// certificate, and the data contains the operator's user. Like PVCs, the Secrets have an owner reference only if
/// spec.storage.retentionPolicy.whenDeleted is Delete.
/// </summary>
/// <remarks>
/// These Secrets are identified by name rather than by cluster token, because a cluster that is recreated from a backup
/// has a new token but the same clients. A copy of an external certificate is not retained, because its source is.
/// </remarks>
public static class SecretRetention
{
    public static bool Covers(string cluster, string secret) =>
        secret == SecretNames.Applications(cluster)
        || secret == SecretNames.OperatorLogin(cluster)
        || TlsSides.All.Any(side => secret == SecretNames.CA(cluster, side));

    /// <summary>
    /// Returns whether the object is a retained Secret that the operator wrote and that has no owner.
    /// </summary>
    public static bool IsReleased(ClusterView view, IKubernetesObject<V1ObjectMeta> child) =>
        child is V1Secret { Metadata: { OwnerReferences: null or { Count: 0 } } metadata }
        && metadata.Annotations?.ContainsKey(Annotations.ClusterToken) == true
        && Covers(view, metadata);

    /// <summary>
    /// Returns the steps that add or remove the owner reference on each Secret that needs the change.
    /// </summary>
    internal static IEnumerable<Step> Changes(ClusterView view, bool owned) =>
        from secret in view.Secrets
        where secret.Metadata.DeletionTimestamp is null && Covers(view, secret.Metadata)
        where owned ? IsReleased(view, secret) : view.Owns(secret)
        select new Step.SetSecretOwner(secret.Metadata.Name, secret.Metadata.Uid, owned);

    static bool Covers(ClusterView view, V1ObjectMeta secret) =>
        Covers(view.Name, secret.Name) && secret.Annotations?.ContainsKey(Annotations.CopyOf) != true;
}
