using k8s.Models;

namespace Operator.Core;

/// <summary>Copies a running etcd onto the seed's empty disk, and follows it until it is told to switch over.</summary>
/// <remarks>
/// 1. it runs before the store's container, so nobody can write into the cluster while it follows etcd;
/// 2. the annotation <see cref="Annotations.SwitchOver"/> of its pod tells it, and the pod need not be restarted;
/// 3. started again, it copies anew, and does nothing on a disk that holds this member already.
/// </remarks>
public static class MigrationContainer
{
    public const string Name = "migrate";

    /// <summary>Its volumes.</summary>
    internal const string Credentials = "etcd-credentials",
        Told = "switch-over";

    const string CredentialsFolder = "/etc/store/etcd",
        ToldFolder = "/etc/store/switch-over";

    /// <summary>Null where there is nothing to copy for a member with this ticket.</summary>
    public static V1Container? Build(
        StoreCluster cluster,
        MemberName member,
        BootstrapMode mode,
        string clusterToken,
        string image
    )
    {
        if (Wanted(cluster, mode) is not { } etcd)
            return null;
        return new V1Container
        {
            Name = Name,
            Image = image,
            ImagePullPolicy = cluster.Spec.ImagePullPolicy,
            Command = ["/app/store", "migrate"],
            Args =
            [
                $"--from={string.Join(',', etcd.Endpoints)}",
                .. etcd.CredentialsSecret is null ? Array.Empty<string>() : [$"--credentials-dir={CredentialsFolder}"],
                $"--switch-file={ToldFolder}/{Told}",
                $"--listen-status-urls=http://0.0.0.0:{Ports.Agent}",
                $"--name={member}",
                $"--data-dir=/data/{member}",
                $"--initial-cluster-token={clusterToken}",
                "--initial-advertise-peer-urls=" + member.PeerUrl(cluster.Metadata.NamespaceProperty),
            ],
            Env =
            [
                FieldVariable.Of("POD_NAMESPACE", "metadata.namespace"),
                FieldVariable.Of("POD_NAME", "metadata.name"),
                FieldVariable.Of("POD_UID", "metadata.uid"),
            ],
            TerminationMessagePolicy = "FallbackToLogsOnError",
            Resources = ContainerResources.Store(cluster.Spec, Name),
            SecurityContext = MemberStatefulSet.Restricted(),
            VolumeMounts =
            [
                new V1VolumeMount { Name = "data", MountPath = "/data" },
                Mount(Told, ToldFolder),
                .. etcd.CredentialsSecret is null
                    ? Array.Empty<V1VolumeMount>()
                    : [Mount(Credentials, CredentialsFolder)],
            ],
        };
    }

    public static IEnumerable<V1Volume> Volumes(StoreCluster cluster, BootstrapMode mode)
    {
        if (Wanted(cluster, mode) is not { } etcd)
            yield break;
        yield return new V1Volume
        {
            Name = Told,
            DownwardAPI = new V1DownwardAPIVolumeSource
            {
                Items =
                [
                    new V1DownwardAPIVolumeFile
                    {
                        Path = Told,
                        FieldRef = new V1ObjectFieldSelector
                        {
                            FieldPath = $"metadata.annotations['{Annotations.SwitchOver}']",
                        },
                    },
                ],
            },
        };
        if (etcd.CredentialsSecret is { Name: var secret })
            yield return new V1Volume
            {
                Name = Credentials,
                Secret = new V1SecretVolumeSource { SecretName = secret, DefaultMode = 288 },
            };
    }

    /// <summary>Names the etcd that a pod copies, and with what; null where it copies none.</summary>
    public static string? SourceOf(V1PodSpec? pod) =>
        pod?.InitContainers?.FirstOrDefault(container => container.Name == Name) is { Args: [var from, ..] }
            ? $"{from} {pod.Volumes?.FirstOrDefault(volume => volume.Name == Credentials)?.Secret?.SecretName}"
            : null;

    /// <summary>Null when a pod has none, or is past it.</summary>
    public static V1ContainerStatus? StatusOf(V1Pod? pod) =>
        pod?.Status?.InitContainerStatuses?.FirstOrDefault(status => status.Name == Name)
            is { State.Terminated: not { ExitCode: 0 } } status
            ? status
            : null;

    /// <summary>A cluster that was taken back begins with a backup.</summary>
    static EtcdSourceSpec? Wanted(StoreCluster cluster, BootstrapMode mode) =>
        mode.Kind == BootstrapKind.Form && cluster.Status?.Restoration is null ? cluster.Spec.Bootstrap?.Etcd : null;

    static V1VolumeMount Mount(string volume, string folder) =>
        new()
        {
            Name = volume,
            MountPath = folder,
            ReadOnlyProperty = true,
        };
}
