using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs <c>store kubeadm</c> on clusters that an administrator or a failure has damaged.</summary>
[Collection(KubeadmHosts.Collection)]
public sealed class KubeadmRecoveryTests(ITestOutputHelper output) : IDisposable
{
    const string Manifests = "/etc/kubernetes/manifests";

    readonly string storage = Directory.CreateTempSubdirectory("backups-").FullName;

    [Fact]
    [Soak(Shard.KubeadmRecovery)]
    public Task A_cluster_migrates_despite_mistakes_and_returns_to_etcd_from_its_backups() =>
        MigratingCluster.UseAsync(output, async cluster =>
        {
            await RejectCopyOfManifestAsync(cluster);
            await cluster.First.RunAsync(
                "kubectl -n kube-system get configmap kubeadm-config -o yaml | grep -v resourceVersion: >before.yaml"
            );
            await cluster.RunAsync(cluster.Migrate);
            await cluster.VerifyAsync(cluster.Image.Name);
            await ReconcileAsync(cluster);

            var guide = new BackupGuide(cluster.Hosts);
            await guide.InstallAsync(storage);
            var checks = await cluster.First.RunAsync($"{MigratingCluster.Rollback} --dry-run");
            Assert.Contains($"{Manifests}/store-backup.yaml", checks);
            Assert.Contains(AgedCluster.DataDirectory, checks);
            await ReturnFromBackupsAsync(cluster, guide);
        });

    public void Dispose() => Directory.Delete(storage, recursive: true);

    /// <summary>The kubelet restarts etcd when the copy appears and when it disappears.</summary>
    static async Task RejectCopyOfManifestAsync(MigratingCluster cluster)
    {
        const string copy = $"{Manifests}/etcd.yaml.bak";
        var host = cluster.Hosts[^1];
        await host.RunAsync($"cp {Manifests}/etcd.yaml {copy}");

        await host.UntilAsync($"! {cluster.Migrate} --dry-run 2>error && grep {copy} error");
        await host.UntilAsync("kill -STOP $(pidof etcd)");
        var unresponsive = await host.TryAsync($"{cluster.Migrate} --dry-run");
        await host.TryAsync("kill -CONT $(pidof etcd)");
        Assert.Contains(copy, unresponsive.Error);

        await host.RunAsync($"rm {copy}");
        await host.UntilAsync($"{cluster.Migrate} --dry-run");
    }

    /// <summary>Creates the state that follows a restore from before the migration and a failed join.</summary>
    static async Task ReconcileAsync(MigratingCluster cluster)
    {
        await cluster.First.RunAsync("kubectl replace -f before.yaml");
        await cluster.First.UntilAsync("etcdctl member add cp9 --learner --peer-urls https://10.99.0.1:2380");

        await cluster.RunAsync(cluster.Migrate);

        await cluster.VerifyAsync(cluster.Image.Name);
        Assert.DoesNotContain("unstarted", await cluster.First.RunAsync("etcdctl member list"));
    }

    static async Task ReturnFromBackupsAsync(MigratingCluster cluster, BackupGuide guide)
    {
        using (await cluster.Workload.SuspendWritesAsync())
        {
            var time = await guide.RecoveryPointAsync();
            await cluster.First.RunAsync("kubectl -n default create configmap unwanted");
            await guide.RecoveryPointAsync();
            await guide.ExportAsync(time);
            var rollback =
                $"{MigratingCluster.Rollback} --snapshot rollback.db --initial-cluster {guide.Members} --yes";
            var whileServing = await cluster.First.TryAsync(rollback);
            Assert.True(whileServing.ExitCode == 1, $"{whileServing}");
            // A member cannot start if its lock file is a directory.
            foreach (var host in cluster.Hosts)
                await host.RunAsync($"cd {cluster.DataOf(host)}/member; rm lock; mkdir lock; kill -KILL $(pidof etcd)");

            await cluster.KillAtAsync(rollback, cluster.First, "[keep]");
            await cluster.RunAsync(rollback);
            // The restarting control plane can make etcd respond later than one request waits.
            var stall = cluster.First.RunAsync("kill -STOP $(pidof etcd); sleep 8; kill -CONT $(pidof etcd)");
            await cluster.RunAsync(rollback);
            await stall;
        }

        await cluster.VerifyAsync(MigratingCluster.Etcd);
        foreach (var host in cluster.Hosts)
        {
            var cached = "/api/v1/namespaces/default/configmaps?resourceVersion=0";
            await host.UntilAsync(
                $"kubectl --server https://{host.Address}:6443 get --raw '{cached}' >list && ! grep unwanted list"
            );
            await host.RunAsync($"test -d {cluster.DataOf(host)}/previous-storecluster-*/member/lock");
        }
    }
}
