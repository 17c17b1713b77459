using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Returns to the volumes from before a restore while a client writes, and follows the backup guide.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesRecovery)]
public sealed class KubernetesCanceledRestoreTests
{
    /// <summary>A restored cluster starts above this revision.</summary>
    const long Restored = 1_000_000_000;

    [Fact]
    public async Task A_restore_is_canceled_when_a_quota_rejects_its_volume_and_again_after_it_has_served()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        await cluster.Tenant.PutAsync("before");
        var files = await TenantClusterFixture.ReadSecretAsync(cluster.Namespace, "orders-client-tls");
        await using var writer = new WritingClient(
            $"https://orders.{cluster.Namespace}.svc:2379",
            () => ServiceAddress.Dial(files["ca.crt"], files["tls.crt"], files["tls.key"]),
            writeTimeout: TimeSpan.FromSeconds(10),
            pause: TimeSpan.FromMilliseconds(50)
        );
        await writer.WaitForNextWriteAsync();

        await StartRestoreThatAQuotaRejectsAsync(cluster);
        await CancelAsync(cluster);
        await writer.WaitForNextWriteAsync();
        await writer.AssertNoWritesLostAsync();

        await cluster.RunAsync("kubectl delete quota volumes; kubectl storecluster restore-cluster orders --yes");
        await cluster.UntilHealthyAsync();
        await cluster.Tenant.PutAsync("discarded");
        var seen = await cluster.Tenant.DeleteAsync();
        await CancelAsync(cluster);
        await writer.WaitForNextWriteAsync();
        await writer.AssertNoWritesLostAsync(belowRevision: Restored);
        Assert.Equal("before", await cluster.Tenant.GetAsync());
        Assert.True(await cluster.Tenant.DeleteAsync() > seen);
    }

    /// <summary>A finalizer on a previous pod delays the seed until the quota is in effect.</summary>
    static async Task StartRestoreThatAQuotaRejectsAsync(GuideCluster cluster)
    {
        const string patch = "kubectl patch pod orders-1-0 --type merge -p";
        await cluster.RunAsync(
            $$"""
            {{patch}} 'metadata: {finalizers: [example.com/delay]}'
            kubectl storecluster restore-cluster orders --safety-backup None --wait=false --yes
            """
        );
        await cluster.UntilAsync("the start of the restore", status => status.TryGetProperty("incarnation", out _));
        await cluster.RunAsync(
            $$"""
            kubectl create quota volumes --hard=persistentvolumeclaims=3
            kubectl wait quota volumes --for=jsonpath='{.status.used.persistentvolumeclaims}'=3 --timeout=1m
            {{patch}} 'metadata: {finalizers: null}'
            """
        );
        await Kubectl.UntilAsync(
            async () =>
            {
                var message = await cluster.RunAsync(
                    "kubectl get storerestore -o jsonpath='{.items[0].status.message}'"
                );
                return
                    message.Contains("exceeded quota: volumes", StringComparison.Ordinal)
                    && message.Contains("cancel-restore orders", StringComparison.Ordinal)
                    ? null
                    : message;
            },
            GuideCluster.Limit
        );
    }

    static async Task CancelAsync(GuideCluster cluster)
    {
        await cluster.RunAsync(Backups.Find("cancel-restore"));
        var status = await cluster.UntilHealthyAsync();
        Assert.Equal(["orders-1", "orders-2", "orders-3"], StoreClusterFixture.Members(status));
    }
}
