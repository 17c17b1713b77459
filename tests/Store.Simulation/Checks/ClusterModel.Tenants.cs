using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>The compaction points, history floors and tenant usage after one log entry.</summary>
sealed record ModelKeyspaces(List<ModelRegion> Regions, List<(uint Id, long Keys, long Leases, long Bytes)> Usage);

/// <summary>The part of the model that covers the commands of <see cref="TenantWorkload"/> and its users.</summary>
sealed partial class ClusterModel
{
    /// <summary>The quota cost of a lease, and of a key in addition to its bytes.</summary>
    const long RowCost = 256;

    readonly Dictionary<LogIndex, ModelKeyspaces> keyspacesAt = [];

    /// <summary>
    /// Returns <c>null</c> if the entry is not a command, or the cluster had no tenants at that time.
    /// </summary>
    public ModelKeyspaces? KeyspacesAt(LogIndex index) => keyspacesAt.GetValueOrDefault(index);

    void RecordKeyspaces(LogIndex index)
    {
        if (Tenants.Regions.Count > 1)
            keyspacesAt[index] = new(
                Tenants.Regions.ConvertAll(region => region with { }),
                Tenants.All.ConvertAll(Recount)
            );
    }

    (uint Id, long Keys, long Leases, long Bytes) Recount(ModelTenant tenant)
    {
        var (keys, owned) = (KeysOf(tenant), LeasesOf(tenant).Count);
        return (tenant.Id, keys.Count, owned, keys.Sum(key => Cost(key.Key, key.Value)) + owned * RowCost);
    }

    static long Cost(ByteString key, ByteString value) => RowCost + key.Length + value.Length;

    List<KeyValue> KeysOf(ModelTenant tenant) =>
        [.. store.Live.Values.Where(each => each.Key.Span.StartsWith(tenant.Prefix.Span))];

    /// <summary>Returns the leases of a tenant, or those that no tenant owns.</summary>
    public List<long> LeasesOf(ModelTenant? tenant) =>
        [.. store.Leases.Keys.Where(id => store.Leases[id] == (tenant?.Id ?? 0))];

    /// <summary>Returns the bytes that a revision frees for a tenant. They still count until their slice.</summary>
    long FreedBy(Revision? revision, ModelTenant tenant) =>
        revision is not { } sliced
            ? 0
            : store
                .Events.Where(change => change.Revision == sliced.Value && change.IsDelete)
                .Where(change => change.KeyValue.Key.Span.StartsWith(tenant.Prefix.Span))
                .Sum(change => Cost(change.Previous!.Key, change.Previous.Value));

    /// <summary>Checks the fence, the permissions and the quota for a command of a user other than root.</summary>
    StoreError Admit(Command command, Revision? lacksSpaceAt)
    {
        var owner = Tenants.All.Find(each => each.Id == store.Leases.GetValueOrDefault(command.LeaseRevoke?.ID ?? 0));
        if (owner?.Operation?.State is TenantState.Receiving or TenantState.Moved)
            return StoreError.TenantUnavailable;
        if (command.Username is "" or AuthView.Root)
            return StoreError.None;
        var tenant = Tenants.Of(command.Username);
        return tenant?.Operation is not null ? StoreError.TenantUnavailable
            : !IsPermitted(command, tenant) ? StoreError.PermissionDenied
            : tenant is null || FitsQuota(command, tenant, FreedBy(lacksSpaceAt, tenant)) ? StoreError.None
            : RejectForQuota();
    }

    bool IsPermitted(Command command, ModelTenant? tenant)
    {
        var key = command.Put?.Key ?? command.DeleteRange?.Key ?? command.Txn?.Compare[0].Key;
        var lease = command.Put?.Lease ?? command.LeaseRevoke?.ID ?? 0;
        if (store.Leases.TryGetValue(lease, out var owner) && owner != (tenant?.Id ?? 0))
            return false;
        if (tenant is not null)
            return key is null || key.Span.StartsWith(tenant.Prefix.Span);
        return command.Username switch
        {
            TenantWorkload.RoleUser => command.Compaction is null,
            // The range of a deletion always includes the role's prefix.
            TenantWorkload.SharedUser => command.DeleteRange is not { RangeEnd.IsEmpty: false }
                || Tenants.Of(TenantWorkload.RoleUser) is null,
            _ => false,
        };
    }

    bool FitsQuota(Command command, ModelTenant tenant, long unreleased)
    {
        var (used, margin) = (Recount(tenant).Bytes + unreleased, tenant.Quota + tenant.Quota / 10);
        if (command.LeaseGrant is not null)
            return used + RowCost <= margin;
        if ((command.Put ?? SelectedPut(command.Txn)) is not { } put)
            return true;
        var old = store.Live.GetValueOrDefault(put.Key.ToStringUtf8());
        var growth = Cost(put.Key, put.Value) - (old is null ? 0 : Cost(old.Key, old.Value));
        return growth <= 0 || used + growth <= (old is null ? tenant.Quota : margin);
    }

