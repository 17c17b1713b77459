using System.Reflection;
using k8s.Models;

namespace Operator.Core;

/// <summary>What spec.podTemplate may say: nothing that is the operator's own.</summary>
static class PodTemplateValidation
{
    /// <summary>What may be added to the store's container.</summary>
    static readonly string[] Additions =
    [
        nameof(V1Container.Name),
        nameof(V1Container.Env),
        nameof(V1Container.VolumeMounts),
    ];

    /// <summary>
    /// Where volumes may be mounted in the store's container. Anywhere else somebody may look for programs, libraries
    /// or their configuration: what lies there would run as the store, which sees Secrets.
    /// </summary>
    static readonly string[] Folders = ["/extra", "/logs"];

    /// <summary>Variables that load no code, and are no options of the store.</summary>
    static readonly string[] Variables =
    [
        "TZ",
        "DOTNET_gcConcurrent",
        "DOTNET_gcServer",
        "DOTNET_GCConserveMemory",
        "DOTNET_GCHeapCount",
        "DOTNET_GCHeapHardLimit",
        "DOTNET_GCHeapHardLimitPercent",
    ];

    static readonly PropertyInfo[] Others =
    [
        .. typeof(V1Container).GetProperties().Where(property => !Additions.Contains(property.Name)),
    ];

    /// <summary>What every object is to have.</summary>
    public static string? Check(InheritedMetadataSpec? inherited) =>
        Own("spec.inheritedMetadata", inherited?.Labels, inherited?.Annotations);

    public static string? Check(PodTemplateSpec? template) =>
        Own("spec.podTemplate.metadata", template?.Metadata?.Labels, template?.Metadata?.Annotations)
        ?? (template?.Spec is { } pod ? Check(pod) : null);

    static string? Own(
        string path,
        IReadOnlyDictionary<string, string>? labels,
        IReadOnlyDictionary<string, string>? annotations
    )
    {
        if (labels?.Keys.FirstOrDefault(Labels.IsOurs) is { } label)
            return $"{path}.labels.{label} is the operator's own; choose another label";
        return annotations?.Keys.FirstOrDefault(Labels.IsOurs) is { } annotation
            ? $"{path}.annotations.{annotation} is the operator's own; choose another annotation"
            : null;
    }

    static string? Check(PodSpec pod)
    {
        if (pod.Volumes?.FirstOrDefault(volume => IsTaken(volume.Name)) is { } volume)
            return $"spec.podTemplate.spec.volumes has {volume.Name ?? "one without a name"}, which is the operator's"
                + " own; choose another name";
        if ((pod.Containers ?? []).Concat(pod.InitContainers ?? []).Any(container => container.Name is null or ""))
            return "spec.podTemplate.spec has a container without a name; give it one";
        if (
            pod
                .Sidecars.Concat(pod.InitContainers ?? [])
                .FirstOrDefault(container =>
                    container.Name
                        is PodSpec.Store
                            or AgentContainer.Name
                            or RestoreContainer.Name
                            or EtcdCopyContainer.Name
                ) is
            { } taken
        )
            return $"spec.podTemplate.spec has a container named {taken.Name}, which is the operator's own; choose"
                + " another name";
        if (pod is { DnsPolicy: "None", DnsConfig: not { Nameservers.Count: > 0 } })
            return "spec.podTemplate.spec.dnsPolicy is None, and dnsConfig names no nameservers; name one";
        return (pod.OfStore is { } store ? Added(store) : null)
            ?? MissingVolume(pod, "containers", pod.Containers)
            ?? MissingVolume(pod, "initContainers", pod.InitContainers);
    }

    static string? MissingVolume(PodSpec pod, string field, IReadOnlyList<V1Container>? containers)
    {
        var volumes = (pod.Volumes ?? []).Select(volume => volume.Name).ToList();
        return (containers ?? [])
            .SelectMany((container, at) => (container.VolumeMounts ?? []).Select(mount => (at, mount.Name)))
            .Where(mount => !IsTaken(mount.Name) && !volumes.Contains(mount.Name))
            .Select(mount =>
                $"spec.podTemplate.spec.{field}[{mount.at}] mounts {mount.Name}, and there is no volume"
                + $" {mount.Name}; add it to spec.podTemplate.spec.volumes"
            )
            .FirstOrDefault();
    }

    static string? Added(V1Container store)
    {
        if (Others.FirstOrDefault(property => property.GetValue(store) is not null) is { } other)
            return $"spec.podTemplate.spec.containers sets {char.ToLowerInvariant(other.Name[0])}{other.Name[1..]} of"
                + " the store's container, which is the operator's; only env and volumeMounts can be added";
        if (store.Env?.FirstOrDefault(variable => !Variables.Contains(variable.Name)) is { } variable)
            return $"spec.podTemplate.spec.containers has the variable {variable.Name}, which the store's container"
                + " may not have; options of the store are spec.server, and variables may be"
                + $" {string.Join(", ", Variables)}";
        return store.VolumeMounts?.FirstOrDefault(mount => !IsFree(mount.MountPath ?? "")) is { } mounted
            ? $"spec.podTemplate.spec.containers mounts {mounted.Name} at {mounted.MountPath}, where the store's"
                + $" own files may be; choose a path below {string.Join(" or ", Folders)}"
            : null;
    }

    static bool IsFree(string path) =>
        !path.Split('/').Contains("..")
        && Folders.Any(folder => path == folder || path.StartsWith(folder + "/", StringComparison.Ordinal));

    static bool IsTaken(string? volume) =>
        volume is null or "data" or "tmp" or EtcdCopyContainer.Credentials or EtcdCopyContainer.Told
        || volume.StartsWith("tls-", StringComparison.Ordinal)
        || volume.StartsWith("backup-", StringComparison.Ordinal)
        || volume.StartsWith("restore-", StringComparison.Ordinal);
}
