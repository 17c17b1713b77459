using k8s.Models;

namespace Operator.Core.Workload;

/// <summary>A kubelet mounts a claim for one volume of a pod, and waits for ever for a second one. Backups on a volume
/// are restored from where the next ones go.</summary>
static class ClaimVolumes
{
    /// <summary>Whoever mounts a second volume of a claim mounts the first.</summary>
    public static void MountOnce(V1PodSpec pod)
    {
        var (first, second) = (
            new Dictionary<string, string>(StringComparer.Ordinal),
            new Dictionary<string, string>(StringComparer.Ordinal)
        );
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
