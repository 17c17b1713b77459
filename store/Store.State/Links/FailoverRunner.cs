using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Tenants;
using Store.State.Writes;

namespace Store.State.Links;

/// <summary>Makes a standby's keys and tenants consistent when it is promoted without its source.</summary>
sealed class FailoverRunner(
    MvccStore store,
    AuthTable auth,
    TenantRunner tenants,
    TenantOperationRunner operations,
    RevisionSkipper skipper
)
{
    /// <summary>
    /// Starts a history that no client has seen, after a failover. Clients may know revisions that were lost, so the
    /// revision is raised and compacted, as in a restore.
    /// </summary>
    public void FailOver(long revision, LogIndex index)
    {
        var replicated = store.Revision;
        skipper.SkipTo(Math.Min(revision, RevisionLimits.HighestAfter(replicated)));
        store.RaisePoints(RevisionMap.Uniform(store.Revision));
        foreach (var tenant in auth.View.Tenants.All)
            if (!tenant.IsFenced && tenant.LastVisible(replicated) is var visible && visible != replicated)
                RollBack(tenant, visible, index);
        // A tenant's removal may have been replicated without the deletion of its keys. The deletion job finishes it.
        for (var id = tenants.Tenants.Catalog.LastId; id > 0; id--)
            if (tenants.Tenants.Find(id) is null && tenants.HasKeys(tenants.Tenants.KeysOf(id)))
                operations.Fence(tenants.AddPlaceholder(id), new() { State = TenantState.Deleting }, index);
    }

    /// <summary>Fences the tenants that another cluster serves, although this cluster has lost their move.</summary>
    public void FenceMoved(IEnumerable<uint> ids, LogIndex index)
    {
        foreach (var id in ids)
            if (auth.View.Tenants.Find(id) is { IsFenced: false } tenant)
                operations.Fence(tenant, new() { State = TenantState.Moved }, index);
    }

    /// <summary>
    /// Fences a tenant whose restore or import had ended at the source, although only some of its changes were
    /// replicated. The leader's restore job then rolls it back.
    /// </summary>
    void RollBack(Tenant tenant, long visible, LogIndex index)
    {
        var operation = new TenantOperation
        {
            State = visible < store.Floors.HighestIn(tenant.Keys) ? TenantState.Importing : TenantState.Restoring,
            Id = index.Value,
            StartRevision = visible,
            To = new() { Revision = visible, Source = Protocol.History.Source.Store },
            Failure = "the cluster failed over before a restore or import had been replicated completely",
        };
        auth.SaveTenant(tenant.With(record => (record.Operation, record.Since) = (operation, auth.View.Revision + 1)));
    }
}
