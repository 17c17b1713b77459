using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Migration;

/// <summary>The init container that copies a running etcd to the first member's disk and follows it until the
/// switchover.</summary>
/// <remarks>
/// 1. it runs before the store's container, so nobody can write into the cluster while it follows etcd;
/// 2. the annotation <see cref="Annotations.SwitchOver"/> of its pod tells it, and the pod need not be restarted;
/// 3. started again, it copies anew, and does nothing on a disk that holds this member already.
/// </remarks>
public static class MigrationContainer
{
    /// <summary>Its volumes.</summary>
    internal const string Credentials = "etcd-credentials",
        Switch = "switch-over";

    const string CredentialsFolder = "/etc/store/etcd",
        SwitchFolder = "/etc/store/switch-over";

    internal static void AddTo(PodBuilder pod, MemberIdentity member)
    {
        // After a StoreRestore the cluster bootstraps from a backup instead.
        if (
            member.Mode.Kind != BootstrapKind.Form
            || pod.Cluster is not { Status: null or { Restoration: null }, Spec.Bootstrap.Etcd: { } etcd } cluster
        )
            return;
        var container = pod.NewContainer(ContainerNames.Migrate, "migrate");
        container.Args =
        [
            $"--from={string.Join(',', etcd.Endpoints)}",
            .. etcd.CredentialsSecret is null ? Array.Empty<string>() : [$"--credentials-dir={CredentialsFolder}"],
            $"--switch-file={SwitchFolder}/{Switch}",
            $"--listen-status-urls=http://0.0.0.0:{Ports.Agent}",
            $"--name={member.Name}",
            $"--data-dir=/data/{member.Name}",
            $"--initial-cluster-token={member.ClusterToken}",
            MemberName.PeerUrlFlag + member.Name.PeerUrl(cluster.Namespace()),
        ];
        container.Env =
        [
            FieldVariable.Of("POD_NAMESPACE", "metadata.namespace"),
            FieldVariable.Of("POD_NAME", "metadata.name"),
            FieldVariable.Of("POD_UID", "metadata.uid"),
        ];
        container.Resources = ContainerResources.Store(cluster.Spec, ContainerNames.Migrate);
        container.VolumeMounts = [PodVolumes.Data(), PodVolumes.ReadOnly(Switch, SwitchFolder)];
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
            container.VolumeMounts.Add(PodVolumes.ReadOnly(Credentials, CredentialsFolder));
            pod.AddVolumes(PodVolumes.Secret(Credentials, secret, entries: null));
        }
    }

    /// <summary>Names the etcd that a pod copies, and with what; null where it copies none.</summary>
    public static string? SourceOf(V1PodSpec? pod) =>
        pod?.InitContainers?.FirstOrDefault(container => container.Name == ContainerNames.Migrate)
            is { Args: [var from, ..] }
            ? $"{from} {pod.Volumes?.FirstOrDefault(volume => volume.Name == Credentials)?.Secret?.SecretName}"
            : null;
}
