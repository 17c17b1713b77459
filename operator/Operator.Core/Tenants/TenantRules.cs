using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>A change that the reconcile of a StoreCluster makes to the tenants in the store.</summary>
public closed record TenantsChange(string Description) : Step(Description);

public sealed record ConfigureTenants(ClusterSettings Settings) : TenantsChange("applying spec.tenants");

public sealed record RevokeTenantUsers(IReadOnlyList<string> Users)
    : TenantsChange($"revoking {Users.Count} tenant users, starting with {Users[0]}");

/// <summary>The rules of a StoreCluster that concern all of its tenants.</summary>
static class TenantRules
{
    /// <summary>
    /// Revokes the credentials of deleted StoreTenants. A finalizer could not guarantee this, because the author of a
    /// StoreTenant can remove it, and it would block the deletion of a namespace while the cluster is down.
    /// </summary>
    public static Decision? RevokeUsers(Diagnosis diagnosis) =>
        diagnosis.View.Tenants?.OrphanedUsers is [_, ..] users ? new RevokeTenantUsers(users) : null;

    public static Decision? ApplySettings(Diagnosis diagnosis) =>
        HasPendingSettings(diagnosis.View)
            ? new ConfigureTenants(ClusterSettings.Of(diagnosis.View.Spec.Tenants))
            : null;

    /// <summary>
    /// Returns whether the store's settings differ from spec.tenants. If that field has never been set, the operator
    /// does not manage the settings, so manual changes are kept.
    /// </summary>
    public static bool HasPendingSettings(ClusterView view) =>
        (view.Spec.Tenants is not null || view.Status.Tenants?.SettingsManaged == true)
        && view.Tenants is { } observed
        && observed.Settings != ClusterSettings.Of(view.Spec.Tenants);
}
