namespace Store.State.Keyspaces;

/// <summary>
/// A resource that tenants share, in bytes. Three quarters of it go to the tenants that use them first. Of the rest, a
/// tenant gets only an equal part of what the others have left, so no number of tenants can exhaust it.
/// </summary>
/// <remarks>
/// For example, four tenants share 1,000 bytes. The first takes 750. The second can take a fifth of the remaining 250,
/// and the third a fifth of the remaining 200. The fourth still gets 32 bytes.
/// </remarks>
/// <param name="Total">The capacity, or zero if it is unlimited.</param>
/// <param name="Used">The usage of all tenants and of the keys outside them.</param>
public readonly record struct SharedCapacity(long Total, long Used)
{
    /// <summary>Returns the usage that a tenant may reach if the usage of the others does not change.</summary>
    public long AllowanceOf(long own, int tenants) =>
        Total <= 0 ? EffectiveLimits.None : Math.Max(LeftTo(own) - Total / 4, LeftTo(own) / (tenants + 1));

    /// <summary>
    /// Returns a tenant's allowance of the cluster's quota. It is the tenant's own quota, unless the quotas are
    /// overcommitted and the cluster is filling up.
    /// </summary>
    public long DataAllowanceOf(Tenant tenant, KeyspaceUsage usage, TenantDirectory tenants)
    {
        var quota = tenants.LimitsOf(tenant).QuotaBytes;
        var share = AllowanceOf(usage.Bytes, tenants.All.Length);
        return share < quota && tenants.CommittedBytes > Total ? share : quota;
    }

    /// <summary>
    /// Returns a tenant's allowance of memory. No quota limits it, so a tenant gets at most as much as it leaves free.
    /// </summary>
    public long MemoryAllowanceOf(KeyspaceUsage usage, TenantDirectory tenants) =>
        Total <= 0
            ? EffectiveLimits.None
            : Math.Min(LeftTo(usage.ResidentBytes) / 2, AllowanceOf(usage.ResidentBytes, tenants.All.Length));

    /// <summary>Returns the capacity at which <see cref="MemoryAllowanceOf"/> reaches a tenant's usage.</summary>
    public static long MemoryNeededFor(long own, long others, TenantDirectory tenants) =>
        Math.Max(others + 2 * own, Math.Min((others + own) / 3 * 4, others + own * (tenants.All.Length + 1)));

    long LeftTo(long own) => Math.Max(0, Total - Used + own);
}
