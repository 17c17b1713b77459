using k8s.Models;
using Operator.Api;

namespace Operator.Core.Storage;

/// <summary>Predicts how many more PVCs the ResourceQuotas admit. A dry run can test only the first one.</summary>
static class VolumeQuota
{
    /// <summary>
    /// Describes the tightest limit that has no room for all of the PVCs, or returns <c>null</c> if they fit.
    /// </summary>
    /// <param name="bytes">The size of each PVC.</param>
    public static string? Shortfall(
        IEnumerable<V1ResourceQuota> quotas,
        string? storageClass,
        decimal bytes,
        int count
    ) =>
        (
            from quota in quotas
            where quota.Spec is { Scopes: null or [], ScopeSelector: null }
            from hard in quota.Spec.Hard?.AsEnumerable() ?? []
            let each = Usage(hard.Key, storageClass, bytes)
            where each > 0
            let free = hard.Value.ToDecimal() - (Quantity.Amount(quota.Status?.Used, hard.Key) ?? 0)
            let room = Math.Max(0, Math.Floor(free / each))
            where room < count
            orderby room
            select $"ResourceQuota {quota.Metadata.Name} limits {hard.Key} to {hard.Value}, which leaves room for"
                + $" {room:0} of the {count} new volumes"
        ).FirstOrDefault();

    /// <summary>Returns a PVC's usage of one quota entry.</summary>
    public static decimal Usage(string key, string? storageClass, decimal bytes) =>
        key.Replace($"{storageClass}.storageclass.storage.k8s.io/", "", StringComparison.Ordinal) switch
        {
            "requests.storage" => bytes,
            "persistentvolumeclaims" or "count/persistentvolumeclaims" => 1,
            _ => 0,
        };
}
