using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Adds the init container that restores a backup to the seed's empty disk before the store starts. The container is
/// present only until the cluster is bootstrapped: a member in any other bootstrap mode never restores, even if it
/// loses its disk.
/// </summary>
/// <remarks>
/// - The container is restarted until it succeeds, and the store does not start before that, so a corrupt backup is
///   never served.
/// - An interrupted restore starts over. The container does nothing if the disk already contains this member's data
///   (--once).
/// - IDs are derived from the cluster token, so the restored cluster has a different identity than the one that was
///   backed up.
/// </remarks>
public static class RestoreContainer
{
    /// <summary>The amount by which <c>store snapshot restore</c> increases the revision by default.</summary>
    public const long RevisionBump = 1_000_000_000;

    public static void AddTo(PodBuilder pod, MemberIdentity member)
    {
        var cluster = pod.Cluster;
        if (member.Mode.Kind != BootstrapKind.Seed)
            return;
        // Status contains the restore source with any StoreBackup reference already resolved.
        var restore = cluster.Status?.Restore ?? cluster.Spec.Bootstrap?.Restore;
        var mounts = restore is not null
            ? RestoreMounts.Build(ContainerNames.Restore, restore, pod.Platform)
            : ExistingBackups.Mounts(pod);
        if (mounts is null)
            return;
        var container = pod.NewContainer(ContainerNames.Restore, "snapshot", "restore");
        container.Args =
        [
            .. mounts.Arguments,
            .. RevisionFloorArguments(cluster),
            .. ServerArguments.Capacity(cluster.Spec),
            "--once",
            $"--name={member.Name}",
            $"--data-dir=/data/{member.Name}",
            $"--initial-cluster={member.Mode.InitialCluster}",
            $"--initial-cluster-token={member.ClusterToken}",
            MemberName.PeerUrlFlag + member.Name.PeerUrl(cluster.Namespace()),
        ];
        if (mounts.Variables.Count > 0)
            container.Env = [.. container.Env ?? [], .. mounts.Variables];
        container.Resources = ContainerResources.Store(cluster.Spec, ContainerNames.Restore);
        container.VolumeMounts = [PodVolumes.Data(), .. mounts.Mounts];
        pod.Spec.InitContainers = [container, .. pod.Spec.InitContainers ?? []];
        pod.AddVolumes(mounts.Volumes);
        WorkloadIdentity.AddLabels(pod.Labels, restore?.From, restore?.Snapshot?.From);
    }

    /// <summary>
    /// Returns the argument that prevents a restored cluster from reusing revision numbers, even after repeated
    /// restores.
    /// </summary>
    static IEnumerable<string> RevisionFloorArguments(StoreCluster cluster)
    {
        if (cluster.Status?.InPlaceRestore is { AboveRevision: var above and > 0 })
            yield return $"--above-revision={above}";
    }
}
