using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Preflight;

/// <summary>Finds the ResourceQuotas that have no room for a cluster's pods and volumes.</summary>
static class QuotaCheck
{
    const string Raise = "; increase the quota";

    /// <param name="pods">The pods of one member, including that of its backup agent if it has one.</param>
    public static IEnumerable<Finding> Run(StoreCluster cluster, List<V1PodSpec> pods, NamespaceObjects objects) =>
        from quota in objects.Quotas
        let covered = pods.FindAll(pod => PodQuota.Applies(quota, pod, objects.LimitRanges))
        where covered.Count > 0
        from key in quota.Spec.Hard?.Keys ?? []
        let finding = Unspecified(quota, key, covered, objects.LimitRanges)
            ?? Pods(quota, key, cluster.Spec.Replicas, covered, objects)
            ?? Volumes(quota, key, cluster, objects.Claims)
        where finding is not null
        select finding;

    /// <summary>A quota for CPU or memory rejects a pod unless every container has a value.</summary>
    static Finding? Unspecified(
        V1ResourceQuota quota,
        string key,
        List<V1PodSpec> pods,
        IReadOnlyList<V1LimitRange> ranges
    )
    {
        var (kind, resource) = key.Split('.', 2) is [var first, var second] ? (first, second) : ("requests", key);
        bool IsUnspecified(V1Container container)
        {
            var amounts = PodResources.Of(container, resource, ranges);
            return (kind == "limits" ? amounts.Limit : amounts.Request) is null;
        }

        return
            resource is "cpu" or "memory"
            && pods.SelectMany(PodResources.Containers).FirstOrDefault(IsUnspecified) is { } found
            ? new(
                IsError: true,
                $"ResourceQuota {quota.Name()} rejects container {found.Name}, which has no {kind}.{resource}; change"
                    + $" {PodResources.FieldOf(found)}"
            )
            : null;
    }

    static Finding? Pods(
        V1ResourceQuota quota,
        string key,
        int replicas,
        List<V1PodSpec> pods,
        NamespaceObjects objects
    )
    {
        var needed = replicas * pods.Sum(pod => PodQuota.Usage(pod, key, objects.LimitRanges));
        var own = objects
            .Pods.Where(pod =>
                pod.Status?.Phase is not ("Failed" or "Succeeded") && PodQuota.Applies(quota, pod.Spec, [])
            )
            .Sum(pod => PodQuota.Usage(pod.Spec, key, []));
        // A quota that was lowered below the usage admits no replacement for a pod, even of the same size.
        var available = Free(quota, key) + own;
        return needed > 0 && needed > available
            ? new(IsError: true, $"{Leaves(quota, key, available)}, but the pods need {PodQuota.Text(needed)}{Raise}")
            : null;
    }

    static Finding? Volumes(
        V1ResourceQuota quota,
        string key,
        StoreCluster cluster,
        IReadOnlyList<V1PersistentVolumeClaim> claims
    )
    {
        // Retained volumes keep using the quota.
        var current = claims
            .Where(claim =>
                MemberName.FromClaimName(cluster.Name(), claim.Name()) is { } member
                && cluster.Status?.Members?.Any(each => each.Name == member.ToString()) == true
            )
            .Select(claim => claim.Spec)
            .ToList();
        var storage = cluster.Spec.Storage;
        var storageClass = storage.StorageClassName ?? current.FirstOrDefault()?.StorageClassName;
        var needed =
            cluster.Spec.Replicas * VolumeQuota.Usage(key, storageClass, storage.Size.ToResourceQuantity().ToDecimal());
        var own = current.Sum(claim =>
            VolumeQuota.Usage(key, claim.StorageClassName, Quantity.Amount(claim.Resources?.Requests, "storage") ?? 0)
        );
        var available = Free(quota, key) + own;
        if (needed == 0 || available >= 2 * needed)
            return null;
        var isError = needed > own && needed > available;
        var shortfall = isError
            ? $"the volumes need {PodQuota.Text(needed)}"
            : $"an in-place restore needs {PodQuota.Text(2 * needed)}, because it keeps the old volumes";
        return new(isError, $"{Leaves(quota, key, available)}, but {shortfall}{Raise}");
    }

    static decimal Free(V1ResourceQuota quota, string key) =>
        quota.Spec.Hard[key].ToDecimal() - (Quantity.Amount(quota.Status?.Used, key) ?? 0);

    static string Leaves(V1ResourceQuota quota, string key, decimal available) =>
        $"ResourceQuota {quota.Name()} leaves {PodQuota.Text(Math.Max(0, available))} of {key} for this cluster";
}
