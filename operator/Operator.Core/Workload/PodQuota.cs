using System.Globalization;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Workload;

/// <summary>
/// Predicts whether ResourceQuotas will admit the replacement for a running pod. A dry run cannot predict this, because
/// it counts both the old pod and the new pod. With a dry run alone, a fully used quota would prevent every restart.
/// </summary>
public static class PodQuota
{
    /// <summary>
    /// Describes the first quota that the new pod would exceed after the old pod is deleted, or returns <c>null</c> if
    /// it fits all quotas.
    /// </summary>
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
                + $" used and {Text(freed)} would be freed, but the new pod needs {Text(needed)}. Increase the quota or"
                + $" reduce spec.resources"
        ).FirstOrDefault();

    internal static bool Applies(V1ResourceQuota quota, V1PodSpec pod, IReadOnlyList<V1LimitRange> ranges)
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

    /// <summary>Returns a pod's usage of one quota entry.</summary>
    /// <param name="key">The quota entry, such as pods, cpu, requests.cpu or limits.memory.</param>
    /// <param name="ranges">The LimitRanges that provide defaults for values that containers omit.</param>
    internal static decimal Usage(V1PodSpec pod, string key, IReadOnlyList<V1LimitRange> ranges)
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
        decimal? DeclaredAmount(V1ResourceRequirements? resources) =>
            (isLimit ? null : Quantity.Amount(resources?.Requests, resource))
            ?? Quantity.Amount(resources?.Limits, resource);
        decimal EffectiveAmount(V1Container container) => DeclaredAmount(container.Resources) ?? fallback ?? 0;

        // Init containers run one at a time, alongside the native sidecars that precede them.
        var sidecars = 0m;
        var peak = 0m;
        foreach (var init in pod.InitContainers ?? [])
        {
            peak = Math.Max(peak, sidecars + EffectiveAmount(init));
            sidecars += init.RestartPolicy == "Always" ? EffectiveAmount(init) : 0;
        }

        var total = DeclaredAmount(pod.Resources) ?? Math.Max(peak, sidecars + pod.Containers.Sum(EffectiveAmount));
        return total + (Quantity.Amount(pod.Overhead, resource) ?? 0);
    }

    internal static string Text(decimal amount) =>
        amount >= 1 << 20 ? $"{amount / (1 << 20):0.##}Mi" : amount.ToString("0.###", CultureInfo.InvariantCulture);
}