    PutRequest? SelectedPut(TxnRequest? txn) =>
        txn?.Compare is [var compare]
        && (store.Live.GetValueOrDefault(compare.Key.ToStringUtf8())?.ModRevision ?? 0) == compare.ModRevision
            ? txn.Success.Select(operation => operation.RequestPut).SingleOrDefault(put => put is not null)
            : null;

    StoreError RejectForQuota()
    {
        Tenants.Report = Tenants.Report with { QuotaRejections = Tenants.Report.QuotaRejections + 1 };
        return StoreError.NoSpace;
    }

    ModelResult Trim(TrimHistory trim)
    {
        var tenant = Tenants.All.Find(each => each.Id == trim.Keyspace);
        var regions = trim.HasKeyspace ? Tenants.RegionsOf(tenant) : Tenants.Regions;
        var isDeleted = trim.Keyspace != 0 && tenant is null;
        if (isDeleted)
            regions = regions.FindAll(region => region.Prefix == Keyspace.PrefixOf(trim.Keyspace));
        Tenants.Raise(regions, Math.Min(trim.Revision, Revision.Value), trim.Compact && !isDeleted, floor: true);
        return new(StoreError.None, Revision.Value, null);
    }

    ModelResult Manage(TenantCommand command, LogIndex index)
    {
        var error = command switch
        {
            { Create: { } create } => Create(create),
            { Update: { } update } => Update(update),
            { Configure: { } settings } => Configure(settings),
            { Begin: { } begin } => Begin(begin, index),
            { Batch: { } batch } => Write(batch),
            _ => End(command.End),
        };
        return error == StoreError.None ? Ok(header => new TenantResponse { Header = header }) : Failed(error);
    }

    StoreError Create(TenantCreateRequest create)
    {
        if (Tenants.Of(create.Name) is not null)
            return StoreError.TenantExists;
        Tenants.Add(create.Name, rolePrefix: null, Revision.Value).Quota = create.Limits.QuotaBytes;
        return StoreError.None;
    }

    StoreError Update(TenantUpdateRequest update)
    {
        if (Tenants.Of(update.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.Operation?.State == TenantState.Deleting)
            return StoreError.TenantBusy;
        tenant.Quota = update.Limits.QuotaBytes;
        return StoreError.None;
    }

    StoreError Configure(TenantSettings settings)
    {
        switch (Tenants.Of(TenantWorkload.RoleUser), settings.RoleTenants)
        {
            case (null, true):
                var adopted = Tenants.Add(TenantWorkload.RoleUser, TenantWorkload.RolePrefix, Revision.Value);
                Tenants.Compact(adopted, Revision.Value);
                break;
            case ({ Operation: not null }, false):
                return StoreError.TenantBusy;
            case ({ } tenant, false):
                Tenants.Remove(tenant, Revision.Value);
                break;
        }
        return StoreError.None;
    }

    StoreError Begin(BeginTenantOperation begin, LogIndex index)
    {
        if (Tenants.Of(begin.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.Operation?.State == TenantState.Deleting)
            return begin.State == TenantState.Deleting ? StoreError.None : StoreError.TenantBusy;
        if (begin.State == TenantState.Restoring && begin.To.Revision > Revision.Value)
            return StoreError.FutureRevision;
        var oldest = Math.Max(tenant.CreatedRevision, Tenants.RegionsOf(tenant)[0].Floor);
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
        Tenants.All.Find(tenant => tenant.Id == id && tenant.Operation?.Id == operation);

    StoreError Write(TenantBatch batch)
    {
        if (Running(batch.Tenant, batch.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        var purged = KeysOf(tenant).Take((int)batch.Purge).Select(each => each.Key).ToList();
        var deleted = purged
            .Concat(batch.Deletes)
            .Select(key => key.ToStringUtf8())
            .Where(store.Live.ContainsKey)
            .ToList();
        if (deleted.Count + batch.Puts.Count > 0)
            Tenants.RecordBatch(tenant, ++store.Revision);
        deleted.ForEach(key => store.Remove(key));
        foreach (var id in LeasesOf(tenant).Take((int)batch.Purge - purged.Count))
            store.Leases.Remove(id);
        foreach (var grant in batch.Leases)
            store.Leases.Add(grant.ID, tenant.Id);
        foreach (var put in batch.Puts)
            store.Set(put);
        Tenants.Report = Tenants.Report with { Batches = Tenants.Report.Batches + 1 };
        return StoreError.None;
    }

    StoreError End(EndTenantOperation end)
    {
        if (Running(end.Tenant, end.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        if (tenant.Operation!.State != TenantState.Deleting)
            Tenants.Compact(tenant, Revision.Value);
        else if (Recount(tenant).Bytes > 0)
            return StoreError.TenantNotEmpty;
        else
            Tenants.Remove(tenant, Revision.Value);
        tenant.Operation = null;
        Tenants.RecordEnd(tenant);
        return StoreError.None;
    }
}
