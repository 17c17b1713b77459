using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>Applies the commands that manage tenants to the model.</summary>
sealed class ModelTenantCommands(ModelStore store, ModelTenants tenants, ModelUsage usage)
{
    public StoreError Apply(TenantCommand command, LogIndex index) =>
        command switch
        {
            { Create: { } create } => Create(create),
            { Update: { } update } => Update(update),
            { Configure: { } settings } => Configure(settings),
            { Begin: { } begin } => Begin(begin, index),
            { Batch: { } batch } => Write(batch),
            _ => End(command.End),
        };

    StoreError Create(TenantCreateRequest create)
    {
        if (tenants.Of(create.Name) is not null)
            return StoreError.TenantExists;
        tenants.Add(create.Name, rolePrefix: null, store.Revision).Quota = create.Limits.QuotaBytes;
        return StoreError.None;
    }

    StoreError Update(TenantUpdateRequest update)
    {
        if (tenants.Of(update.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.Operation?.State == TenantState.Deleting)
            return StoreError.TenantBusy;
        tenant.Quota = update.Limits.QuotaBytes;
        return StoreError.None;
    }

    StoreError Configure(TenantSettings settings)
    {
        switch (tenants.Of(TenantWorkload.RoleUser), settings.RoleTenants)
        {
            case (null, true):
                var adopted = tenants.Add(TenantWorkload.RoleUser, TenantWorkload.RolePrefix, store.Revision);
                tenants.Compact(adopted, store.Revision);
                break;
            case ({ Operation: not null }, false):
                return StoreError.TenantBusy;
            case ({ } tenant, false):
                tenants.Remove(tenant, store.Revision);
                break;
        }
        return StoreError.None;
    }

    StoreError Begin(BeginTenantOperation begin, LogIndex index)
    {
        if (tenants.Of(begin.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.Operation?.State == TenantState.Deleting)
            return begin.State == TenantState.Deleting ? StoreError.None : StoreError.TenantBusy;
        if (begin.State == TenantState.Restoring && begin.To.Revision > store.Revision)
            return StoreError.FutureRevision;
        var oldest = Math.Max(tenant.CreatedRevision, tenants.RegionsOf(tenant)[0].Floor);
        if (begin.State == TenantState.Restoring && begin.To.Revision < oldest)
            return StoreError.Compacted;
        tenant.Operation = new()
        {
            Id = index.Value,
            State = begin.State,
            To = begin.To,
        };
        return StoreError.None;
    }

    ModelTenant? Running(uint id, ulong operation) =>
        tenants.All.Find(tenant => tenant.Id == id && tenant.Operation?.Id == operation);

    StoreError Write(TenantBatch batch)
    {
        if (Running(batch.Tenant, batch.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        var purged = usage.KeysOf(tenant).Take((int)batch.Purge).Select(each => each.Key).ToList();
        var deleted = purged
            .Concat(batch.Deletes)
            .Select(key => key.ToStringUtf8())
            .Where(store.Live.ContainsKey)
            .ToList();
        if (deleted.Count + batch.Puts.Count > 0)
            tenants.RecordBatch(tenant, ++store.Revision);
        deleted.ForEach(key => store.Remove(key));
        foreach (var id in usage.LeasesOf(tenant).Take((int)batch.Purge - purged.Count))
            store.Leases.Remove(id);
        foreach (var grant in batch.Leases)
            store.Leases.Add(grant.ID, tenant.Id);
        foreach (var put in batch.Puts)
            store.Set(put);
        tenants.Report = tenants.Report with { Batches = tenants.Report.Batches + 1 };
        return StoreError.None;
    }

    StoreError End(EndTenantOperation end)
    {
        if (Running(end.Tenant, end.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        if (tenant.Operation!.State != TenantState.Deleting)
            tenants.Compact(tenant, store.Revision);
        else if (usage.Recount(tenant).Bytes > 0)
            return StoreError.TenantNotEmpty;
        else
            tenants.Remove(tenant, store.Revision);
        tenant.Operation = null;
        tenants.RecordEnd(tenant);
        return StoreError.None;
    }
}
