using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Kills a node and all of its pods. This affects every cluster with members on that node, so the test runs in
/// isolation.
/// </summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesRepair)]
public sealed class KubernetesNodeTests(StoreClusterFixture cluster, ITestOutputHelper output)
    : IClassFixture<StoreClusterFixture>
{
    [Fact]
    public async Task A_member_on_a_failed_node_is_replaced()
    {
        await cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            // The node may host two members if the scheduler placed a replacement member on a node that already had a
            // member. Both members must then be replaced.
            var placed = (await StoreClusterFixture.StatusAsync())
                .GetProperty("members")
                .EnumerateArray()
                .ToLookup(
                    member => member.GetProperty("node").GetString()!,
                    member => member.GetProperty("name").GetString()!
                );
            var (node, victims) = (placed.First().Key, placed.First().ToList());
            await KubernetesDemo.Cluster.KillNodeAsync(node);
            try
            {
                await StoreClusterFixture.UntilAsync("an operation in progress", StoreClusterFixture.HasOperation);
                await StoreClusterFixture.KillOperatorAsync();
                await StoreClusterFixture.UntilAsync(
                    $"three ready members without {string.Join(' ', victims)}",
                    status =>
                        StoreClusterFixture.IsReadyWith(status, 3)
                        && !StoreClusterFixture.Members(status).Intersect(victims).Any()
                );
            }
            finally
            {
                await KubernetesDemo.Cluster.RepairAsync();
            }
        });
    }
}
