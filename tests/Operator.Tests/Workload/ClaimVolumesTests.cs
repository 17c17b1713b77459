using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>A cluster begins with backups on a volume, and writes its own there: a pod with two volumes of one claim
/// never starts.</summary>
public sealed class ClaimVolumesTests
{
    [Fact]
    public void A_claim_is_one_volume_of_a_pod_however_many_mount_it()
    {
        var target = new BackupTargetSpec { Volume = new VolumeTargetSpec { ClaimName = "backups" } };
        var cluster = new World()
            .Spec(spec =>
                spec with
                {
                    Backup = new BackupSpec { Target = target, Unencrypted = true },
                    Bootstrap = new BootstrapSpec { Restore = new RestoreSpec { From = target } },
                }
            )
            .View()
            .Cluster;
        var member = new MemberName(cluster.Metadata.Name, 1);
        var ticket = BootstrapMode.Form(member, cluster.Metadata.NamespaceProperty);
        var pod = MemberStatefulSet
            .Build(Planner.Features, cluster, member, ticket, "token", "store:1")
            .Spec.Template.Spec;
        var volume = Assert.Single(pod.Volumes, volume => volume.PersistentVolumeClaim?.ClaimName == "backups");
        Assert.Equal(
            ["/etc/store/backup/volume", "/etc/store/restore/volume"],
            pod.Containers.Concat(pod.InitContainers)
                .SelectMany(container => container.VolumeMounts)
                .Where(mount => mount.Name == volume.Name)
                .Select(mount => mount.MountPath)
                .Order(StringComparer.Ordinal)
        );
    }
}
