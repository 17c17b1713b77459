using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;

namespace Store.State.Tenants;

/// <summary>
/// Tracks the tenants that another cluster may be serving. A site that is restored to a point before a move learns them
/// from its other sites, because it would otherwise serve them too.
/// </summary>
static class MovedTenants
{
    const int MaxDeleted = 4096;

    public static bool IsServedElsewhere(Tenant tenant) => tenant.State is TenantState.Moved or TenantState.Receiving;

    public static IEnumerable<uint> IdsIn(TenantDirectory tenants) =>
        tenants.All.Where(IsServedElsewhere).Select(tenant => tenant.Id).Concat(tenants.Catalog.MovedIds);

    public static TenantCatalog WithDeleted(TenantCatalog catalog, Tenant moved)
    {
        var changed = new TenantCatalog(catalog) { MovedIds = { moved.Id } };
        if (changed.MovedIds.Count > MaxDeleted)
            changed.MovedIds.RemoveAt(0);
        return changed;
    }
}
