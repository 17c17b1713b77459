using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Subjects one cluster to a sequence of user actions and node failures while a client writes continuously. The
/// operator's leader is killed at random times. No acknowledged write may be lost.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesEnduranceTests(ITestOutputHelper output)
{
    const string Name = "story";

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The random number generator that determines when the operator is killed.</summary>
    readonly Random random = new();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public async Task A_sequence_of_deletions_and_node_failures_loses_no_acknowledged_write()
    {
        var volumes = new NodeVolumes(Name);
        await volumes.CreateAsync(KubernetesDemo.Cluster.DirectoryPath, KubernetesDemo.Nodes);
        try
        {
            await ApplyAsync();
            await WaitUntilReadyAsync();
            await using var client = new WritingClient(await KubernetesDemo.ClientEndpointAsync(Name));
            await StepAsync(client, "cluster deleted and reapplied", () => DeleteAndReapplyAsync(client, "background"));
            await StepAsync(client, "cluster deleted with --cascade=orphan and reapplied", () =>
                DeleteAndReapplyAsync(client, "orphan")
            );
            await StepAsync(client, "pod deleted on a cordoned node", CordonNodeAsync);
            await StepAsync(client, "node drained", DrainNodeAsync);
            await StepAsync(client, "full volumes expanded", () => FillAndExpandVolumesAsync(client));
            await StepAsync(client, "node lost", LoseNodeAsync);
            await StepAsync(client, "two nodes lost and quorum recovered with a StoreRestore", () =>
                LoseQuorumAsync(client)
            );
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storerestore", Name, "--ignore-not-found");
            await Kubectl.RunAsync(["uncordon", .. KubernetesDemo.Nodes]);
            await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "pvc", "-l", $"storecluster.io/cluster={Name}", "--wait=false");
            await volumes.DeleteAsync();
        }
    }

    /// <summary>
    /// Runs one step, kills the operator at a random time during it, and waits for three ready members.
    /// </summary>
    async Task StepAsync(WritingClient client, string description, Func<Task> step)
    {
        client.TakeLongestStall();
        var stopwatch = Stopwatch.StartNew();
        var kill = KillAsync();
        await step();
        await kill;
        await WaitUntilReadyAsync();
        await client.WaitForNextWriteAsync();
        await client.AssertNoWritesLostAsync();
        output.WriteLine(
            $"| {description} | {stopwatch.Elapsed.TotalSeconds:0} s | {client.TakeLongestStall().TotalSeconds:0.0} s |"
        );
    }

    async Task KillAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(random.NextDouble() * 10), Cancellation);
        await StoreClusterFixture.KillOperatorAsync();
    }

    static Task<JsonElement> WaitUntilReadyAsync() =>
        StoreClusterFixture.UntilAsync(
            "three ready members",
            status => StoreClusterFixture.IsReadyWith(status, 3) && !StoreClusterFixture.HasOperation(status),
            Name,
            within: WaitTimeout
        );

    async Task DeleteAndReapplyAsync(WritingClient client, string cascade)
    {
        await Kubectl.RunAsync("delete", "storecluster", Name, $"--cascade={cascade}", "--timeout=120s");
        await ApplyAsync();
        await WaitUntilReadyAsync();
        client.SetEndpoint((await KubernetesDemo.ClientEndpointAsync(Name)).Url);
    }

    /// <summary>Deletes a pod on a cordoned node. The new pod must stay pending and keep its volume.</summary>
    static async Task CordonNodeAsync()
    {
        var (member, node) = await FollowerAsync();
        await Kubectl.RunAsync("cordon", node);
        await Kubectl.RunAsync("delete", "pod", $"{member}-0");
        await StoreClusterFixture.UntilAsync(
            "a member to become unavailable",
            status => !StoreClusterFixture.Ready(status),
            Name,
            within: WaitTimeout
        );
        // Wait longer than healing.nodeLostAfterSeconds.
        await Task.Delay(TimeSpan.FromSeconds(30), Cancellation);
        Assert.Contains(member, StoreClusterFixture.Members(await StoreClusterFixture.StatusAsync(Name)));
        await Kubectl.RunAsync("uncordon", node);
        var after = await WaitUntilReadyAsync();
        Assert.Contains(member, StoreClusterFixture.Members(after));
    }

    static async Task DrainNodeAsync()
    {
        var (member, node) = await FollowerAsync();
        await Kubectl.RunAsync(
            "drain",
            node,
            "--ignore-daemonsets",
            "--delete-emptydir-data",
            "--timeout=100s",
            $"--pod-selector=storecluster.io/cluster={Name}"
        );
        await Kubectl.RunAsync("uncordon", node);
        Assert.Contains(member, StoreClusterFixture.Members(await WaitUntilReadyAsync()));
    }

    static async Task FillAndExpandVolumesAsync(WritingClient client)
    {
        await client.FillAsync();
        await StoreClusterFixture.UntilAsync(
            "the NoSpace condition",
            status => StoreClusterFixture.Reason(status, "StorageHealthy") == "NoSpace",
            Name,
            within: WaitTimeout
        );
        await StoreClusterFixture.PatchAsync("""{"storage": {"size": "1Gi"} }""", Name);
    }

    static async Task LoseNodeAsync()
    {
        var (member, node) = await FollowerAsync();
        await KubernetesDemo.Cluster.KillNodeAsync(node);
        try
        {
            await StoreClusterFixture.UntilAsync(
                $"three ready members without {member}",
                status =>
                    StoreClusterFixture.IsReadyWith(status, 3) && !StoreClusterFixture.Members(status).Contains(member),
                Name,
                within: WaitTimeout
            );
        }
        finally
        {
            await KubernetesDemo.Cluster.RepairAsync();
        }
    }

    /// <summary>
    /// Kills two nodes and recovers from the quorum loss. The client is paused first, because the surviving member may
    /// not have the last writes that the other two acknowledged.
    /// </summary>
    async Task LoseQuorumAsync(WritingClient client)
    {
        var survivor = (await StoreClusterFixture.StatusAsync(Name))
            .GetProperty("members")
            .EnumerateArray()
            .CountBy(member => member.GetProperty("node").GetString()!)
            .MinBy(node => node.Value)
            .Key;
        using (await client.PauseAsync())
        {
            await Task.WhenAll(
                KubernetesDemo.Nodes.Where(node => node != survivor).Select(KubernetesDemo.Cluster.KillNodeAsync)
            );
            await StoreClusterFixture.UntilAsync(
                "quorum loss",
                status => StoreClusterFixture.Reason(status, "Available") == "QuorumLost",
                Name,
                within: WaitTimeout
            );
        }

        try
        {
            await Kubectl.ApplyAsync(
                $$"""
                apiVersion: storecluster.io/v1beta1
                kind: StoreRestore
                metadata: {name: {{Name}}, namespace: default}
                spec: {clusterRef: {name: {{Name}} }, member: Best}
                """
            );
            output.WriteLine(await RestoreSteps.UntilAsync(Name, "AwaitingConfirmation", WaitTimeout));
            await RestoreSteps.ConfirmAsync(Name, Name);
            output.WriteLine(await RestoreSteps.UntilAsync(Name, "Succeeded", WaitTimeout));
            await WaitUntilReadyAsync();
        }
        finally
        {
            await KubernetesDemo.Cluster.RepairAsync();
        }
    }

    static async Task<(string Member, string Node)> FollowerAsync()
    {
        var status = await StoreClusterFixture.StatusAsync(Name);
        var leader = status.GetProperty("leader").GetString();
        return status
            .GetProperty("members")
            .EnumerateArray()
            .Select(member => (member.GetProperty("name").GetString()!, member.GetProperty("node").GetString()!))
            .First(member => member.Item1 != leader);
    }

    static Task ApplyAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              replicas: 3
              storage: {size: 256Mi, storageClassName: {{Name}} }
              update: {minReadySeconds: 1}
              healing: {nodeLostAfterSeconds: 10}
            """
        );
}
