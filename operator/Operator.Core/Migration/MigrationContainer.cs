using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Migration;

/// <summary>
/// Adds the init container that copies a running etcd cluster to the first member's disk. The container keeps
/// replicating changes until the switchover.
/// </summary>
/// <remarks>
/// - The container runs before the store starts, so no client can write to the new cluster during replication.
/// - The pod annotation <see cref="Annotations.SwitchOver"/> triggers the switchover without a pod restart.
/// - After a restart, the container copies the data again from the beginning. It does nothing if the disk already
///   contains this member's data.
/// </remarks>
public static class MigrationContainer
{
    /// <summary>The names of the container's volumes.</summary>
    internal const string Credentials = "etcd-credentials",
        Switch = "switch-over";

    const string CredentialsDirectory = "/etc/store/etcd",
        SwitchDirectory = "/etc/store/switch-over";

    internal static void AddTo(PodBuilder pod, MemberIdentity member)
    {
        // After a StoreRestore, the cluster bootstraps from a backup instead of migrating from etcd.
        if (
            member.Mode.Kind != BootstrapKind.Seed
            || pod.Cluster is not { Status: null or { InPlaceRestore: null }, Spec.Bootstrap.Etcd: { } etcd } cluster
        )
            return;
        var container = pod.NewContainer(ContainerNames.Migrate, "migrate");
        container.Args =
        [
            $"--from={string.Join(',', etcd.Endpoints)}",
            .. etcd.CredentialsSecret is null ? Array.Empty<string>() : [$"--credentials-dir={CredentialsDirectory}"],
            $"--promote-file={SwitchDirectory}/{Switch}",
            $"--listen-status-urls=http://0.0.0.0:{Ports.Agent}",
            $"--name={member.Name}",
            $"--data-dir=/data/{member.Name}",
            $"--initial-cluster-token={member.ClusterToken}",
            MemberName.PeerUrlFlag + member.Name.PeerUrl(cluster.Namespace()),
        ];
        container.Env =
        [
            FieldVariable.Create("POD_NAMESPACE", "metadata.namespace"),
            FieldVariable.Create("POD_NAME", "metadata.name"),
            FieldVariable.Create("POD_UID", "metadata.uid"),
        ];
        container.Resources = ContainerResources.Store(cluster.Spec, ContainerNames.Migrate);
        container.VolumeMounts = [PodVolumes.Data(), PodVolumes.ReadOnly(Switch, SwitchDirectory)];
        pod.Spec.InitContainers = [container, .. pod.Spec.InitContainers ?? []];
        var annotation = new V1ObjectFieldSelector { FieldPath = $"metadata.annotations['{Annotations.SwitchOver}']" };
        var file = new V1DownwardAPIVolumeFile { Path = Switch, FieldRef = annotation };
        pod.AddVolumes(
            new V1Volume
            {
                Name = Switch,
                DownwardAPI = new() { Items = [file] },
            }
        );
        if (etcd.CredentialsSecret is { Name: var secret })
        {
            container.VolumeMounts.Add(PodVolumes.ReadOnly(Credentials, CredentialsDirectory));
            pod.AddVolumes(PodVolumes.Secret(Credentials, secret, entries: null));
        }
    }

    /// <summary>
    /// Returns a string that identifies the source endpoints and credentials of a migrating pod, or <c>null</c> if the
    /// pod is not performing a migration.
    /// </summary>
    public static string? SourceOf(V1PodSpec? pod) =>
        pod?.InitContainers?.FirstOrDefault(container => container.Name == ContainerNames.Migrate)
            is { Args: [var from, ..] }
            ? $"{from} {pod.Volumes?.FirstOrDefault(volume => volume.Name == Credentials)?.Secret?.SecretName}"
            : null;
}
