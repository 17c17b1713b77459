using Google.Protobuf;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Writes;

namespace Store.State.Links;

/// <summary>
/// Applies a source's changes to a tenant that is moving to this cluster. Each batch becomes one revision. Keys keep
/// their create revisions and versions, which locks and elections depend on.
/// </summary>
sealed class TenantReplicator(
    MvccStore store,
    KeyValueWriter writer,
    LeaseTable leaseTable,
    LeaseReplicator leases,
    TenantDefinitions definitions,
    Quota quota,
    RevisionSkipper skipper
)
{
    /// <summary>
    /// Applies a batch, or returns an error without changing anything. A batch that exceeds the cluster's quota does
    /// not raise the NOSPACE alarm, which would stop the other tenants.
    /// </summary>
    public StoreError Apply(
        ChangeBatch batch,
        List<ReplicatedChange> changes,
        LinkState link,
        Tenant tenant,
        long limit
    )
    {
        var sourceRevision = Math.Max(batch.Revision, changes.Count > 0 ? changes[^1].Id.Main.Value : 0);
        if (skipper.CheckSource(sourceRevision) is not StoreError.None and var tooHigh)
            return tooHigh;
        var latest = Latest(changes, tenant.Keyspace);
        var leaseIds = batch.Leases.Select(lease => lease.Id).Concat(latest.Select(each => each.Change.Fields.Lease));
        if (!latest.TrueForAll(each => tenant.Keys.Contains(each.Key.Span)))
            return StoreError.PermissionDenied;
        if (leaseIds.Any(id => leaseTable.Find(new(tenant.Keyspace.Lease(id))) is { } own && own.Tenant != tenant.Id))
            return StoreError.LeaseExists;
        if (limit > 0 && latest.Sum(Growth) is > 0 and var growth && quota.LiveBytes + growth > limit)
            return StoreError.NoSpace;
        if (batch.Auth is { } definition)
            if (definitions.Update(tenant, definition, link.Link.CreatedTenant) is not StoreError.None and var error)
                return error;
        skipper.RaiseAbove(sourceRevision, tenant);
        foreach (var lease in batch.Leases)
            leases.Put(new(tenant.Keyspace.Lease(lease.Id)), lease.Ttl, tenant.Id);
        foreach (var (key, change) in latest)
            Write(key, change, tenant);
        if (batch.HasAllLeases)
            leases.Retain(tenant.Id, batch.Leases.Select(lease => tenant.Keyspace.Lease(lease.Id)));
        return StoreError.None;
    }

    /// <summary>Returns the last change of each key, with the key's stored form.</summary>
    static List<(ByteString Key, ReplicatedChange Change)> Latest(List<ReplicatedChange> changes, Keyspace keyspace) =>
        [
            .. Enumerable
                .Reverse(changes)
                .Select(change => (Key: keyspace.ToStored(ByteString.CopyFrom(change.Fields.Key)), change))
                .DistinctBy(each => each.Key, SeededHash.Comparer)
                .Reverse(),
        ];

    long Growth((ByteString Key, ReplicatedChange Change) each) =>
        (each.Change.IsDelete ? 0 : SpaceUsage.CostOf(each.Key.Length, each.Change.Fields.Value.Length))
        - (store.Find(each.Key.Span)?.Cost ?? 0);

    void Write(ByteString key, in ReplicatedChange change, Tenant tenant)
    {
        if (change.IsDelete && store.Find(key.Span) is null)
            return;
        var fields = change.Fields;
        fields.Key = key.Span;
        fields.Lease = tenant.Keyspace.Lease(fields.Lease);
        leases.Require(fields.Lease, fields.Key);
        writer.Replicate(fields, change.IsDelete);
    }
}
