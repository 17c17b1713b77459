using k8s.Models;

namespace Operator.Core;

/// <summary>Puts a backup onto the seed's empty disk before its store starts. It is there until the cluster has formed:
/// a member whose ticket is not <c>form</c> never restores, whatever becomes of its disk.</summary>
/// <remarks>
/// 1. the container is started again until it succeeds, and the store's is not started before: a damaged backup is
/// never served;
/// 2. it starts over where it was interrupted, and does nothing on a disk that holds this member already (--once);
/// 3. ids follow from the cluster's own token, so a restored cluster is another one than that which was backed up.
/// </remarks>
public static class RestoreContainer
{
    public const string Name = "restore";

    /// <summary>What `store snapshot restore` adds to the revision by itself.</summary>
    public const long Raise = 1_000_000_000;

    /// <summary>Null where there is nothing to restore for a member with this ticket.</summary>
    public static V1Container? Build(
        StoreCluster cluster,
        MemberName member,
        BootstrapMode mode,
        string clusterToken,
        string image,
        PlatformPolicy platform
    )
    {
        if (mode.Kind != BootstrapKind.Form || Wanted(cluster) is not { } restore)
            return null;
        var mounts = RestoreMounts.Of(Name, restore, platform);
        return new V1Container
        {
            Name = Name,
            Image = image,
            ImagePullPolicy = cluster.Spec.ImagePullPolicy,
            Command = ["/app/store", "snapshot", "restore"],
            Args =
            [
                .. mounts.Arguments,
                .. Above(cluster),
                "--once",
                $"--name={member}",
                $"--data-dir=/data/{member}",
                $"--initial-cluster={mode.InitialCluster}",
                $"--initial-cluster-token={clusterToken}",
                "--initial-advertise-peer-urls=" + member.PeerUrl(cluster.Metadata.NamespaceProperty),
            ],
            // Its last line is what status says.
            TerminationMessagePolicy = "FallbackToLogsOnError",
            Resources = ContainerResources.Store(cluster.Spec, Name),
            SecurityContext = MemberStatefulSet.Restricted(),
            VolumeMounts = [new V1VolumeMount { Name = "data", MountPath = "/data" }, .. mounts.Mounts],
        };
    }

    public static IEnumerable<V1Volume> Volumes(StoreCluster cluster, BootstrapMode mode) =>
        mode.Kind == BootstrapKind.Form && Wanted(cluster) is { } restore
            ? RestoreMounts.Of(Name, restore, new PlatformPolicy()).Volumes
            : [];

    /// <summary>A StoreBackup's name was resolved before the first object was made.</summary>
    static RestoreSpec? Wanted(StoreCluster cluster) => cluster.Status?.Restore ?? cluster.Spec.Bootstrap?.Restore;

    /// <summary>A cluster that goes back hands out nothing that it has handed out before, however often it
    /// does.</summary>
    static IEnumerable<string> Above(StoreCluster cluster)
    {
        if (cluster.Status?.Restoration is { AboveRevision: var above and > 0 })
            yield return string.Create(System.Globalization.CultureInfo.InvariantCulture, $"--above-revision={above}");
    }
}
