using k8s.Models;
using Operator.Api;
using Operator.Core.Workload;

namespace Operator.Core.Preflight;

/// <summary>Finds the LimitRanges that would reject a pod or a volume.</summary>
static class LimitRangeCheck
{
    public static IEnumerable<Finding> Run(StoreClusterSpec spec, V1PodSpec pod, IReadOnlyList<V1LimitRange> ranges) =>
        from range in ranges
        from item in range.Spec.Limits ?? []
        from resource in ResourcesOf(item)
        from subject in SubjectsOf(item.Type, resource, spec, pod, ranges)
        let violation = Violation(item, resource, subject.Amounts)
        where violation is not null
        select new Finding(
            IsError: true,
            $"LimitRange {range.Name()} rejects {subject.Name}: {violation}; change {subject.Field}"
        );

    sealed record Subject(string Name, string Field, Amounts Amounts);

    static IEnumerable<string> ResourcesOf(V1LimitRangeItem item) =>
        new[] { item.Min, item.Max, item.MaxLimitRequestRatio, item.DefaultProperty }
            .SelectMany(amounts => amounts?.Keys ?? [])
            .Distinct(StringComparer.Ordinal);

    static IEnumerable<Subject> SubjectsOf(
        string type,
        string resource,
        StoreClusterSpec spec,
        V1PodSpec pod,
        IReadOnlyList<V1LimitRange> ranges
    )
    {
        decimal? Total(string kind) =>
            PodQuota.Usage(pod, $"{kind}.{resource}", ranges) is > 0 and var sum ? sum : null;
        var size = spec.Storage.Size.ToResourceQuantity().ToDecimal();
        return type switch
        {
            "Container" => PodResources
                .Containers(pod)
                .Select(container => new Subject(
                    $"container {container.Name}",
                    PodResources.FieldOf(container),
                    PodResources.Of(container, resource, ranges)
                )),
            "Pod" => [new("the pods", "spec.resources", new(Total("requests"), Total("limits")))],
            "PersistentVolumeClaim" when resource == "storage" =>
            [
                new("the volumes", "spec.storage.size", new(size, size)),
            ],
            _ => [],
        };
    }

    static string? Violation(V1LimitRangeItem item, string resource, Amounts amounts)
    {
        var (request, limit) = amounts;
        if (request > limit)
            return $"the {resource} request exceeds the default limit of {PodQuota.Text(limit.Value)}";
        if (Quantity.Amount(item.Min, resource) is { } min && !(request >= min))
            return $"it needs a {resource} request of at least {item.Min[resource]}";
        if (Quantity.Amount(item.Max, resource) is { } max && !(limit <= max))
            return $"it needs a {resource} limit of at most {item.Max[resource]}";
        if (Quantity.Amount(item.MaxLimitRequestRatio, resource) is { } ratio && !(limit <= request * ratio))
            return $"it needs a {resource} limit of at most {PodQuota.Text(ratio)} times the request";
        return null;
    }
}
