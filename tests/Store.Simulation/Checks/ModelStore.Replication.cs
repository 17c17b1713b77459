using Store.Protocol.Mvccpb;
using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// The part of the model that takes over what replication is free to decide. <see cref="PairCheck"/> verifies those
/// decisions.
/// </summary>
sealed partial class ModelStore
{
    /// <summary>Returns the history that a failover starts, which has the changes up to the given revision.</summary>
    public ModelStore Fork(long replicated, StateMachine promoted)
    {
        var fork = new ModelStore { Revision = promoted.View.Revision };
        fork.events.AddRange(events.TakeWhile(change => change.Revision <= replicated));
        foreach (var (key, value) in At(replicated))
            fork.live.Add(key, value);
        foreach (var lease in promoted.Leases)
            fork.leases.Add(lease.Id.Value, lease.Tenant);
        fork.AdoptCompaction(promoted.View, fork.Tenants.Regions);
        return fork;
    }

    /// <summary>Takes over compaction points and history floors, which a copy or a move raises.</summary>
    public void AdoptCompaction(StateView view, List<ModelRegion> regions)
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
    public void Import(string name, StateView before, StateMachine state, LogIndex index)
    {
        var view = state.View;
        if (view.Auth.Tenants.Find(name) is not { } stored)
            return;
        var tenant = Tenants.Of(name) ?? Tenants.Add(name, rolePrefix: null, before.Revision.Value);
        (tenant.Operation, tenant.Quota) = (
            stored.IsFenced ? stored.Record.Operation : null,
            stored.Record.Limits.QuotaBytes
        );
        Revision = view.Revision;
        foreach (var change in view.Events.Read(before.Revision.Next, Revision)!.SelectMany(each => each.Events))
            Import(KeyValue.Parser.ParseFrom(change.KeyValue.Span), change.IsDelete, tenant);
        LeasesOf(tenant).ForEach(id => leases.Remove(id));
        foreach (var id in state.LeasesOf(tenant.Id))
            leases.Add(id.Value, tenant.Id);
        AdoptCompaction(view, Tenants.RegionsOf(tenant));
        RecordKeyspaces(index);
    }

    void Import(KeyValue changed, bool isDelete, ModelTenant tenant)
    {
        var key = changed.Key.ToStringUtf8();
        if (!changed.Key.Span.StartsWith(tenant.Prefix.Span))
            throw new SimulationFailureException($"a move changed the key {key} of another tenant");
        if (isDelete)
        {
            Remove(key);
            return;
        }
        events.Add(new(Revision.Value, false, changed, live.GetValueOrDefault(key)));
        live[key] = changed;
    }
}
