using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Quotas;

/// <summary>What a write adds to its tenant's <see cref="KeyspaceUsage"/>.</summary>
readonly record struct TenantGrowth(long Bytes, long ResidentBytes, bool AddsKeys);

/// <summary>
/// Limits what a tenant stores: its data, the memory of its keys, the length of a key, and its leases. Unlike
/// <see cref="Quota"/>, it raises no alarm and ignores history. A write that does not grow the tenant is always
/// allowed.
/// </summary>
sealed class TenantQuota(MvccStore store, LeaseTable leases, AuthTable auth, UsageTable usage, Quota cluster)
{
    const long MinOverdraftBytes = 64 << 10;

    /// <summary>The nominal memory of all current keys and leases, which is the same on every member.</summary>
    long LiveResidentBytes => ResidentCost.Total(store.Memory.NominalLiveBytes, leases.Count, authBytes: 0);

    TenantDirectory Tenants => auth.View.Tenants;

    public StoreError AdmitPuts(Command command, Tenant tenant, ReadOnlySpan<PutRequest> puts)
    {
        if (AddsLongKey(tenant, puts))
            return StoreError.TenantKeyTooLong;
        // Most tenants are far below their limits, so the keys are looked up only if the worst case does not fit.
        return Admit(command, tenant, GrowthOf(puts, assumesNewKeys: true)) == StoreError.None
            ? StoreError.None
            : Admit(command, tenant, GrowthOf(puts, assumesNewKeys: false));
    }

    public StoreError AdmitLease(Command command, Tenant tenant) =>
        usage[tenant.Id].Leases >= Tenants.LimitsOf(tenant).MaxLeases
            ? StoreError.TenantLeaseLimit
            : Admit(command, tenant, new TenantGrowth(LeaseTable.Cost, ResidentCost.Lease, AddsKeys: false));

    /// <summary>
    /// Checks the keys of an import, which come from the tenant although root sends them. The size of the data was
    /// checked before the import began. Any other tenant command is allowed.
    /// </summary>
    public StoreError AdmitImport(Command command)
    {
        if (
            command.Tenant.Batch is not { } batch
            || Tenants.Find(batch.Tenant) is not { State: TenantState.Importing } tenant
        )
            return StoreError.None;
        ReadOnlySpan<PutRequest> puts = [.. batch.Puts];
        return AddsLongKey(tenant, puts)
            ? StoreError.TenantKeyTooLong
            : AdmitMemory(command, tenant, GrowthOf(puts, assumesNewKeys: false).ResidentBytes);
    }

    /// <summary>Can return <c>NoSpace</c> or <c>TenantMemoryLimit</c>.</summary>
    public StoreError Admit(Command command, Tenant tenant, TenantGrowth growth)
    {
        var used = usage[tenant.Id];
        var limit = new SharedCapacity(command.QuotaBytes, cluster.LiveBytes).DataAllowanceOf(tenant, used, Tenants);
        var fits =
            growth.Bytes <= 0
            || used.Bytes + growth.Bytes <= limit
            || (!growth.AddsKeys && FitsOverdraft(tenant, limit, growth.Bytes));
        return fits ? AdmitMemory(command, tenant, growth.ResidentBytes) : StoreError.NoSpace;
    }

    StoreError AdmitMemory(Command command, Tenant tenant, long growth)
    {
        var used = usage[tenant.Id];
        var limit = new SharedCapacity(command.MemoryBytes, LiveResidentBytes).MemoryAllowanceOf(used, Tenants);
        return growth <= 0 || used.ResidentBytes + growth <= limit ? StoreError.None : StoreError.TenantMemoryLimit;
    }

    /// <summary>
    /// Decides on an update or lease beyond the limit. Kubernetes must add a deletion timestamp to an object before it
    /// can delete it, so a full tenant could otherwise never free space.
    /// </summary>
    /// <remarks>
    /// The overdraft starts at the limit, or at the usage if the limit was lowered far below it. One write can take
    /// only an eighth of what is left, so large updates never use up the room for small ones. Deletions repay it.
    /// </remarks>
    bool FitsOverdraft(Tenant tenant, long limit, long growth)
    {
        var used = usage[tenant.Id];
        var start = Math.Max(limit, Math.Min(used.OverdraftStart, used.Bytes));
        // The tenant's own writes never reach the end, so they cannot move the start forward.
        if (used.Bytes >= EndOfOverdraft(start))
            start = used.Bytes;
        usage.SetOverdraftStart(tenant.Id, start);
        return growth <= (EndOfOverdraft(start) - used.Bytes) / 8;
    }

    static long EndOfOverdraft(long start) => start + Math.Max(start / 16, MinOverdraftBytes);

    bool AddsLongKey(Tenant tenant, ReadOnlySpan<PutRequest> puts)
    {
        var maxStoredBytes = Tenant.MaxKeyBytes + (tenant.IsRoleTenant ? 0 : Keyspace.PrefixBytes);
        foreach (var put in puts)
            if (put.Key.Length > maxStoredBytes && store.Find(put.Key.Span) is null)
                return true;
        return false;
    }

    TenantGrowth GrowthOf(ReadOnlySpan<PutRequest> puts, bool assumesNewKeys)
    {
        var bytes = 0L;
        var residentBytes = 0L;
        var addsKeys = false;
        foreach (var put in puts)
        {
            var old = assumesNewKeys ? null : store.Find(put.Key.Span);
            addsKeys |= old is null;
            if (!put.IgnoreValue)
                bytes += SpaceUsage.CostOf(put.Key.Length, put.Value.Length) - (old?.Cost ?? 0);
            if (put.IgnoreLease)
                continue;
            residentBytes += ResidentCost.ForLiveKey(put.Key.Length, put.Lease);
            residentBytes -= old is { } entry ? ResidentCost.ForLiveKey(entry.KeyBytes, entry.Change.Lease) : 0;
        }
        return new TenantGrowth(bytes, residentBytes, addsKeys);
    }
}
