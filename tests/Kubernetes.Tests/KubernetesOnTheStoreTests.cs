using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Runs a complete Kubernetes cluster (API server, controllers, scheduler and a node that runs pods) on a three-member
/// store. The cluster's self-test must pass while the store's leader is killed repeatedly.
/// </summary>
public sealed class KubernetesOnTheStoreTests(ITestOutputHelper output)
{
    /// <summary>
    /// The maximum number of times that the leader is killed. Kubernetes controllers double their backoff after each
    /// lost watch, up to 30 seconds. With more kills, the test would mostly measure that backoff.
    /// </summary>
    const int MaxKills = 3;

    [Fact]
    [Soak(Shard.KubernetesOnStore)]
    public async Task Kubernetes_on_three_members_passes_its_self_test_while_the_leader_is_killed()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var store = await LoopbackCluster.StartAsync(Product.Store, 3, stop);
        await using var kubernetes = new LocalKubernetes("on-store", "10.86");
        var endpoints = string.Join(',', store.Members.Select(member => member.ClientUrl));
        await kubernetes.StartAsync(nodes: 1, endpoints);
        var selfTest = kubernetes.RunAsync("selftest", TimeSpan.FromMinutes(12));
        var kills = 0;
        while (!selfTest.IsCompleted && kills < MaxKills)
        {
            var leader = await store.LeaderAsync(stop);
            leader.Kill();
            kills++;
            await Task.WhenAny(selfTest, Task.Delay(TimeSpan.FromSeconds(5), stop));
            leader.Start();
            await leader.WaitUntilReadyAsync(stop);
            await Task.WhenAny(selfTest, Task.Delay(TimeSpan.FromSeconds(15), stop));
        }
        var result = await selfTest;
        output.WriteLine($"the leader was killed {kills} times\n{result.Output}");
        if (result.ExitCode != 0)
            Assert.Fail($"the self-test failed after the leader was killed {kills} times:\n{result}\n{store.Logs()}");
        Assert.True(kills >= 2, $"the leader was killed only {kills} times");
    }
}
