using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// A site that has been restored or reverted to a point before a tenant's move would serve the tenant next to its new
/// cluster. It learns of the move from its other sites.
/// </summary>
static class MovedTenants
{
    /// <summary>
    /// Returns the tenants that another cluster may be serving. A former primary reports only the moves that have
    /// ended, which revokes their keys. A failover may have interrupted the others, and their tenants must keep
    /// running.
    /// </summary>
    public static IEnumerable<uint> IdsIn(StateView view)
    {
        var tenants = view.Auth.Tenants;
        var wasPrimary = view.Replication.Cluster?.Link.Stage != LinkStage.Following;
        return tenants
            .All.Where(tenant =>
                wasPrimary ? tenant is { State: TenantState.Moved, Record.MoveKeys: [] } : tenant.IsServedElsewhere
            )
            .Select(tenant => tenant.Id)
            .Concat(tenants.Catalog.MovedIds);
    }

    /// <summary>
    /// Returns the active tenants that have moved in a part of a site's history that the cluster lacks. It omits those
    /// that have had an operation here since the histories parted, so that an administrator can lift the fence.
    /// </summary>
    public static List<uint> LostBy(StateView view, SourceInfo site)
    {
        var shared = Lineage.Shared(view, site).AuthVersion;
        if (!Lineage.AreRelated(view.Replication.Epochs, site.Epochs) || site.AuthVersion <= shared)
            return [];
        return
        [
            .. site.MovedTenants.Where(id =>
                view.Auth.Tenants.Find(id) is { IsFenced: false } tenant
                && AuthView.VersionOf(tenant.Record.Since, isEnabled: true) <= shared
            ),
        ];
    }
}
