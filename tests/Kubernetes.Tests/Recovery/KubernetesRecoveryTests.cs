using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Causes disasters on real pods, and recovers with the commands in the operator's guides.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesRecoveryTests
{
    const string Recovery = "disaster-recovery.md";

    [Fact]
    public Task A_single_member_is_restored_after_the_loss_of_its_volume() => LoseAllVolumesAsync(replicas: 1);

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public Task Three_members_are_restored_after_the_loss_of_all_volumes() => LoseAllVolumesAsync(replicas: 3);

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task A_deleted_namespace_is_rebuilt_from_its_manifest_after_a_key_rotation()
    {
        await using var bucket = await ObjectServer.StartAsync();
        await using var cluster = new GuideCluster(bucket, replicas: 1);
        await cluster.CreateAsync();
        var before = await cluster.UntilHealthyAsync();

        await cluster.FollowAsync("backup-and-restore.md", "Rotate the encryption key");
        var after = await cluster.UntilAsync("a second full backup", status =>
            Backup(status, "fullBackupCount") == "2"
        );
        Assert.Equal(Backup(before, "recoverableFrom"), Backup(after, "recoverableFrom"));
        await cluster.PutAsync("precious");
        await cluster.RunAsync("kubectl storecluster backup orders --verify");

        await Kubectl.RunAsync("delete", "namespace", cluster.Namespace);
        await cluster.ApplyAsync(keyFile: "keys");
        await cluster.UntilReasonAsync("Ready", "BackupCheckFailed");
        var listed = await cluster.FollowAsync(Recovery, "Rebuild a cluster from its manifest");
        Assert.Matches($@"{Backup(before, "backupSetID")} +{cluster.Namespace}/orders +\d+ +1,2 ", listed);
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.GetAsync());
    }

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task Clients_are_served_while_all_agents_crash_and_the_corrected_spec_is_rolled_out()
    {
        await using var bucket = await ObjectServer.StartAsync();
        await using var cluster = new GuideCluster(bucket, replicas: 3);
        await cluster.CreateAsync();
        const string patch = "kubectl patch storecluster orders --type merge -p";
        const string probe = "{tcpSocket: {port: 9}, initialDelaySeconds: 1, periodSeconds: 1, failureThreshold: 1}";
        const string agent = $"{{name: backup-agent, livenessProbe: {probe}}}";

        await cluster.RunAsync($"{patch} 'spec: {{podTemplate: {{spec: {{containers: [{agent}]}}}}}}'");
        await cluster.UntilAsync("the end of the update", StoreClusterFixture.Ready);
        await cluster.UntilReasonAsync("Degraded", "SidecarNotReady");
        // Repeat until a write has started and finished without any ready pod.
        await Kubectl.UntilAsync(
            async () =>
            {
                var ready = await CountReadyPodsAsync(cluster);
                await cluster.PutAsync("served");
                return ready + await CountReadyPodsAsync(cluster) == 0 ? null : "some pods are still ready";
            },
            TimeSpan.FromMinutes(3)
        );

        await cluster.RunAsync($"{patch} 'spec: {{podTemplate: null}}'");
        await cluster.UntilHealthyAsync();
        Assert.Equal("served", await cluster.GetAsync());
    }

    static async Task LoseAllVolumesAsync(int replicas)
    {
        await using var bucket = await ObjectServer.StartAsync();
        await using var cluster = new GuideCluster(bucket, replicas);
        await cluster.CreateAsync();
        await cluster.PutAsync("precious");
        await cluster.RunAsync("kubectl storecluster backup orders --verify");

        await cluster.RunAsync("kubectl delete pvc,pods --all --wait=false");
        await cluster.UntilReasonAsync("Ready", "QuorumLost");
        await cluster.UntilReasonAsync("BackupReady", "NotObserved");
        Assert.Contains(
            "you can restore",
            await cluster.RunAsync("kubectl storecluster backups orders"),
            StringComparison.Ordinal
        );

        await cluster.FollowAsync(Recovery, "Recover from the loss of all volumes", confirm: true);
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.GetAsync());
    }

    static async Task<int> CountReadyPodsAsync(GuideCluster cluster) =>
        (await cluster.RunAsync("kubectl get pods")).AsSpan().Count(" 2/2 ");

    static string Backup(JsonElement status, string field) => $"{status.GetProperty("backup").GetProperty(field)}";
}
