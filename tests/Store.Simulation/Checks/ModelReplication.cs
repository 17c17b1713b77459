using Store.Protocol.Mvccpb;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Copies into the model what replication is free to decide. <see cref="PairCheck"/> verifies those decisions.
/// </summary>
sealed class ModelReplication(ModelStore store, ModelTenants tenants, ModelUsage usage)
{
    /// <summary>Takes over the revision, the leases and the compaction points of a promoted standby.</summary>
    public void AdoptPromoted(StateMachine promoted)
    {
        store.Revision = promoted.View.Revision.Value;
        foreach (var lease in promoted.Leases)
            store.Leases.Add(lease.Id.Value, lease.Tenant);
        AdoptCompaction(promoted.View, tenants.Regions);
        RequireOwners(promoted.View.Auth.Tenants.Catalog.LastId);
    }

    /// <summary>Keys without a tenant could never be deleted.</summary>
    /// <remarks>
    /// A lease may outlive its tenant and then expires, as it does on a primary after role tenants are disabled. It
    /// must only never belong to a future tenant.
    /// </remarks>
    void RequireOwners(uint lastTenantId)
    {
        var orphaned = tenants.Regions.Where(region =>
            !region.Prefix.IsEmpty && region.Prefix != TenantWorkload.RolePrefix && tenants.OwnerOf(region) is null
        );
        foreach (var prefix in orphaned.Select(region => region.Prefix))
            if (store.Live.Values.FirstOrDefault(each => each.Key.Span.StartsWith(prefix.Span)) is { } key)
                throw new SimulationFailureException($"after a failover, no tenant owns {key.Key.ToStringUtf8()}");
        foreach (var (id, owner) in store.Leases.Where(lease => lease.Value > lastTenantId))
            throw new SimulationFailureException($"after a failover, lease {id} belongs to the future tenant {owner}");
    }

    /// <summary>Takes over compaction points and history floors, which a copy or a move raises.</summary>
    public static void AdoptCompaction(StateView view, List<ModelRegion> regions)
    {
        foreach (var region in regions)
        {
            var point = view.CompactionPoints.At(region.Prefix.Span);
            if (point < region.Point)
                throw new SimulationFailureException($"a compaction point went back from {region.Point} to {point}");
            (region.Point, region.Floor) = (point, view.HistoryFloors.At(region.Prefix.Span));
        }
    }

    /// <summary>Takes over the changes that a replication command made to one tenant, and to nothing else.</summary>
    public bool TryImport(string name, StateView before, StateMachine state)
    {
        var view = state.View;
        if (view.Auth.Tenants.Find(name) is not { } stored)
            return false;
        var tenant = tenants.Of(name) ?? tenants.Add(name, rolePrefix: null, before.Revision.Value);
        (tenant.Operation, tenant.Quota) = (
            stored.IsFenced ? stored.Record.Operation : null,
            stored.Record.Limits.QuotaBytes
        );
        store.Revision = view.Revision.Value;
        foreach (var change in view.Events.Read(before.Revision.Next, view.Revision)!.SelectMany(each => each.Events))
            Import(KeyValue.Parser.ParseFrom(change.KeyValue.Span), change.IsDelete, tenant);
        usage.LeasesOf(tenant).ForEach(id => store.Leases.Remove(id));
        foreach (var id in state.LeasesOf(tenant.Id))
            store.Leases.Add(id.Value, tenant.Id);
        AdoptCompaction(view, tenants.RegionsOf(tenant));
        return true;
    }

    void Import(KeyValue changed, bool isDelete, ModelTenant tenant)
    {
        var key = changed.Key.ToStringUtf8();
        if (!changed.Key.Span.StartsWith(tenant.Prefix.Span))
            throw new SimulationFailureException($"a move changed the key {key} of another tenant");
        if (isDelete)
            store.Remove(key);
        else
            store.Import(changed);
    }
}
