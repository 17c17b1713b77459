using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Loses a whole cluster or its agents on real pods, and follows the disaster recovery guide.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesRecoveryTests
{
    [Fact]
    [Soak(Shard.KubernetesMemberRecovery)]
    public Task A_single_member_is_restored_after_the_loss_of_its_volume() => LoseAllVolumesAsync(replicas: 1);

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public Task Three_members_are_restored_after_the_loss_of_all_volumes() => LoseAllVolumesAsync(replicas: 3);

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task A_deleted_namespace_is_rebuilt_with_only_the_rotated_backup_keys()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        var before = await cluster.UntilHealthyAsync();

        await cluster.RunAsync(Backups.Find("> keys"));
        var after = await cluster.UntilAsync("a second full backup", status =>
            GuideCluster.Backup(status, "fullBackupCount") == "2"
        );
        Assert.Equal(GuideCluster.Backup(before, "recoverableFrom"), GuideCluster.Backup(after, "recoverableFrom"));
        await cluster.Tenant.PutAsync("precious");
        await cluster.RunAsync(Backups.Find("--verify"));
        var ca = await cluster.RunAsync(@"kubectl get secret shop -o jsonpath='{.data.ca\.crt}'");

        await cluster.RunAsync($"kubectl delete namespace {cluster.Namespace}");
        await cluster.CreateNamespaceAsync();
        await cluster.CreateBackupSecretAsync(keyFile: "keys");
        await cluster.RunAsync("kubectl apply -f orders.yaml");
        await cluster.UntilReasonAsync("Ready", "BackupCheckFailed");
        var listed = await cluster.RunAsync(Recovery.Find("existingBackups"));
        Assert.Matches($@"{GuideCluster.Backup(before, "backupSetID")} +{cluster.Namespace}/orders +\d+ +1,2 ", listed);
        await cluster.UntilHealthyAsync();
        cluster.Tenant.Restart();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
        Assert.Equal(ca, await cluster.RunAsync(@"kubectl get secret shop -o jsonpath='{.data.ca\.crt}'"));
    }

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task A_deleted_StoreCluster_resumes_without_its_passwords_and_can_be_deleted_with_its_volumes()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        await cluster.Tenant.PutAsync("precious");
        var image = await cluster.RunAsync("kubectl get pod orders-1-0 -o jsonpath='{.spec.containers[0].image}'");

        await cluster.RunAsync("kubectl delete storecluster orders --cascade=foreground");
        Assert.Contains("orders-1", await InspectVolumeAsync(cluster, image), StringComparison.Ordinal);
        await cluster.RunAsync(
            """
            kubectl delete secret orders-root orders-operator-login
            kubectl create secret generic orders-root --from-literal=password=another
            sed -i 's/tenants: {}/&, storage: {retentionPolicy: {whenDeleted: Delete}}/' orders.yaml
            kubectl apply -f orders.yaml
            """
        );
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
        await cluster.RunAsync("kubectl storecluster etcdctl orders -- user list");
        await cluster.RunAsync("kubectl delete secret orders-agent-login --wait=false");
        await cluster.RunAsync("kubectl wait --for=create secret/orders-agent-login --timeout=1m");
        await cluster.UntilHealthyAsync();
        await cluster.RunAsync("kubectl storecluster backup orders");

        // Only the PVC's template can give it an owner while the operator is paused.
        await cluster.PatchAsync("paused: true");
        await cluster.UntilReasonAsync("Ready", "Paused");
        await cluster.LoseAsync("orders-1");
        await cluster.UntilReasonAsync("Available", "QuorumLost");
        await cluster.RunAsync("kubectl delete storecluster orders; kubectl wait --for=delete pvc --all --timeout=2m");
    }

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task Clients_are_served_while_all_agents_crash_and_the_corrected_spec_is_rolled_out()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        const string probe = "{tcpSocket: {port: 9}, initialDelaySeconds: 1, periodSeconds: 1, failureThreshold: 1}";

        await cluster.PatchAsync(
            $"podTemplate: {{spec: {{containers: [{{name: backup-agent, livenessProbe: {probe}}}]}}}}"
        );
        await cluster.UntilAsync("the end of the update", StoreClusterFixture.Ready);
        await cluster.UntilReasonAsync("Degraded", "SidecarNotReady");
        // Repeat until a write has started and finished without any ready pod.
        await Kubectl.UntilAsync(
            async () =>
            {
                var ready = await CountReadyPodsAsync(cluster);
                await cluster.Tenant.PutAsync("served");
                return ready + await CountReadyPodsAsync(cluster) == 0 ? null : "some pods are still ready";
            },
            TimeSpan.FromMinutes(3)
        );

        await cluster.PatchAsync("podTemplate: null");
        await cluster.UntilHealthyAsync();
        Assert.Equal("served", await cluster.Tenant.GetAsync());
    }

    [Fact]
    [Soak(Shard.KubernetesRecovery)]
    public async Task A_deleted_key_is_reverted_and_a_corrupt_volume_is_kept_by_the_restore()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        await cluster.Tenant.PutAsync("precious");
        var revision = await cluster.Tenant.DeleteAsync();
        await cluster.RunAsync(
            Recovery.Find("store revert"),
            ("48212", $"{revision}"),
            ("shop.", $"{cluster.Namespace}.")
        );
        await cluster.RunAsync("kubectl storecluster backup orders");

        await cluster.RunAsync(
            $$"""
            cd {{KubernetesDemo.Cluster.DirectoryPath}}/volumes
            volume=$(kubectl get pvc data-orders-1-0 -o jsonpath='{.spec.volumeName}')
            kubectl storecluster suspend orders
            for log in "$volume"/*/member/wal/*.wal; do echo corrupt | dd of="$log" conv=notrunc; done
            kubectl storecluster resume orders --wait=false
            """
        );
        await cluster.UntilReasonAsync("StorageHealthy", "DiskDamaged");
        await cluster.RunAsync(Recovery.Find("--safety-backup None"));
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
        await cluster.RunAsync("kubectl get pvc data-orders-1-0");
    }

    static async Task LoseAllVolumesAsync(int replicas)
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas);
        await cluster.Tenant.PutAsync("precious");
        await cluster.RunAsync("kubectl storecluster backup orders --verify");

        await cluster.RunAsync("kubectl delete pvc,pods --all --wait=false");
        await cluster.UntilReasonAsync("Ready", "QuorumLost");
        await cluster.UntilReasonAsync("BackupReady", "NotObserved");
        var diagnosis = await cluster.RunAsync(Recovery.Find("kubectl storecluster status orders"));
        Assert.Contains("QuorumLost", diagnosis, StringComparison.Ordinal);
        var backups = await cluster.RunAsync("kubectl storecluster backups orders");
        Assert.Contains("you can restore", backups, StringComparison.Ordinal);

        await cluster.RunAsync(Recovery.Find("--safety-backup None"));
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    static Task<string> InspectVolumeAsync(GuideCluster cluster, string image) =>
        cluster.RunAsync(
            $$"""
            kubectl apply -f - >/dev/null <<'END'
            apiVersion: v1
            kind: Pod
            metadata: {name: inspect}
            spec:
              restartPolicy: Never
              volumes: [{name: data, persistentVolumeClaim: {claimName: data-orders-1-0} }]
              containers:
                - name: inspect
                  image: {{image}}
                  command: {{System.Text.Json.JsonSerializer.Serialize(Recovery.Find("store inspect").Split(' '))}}
                  securityContext: {{StrictNamespace.SecurityContext}}
                  volumeMounts: [{name: data, mountPath: /data}]
            END
            kubectl wait pod inspect --for=jsonpath='{.status.phase}'=Succeeded --timeout=2m
            kubectl logs inspect
            kubectl delete pod inspect
            """,
            ("MEMBER", "orders-1")
        );

    static async Task<int> CountReadyPodsAsync(GuideCluster cluster) =>
        (await Kubectl.RunAsync("get", "pods", "-n", cluster.Namespace)).AsSpan().Count(" 2/2 ");
}
