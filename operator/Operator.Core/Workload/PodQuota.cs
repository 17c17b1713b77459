using System.Globalization;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Workload;

/// <summary>Predicts whether ResourceQuotas admit the pod that replaces a running one. A dry run cannot: it counts both
/// pods, so a full quota would forbid every restart.</summary>
public static class PodQuota
{
    /// <summary>Null if every quota has room for the successor once the old pod is gone.</summary>
    public static string? Shortfall(
        V1PodSpec successor,
        V1Pod old,
        IEnumerable<V1ResourceQuota> quotas,
        IReadOnlyList<V1LimitRange> ranges
    ) =>
        (
            from quota in quotas
            where Applies(quota, successor, ranges)
            from hard in quota.Spec.Hard?.AsEnumerable() ?? []
            let needed = Usage(successor, hard.Key, ranges)
            let freed = old.Status?.Phase is not ("Failed" or "Succeeded") && Applies(quota, old.Spec, [])
                ? Usage(old.Spec, hard.Key, [])
                : 0
            let used = Quantity.Amount(quota.Status?.Used, hard.Key) ?? 0
            where needed > 0 && hard.Value.ToDecimal() - used + freed < needed
            select $"ResourceQuota {quota.Metadata.Name} limits {hard.Key} to {hard.Value}, of which {Text(used)} is"
                + $" used and {Text(freed)} would be freed, but the new pod needs {Text(needed)}. Raise the quota or"
                + " lower spec.resources"
        ).FirstOrDefault();

    static bool Applies(V1ResourceQuota quota, V1PodSpec pod, IReadOnlyList<V1LimitRange> ranges)
    {
        bool IsBestEffort() => Usage(pod, "cpu", ranges) + Usage(pod, "memory", ranges) == 0;
        bool Matches(V1ScopedResourceSelectorRequirement scope) =>
            (scope.ScopeName, scope.OperatorProperty) switch
            {
                ("Terminating", _) => pod.ActiveDeadlineSeconds is not null,
                ("NotTerminating", _) => pod.ActiveDeadlineSeconds is null,
                ("BestEffort", _) => IsBestEffort(),
                ("NotBestEffort", _) => !IsBestEffort(),
                ("PriorityClass", "In") => scope.Values.Contains(pod.PriorityClassName),
                ("PriorityClass", "NotIn") => !scope.Values.Contains(pod.PriorityClassName),
                ("PriorityClass", var test) => string.IsNullOrEmpty(pod.PriorityClassName) == (test == "DoesNotExist"),
                ("CrossNamespacePodAffinity", _) => Terms(pod.Affinity)
                    .Any(term => term is { NamespaceSelector: not null } or { Namespaces.Count: > 0 }),
                _ => false,
            };
        return (quota.Spec.Scopes ?? [])
            .Select(name => new V1ScopedResourceSelectorRequirement { ScopeName = name })
            .Concat(quota.Spec.ScopeSelector?.MatchExpressions ?? [])
            .All(Matches);
    }

    static IEnumerable<V1PodAffinityTerm> Terms(V1Affinity? affinity) =>
        [
            .. affinity?.PodAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [],
            .. affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [],
            .. (affinity?.PodAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [])
                .Concat(affinity?.PodAntiAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [])
                .Select(weighted => weighted.PodAffinityTerm),
        ];

    /// <param name="key">An entry of a quota: pods, cpu, requests.cpu, limits.memory and so on.</param>
    /// <param name="ranges">Supply the values that containers leave out.</param>
    static decimal Usage(V1PodSpec pod, string key, IReadOnlyList<V1LimitRange> ranges)
    {
        if (key is "pods" or "count/pods")
            return 1;
        var (isLimit, resource) = key.Split('.', 2) is [var kind and ("limits" or "requests"), var name]
            ? (kind == "limits", name)
            : (false, key);
        var fallback = ranges
            .SelectMany(range => range.Spec.Limits ?? [])
            .Where(item => item.Type == "Container")
            .Max(item => Quantity.Amount(isLimit ? item.DefaultProperty : item.DefaultRequest, resource));
        decimal? Own(V1ResourceRequirements? resources) =>
            (isLimit ? null : Quantity.Amount(resources?.Requests, resource))
            ?? Quantity.Amount(resources?.Limits, resource);
        decimal Of(V1Container container) => Own(container.Resources) ?? fallback ?? 0;

        // Init containers run one at a time, next to the native sidecars that precede them.
        var (sidecars, peak) = (0m, 0m);
        foreach (var init in pod.InitContainers ?? [])
        {
            peak = Math.Max(peak, sidecars + Of(init));
            sidecars += init.RestartPolicy == "Always" ? Of(init) : 0;
        }

        var total = Own(pod.Resources) ?? Math.Max(peak, sidecars + pod.Containers.Sum(Of));
        return total + (Quantity.Amount(pod.Overhead, resource) ?? 0);
    }

    static string Text(decimal amount) =>
        amount >= 1 << 20 ? $"{amount / (1 << 20):0.##}Mi" : amount.ToString("0.###", CultureInfo.InvariantCulture);
}
