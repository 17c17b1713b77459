using Operator.Api;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>
/// Plans a change of spec.clusterRef to a cluster that has taken over the tenant's data, through a promotion or a
/// restore. Nothing is copied or deleted, so the clusters do not have to trust each other as they do for a move.
/// </summary>
static class Takeover
{
    /// <summary>Returns the plan, or <c>null</c> if the change is a move.</summary>
    public static MovePlan? Decide(TenantView source, TenantView target)
    {
        if (target is not { IsAllowed: true, Cluster: { } next })
            return null;
        if (source.IsGone)
            return HasTenant(target) ? Follow(source, target) : null;
        if (source.Cluster is not { } former || !AreSites(former, next))
            return null;
        return target.IsObserved && (!former.IsPrimary || EpochOf(next) > EpochOf(former))
            ? Follow(source, target)
            : target.Failure ?? MovePolicy.Waiting($"waiting for StoreCluster {target.ClusterRef} to be promoted");
    }

    /// <summary>The user's name derives from the StoreTenant's UID, so it identifies a copy of this tenant.</summary>
    static bool HasTenant(TenantView view) =>
        view.Stored is { Phase: TenantPhase.Active } stored && stored.ManagedUsers.Contains(view.User);

    static bool AreSites(StoreCluster one, StoreCluster other) => Lists(one, other) || Lists(other, one);

    static bool Lists(StoreCluster cluster, StoreCluster other) =>
        other.Spec.Replication is { Sites: { } sites, Site: var name }
        && name != cluster.Spec.Replication?.Site
        && EndpointsOf(cluster.Spec.Replication?.Sites, name).Intersect(EndpointsOf(sites, name)).Any();

    static IReadOnlyList<string> EndpointsOf(IReadOnlyList<SiteSpec>? sites, string? name) =>
        sites?.FirstOrDefault(site => site.Name == name)?.Endpoints ?? [];

    static long EpochOf(StoreCluster cluster) => cluster.Status?.Replication?.Epoch ?? 0;

    static MovePlan Follow(TenantView source, TenantView target) =>
        MovePlan.Urgent(
            MovePlanner.Finish(
                target,
                "TakenOver",
                $"StoreCluster {target.ClusterRef} has taken over the tenant from {source.ClusterRef}"
            )
        );
}
