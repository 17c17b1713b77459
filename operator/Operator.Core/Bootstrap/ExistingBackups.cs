using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Keeps a cluster from starting empty over earlier backups (spec.bootstrap.existingBackups). The seed's restore
/// container checks the backup target, because only the member pods are known to have access to it.
/// </summary>
static class ExistingBackups
{
    /// <summary>Returns the source for the restore container, or <c>null</c> if no check is needed.</summary>
    public static RestoreMounts? Mounts(PodBuilder pod)
    {
        var spec = pod.Cluster.Spec;
        if (
            spec.Backup is not { } backup
            || spec.Bootstrap is { ExistingBackups: BootstrapSpec.IgnoreBackups }
            // A shadow starts a new backup set. With switchOver, however, the backups may be newer than etcd.
            || spec.Shadow is { SwitchOver: false }
            // Only the first site can become the primary while it is empty. The others wait for a copy.
            || (spec.Replication?.Sites is [var first, ..] && first.Name != spec.Replication.Site)
        )
            return null;
        var source = new RestoreSpec { From = backup.Target, EncryptionKeySecret = backup.EncryptionKeySecret };
        var mounts = RestoreMounts.Build(ContainerNames.Restore, source, pod.Platform);
        var action = BootstrapMode.ExistingBackupsFlag + (Restores(spec) ? "restore" : "fail");
        return mounts with { Arguments = [.. mounts.Arguments, AgentContainer.NameArgument(pod.Cluster), action] };
    }

    public static string Advice(ClusterView view) =>
        (
            view.Spec.Replication?.Sites is null
                ? ""
                : ". If another site has the data, make it the primary, and set"
                    + " spec.bootstrap.existingBackups to Ignore to copy it"
        )
        + $". To list the backups, run 'kubectl storecluster backup-sets {view.Name} -n {view.Namespace}'. To restore"
        + (
            Restores(view.Spec) || view.Spec.Replication?.Sites is not null
                ? " one, recreate the StoreCluster with spec.bootstrap.restore"
                : " the latest, set spec.bootstrap.existingBackups to Restore"
        )
        + ". To start without them, set spec.bootstrap.existingBackups to Ignore";

    /// <summary>A cluster with sites is never restored automatically, because another may have newer data.</summary>
    static bool Restores(StoreClusterSpec spec) =>
        spec.Bootstrap?.ExistingBackups == BootstrapSpec.RestoreBackups && spec.Replication?.Sites is null;
}
