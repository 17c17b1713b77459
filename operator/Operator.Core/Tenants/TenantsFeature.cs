using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>Validates spec.tenants and reports on all tenants. <see cref="TenantPlanner"/> plans each one.</summary>
sealed class TenantsFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster)
    {
        var spec = cluster.Spec;
        yield return DataStoreSecret.Validate(spec);
        if (cluster.Status?.Tenants is { Count: > 0 } && !spec.IsAuthRequested)
            yield return "spec.auth cannot be removed while the store has tenants; delete the tenants first";
        else if (spec.Tenants?.RoleTenants == true && !spec.IsAuthRequested)
            yield return "spec.tenants.roleTenants requires spec.auth; add spec.auth or remove roleTenants";
        if (
            TenantPolicy.CheckLimits(ClusterSettings.Of(spec.Tenants).Defaults, spec.Tenants, new LimitValues())
            is not null
        )
            yield return "spec.tenants.defaultQuota or defaultLimits exceeds maxQuota or maxLimits; lower the default"
                + " or raise the maximum";
    }

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Tenants = Summarize(diagnosis.View),
        };

    static TenantsStatus? Summarize(ClusterView view)
    {
        var status = view.Tenants is { } observed
            ? new TenantsStatus
            {
                Count = observed.Count,
                CommittedBytes = observed.CommittedBytes,
                ClusterQuotaBytes = observed.ClusterQuotaBytes,
                Overcommitted = observed.CommittedBytes > observed.ClusterQuotaBytes ? true : null,
                SettingsManaged = view.Spec.Tenants is not null || TenantRules.HasPendingSettings(view) ? true : null,
            }
            : LastKnown(view);
        var isRelevant =
            view.Spec.Tenants is not null
            || (view.Spec.IsAuthRequested && status is { Count: > 0 } or { SettingsManaged: true });
        if (!isRelevant)
            return null;
        var readiness = Readiness(view);
        return status with
        {
            Ready = readiness.Status == "True",
            Reason = readiness.Reason.ToString(),
            Message = readiness.Message,
            DataStore = DataStoreSecret.Report(view),
        };
    }

    /// <summary>Without spec.auth, tenants are not observed, so old figures would never be refreshed.</summary>
    static TenantsStatus LastKnown(ClusterView view) =>
        view.Status.Tenants is { } last && (view.Spec.IsAuthRequested || last.Count > 0) ? last : new();

    static ConditionValue Readiness(ClusterView view)
    {
        if (view.Spec.Tenants is not null && TenantPolicy.CheckCluster(view.Cluster) is { } unmet)
            return unmet;
        if (!view.IsPrimary)
            return ConditionValue.False(ReplicationReasons.Standby, "tenants can be changed only on the primary");
        if (view.Tenants is not { } observed)
            return ConditionValue.Unknown(Reason.NotObserved, "cannot read the tenants from the store");
        if (TenantRules.HasPendingSettings(view))
            return ConditionValue.False(Reason.Applying, "spec.tenants is being applied");
        return observed.CommittedBytes > observed.ClusterQuotaBytes
            ? ConditionValue.True(
                TenantReasons.QuotaOvercommitted,
                $"the tenants' quotas add up to {ByteSize.Format(observed.CommittedBytes)}, which exceeds the cluster's"
                    + $" quota of {ByteSize.Format(observed.ClusterQuotaBytes)}; if the cluster fills up, writes fail"
                    + " for all tenants"
            )
            : ConditionValue.True(TenantReasons.TenantsConfigured, "the cluster accepts tenants");
    }
}
