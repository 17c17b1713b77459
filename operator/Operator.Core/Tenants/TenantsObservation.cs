namespace Operator.Core.Tenants;

/// <summary>
/// The tenants and tenant settings of a cluster. They are observed only while the operator is authenticated.
/// </summary>
/// <param name="EffectiveDefaults">The default limits, with the store's built-in defaults applied.</param>
public sealed record TenantsObservation(ClusterSettings Settings, LimitValues EffectiveDefaults)
{
    public int Count { get; init; }

    /// <summary>The sum of the tenants' quotas, in bytes.</summary>
    public long CommittedBytes { get; init; }

    public long ClusterQuotaBytes { get; init; }

    /// <summary>Users that the operator created and must now delete. One scan may not find all of them.</summary>
    public IReadOnlyList<string> OrphanedUsers { get; init; } = [];
}
