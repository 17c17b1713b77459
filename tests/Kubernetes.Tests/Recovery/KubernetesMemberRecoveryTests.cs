using System.Text.Json;
using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Loses members, nodes and PVCs on real pods, and follows the disaster recovery guide.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesMemberRecovery)]
public sealed class KubernetesMemberRecoveryTests
{
    [Fact]
    public async Task A_replaced_member_with_a_local_volume_does_not_leave_two_members_on_one_node()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(
            replicas: 3,
            "storage: {storageClassName: local}, healing: {nodeLostAfterSeconds: 10}"
        );
        await cluster.Tenant.PutAsync("precious");
        var node = await cluster.RunAsync("kubectl get pod orders-2-0 -o jsonpath='{.spec.nodeName}'");

        await cluster.RunAsync($"kubectl cordon {node}");
        try
        {
            await cluster.RunAsync(Recovery.Find("replace-member"));
            await cluster.UntilReasonAsync("Degraded", "NotSpread");
        }
        finally
        {
            await cluster.RunAsync($"kubectl uncordon {node}");
        }

        await cluster.UntilAsync("a member on each node", status =>
            GuideCluster.IsHealthy(status) && NodesOf(status).SequenceEqual(KubernetesDemo.Nodes)
        );
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task A_cluster_is_rebuilt_from_a_survivor_or_restored_if_the_survivor_is_lost_too()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        await cluster.Tenant.PutAsync("precious");

        await LoseMajorityAsync(cluster);
        // The survivor forgets the operator's token, and cannot issue another without a quorum.
        await cluster.RunAsync("kubectl delete pod orders-3-0");
        await cluster.RunAsync(Recovery.Find("member: Best"));
        await UntilPhaseAsync(cluster, "AwaitingConfirmation");
        await cluster.RunAsync(Recovery.Find("orders@incarnation=1"), (" --watch", ""));
        await UntilPhaseAsync(cluster, "Succeeded");
        Assert.Equal("precious", await cluster.Tenant.GetAsync());

