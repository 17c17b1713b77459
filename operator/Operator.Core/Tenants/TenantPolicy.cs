using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>Decides which StoreTenants a cluster accepts.</summary>
public static class TenantPolicy
{
    /// <summary>Returns whether the cluster allows StoreTenants of a namespace.</summary>
    /// <param name="labels">The labels of the namespace, or <c>null</c> if they have not been read.</param>
    /// <returns><c>null</c> if the result depends on labels that have not been read.</returns>
    public static bool? Allows(StoreCluster cluster, string @namespace, IDictionary<string, string>? labels)
    {
        var allowed = cluster.Spec.Tenants?.AllowedNamespaces;
        if (@namespace == cluster.Namespace() || allowed?.Names?.Contains(@namespace) == true)
            return true;
        if (allowed?.Selector is not { } selector)
            return false;
        return labels is null ? null : Matches(selector, labels);
    }

    /// <summary>Returns why the cluster cannot host StoreTenants, or <c>null</c> if it can.</summary>
    public static ConditionValue? CheckCluster(StoreCluster cluster) =>
        !cluster.Spec.IsAuthRequested
            ? ConditionValue.False(
                TenantReasons.AuthRequired,
                $"tenants require authentication; set spec.auth in StoreCluster {cluster.Namespace()}/{cluster.Name()}"
            )
        : cluster.Spec.Tls.Client.Mode == ClientTlsSpec.Plaintext
            ? ConditionValue.False(
                TenantReasons.TlsRequired,
                "tenants require TLS; set spec.tls.client.mode to Permissive, Server or Mutual in StoreCluster"
                    + $" {cluster.Namespace()}/{cluster.Name()}"
            )
        : null;

    /// <summary>
    /// Returns the first requested value that exceeds the cluster's maximum, or <c>null</c> if all are allowed. A limit
    /// without a maximum can only be lowered, because the defaults protect the other tenants.
    /// </summary>
    /// <param name="defaults">The default limits that are in effect in the store.</param>
    public static ConditionValue? CheckLimits(LimitValues requested, TenantsSpec? spec, LimitValues defaults)
    {
        // Without any quota setting, a tenant may request as much as a private etcd provides by default.
        var max = LimitValues
            .Of(spec?.MaxQuota ?? spec?.DefaultQuota ?? new Quantity("2Gi"), spec?.MaxLimits)
            .Or(defaults);
        return Check("quota", requested.QuotaBytes, max.QuotaBytes, ByteSize.Format)
            ?? Check("limits.leases", requested.Leases, max.Leases)
            ?? Check("limits.watches", requested.Watches, max.Watches)
            ?? Check("limits.connections", requested.Connections, max.Connections)
            ?? Check(
                "limits.writeBytesPerSecond",
                requested.WriteBytesPerSecond,
                max.WriteBytesPerSecond,
                ByteSize.Format
            );
    }

    /// <summary>
    /// Returns the maximum number of tenants of a namespace, or <c>null</c> if there is none. A ResourceQuota cannot
    /// enforce it, because a retained tenant has no StoreTenant.
    /// </summary>
    public static int? MaxTenants(StoreCluster cluster, string @namespace) =>
        @namespace == cluster.Namespace() ? null : cluster.Spec.Tenants?.MaxPerNamespace;

    /// <summary>Returns why the namespace cannot get another tenant, or <c>null</c> if it can.</summary>
    internal static ConditionValue? CheckCount(TenantView view) =>
        MaxTenants(view.Cluster!, view.Tenant.Namespace()) is { } max && view.PrecedingTenants >= max
            ? ConditionValue.False(
                TenantReasons.TooManyTenants,
                $"the namespace has reached the cluster's maximum of {max} tenants, including retained ones; delete a"
                    + " tenant with its data, or have the cluster's administrator raise spec.tenants.maxPerNamespace"
            )
            : null;

    static ConditionValue? Check(string field, long requested, long max, Func<long, string>? format = null) =>
        max > 0 && requested > max
            ? ConditionValue.False(
                TenantReasons.LimitNotAllowed,
                $"spec.{field} exceeds the cluster's maximum of {format?.Invoke(max) ?? $"{max}"}; lower it, or have"
                    + " the cluster's administrator raise the maximum in spec.tenants"
            )
            : null;

    static bool Matches(NamespaceSelectorSpec selector, IDictionary<string, string> labels) =>
        selector.MatchLabels?.All(labels.Contains) != false
        && selector.MatchExpressions?.All(requirement => Matches(requirement, labels)) != false;

    static bool Matches(LabelRequirementSpec requirement, IDictionary<string, string> labels)
    {
        var exists = labels.TryGetValue(requirement.Key, out var value);
        var isListed = exists && requirement.Values?.Contains(value) == true;
        return requirement.Operator switch
        {
            LabelRequirementSpec.In => isListed,
            LabelRequirementSpec.NotIn => !isListed,
            LabelRequirementSpec.Exists => exists,
            LabelRequirementSpec.DoesNotExist => !exists,
            _ => false,
        };
    }
}
