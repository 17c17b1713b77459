using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Computes the resource requests and limits of the containers that the operator adds.</summary>
/// <remarks>
/// The defaults include limits, because a ResourceQuota on limits rejects containers that have no limits. The defaults
/// also fit within a LimitRange of 512Mi. They apply to a resource only if the spec sets neither a request nor a limit
/// for it, so a default never conflicts with a user's value. As elsewhere in Kubernetes, a container that sets only a
/// request has no limit.
/// </remarks>
public static class ContainerResources
{
    const string Cpu = "cpu",
        Memory = "memory";

    const decimal MiB = 1 << 20,
        DefaultMemoryLimit = 512 * MiB;

    /// <summary>
    /// Returns the resources of the store container. The restore init container uses the same values, so it adds
    /// nothing to the pod's total.
    /// </summary>
    public static V1ResourceRequirements Store(StoreClusterSpec spec, string container = ContainerNames.Store) =>
        Build(
            spec.Resources,
            FromTemplate(spec, container) ?? FromTemplate(spec, ContainerNames.Store),
            (Cpu, new("100m"), new("1")),
            (Memory, new("256Mi"), Bytes(DefaultMemoryLimit))
        );

    /// <summary>
    /// Returns the resources of the backup agent. The defaults are derived from the store's resources. A CPU request
    /// keeps backups running on a busy node. Restore verification needs as much memory as the store, so the agent gets
    /// the store's memory limit. The agent always has a memory limit, so that it cannot exhaust the node's memory.
    /// </summary>
    public static V1ResourceRequirements Agent(StoreClusterSpec spec)
    {
        var store = Store(spec);

        var cpuLimit = Quantity.Amount(store.Limits, Cpu);
        var memoryLimit = Quantity.Amount(store.Limits, Memory)
            ?? Math.Max(Quantity.Amount(store.Requests, Memory) ?? 0, DefaultMemoryLimit);
        return Build(
            spec.Backup!.Resources,
            FromTemplate(spec, ContainerNames.Agent),
            (Cpu, Cores((Quantity.Amount(store.Requests, Cpu) ?? cpuLimit) / 10)!, Cores(cpuLimit / 4)),
            (Memory, Bytes(Math.Min(64 * MiB, memoryLimit)), Bytes(memoryLimit))
        );
    }

    /// <summary>
    /// Returns an error for each memory limit that is too low. The CRD validates only spec.resources and
    /// spec.backup.resources, but spec.podTemplate can override those values.
    /// </summary>
    internal static IEnumerable<string> CheckMemoryLimits(StoreClusterSpec spec) =>
        from container in new[] { ContainerNames.Store, ContainerNames.Agent }
        where
            FromTemplate(spec, container)?.Limits?.TryGetValue(Memory, out var limit) == true
            && limit?.ToDouble() < new ResourceQuantity(MemberMemoryAttribute.Min).ToDouble()
        select $"spec.podTemplate: resources.limits.memory of container {container} must be at least"
            + $" {MemberMemoryAttribute.Min}, the minimum for a member or its backup agent";

    /// <summary>
    /// Returns a container's resources from spec.podTemplate. These resources also replace the defaults, because a
    /// request in the pod template may exceed a default limit.
    /// </summary>
    static V1ResourceRequirements? FromTemplate(StoreClusterSpec spec, string container) =>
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
        var requests = Quantities(spec?.Requests, template?.Requests);
        var limits = Quantities(spec?.Limits, template?.Limits);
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
        cores is { } value ? new($"{(long)Math.Ceiling(value * 1000)}m") : null;
}
