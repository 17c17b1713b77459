using Store.Protocol.Tenants;

namespace Store.State.Keyspaces;

/// <summary>A tenant's limits after defaults have been applied. <see cref="None"/> means no limit.</summary>
public readonly record struct EffectiveLimits(
    long QuotaBytes,
    long MaxLeases,
    long MaxWatches,
    long MaxConnections,
    long WriteBytesPerSecond
)
{
    /// <summary>Stands for no limit. It is low enough that adding a margin cannot overflow.</summary>
    public const long None = long.MaxValue / 4;

    const long DefaultQuotaBytes = 512 << 20;
    const long MinDefaultWriteBytesPerSecond = 4 << 20;

    /// <summary>
    /// Applies the cluster's defaults and then the built-in ones. The built-in defaults suit several API servers of one
    /// control plane, and let a tenant rewrite its whole quota once a minute.
    /// </summary>
    public static EffectiveLimits Of(TenantLimits? own, TenantLimits? cluster)
    {
        var quota = Choose(own?.QuotaBytes, cluster?.QuotaBytes, DefaultQuotaBytes);
        var writeRate = quota == None ? None : Math.Max(MinDefaultWriteBytesPerSecond, quota / 60);
        return new(
            quota,
            Choose(own?.MaxLeases, cluster?.MaxLeases, 10_000),
            Choose(own?.MaxWatches, cluster?.MaxWatches, 5_000),
            Choose(own?.MaxConnections, cluster?.MaxConnections, 1_000),
            Choose(own?.WriteBytesPerSecond, cluster?.WriteBytesPerSecond, writeRate)
        );
    }

    public TenantLimits ToMessage() =>
        new()
        {
            QuotaBytes = Encode(QuotaBytes),
            MaxLeases = Encode(MaxLeases),
            MaxWatches = Encode(MaxWatches),
            MaxConnections = Encode(MaxConnections),
            WriteBytesPerSecond = Encode(WriteBytesPerSecond),
        };

    /// <summary>Returns a limit in the form of the API, in which -1 means no limit.</summary>
    public static long Encode(long limit) => limit == None ? -1 : limit;

    static long Choose(long? own, long? cluster, long builtIn) =>
        (own is null or 0 ? cluster : own) switch
        {
            null or 0 => builtIn,
            < 0 => None,
            var limit => Math.Min(limit.Value, None),
        };
}
