using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Bootstrap;

/// <summary>Puts a backup onto the seed's empty disk before its store starts. It is there until the cluster has formed:
/// a member whose mode is not <c>form</c> never restores, whatever becomes of its disk.</summary>
/// <remarks>
/// 1. the container is started again until it succeeds, and the store's is not started before: a damaged backup is
/// never served;
/// 2. it starts over where it was interrupted, and does nothing on a disk that holds this member already (--once);
/// 3. ids follow from the cluster's own token, so a restored cluster is another one than that which was backed up.
/// </remarks>
public static class RestoreContainer
{
    /// <summary>What `store snapshot restore` adds to the revision by itself.</summary>
    public const long Raise = 1_000_000_000;

    public static void AddTo(PodBuilder pod, MemberIdentity member)
    {
        var cluster = pod.Cluster;
        // Status has the source with a StoreBackup's name resolved.
        if (
            member.Mode.Kind != BootstrapKind.Form
            || (cluster.Status?.Restore ?? cluster.Spec.Bootstrap?.Restore) is not { } restore
        )
            return;
        var mounts = RestoreMounts.Of(ContainerNames.Restore, restore, pod.Platform);
        var container = pod.NewContainer(ContainerNames.Restore, "snapshot", "restore");
        container.Args =
        [
            .. mounts.Arguments,
            .. Above(cluster),
            "--once",
            $"--name={member.Name}",
            $"--data-dir=/data/{member.Name}",
            $"--initial-cluster={member.Mode.InitialCluster}",
            $"--initial-cluster-token={member.ClusterToken}",
            MemberName.PeerUrlFlag + member.Name.PeerUrl(cluster.Namespace()),
        ];
        container.Resources = ContainerResources.Store(cluster.Spec, ContainerNames.Restore);
        container.VolumeMounts = [PodVolumes.Data(), .. mounts.Mounts];
        pod.Spec.InitContainers = [container, .. pod.Spec.InitContainers ?? []];
        pod.AddVolumes(mounts.Volumes);
    }

    /// <summary>A cluster that goes back hands out nothing that it has handed out before, however often it
    /// does.</summary>
    static IEnumerable<string> Above(StoreCluster cluster)
    {
        if (cluster.Status?.Restoration is { AboveRevision: var above and > 0 })
            yield return $"--above-revision={above}";
    }
}
