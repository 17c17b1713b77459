using System.Collections.Immutable;
using Google.Protobuf.Collections;
using Store.Protocol.Replicated;
using Store.State.Mvcc;

namespace Store.State.Keyspaces;

/// <summary>An immutable set of tenants, with the cluster's tenant settings.</summary>
public sealed record TenantDirectory
{
    public static readonly TenantDirectory Empty = new();

    TenantDirectory() { }

    /// <summary>The settings and the ID counter. The message must not be modified.</summary>
    public TenantCatalog Catalog { get; internal init; } = new();

    /// <summary>The tenants in key order.</summary>
    public ImmutableArray<Tenant> All { get; private init; } = [];

    /// <summary>
    /// Whether the cluster has ever had a tenant. Isolation outlasts the last tenant, because its history and its
    /// credentials may still exist.
    /// </summary>
    public bool IsInUse => Catalog.LastId > 0;

    /// <summary>The approximate memory usage, in bytes.</summary>
    public long Bytes { get; private init; }

    public long MaxSourceRevision =>
        Catalog.Settings?.MaxSourceRevision is > 0 and var configured
            ? Math.Min(configured, RevisionLimits.MaxTarget)
            : RevisionLimits.DefaultMaxSource;

    /// <summary>The sum of all tenants' quotas, in which an unlimited one exceeds any cluster's quota.</summary>
    internal Int128 CommittedBytes =>
        OwnQuotas + (Int128)DefaultQuotas * EffectiveLimits.Of(null, Catalog.Settings?.DefaultLimits).QuotaBytes;

    /// <summary>
    /// The sum of the quotas that are set on tenants, and the number of tenants that have the default.
    /// </summary>
    Int128 OwnQuotas { get; init; }

    int DefaultQuotas { get; init; }

    ImmutableDictionary<uint, Tenant> ById { get; init; } = ImmutableDictionary<uint, Tenant>.Empty;

    ImmutableDictionary<string, Tenant> ByName { get; init; } = ImmutableDictionary<string, Tenant>.Empty;

    ImmutableDictionary<string, Tenant> ByRole { get; init; } = ImmutableDictionary<string, Tenant>.Empty;

    ImmutableDictionary<string, Tenant> ByServerName { get; init; } =
        ImmutableDictionary.Create<string, Tenant>(StringComparer.OrdinalIgnoreCase);

    public Tenant? Find(uint id) => ById.GetValueOrDefault(id);

    public Tenant? Find(string name) => ByName.GetValueOrDefault(name);

    public Tenant? WithRole(string role) => ByRole.GetValueOrDefault(role);

    /// <summary>Returns the tenant whose endpoint has the given TLS server name.</summary>
    public Tenant? WithServerName(string name) => ByServerName.GetValueOrDefault(name);

    public Tenant? OwnerOf(ReadOnlySpan<byte> key) =>
        CountUpTo(key) is > 0 and var count && All[count - 1].Keys.Contains(key) ? All[count - 1] : null;

    /// <summary>Returns the tenants that own any of the keys, in key order.</summary>
    internal IEnumerable<Tenant> OwnersOf(KeySpan keys)
    {
        if (keys.Range.IsEmpty)
            yield break;
        if (OwnerOf(keys.From.Span) is { } first)
            yield return first;
        for (var next = CountUpTo(keys.From.Span); next < All.Length && keys.Overlaps(All[next].Keys); next++)
            yield return All[next];
    }

    public bool Overlaps(KeySpan keys) => OwnersOf(keys).Any();

    /// <summary>Returns the keys of a tenant, which may have been deleted unless it is a role tenant.</summary>
    internal KeySpan KeysOf(uint id) => Find(id)?.Keys ?? KeySpan.OfPrefix(Keyspace.PrefixOf(id));

    /// <summary>
    /// Checks that the cluster may take over data from a source, which requires a revision above the source's. The
    /// limit is absolute, because repeated imports could add up any distance that was allowed to each of them.
    /// </summary>
    /// <param name="current">The cluster's revision.</param>
    public StoreError CheckSourceRevision(long source, long current) =>
        source <= Math.Max(MaxSourceRevision, current) ? StoreError.None : StoreError.SourceRevisionTooHigh;

    public EffectiveLimits LimitsOf(Tenant tenant) =>
        EffectiveLimits.Of(tenant.Record.Limits, Catalog.Settings?.DefaultLimits);

    /// <summary>
    /// Returns a map with the revision for the keys of one keyspace, and <see cref="RevisionMap.Never"/> elsewhere.
    /// </summary>
    /// <param name="keyspace">A tenant ID, or 0 for the keys outside all tenants.</param>
    internal RevisionMap MapOf(uint keyspace, long revision) =>
        keyspace == 0
            ? RevisionMap.Of(All.Select(each => (each.Keys, RevisionMap.Never)), revision)
            : RevisionMap.Of([(KeysOf(keyspace), revision)], RevisionMap.Never);

    /// <summary>Adds or replaces a tenant.</summary>
    internal TenantDirectory With(Tenant tenant)
    {
        var others = Find(tenant.Id) is { } previous ? Without(previous) : this;
        return others with
        {
            All = others.All.Insert(others.CountUpTo(tenant.Keys.From.Span), tenant),
            ById = others.ById.Add(tenant.Id, tenant),
            ByName = others.ByName.Add(tenant.Name, tenant),
            ByRole = others.ByRole.Add(tenant.Role, tenant),
            ByServerName = others.ByServerName.SetItems(
                ServerNames(tenant).Select(name => KeyValuePair.Create(name, tenant))
            ),
            Bytes = others.Bytes + tenant.Bytes,
            OwnQuotas = others.OwnQuotas + OwnQuotaOf(tenant),
            DefaultQuotas = others.DefaultQuotas + (OwnQuotaOf(tenant) == 0 ? 1 : 0),
        };
    }

    internal TenantDirectory Without(Tenant tenant) =>
        this with
        {
            All = All.RemoveAt(CountUpTo(tenant.Keys.From.Span) - 1),
            ById = ById.Remove(tenant.Id),
            ByName = ByName.Remove(tenant.Name),
            ByRole = ByRole.Remove(tenant.Role),
            ByServerName = ByServerName.RemoveRange(ServerNames(tenant)),
            Bytes = Bytes - tenant.Bytes,
            OwnQuotas = OwnQuotas - OwnQuotaOf(tenant),
            DefaultQuotas = DefaultQuotas - (OwnQuotaOf(tenant) == 0 ? 1 : 0),
        };

    static long OwnQuotaOf(Tenant tenant) =>
        tenant.Record.Limits is { QuotaBytes: not 0 } own ? EffectiveLimits.Of(own, cluster: null).QuotaBytes : 0;

    static RepeatedField<string> ServerNames(Tenant tenant) => tenant.Record.Endpoint?.ServerNames ?? [];

    /// <summary>Returns the number of tenants whose prefix sorts at or before the key.</summary>
    int CountUpTo(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = All.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = All[middle].Keys.From.Span.SequenceCompareTo(key) <= 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
