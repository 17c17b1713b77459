using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests a cluster that uses the same PVC as its restore source and in its pod template. A pod never starts if two of
/// its volumes reference the same PVC.
/// </summary>
public sealed class PvcVolumeTests
{
    [Fact]
    public void A_PVC_becomes_one_pod_volume_even_if_several_containers_mount_it()
    {
        var target = new BackupTargetSpec { Volume = new VolumeTargetSpec { ClaimName = "backups" } };
        var cluster = new World()
            .Spec(spec =>
                spec with
                {
                    PodTemplate = Yaml.Read<PodTemplateSpec>(
                        """
                        spec:
                          containers: [{name: store, volumeMounts: [{name: files, mountPath: /files}]}]
                          volumes: [{name: files, persistentVolumeClaim: {claimName: backups}}]
                        """
                    ),
                    Bootstrap = new BootstrapSpec { Restore = new RestoreSpec { From = target } },
                }
            )
            .View()
            .Cluster;
        var member = new MemberName(cluster.Metadata.Name, 1);
        var mode = BootstrapMode.Seed(member, cluster.Metadata.NamespaceProperty);
        var pod = MemberStatefulSet
            .Build(Planner.Features, cluster, member, mode, "token", "store:1")
            .Spec.Template.Spec;
        var volume = Assert.Single(pod.Volumes, volume => volume.PersistentVolumeClaim?.ClaimName == "backups");
        Assert.Equal(
            ["/etc/store/restore/volume", "/files"],
            pod.Containers.Concat(pod.InitContainers)
                .SelectMany(container => container.VolumeMounts)
                .Where(mount => mount.Name == volume.Name)
                .Select(mount => mount.MountPath)
                .Order(StringComparer.Ordinal)
        );
    }
}
