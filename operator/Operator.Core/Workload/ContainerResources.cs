using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Requests and limits of the operator's containers.</summary>
/// <remarks>The defaults include limits, because a ResourceQuota on limits rejects containers without them, and fit a
/// LimitRange of 512Mi. A resource gets defaults only if the spec sets neither its request nor its limit. So a default
/// never conflicts with a user's value, and a request alone means no limit, as elsewhere in Kubernetes.</remarks>
public static class ContainerResources
{
    const string Cpu = "cpu",
        Memory = "memory";

    const decimal MiB = 1 << 20,
        DefaultMemoryLimit = 512 * MiB;

    /// <summary>Also for the restore and migrate init containers, which then add nothing to the pod's total.</summary>
    public static V1ResourceRequirements Store(StoreClusterSpec spec, string container = ContainerNames.Store) =>
        Build(
            spec.Resources,
            OfTemplate(spec, container) ?? OfTemplate(spec, ContainerNames.Store),
            (Cpu, new("100m"), new("1")),
            (Memory, new("256Mi"), Bytes(DefaultMemoryLimit))
        );

    /// <summary>The agent follows the store. A CPU request keeps backups going on a busy node. It needs the store's
    /// memory limit to verify a restore, and always has one so that it cannot exhaust the node.</summary>
    public static V1ResourceRequirements Agent(StoreClusterSpec spec)
    {
        var store = Store(spec);

        var cpuLimit = Quantity.Amount(store.Limits, Cpu);
        var memoryLimit = Quantity.Amount(store.Limits, Memory)
            ?? Math.Max(Quantity.Amount(store.Requests, Memory) ?? 0, DefaultMemoryLimit);
        return Build(
            spec.Backup!.Resources,
            OfTemplate(spec, ContainerNames.Agent),
            (Cpu, Cores((Quantity.Amount(store.Requests, Cpu) ?? cpuLimit) / 10)!, Cores(cpuLimit / 4)),
            (Memory, Bytes(Math.Min(64 * MiB, memoryLimit)), Bytes(memoryLimit))
        );
    }

    /// <summary>Null if a member can start with its memory limit. The CRD checks only spec.resources, which
    /// spec.podTemplate overrides.</summary>
    internal static string? CheckMemoryLimit(StoreClusterSpec spec) =>
        OfTemplate(spec, ContainerNames.Store)?.Limits?.TryGetValue(Memory, out var limit) == true
        && limit?.ToDouble() < new ResourceQuantity(MemberMemoryAttribute.Min).ToDouble()
            ? $"spec.podTemplate: resources.limits.memory of container {ContainerNames.Store} must be at least"
                + $" {MemberMemoryAttribute.Min}, the minimum for a member"
            : null;

    /// <summary>These also displace defaults: a request in spec.podTemplate may exceed a default limit.</summary>
    static V1ResourceRequirements? OfTemplate(StoreClusterSpec spec, string container) =>
        (spec.PodTemplate?.Spec?.Containers ?? [])
            .Concat(spec.PodTemplate?.Spec?.InitContainers ?? [])
            .FirstOrDefault(entry => entry.Name == container)
            ?.Resources;

    static V1ResourceRequirements Build(
        ResourcesSpec? spec,
        V1ResourceRequirements? template,
        params (string Name, ResourceQuantity Request, ResourceQuantity? Limit)[] defaults
    )
    {
        var (requests, limits) = (
            Quantities(spec?.Requests, template?.Requests),
            Quantities(spec?.Limits, template?.Limits)
        );
        foreach (var (name, request, limit) in defaults)
            if (!limits.ContainsKey(name) && requests.TryAdd(name, request) && limit is not null)
                limits[name] = limit;
        return new V1ResourceRequirements
        {
            Requests = requests.Count > 0 ? requests : null,
            Limits = limits.Count > 0 ? limits : null,
        };
    }

    static SortedDictionary<string, ResourceQuantity> Quantities(
        IReadOnlyDictionary<string, Quantity>? spec,
        IDictionary<string, ResourceQuantity>? template
    )
    {
        var quantities = new SortedDictionary<string, ResourceQuantity>(
            template?.ToDictionary() ?? [],
            StringComparer.Ordinal
        );
        foreach (var (name, quantity) in spec?.ToList() ?? [])
            quantities.TryAdd(name, quantity.ToResourceQuantity());
        return quantities;
    }

    static ResourceQuantity Bytes(decimal bytes) => new($"{(long)(bytes / 1024)}Ki");

    static ResourceQuantity? Cores(decimal? cores) =>
        cores is { } some ? new($"{(long)Math.Ceiling(some * 1000)}m") : null;
}
