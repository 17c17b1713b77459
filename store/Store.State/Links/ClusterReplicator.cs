using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.EtcdFormat;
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
    public StoreError PrepareRevision(ChangeBatch batch, Revision revision)
    {
        var error =
            revision.Value > store.Revision
                ? Apply(batch, changes: [], isCopying: false, retainsHistory: true)
                : StoreError.InvalidBatch;
        if (error == StoreError.None)
            skipper.SkipTo(revision.Value - 1);
        return error;
    }

    /// <summary>Writes a change at the next sub revision of the current revision or slice.</summary>
    public void WriteKey(in ReplicatedChange change)
    {
        var fields = change.Fields;
        leases.Require(fields.Lease, fields.Key);
        writer.Replicate(fields, change.IsDelete);
    }

    /// <summary>
    /// Starts a history that no client has seen, after a failover. Clients may know revisions that were lost, so the
    /// revision is raised and compacted, as in a restore.
    /// </summary>
    /// <param name="sourceRevision">
    /// The source's revision at the last contact. It is far ahead if the source has skipped revisions itself.
    /// </param>
    public void FailOver(long sourceRevision, LogIndex index)
    {
        var replicated = store.Revision;
        var known = Math.Max(replicated, Math.Min(sourceRevision, Revision.MaxValue));
        skipper.SkipTo(Math.Min(known + RestoreOptions.Default.BumpRevision, Revision.MaxValue));
        store.RaisePoints(RevisionMap.Uniform(store.Revision));
        foreach (var tenant in auth.View.Tenants.All)
            if (!tenant.IsFenced && tenant.LastVisible(replicated) is var visible && visible != replicated)
                RollBack(tenant, visible, index);
        var tenants = auth.View.Tenants;
        for (var id = tenants.Catalog.LastId; id > 0; id--)
            if (
                tenants.Find(id) is null
                && IndexReader.Count(store.Reader.Root, tenants.KeysOf(id).Range, store.Revision) > 0
            )
                ResumeDeletion(id, index);
    }

    /// <summary>
    /// Gives an owner to the keys of a tenant whose removal was replicated, although the deletion of its keys was not.
    /// The leader's deletion job then deletes them. The owner gets a new name, because the tenant's name may have been
    /// reused. It has no users, so its lease mask only has to be valid.
    /// </summary>
    void ResumeDeletion(uint id, LogIndex index)
    {
        var name = $"deleted-{id}";
        while (auth.View.Tenants.Find(name) is not null || auth.View.Roles.ContainsKey(Tenant.RolePrefix + name))
            name += "_";
        auth.AddRole(Tenant.RolePrefix + name);
        var tenant = new Tenant(
            new()
            {
                Id = id,
                Name = name,
                LeaseMask = 1,
                CreatedRevision = store.Revision,
                Since = auth.View.Revision + 1,
                Operation = new()
                {
                    State = TenantState.Deleting,
                    Id = index.Value,
                    StartRevision = store.Revision,
                },
            }
        );
        auth.SaveTenant(tenant);
        usage.Measure(tenant, store.Reader.Root, leaseTable);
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
