using Store.Protocol.Etcdserverpb;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Quotas;

/// <summary>
/// Enforces the quota and the lease limit on the requests of a tenant's users. Unlike <see cref="Quota"/>, it raises no
/// alarm and ignores history. A write that does not grow the tenant is always allowed.
/// </summary>
/// <remarks>
/// Updates and lease grants may exceed the quota by a tenth. Kubernetes must add a deletion timestamp to an object
/// before it can delete it, so a full tenant could otherwise never free space.
/// </remarks>
sealed class TenantQuota(MvccStore store, AuthTable auth, UsageTable usage)
{
    public StoreError AdmitPuts(Tenant tenant, ReadOnlySpan<PutRequest> puts)
    {
        // Most tenants are far below their quota, so the keys are looked up only if the worst case does not fit.
        var worstCase = 0L;
        foreach (var put in puts)
            worstCase += RequestValidation.QuotaCost(put);
        if (Admit(tenant, worstCase, addsKeys: true) == StoreError.None)
            return StoreError.None;
        var growth = 0L;
        var addsKeys = false;
        foreach (var put in puts)
        {
            var old = store.Find(put.Key.Span);
            addsKeys |= old is null;
            if (!put.IgnoreValue)
                growth += SpaceUsage.CostOf(put.Key.Length, put.Value.Length) - (old?.Cost ?? 0);
        }
        return Admit(tenant, growth, addsKeys);
    }

    public StoreError AdmitLease(Tenant tenant) =>
        usage[tenant.Id].Leases >= auth.View.Tenants.LimitsOf(tenant).MaxLeases
            ? StoreError.TenantLeaseLimit
            : Admit(tenant, LeaseTable.Cost, addsKeys: false);

    /// <summary>Returns <c>NoSpace</c> if the tenant may not grow by the given number of bytes.</summary>
    public StoreError Admit(Tenant tenant, long growth, bool addsKeys)
    {
        var quota = auth.View.Tenants.LimitsOf(tenant).QuotaBytes;
        return growth <= 0 || usage[tenant.Id].Bytes + growth <= (addsKeys ? quota : quota + quota / 10)
            ? StoreError.None
            : StoreError.NoSpace;
    }
}
