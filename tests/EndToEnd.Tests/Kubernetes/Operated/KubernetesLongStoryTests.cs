using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// One cluster, with a client that writes all the time, lives through what people and nodes do to it, one after the
/// other. The leading operator is killed at random moments. No acknowledged write is lost.
/// </summary>
/// <remarks>It takes some minutes and kills nodes, so it runs alone: `-explicit only`, or `make soak`.</remarks>
[Collection<KubernetesInstallation>]
public sealed class KubernetesLongStoryTests(KubernetesDemo demo, ITestOutputHelper output)
{
    const string Name = "story";

    static readonly TimeSpan Soon = TimeSpan.FromMinutes(5);

    /// <summary>Of the moments at which the operator dies.</summary>
    readonly Random chance = new();

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact(Explicit = true)]
    public async Task Whatever_happens_to_one_cluster_no_acknowledged_write_is_lost()
    {
        demo.RequireKubernetes();
        MortalNodes.Require();
        var volumes = new NodeVolumes(Name);
        await volumes.CreateAsync(MortalNodes.Run, MortalNodes.Names);
        try
        {
            await ApplyAsync();
            await ServingAsync();
            await using var client = new WritingClient(await demo.ClientEndpointAsync(Name));
            await StepAsync(client, "deleted, and applied again", () => DeletedAsync(client, "background"));
            await StepAsync(client, "deleted with --cascade=orphan, and applied again", () =>
                DeletedAsync(client, "orphan")
            );
            await StepAsync(client, "a node is full, and its member's pod is deleted", FullNodeAsync);
            await StepAsync(client, "a node is drained", DrainedNodeAsync);
            await StepAsync(client, "the disks are full, and grow", () => FullDisksAsync(client));
            await StepAsync(client, "a node is lost", LostNodeAsync);
            await StepAsync(client, "two nodes are lost, and one object repairs it", () => LostQuorumAsync(client));
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storerestore", Name, "--ignore-not-found");
            await Kubectl.RunAsync(["uncordon", .. MortalNodes.Names]);
            await Kubectl.RunAsync("delete", "storecluster", Name, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "pvc", "-l", $"storecluster.io/cluster={Name}", "--wait=false");
            await volumes.DeleteAsync();
        }
    }

    /// <summary>Does it while the operator is killed at some moment, and waits for three members that serve.</summary>
    async Task StepAsync(WritingClient client, string what, Func<Task> happens)
    {
        client.TakeLongestStall();
        var took = Stopwatch.StartNew();
        var kill = KillAsync();
        await happens();
        await kill;
        await ServingAsync();
        await client.AnsweredAsync();
        await client.RequireAllAsync();
        output.WriteLine(
            $"| {what} | {took.Elapsed.TotalSeconds:0} s | {client.TakeLongestStall().TotalSeconds:0.0} s |"
        );
    }

    async Task KillAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(chance.NextDouble() * 10), Stop);
        await OperatedCluster.KillOperatorAsync();
    }

    static Task<JsonElement> ServingAsync() =>
        OperatedCluster.UntilAsync(
            "three members that serve",
            status => OperatedCluster.ReadyWith(status, 3) && !OperatedCluster.HasOperation(status),
            Name,
            within: Soon
        );

    async Task DeletedAsync(WritingClient client, string cascade)
    {
        await Kubectl.RunAsync("delete", "storecluster", Name, $"--cascade={cascade}", "--timeout=120s");
        await ApplyAsync();
        await ServingAsync();
        client.MoveTo((await demo.ClientEndpointAsync(Name)).Url);
    }

    /// <summary>The pod waits, and its volume with it.</summary>
    static async Task FullNodeAsync()
    {
        var (member, node) = await FollowerAsync();
        await Kubectl.RunAsync("cordon", node);
        await Kubectl.RunAsync("delete", "pod", $"{member}-0");
        await OperatedCluster.UntilAsync("absent member", status => !OperatedCluster.Ready(status), Name, within: Soon);
        // Longer than a lost node is waited for.
        await Task.Delay(TimeSpan.FromSeconds(30), Stop);
        Assert.Contains(member, OperatedCluster.Members(await OperatedCluster.StatusAsync(Name)));
        await Kubectl.RunAsync("uncordon", node);
        var after = await ServingAsync();
        Assert.Contains(member, OperatedCluster.Members(after));
    }

    static async Task DrainedNodeAsync()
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
        Assert.Contains(member, OperatedCluster.Members(await ServingAsync()));
    }

    static async Task FullDisksAsync(WritingClient client)
    {
        await client.FillAsync();
        await OperatedCluster.UntilAsync(
            "full store",
            status => OperatedCluster.Reason(status, "StorageHealthy") == "NoSpace",
            Name,
            within: Soon
        );
        await OperatedCluster.PatchAsync("""{"storage": {"size": "1Gi"} }""", Name);
    }

    static async Task LostNodeAsync()
    {
        var (member, node) = await FollowerAsync();
        await MortalNodes.KillAsync(node);
        try
        {
            await OperatedCluster.UntilAsync(
                $"three members without {member}",
                status => OperatedCluster.ReadyWith(status, 3) && !OperatedCluster.Members(status).Contains(member),
                Name,
                within: Soon
            );
        }
        finally
        {
            await MortalNodes.BringBackAsync();
        }
    }

    /// <summary>The client stops before, because the disk that is left may lack the last writes: two others had
    /// acknowledged them.</summary>
    async Task LostQuorumAsync(WritingClient client)
    {
        var left = (await OperatedCluster.StatusAsync(Name))
            .GetProperty("members")
            .EnumerateArray()
            .CountBy(member => member.GetProperty("node").GetString()!)
            .MinBy(node => node.Value)
            .Key;
        using (await client.PauseAsync())
        {
            await Task.WhenAll(MortalNodes.Names.Where(node => node != left).Select(MortalNodes.KillAsync));
            await OperatedCluster.UntilAsync(
                "lost quorum",
                status => OperatedCluster.Reason(status, "Available") == "QuorumLost",
                Name,
                within: Soon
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
            output.WriteLine(await RestoreSteps.UntilAsync(Name, "AwaitingConfirmation", Soon));
            await RestoreSteps.ConfirmAsync(Name, Name);
            output.WriteLine(await RestoreSteps.UntilAsync(Name, "Succeeded", Soon));
            await ServingAsync();
        }
        finally
        {
            await MortalNodes.BringBackAsync();
        }
    }

    static async Task<(string Member, string Node)> FollowerAsync()
    {
        var status = await OperatedCluster.StatusAsync(Name);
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
              update: {soakSeconds: 1}
              healing: {nodeLostAfterSeconds: 10}
            """
        );
}
