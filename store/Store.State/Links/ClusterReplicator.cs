using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Writes;

namespace Store.State.Links;

/// <summary>Applies a source's changes to a standby, at the revisions that they have at the source.</summary>
sealed class ClusterReplicator(
    MvccStore store,
    KeyValueWriter writer,
    AuthTable auth,
    UsageTable usage,
    LeaseTable leaseTable,
    LeaseReplicator leases,
    CompactionRunner compactions,
    RevisionSkipper skipper
)
{
    /// <summary>
    /// Applies a batch, or returns <c>InvalidBatch</c> without changing anything. The quota does not apply, because the
    /// deletions and compactions that would free space follow in the same stream.
    /// </summary>
    /// <param name="retainsHistory">Whether compacted history is kept until it is trimmed.</param>
    public StoreError Apply(ChangeBatch batch, List<ReplicatedChange> changes, bool isCopying, bool retainsHistory)
    {
        var users = batch.Auth is null ? auth.View : AuthStates.TryRead(batch.Auth);
        var last = changes.Count > 0 ? changes[^1].Id.Main.Value : store.Revision;
        if (
            users is null
            // A source whose disks were reverted can respond in a session that began before.
            || (!isCopying && users.Version < auth.View.Version)
            || (changes.Count > 0 && changes[0].Id.Main.Value <= store.Revision)
            || (batch.Revision != 0 && batch.Revision < last)
        )
            return StoreError.InvalidBatch;
        if (batch.Auth is not null)
            ReplaceAuth(users);
        foreach (var lease in batch.Leases)
            leases.Put(new(lease.Id), lease.Ttl, lease.Tenant);
        foreach (var change in changes)
            Write(change, isCopying);
        store.EndCommand();
        Skip(batch.Revision, isCopying);
        if (batch.HasAllLeases)
            leases.Retain(0, batch.Leases.Select(lease => lease.Id));
        // Tenants may be ahead of the keys, so a row's share of the quota is not known. See DiscountHistory.
        if (auth.View.Tenants.IsInUse)
            store.DiscountHistory();
        var points = Clamp(batch.CompactionPoints);
        compactions.Raise(points, retainsHistory ? Clamp(batch.HistoryFloors) : points);
        return StoreError.None;
    }

    /// <summary>
    /// Applies the users and leases of a batch whose changes are left to slices, and makes their revision the next one.
    /// Returns <c>InvalidBatch</c> without changing anything if the batch does not fit.
    /// </summary>
    public StoreError PrepareRevision(ChangeBatch batch, Revision revision, bool isCopying)
    {
        var error =
            revision.Value > store.Revision
                ? Apply(batch, changes: [], isCopying, retainsHistory: true)
                : StoreError.InvalidBatch;
        if (error == StoreError.None)
            Skip(revision.Value - 1, isCopying);
        return error;
    }

    /// <summary>Writes a change at the next sub revision of the current revision or slice.</summary>
    public void WriteKey(in ReplicatedChange change)
    {
        var fields = change.Fields;
        leases.Require(fields.Lease, fields.Key);
        writer.Replicate(fields, change.IsDelete);
    }

    void Write(in ReplicatedChange change, bool isCopying)
    {
        if (change.Id.Main.Value > store.Revision + 1)
        {
            store.EndCommand();
            Skip(change.Id.Main.Value - 1, isCopying);
        }
        store.SkipToSub(change.Id.Sub);
        WriteKey(change);
    }

    /// <summary>The gaps of a copy are not recorded, because they are below its history floor.</summary>
    void Skip(long revision, bool isCopying)
    {
        if (isCopying)
            store.SkipTo(revision);
        else
            skipper.SkipTo(revision);
    }

    RevisionMap Clamp(IEnumerable<RevisionSegment> segments) =>
        RevisionMap.FromMessage(segments).Min(RevisionMap.Uniform(store.Revision));

    void ReplaceAuth(AuthView next)
    {
        var before = auth.View;
        auth.Replace(next);
        foreach (var removed in before.Tenants.All.Where(tenant => !IsIn(next.Tenants, tenant)))
        {
            auth.Removals.Add(removed, before, store.Revision);
            usage.Remove(removed.Id);
        }
        foreach (var added in next.Tenants.All.Where(tenant => !IsIn(before.Tenants, tenant)))
            usage.Measure(added, store.Reader.Root, leaseTable);

        static bool IsIn(TenantDirectory tenants, Tenant tenant) => tenants.Find(tenant.Id)?.Keys == tenant.Keys;
    }
}
