using k8s.Models;

namespace Operator.Core.Workload;

/// <summary>
/// Deduplicates volumes that reference the same PVC. If two volumes of a pod reference one PVC, the kubelet mounts the
/// first volume and waits forever for the second. Duplicates occur when spec.podTemplate also mounts the PVC of a
/// backup target or a restore source.
/// </summary>
static class ClaimVolumes
{
    /// <summary>
    /// Removes duplicate volumes that reference the same PVC, and redirects their mounts to the first such volume.
    /// </summary>
    public static void MountOnce(V1PodSpec pod)
    {
        var first = new Dictionary<string, string>(StringComparer.Ordinal);
        var second = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var volume in pod.Volumes)
            if (volume.PersistentVolumeClaim is { ClaimName: var claim } && !first.TryAdd(claim, volume.Name))
                second.Add(volume.Name, first[claim]);
        if (second.Count == 0)
            return;
        pod.Volumes = [.. pod.Volumes.Where(volume => !second.ContainsKey(volume.Name))];
        var containers = pod.Containers.Concat(pod.InitContainers ?? []);
        foreach (var mount in containers.SelectMany(container => container.VolumeMounts ?? []))
            mount.Name = second.GetValueOrDefault(mount.Name, mount.Name);
    }
}
