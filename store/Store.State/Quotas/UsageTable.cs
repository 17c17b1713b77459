using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Quotas;

/// <summary>
/// Tracks the usage of each keyspace as changes are applied. Usage is attributed by key, regardless of who writes. A
/// keyspace's row is written once per batch and is left out of the state hash, because batches differ between members.
/// </summary>
sealed class UsageTable(AppliedBatch batch, AuthTable auth)
{
    readonly Dictionary<uint, KeyspaceUsage> changed = [];

    /// <summary>The usage by tenant ID as of the last <see cref="Save"/>.</summary>
    public ImmutableDictionary<uint, KeyspaceUsage> Saved { get; private set; } =
        ImmutableDictionary<uint, KeyspaceUsage>.Empty;

    public KeyspaceUsage this[uint id] =>
        changed.TryGetValue(id, out var usage) ? usage : Saved.GetValueOrDefault(id, KeyspaceUsage.Empty);

    /// <summary>Loads the usage. It is measured for tenants that were restored from an etcd-format snapshot.</summary>
    public void Restore(IKeyValueEngine engine, IndexRoot index, LeaseTable leases)
    {
        Saved = engine
            .Scan(Table.Meta, MetaKeys.Usages, MetaKeys.EndOf(MetaKeys.Usages))
            .ToImmutableDictionary(row => (uint)MetaKeys.ReadNumber(row.Key), row => KeyspaceUsage.Decode(row.Value));
        foreach (var tenant in auth.View.Tenants.All.Where(tenant => !Saved.ContainsKey(tenant.Id)))
            Measure(tenant, index, leases);
        Saved = Saved.SetItems(changed);
    }

    /// <summary>Counts the keys and leases that a tenant already has.</summary>
    public void Measure(Tenant tenant, IndexRoot index, LeaseTable leases)
    {
        var keys = new LiveKeys { Usage = KeyspaceUsage.Empty with { Leases = leases.OwnedBy(tenant.Id).Count } };
        IndexReader.Walk(index, tenant.Keys.Range, long.MaxValue, descending: false, ref keys);
        changed[tenant.Id] = keys.Usage;
    }

    /// <summary>
    /// Records a change of a key, and returns whether the key belongs to a tenant. A tenant's superseded values stop
    /// counting toward the cluster's quota immediately, so that one tenant's history cannot raise the NOSPACE alarm for
    /// all. History retention bounds them instead.
    /// </summary>
    /// <param name="previous">The live entry that the change replaces.</param>
    public bool Record(ReadOnlySpan<byte> key, in KeyEntry? previous, in KeyChange change)
    {
        var tenant = auth.View.Tenants.OwnerOf(key);
        if (tenant is null && previous is null)
            return false;
        ref var usage = ref Edit(tenant?.Id ?? 0);
        if (previous is { } old)
            usage = usage with { History = usage.History.Add(change.Id.Main.Value, old.Cost) };
        if (tenant is null)
            return false;
        if (previous is { } replaced)
            usage = usage.Count(-1, key.Length, replaced.Change);
        if (!change.Tombstone)
            usage = usage.Count(+1, key.Length, change);
        return true;
    }

    public void SetOperationChanges(uint tenant, long changes) =>
        Edit(tenant) = this[tenant] with { OperationChanges = changes };

    public void SetOverdraftStart(uint tenant, long bytes) =>
        Edit(tenant) = this[tenant] with { OverdraftStart = bytes };

    public void CountLeases(uint tenant, int leases)
    {
        if (auth.View.Tenants.Find(tenant) is not null)
            changed[tenant] = this[tenant] with { Leases = this[tenant].Leases + leases };
    }

    /// <summary>Removes the history below the floors from the ledgers.</summary>
    public void Trim(RevisionMap floors)
    {
        Trim(0, floors.At([]));
        var tenants = auth.View.Tenants;
        foreach (var id in Saved.Keys.Union(changed.Keys).Where(id => id != 0).ToList())
        {
            Trim(id, floors.At(tenants.KeysOf(id).From.Span));
            if (tenants.Find(id) is null && this[id].History.Bytes == 0)
                Remove(id);
        }
    }

    public void Remove(uint tenant)
    {
        changed.Remove(tenant);
        Saved = Saved.Remove(tenant);
        batch.Writes.Delete(Table.Meta, MetaKeys.Usage(tenant));
    }

    public void Save()
    {
        foreach (var (id, usage) in changed)
        {
            batch.Writes.Put(Table.Meta, MetaKeys.Usage(id), usage.Encode());
            Saved = Saved.SetItem(id, usage);
        }
        changed.Clear();
    }

    void Trim(uint id, long floor)
    {
        if (this[id] is var usage && usage.History.BytesUpTo(floor) > 0)
            changed[id] = usage with { History = usage.History.Trim(floor) };
    }

    ref KeyspaceUsage Edit(uint id)
    {
        ref var usage = ref CollectionsMarshal.GetValueRefOrAddDefault(changed, id, out var exists);
        if (!exists)
            usage = Saved.GetValueOrDefault(id, KeyspaceUsage.Empty);
        return ref usage;
    }

    struct LiveKeys : IEntryVisitor
    {
        public KeyspaceUsage Usage;

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.Tombstone)
                Usage = Usage.Count(+1, entry.KeyBytes, entry.Change);
            return true;
        }
    }
}