        await LoseMajorityAsync(cluster);
        await cluster.RunAsync(Recovery.Find("--from-member Best") + " --wait=false");
        await cluster.UntilAsync("the start of the survivor", status =>
            status.GetProperty("incarnation").GetInt32() == 3 && StoreClusterFixture.Members(status).Count == 1
        );
        await cluster.RunAsync("kubectl delete pvc,pods,storerestores --all --wait=false");
        await cluster.UntilReasonAsync("Available", "QuorumLost");
        await cluster.RunAsync(Recovery.Find("--safety-backup None"));
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task The_volumes_that_a_repair_removed_are_used_if_the_rebuilt_members_are_lost()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 3);
        await cluster.Tenant.PutAsync("precious");

        await KubernetesDemo.WithoutSchedulingAsync(async () =>
        {
            await cluster.RunAsync("kubectl delete pod orders-1-0 orders-2-0");
            await cluster.UntilAsync("a survivor", status => status.TryGetProperty("survivors", out _));
            await cluster.RunAsync(Recovery.Find("--from-member Best") + " --wait=false");
            await cluster.UntilAsync("the start of the repair", status => status.TryGetProperty("incarnation", out _));
        });
        await cluster.UntilAsync("the end of the repair", status =>
            GuideCluster.IsHealthy(status) && !StoreClusterFixture.Members(status).Contains("orders-1")
        );
        await cluster.RunAsync(
            """
            kubectl delete storecluster orders --cascade=foreground
            kubectl delete pvc -l 'storecluster.io/member notin (orders-1, orders-2)'
            kubectl apply -f orders.yaml
            """
        );
        await cluster.UntilReasonAsync("Ready", "VolumesRetained");
        await cluster.RunAsync("kubectl annotate pvc --all storecluster.io/removed-");
        await cluster.UntilHealthyAsync();
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
    }

    [Fact]
    public async Task A_member_with_a_network_volume_restarts_elsewhere_once_its_node_is_deleted()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        await cluster.Tenant.PutAsync("precious");
        var node = NodesOf(await cluster.UntilHealthyAsync()).Single();

        await KubernetesDemo.Cluster.KillNodeAsync(node);
        try
        {
            await cluster.RunAsync(Recovery.Find("delete node"), ("NODE", node));
            await cluster.UntilAsync("a ready member on another node", status =>
                GuideCluster.IsHealthy(status) && NodesOf(status).Single() != node
            );
            Assert.Equal("precious", await cluster.Tenant.GetAsync());
        }
        finally
        {
            await KubernetesDemo.Cluster.RepairAsync();
        }
    }

    [Fact]
    public async Task A_released_volume_is_bound_again_and_a_deleted_PVC_is_replaced()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1);
        await cluster.Tenant.PutAsync("precious");
        var volume = await cluster.RunAsync("kubectl get pvc data-orders-1-0 -o jsonpath='{.spec.volumeName}'");
        await cluster.RunAsync(Recovery.Find("persistentVolumeReclaimPolicy"), ("NAME", volume));

        await cluster.LoseAsync("orders-1");
        await cluster.UntilReasonAsync("Ready", "QuorumLost");
        await cluster.RunAsync(Recovery.Find("suspend orders"));
        Assert.Matches($"{volume} .* Released", await cluster.RunAsync(Recovery.Find("kubectl get pv")));
        await cluster.RunAsync("kubectl delete pvc data-orders-1-0");
        await cluster.RunAsync(Recovery.Find("claimRef"), ("NAME", volume));
        await cluster.RunAsync(Recovery.Find("volumeName"), ("pvc-3f1c", volume), ("fast", "standard"));
        await cluster.RunAsync("kubectl wait pvc data-orders-1-0 --for=jsonpath='{.status.phase}'=Bound --timeout=2m");
        await cluster.RunAsync(Recovery.Find("resume orders"));
        Assert.Equal("precious", await cluster.Tenant.GetAsync());

        await cluster.RunAsync("kubectl delete pvc data-orders-1-0 --wait=false");
        await cluster.UntilReasonAsync("Ready", "VolumeDeleting");
        await cluster.PatchAsync("replicas: 3");
        await cluster.UntilAsync("three ready members", status =>
            status.TryGetProperty("readyReplicas", out var ready) && ready.GetInt32() == 3
        );
        await cluster.RunAsync("kubectl delete pod orders-1-0");
        await cluster.UntilAsync("the replacement", status =>
            GuideCluster.IsHealthy(status) && !StoreClusterFixture.Members(status).Contains("orders-1")
        );
        Assert.Equal("precious", await cluster.Tenant.GetAsync());
        await cluster.RunAsync(Recovery.Find("persistentVolumeReclaimPolicy"), ("NAME", volume), ("Retain", "Delete"));
    }

    [Fact]
    public async Task A_full_database_accepts_writes_once_it_retains_less_history()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        await cluster.CreateAsync(replicas: 1, "server: {quota: 4Mi}");
        await cluster.RunAsync(
            """
            for _ in $(seq 20); do
              openssl rand -hex 500000 | kubectl storecluster etcdctl orders -- put large || break
            done
            """
        );
        await cluster.UntilReasonAsync("Ready", "NoSpace");

        await cluster.RunAsync(Recovery.Find("retainSeconds"), ("600", "5"));
        await cluster.UntilHealthyAsync();
        await cluster.Tenant.PutAsync("accepted");
    }

    static async Task LoseMajorityAsync(GuideCluster cluster)
    {
        await cluster.LoseAsync(StoreClusterFixture.Members(await cluster.UntilHealthyAsync()).Take(2));
        await cluster.UntilReasonAsync("Available", "QuorumLost");
    }

    static Task<string> UntilPhaseAsync(GuideCluster cluster, string phase) =>
        cluster.RunAsync(
            $"kubectl wait storerestore orders-repair --for=jsonpath='{{.status.phase}}'={phase} --timeout=5m"
        );

    static IEnumerable<string> NodesOf(JsonElement status) =>
        status
            .GetProperty("members")
            .EnumerateArray()
            .Select(member => member.TryGetProperty("node", out var node) ? $"{node}" : "")
            .Order();
}
