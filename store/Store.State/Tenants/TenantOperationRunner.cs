using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Writes;

namespace Store.State.Tenants;

/// <summary>
/// Applies the steps of a restore, import or deletion. The first step fences the tenant, bounded batches change its
/// keys, and the last step lifts the fence. Every step names its operation, so any member can resume an operation and a
/// delayed step from an earlier operation has no effect.
/// </summary>
sealed class TenantOperationRunner(
    MvccStore store,
    KeyValueWriter writer,
    AuthTable auth,
    LeaseTable leases,
    UsageTable usage,
    TenantRunner tenants,
    RevisionSkipper skipper
)
{
    /// <summary>The maximum number of keys or leases that one batch purges.</summary>
    const int MaxPurged = 10_000;

    const int MaxCompletedOperations = 100;

    /// <summary>Starts an operation. It replaces a running restore or import, but not a deletion.</summary>
    public StoreError Begin(BeginTenantOperation begin, LogIndex index)
    {
        if (tenants.Tenants.Find(begin.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (begin.Token.Length > 0 && begin.Token == tenant.Record.Operation?.Token)
            return StoreError.None;
        if (tenant.State == TenantState.Deleting)
            return begin.State == TenantState.Deleting ? StoreError.None : StoreError.TenantBusy;
        if (Check(begin, tenant) is not StoreError.None and var error)
            return error;
        if (skipper.CheckSource(begin.SourceRevision) is not StoreError.None and var tooHigh)
            return tooHigh;
        Fence(tenant, begin, index);
        return StoreError.None;
    }

    /// <summary>Starts an operation without any check, and returns the fenced tenant.</summary>
    public Tenant Fence(Tenant tenant, BeginTenantOperation begin, LogIndex index)
    {
        if (begin.State == TenantState.Deleting && tenant.IsServedElsewhere)
            RememberMove(tenant);
        var operation = new TenantOperation
        {
            State = begin.State,
            Id = index.Value,
            Token = begin.Token,
            To = begin.To,
            MemberId = begin.MemberId,
            // If the tenant is already fenced, its last consistent state is the one before the first operation.
            StartRevision = tenant.IsFenced ? tenant.Record.Operation!.StartRevision : store.Revision,
        };
        var fenced = tenant.With(record => (record.Operation, record.Since) = (operation, auth.View.Revision + 1));
        auth.SaveTenant(fenced);
        usage.SetOperationChanges(tenant.Id, 0);
        return fenced;
    }

    /// <summary>Applies a batch in one revision. A put whose lease no longer exists deletes the key.</summary>
    public StoreError Write(TenantBatch batch)
    {
        if (Running(batch.Tenant, batch.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        var keys = batch.Puts.Select(put => put.Key).Concat(batch.Deletes).ToList();
        if (!keys.TrueForAll(key => tenant.Keys.Contains(key.Span)))
            return StoreError.PermissionDenied;
        if (keys.Distinct<ByteString>(SeededHash.Comparer).Count() < keys.Count)
            return StoreError.DuplicateKey;
        if (skipper.CheckSource(batch.AboveRevision) is not StoreError.None and var tooHigh)
            return tooHigh;
        skipper.RaiseAbove(batch.AboveRevision, tenant);
        if (batch.Purge > 0)
            Purge(tenant, (int)Math.Min(batch.Purge, MaxPurged));
        else
            Change(tenant, batch);
        usage.SetOperationChanges(tenant.Id, usage[tenant.Id].OperationChanges + store.Changes);
        return StoreError.None;
    }

    void Change(Tenant tenant, TenantBatch batch)
    {
        foreach (var grant in batch.Leases.Where(grant => grant is { ID: not 0, TTL: > 0 }))
            writer.Grant(grant, tenant.Id);
        foreach (var key in batch.Deletes)
            writer.DeleteRange(new() { Key = key });
        foreach (var put in batch.Puts)
            if (put.Lease != 0 && leases.Find(new(put.Lease))?.Tenant != tenant.Id)
                writer.DeleteRange(new() { Key = put.Key });
            else
                writer.Put(
                    new Protocol.Etcdserverpb.PutRequest
                    {
                        Key = put.Key,
                        Value = put.Value,
                        Lease = put.Lease,
                    }
                );
    }

    /// <summary>
    /// Abandons a restore. The operation gets a new ID, so that no delayed batch of the restore follows the rollback.
    /// </summary>
    public StoreError RollBack(EndTenantOperation abandon, LogIndex index)
    {
        if (Running(abandon.Tenant, abandon.Operation) is not { State: TenantState.Restoring } tenant)
            return StoreError.TenantOperationEnded;
        auth.SaveTenant(
            tenant.With(record => (record.Operation.Id, record.Operation.Failure) = (index.Value, abandon.Failure))
        );
        return StoreError.None;
    }

    /// <summary>
    /// Ends an operation. The tenant's compaction point is raised, so that no client can read the intermediate
    /// revisions and every watcher has to list again.
    /// </summary>
    public StoreError End(EndTenantOperation end)
    {
        if (Running(end.Tenant, end.Operation) is not { } tenant)
            return StoreError.TenantOperationEnded;
        if (tenant.State == TenantState.Deleting)
        {
            if (usage[tenant.Id] is not { Keys: 0, Leases: 0 })
                return StoreError.TenantNotEmpty;
            tenants.Remove(tenant, auth.View);
            return auth.DeleteRole(tenant.Role);
        }
        store.RaisePoints(tenants.Tenants.MapOf(tenant.Id, store.Revision));
        auth.SaveTenant(
            tenant.With(record =>
            {
                record.Operation.EndRevision = store.Revision;
                record.Operation.Failure = end.Failure;
                record.Operation.ChangedKeys = usage[tenant.Id].OperationChanges;
                record.Since = auth.View.Revision + 1;
                AddCompletedOperation(record);
            })
        );
        return StoreError.None;
    }

    static void AddCompletedOperation(TenantRecord record)
    {
        var start = record.Operation.StartRevision;
        var end = record.Operation.EndRevision;
        if (end > start + 1)
            record.CompletedOperations.Add(new CompletedOperation { StartRevision = start, EndRevision = end });
        if (record.CompletedOperations.Count <= MaxCompletedOperations)
            return;
        record.ForgottenUntil = record.CompletedOperations[0].EndRevision;
        record.CompletedOperations.RemoveAt(0);
    }

    StoreError Check(BeginTenantOperation begin, Tenant tenant) =>
        begin.State switch
        {
            // Another cluster may be serving the tenant, so it must not become active here again by accident.
            not TenantState.Deleting when tenant.State == TenantState.Moved => StoreError.TenantBusy,
            // The keys of an unfinished move were never visible, so every restore would delete them.
            TenantState.Restoring when tenant.State == TenantState.Receiving => StoreError.TenantBusy,
            TenantState.Deleting or TenantState.Importing => begin.WithData || usage[tenant.Id].Keys == 0
                ? StoreError.None
                : StoreError.TenantNotEmpty,
            TenantState.Restoring when begin.To is { } to => to.Revision > store.Revision ? StoreError.FutureRevision
            : to.Revision < tenant.FirstRestorable ? StoreError.Compacted
            : to.Source == Source.Store && to.Revision < store.Floors.HighestIn(tenant.Keys) ? StoreError.Compacted
            : StoreError.None,
            _ => StoreError.UnknownMethod,
        };

    Tenant? Running(uint id, ulong operation) =>
        tenants.Tenants.Find(id) is { IsFenced: true } tenant && tenant.Record.Operation.Id == operation
            ? tenant
            : null;

    /// <summary>Deletes the tenant's first keys or, once it has no keys left, its first leases.</summary>
    void Purge(Tenant tenant, int count)
    {
        var keys = store.Reader.Page(tenant.Keys.Range, store.Revision, count).ConvertAll(row => row.Entry.Key);
        foreach (var key in keys)
            writer.DeleteRange(new() { Key = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(key) });
        foreach (var id in leases.OwnedBy(tenant.Id).Take(count - keys.Count).ToList())
            writer.Revoke(id);
    }

    void RememberMove(Tenant deleted)
    {
        const int MaxMovedIds = 4096;
        var catalog = new TenantCatalog(auth.View.Tenants.Catalog) { MovedIds = { deleted.Id } };
        if (catalog.MovedIds.Count > MaxMovedIds)
            catalog.MovedIds.RemoveAt(0);
        auth.SaveCatalog(catalog);
    }
}
