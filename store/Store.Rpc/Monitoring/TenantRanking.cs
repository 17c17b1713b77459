namespace Store.Rpc.Monitoring;

/// <summary>A tenant that could get its own series.</summary>
/// <param name="Pressure">
/// The highest fraction of any limit that the tenant uses. It is at least 1 if the tenant is fenced or throttled.
/// </param>
/// <param name="Traffic">A measure of the tenant's recent requests.</param>
/// <param name="IsExported">Whether the tenant already has its own series.</param>
readonly record struct RankedTenant(uint Id, double Pressure, double Traffic, bool IsExported);

/// <summary>Chooses the tenants that get their own series, so that the number of series is bounded.</summary>
static class TenantRanking
{
    const double MinPressure = 0.5;

    /// <summary>
    /// The advantage of a tenant that is already exported. Without it, similar tenants would replace each other on
    /// every scrape, and each replacement creates new series in Prometheus.
    /// </summary>
    const double PressureAdvantage = 1.1,
        TrafficAdvantage = 2;

    /// <summary>
    /// Returns at most <paramref name="max"/> IDs. The tenants closest to their limits come first, because alerts need
    /// their series, and at least a quarter of the series go to the busiest tenants.
    /// </summary>
    public static HashSet<uint> Select(IReadOnlyCollection<RankedTenant> tenants, int max)
    {
        var selected = tenants
            .Where(tenant => tenant.Pressure >= MinPressure)
            .OrderByDescending(tenant => tenant.Pressure * (tenant.IsExported ? PressureAdvantage : 1))
            .Take(max * 3 / 4)
            .Select(tenant => tenant.Id)
            .ToHashSet();
        var busiest = tenants
            .Where(tenant => !selected.Contains(tenant.Id))
            .OrderByDescending(tenant =>
                (tenant.Traffic * (tenant.IsExported ? TrafficAdvantage : 1), tenant.IsExported)
            )
            .Take(max - selected.Count);
        return [.. selected, .. busiest.Select(tenant => tenant.Id)];
    }
}
