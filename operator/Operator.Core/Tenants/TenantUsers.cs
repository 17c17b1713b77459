using k8s.Models;
using Operator.Api;

namespace Operator.Core.Tenants;

/// <summary>Decides which of the users that StoreTenants have created may still authenticate.</summary>
/// <remarks>
/// Each site can have its own StoreTenant for a replicated tenant, and its clients must keep working when another site
/// is promoted. A site therefore lists the users that it has created on the Secret of the tenant's CA, and keeps the
/// others. The tenant has a copy of the list, in case the Secret is lost. Recreating a StoreTenant revokes all
/// users, because it is the remedy for leaked credentials.
/// </remarks>
public static class TenantUsers
{
    internal const string Annotation = "storecluster.io/tenant-users";

    /// <summary>The number of listed users. Earlier ones are listed because a restore can bring them back.</summary>
    const int MaxListed = 20;

    /// <summary>Returns whether a StoreTenant of another site may have created users in the cluster.</summary>
    public static bool MayBeReplicated(StoreCluster cluster) =>
        cluster.Spec.Replication?.Sites is not null || cluster.Status?.Replication?.Epoch > 0;

    /// <summary>Returns the users to revoke.</summary>
    /// <param name="current">The user of the StoreTenant.</param>
    /// <param name="ca">The Secret of the tenant's CA at this site, if it exists.</param>
    public static IEnumerable<string> Obsolete(TenantRecord stored, string current, StoreCluster cluster, V1Secret? ca)
    {
        var others = stored.ManagedUsers.Except([current]);
        var listed = Listed(stored, cluster, ca);
        var isRecreated = listed is [.., var last] && last != current;
        return MayBeReplicated(cluster) && !isRecreated ? others.Intersect(listed) : others;
    }

    /// <summary>Returns the value of <see cref="Annotation"/>, which ends with the current user.</summary>
    internal static string List(TenantView view)
    {
        var listed = Listed(view.Stored!, view.Cluster!, view.CASecret);
        return string.Join(',', listed.Except([view.User]).Append(view.User).TakeLast(MaxListed));
    }

    /// <summary>Returns the users that StoreTenants of the cluster's site have created, oldest first.</summary>
    /// <param name="stored">The tenant, including its TLS endpoint.</param>
    public static string[] Listed(TenantRecord stored, StoreCluster cluster, V1Secret? ca) =>
        (ca?.GetAnnotation(Annotation) ?? TenantIssuer.ReadUsers(stored, cluster))?.Split(',') ?? [];
}
