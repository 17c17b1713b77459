using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>
/// The tenants and tenant settings of a cluster. They are observed only while the operator is authenticated.
/// </summary>
/// <param name="EffectiveDefaults">The default limits, with the store's built-in defaults applied.</param>
public sealed record TenantsObservation(ClusterSettings Settings, LimitValues EffectiveDefaults) : Observation.OfTenants
{
    public int Count { get; init; }

    /// <summary>The sum of the tenants' quotas, in bytes.</summary>
    public long CommittedBytes { get; init; }

    public long ClusterQuotaBytes { get; init; }

    /// <summary>Users that the operator created and must now delete. One scan may not find all of them.</summary>
    public IReadOnlyList<string> OrphanedUsers { get; init; } = [];
}

public static class TenantsView
{
    extension(ClusterView view)
    {
        /// <summary>The tenants and their settings, or <c>null</c> if they were not observed.</summary>
        public TenantsObservation? Tenants =>
            view.Observations.Tenants switch
            {
                TenantsObservation observed => observed,
                null => null,
            };
    }
}
