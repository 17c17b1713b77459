using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Restores from backups that cannot be read, and follows the backup guide.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesRecovery)]
public sealed class KubernetesFailedRestoreTests
{
    const string Confirm =
        """kubectl patch storerestore orders-private --type merge -p '{"spec":{"confirm":"orders@incarnation=1"}}'""";

    [Fact]
    public async Task A_wrong_private_key_changes_nothing_and_the_right_one_restores()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.RunAsync($"openssl rand -hex 32 > key\n{Backups.Find("genpkey")}");
        await cluster.CreateBackupSecretAsync("agent-key");
        await cluster.ApplyAsync($"replicas: 1, {cluster.BackupSpec}");
        await cluster.UntilHealthyAsync();
        await cluster.Tenant.PutAsync("precious");

        await cluster.RunAsync($"mv restore-key right-key\n{Backups.Find("genpkey")}");
        Assert.StartsWith("nothing was changed", await RestoreAsync(cluster, "Failed"), StringComparison.Ordinal);
        Assert.Equal(["orders-1"], StoreClusterFixture.Members(await cluster.UntilHealthyAsync()));

        await cluster.RunAsync("mv right-key restore-key");
        await RestoreAsync(cluster, "Succeeded");
        Assert.Equal(["orders-2"], StoreClusterFixture.Members(await cluster.UntilHealthyAsync()));
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task A_restore_that_keeps_failing_is_abandoned_for_the_previous_volumes()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        await cluster.Tenant.PutAsync("precious");

        // The backups are not checked in advance while the cluster is down.
        await KubernetesDemo.WithoutSchedulingAsync(async () =>
        {
            await cluster.RunAsync("kubectl delete pod orders-1-0");
            await cluster.UntilReasonAsync("Available", "NoQuorum");
            await cluster.RunAsync(
                "kubectl storecluster restore-cluster orders --backup-set bad --safety-backup None --wait=false"
            );
            await cluster.UntilAsync("the start of the restore", status => status.TryGetProperty("incarnation", out _));
        });
        await cluster.UntilReasonAsync("Ready", "RestoreFailed");

        await cluster.RunAsync("kubectl delete storerestore --all --wait=false");
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    /// <summary>Restores with the private key, and returns the final message.</summary>
    static async Task<string> RestoreAsync(GuideCluster cluster, string phase)
    {
        const string wait = "kubectl wait storerestore orders-private --timeout=5m --for=jsonpath='{.status.phase}'=";
        await cluster.RunAsync(
            $"{Backups.Find("name: orders-private")}\n{wait}AwaitingConfirmation\n{Confirm}\n{wait}{phase}"
        );
        var message = await cluster.RunAsync("kubectl get storerestore orders-private -o jsonpath='{.status.message}'");
        await cluster.RunAsync("kubectl delete storerestore,secret orders-private");
        return message;
    }
}
