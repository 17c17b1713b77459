using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// What the operator changes and mends by itself on real pods, while a client writes and the leading operator is killed
/// in the middle of it. After each test three members serve, and no acknowledged write is lost.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesRepairTests(KubernetesDemo demo, OperatedCluster cluster, ITestOutputHelper output)
    : IClassFixture<OperatedCluster>
{
    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_is_ready_90_seconds_after_it_is_applied()
    {
        demo.RequireKubernetes();
        output.WriteLine($"Ready after {cluster.Formed.TotalSeconds:0.0} s");
        Assert.True(cluster.Formed < TimeSpan.FromSeconds(90), $"it took {cluster.Formed}");
        Assert.Equal(3, OperatedCluster.Members(await OperatedCluster.StatusAsync()).Count);
    }

    [Fact]
    public Task Scaling_to_five_and_back_to_three_loses_nothing() => cluster.UnderWritesAsync(output, async () =>
        {
            foreach (var replicas in new[] { 5, 3 })
            {
                await Kubectl.RunAsync("scale", "storecluster", OperatedCluster.Name, $"--replicas={replicas}");
                await OperatedCluster.UntilAsync("operation under way", OperatedCluster.HasOperation);
                await OperatedCluster.KillOperatorAsync();
                await OperatedCluster.UntilAsync($"{replicas} members that serve", status =>
                    OperatedCluster.ReadyWith(status, replicas)
                );
            }
        });

    [Fact]
    public Task The_plugin_runs_etcdctl_transfers_leadership_restarts_and_replaces_a_member() =>
        cluster.UnderWritesAsync(output, async () =>
        {
            await PluginAsync("etcdctl", "--", "put", "greeting", "hello");

            var before = await OperatedCluster.StatusAsync();
            var follower = OperatedCluster
                .Members(before)
                .First(member => member != before.GetProperty("leader").GetString());
            await PluginAsync("transfer-leader", follower);
            Assert.Equal(follower, (await OperatedCluster.StatusAsync()).GetProperty("leader").GetString());

            var pods = await PodUidsAsync();
            await PluginAsync("restart");
            Assert.Empty(pods.Intersect(await PodUidsAsync()));

            await PluginAsync("replace-member", follower, "--yes");
            Assert.DoesNotContain(follower, OperatedCluster.Members(await OperatedCluster.StatusAsync()));
            await OperatedCluster.UntilAsync("three ready members", status => OperatedCluster.ReadyWith(status, 3));
            Assert.Equal("greeting\nhello\n", await PluginAsync("etcdctl", "--", "get", "greeting"));
        });

    async Task<string> PluginAsync(string verb, params string[] arguments)
    {
        var plugin = Path.Combine(Binaries.RepositoryRoot, "operator/Operator.Cli/bin/Release/net10.0");
        var path = $"{plugin}:{Path.GetDirectoryName(Binaries.Etcdctl)}:{Environment.GetEnvironmentVariable("PATH")}";
        var result = await Shell.RunAsync(
            "kubectl",
            ["storecluster", verb, OperatedCluster.Name, .. arguments],
            new Dictionary<string, string> { ["PATH"] = path },
            TimeSpan.FromMinutes(4),
            cancellationToken: Stop
        );
        output.WriteLine($"{verb}: {result}");
        return result.Succeeded().Output;
    }

    static async Task<string[]> PodUidsAsync()
    {
        var members = $"--selector=storecluster.io/cluster={OperatedCluster.Name}";
        return (await Kubectl.RunAsync("get", "pods", members, "-o", "jsonpath={.items[*].metadata.uid}")).Split(' ');
    }

    [Fact]
    public Task A_deleted_pod_comes_back_as_the_same_member() => cluster.UnderWritesAsync(output, async () =>
        {
            var before = await OperatedCluster.StatusAsync();
            var leader = before.GetProperty("leader").GetString()!;
            await Kubectl.RunAsync("delete", "pod", $"{leader}-0", "--wait=false");
            var absence = OperatedCluster.UntilAsync("absence of the member", status => !OperatedCluster.Ready(status));
            await OperatedCluster.KillOperatorAsync();
            await absence;
            var after = await OperatedCluster.UntilAsync("three members that serve", status =>
                OperatedCluster.ReadyWith(status, 3)
            );
            Assert.Equal(OperatedCluster.Members(before), OperatedCluster.Members(after));
        });

    [Fact]
    public Task A_member_whose_volume_was_wiped_is_replaced_and_never_serves_empty() =>
        cluster.UnderWritesAsync(output, async () =>
        {
            var victim = OperatedCluster.Members(await OperatedCluster.StatusAsync())[^1];
            var pod = (await Kubectl.GetAsync("pod", $"{victim}-0"))
                .GetProperty("metadata")
                .GetProperty("uid")
                .GetString()!;
            using var replaced = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            var watching = CountEmptyAnswersAsync(victim, pod, replaced.Token);
            await Kubectl.RunAsync("delete", "pvc", $"data-{victim}-0", "--wait=false");
            await Kubectl.RunAsync("delete", "pod", $"{victim}-0");
            await OperatedCluster.UntilAsync("operation under way", OperatedCluster.HasOperation);
            await OperatedCluster.KillOperatorAsync();
            await OperatedCluster.UntilAsync($"three members without {victim}", status =>
                OperatedCluster.ReadyWith(status, 3) && !OperatedCluster.Members(status).Contains(victim)
            );
            await replaced.CancelAsync();
            Assert.Equal(0, await watching);
            var events = await Kubectl.RunAsync(
                "get",
                "events",
                "--field-selector",
                $"involvedObject.name={OperatedCluster.Name},reason=DiskLost",
                "-o",
                "name"
            );
            Assert.NotEmpty(events.Trim());
        });

    [Fact]
    public async Task A_new_image_waits_for_its_window_and_rolls_with_one_change_of_leader_at_most()
    {
        demo.RequireKubernetes();
        await RetaggedImage.LoadAsync(Stop);
        await cluster.UnderWritesAsync(output, async () =>
        {
            var term = await cluster.Client.TermAsync();
            var pods = await PodsAsync("metadata.uid");
            await WindowAsync(DateTime.UtcNow.AddMonths(6));
            await OperatedCluster.PatchAsync($$"""{"image": "localhost/store:{{RetaggedImage.Tag}}"}""");
            await OperatedCluster.UntilAsync("update that waits for its window", status =>
                OperatedCluster.Blocked(status, "OutsideUpdateWindow") && OperatedCluster.Ready(status)
            );
            await cluster.Client.AnsweredAsync();
            Assert.Equal(pods, await PodsAsync("metadata.uid"));
            await WindowAsync(DateTime.UtcNow);
            await OperatedCluster.UntilAsync("restarted member", status => !OperatedCluster.Ready(status));
            await OperatedCluster.KillOperatorAsync();
            await OperatedCluster.UntilAsync("three updated members", status =>
                OperatedCluster.ReadyWith(status, 3) && OperatedCluster.Condition(status, "UpdatePending") is null
            );
            Assert.Equal(
                [$"localhost/store:{RetaggedImage.Tag}"],
                (await PodsAsync("spec.containers[0].image")).Distinct()
            );
            var elections = await cluster.Client.TermAsync() - term;
            output.WriteLine($"{elections} elections");
            Assert.True(elections <= 1, $"the leader changed {elections} times");
        });
    }

    /// <summary>Updates may begin in the two hours from then on, each year.</summary>
    static Task WindowAsync(DateTime from) =>
        OperatedCluster.PatchAsync(
            $$"""{"update": {"windows": [{"schedule": "{{from:m H d M}} *", "durationSeconds": 7200}]} }"""
        );

    /// <summary>One field of each member's pod.</summary>
    static async Task<string[]> PodsAsync(string field)
    {
        string[] members = ["-l", $"storecluster.io/cluster={OperatedCluster.Name}"];
        var answer = await Kubectl.RunAsync(["get", "pods", .. members, "-o", $"jsonpath={{.items[*].{field}}}"]);
        return answer.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    [Fact]
    public Task A_bad_image_stops_at_one_member_and_the_former_spec_brings_it_back() =>
        cluster.UnderWritesAsync(output, async () =>
        {
            var former = await Kubectl.RunAsync(
                "get",
                "storecluster",
                OperatedCluster.Name,
                "-o",
                "jsonpath={.spec.image}"
            );
            var image = former.Length == 0 ? "null" : $"\"{former}\"";
            await OperatedCluster.PatchAsync("""{"image":"localhost/store:none"}""");
            await OperatedCluster.UntilAsync("outdated members", status =>
                OperatedCluster.Condition(status, "UpdatePending") == "True" && !OperatedCluster.Ready(status)
            );
            await OperatedCluster.KillOperatorAsync();
            var halted = await OperatedCluster.UntilAsync("failed update", status =>
                OperatedCluster.Blocked(status, "UpdateFailed")
            );
            Assert.Equal(2, halted.GetProperty("readyReplicas").GetInt32());
            await ComesBackAsItWasAsync(
                halted
                    .GetProperty("members")
                    .EnumerateArray()
                    .First(member => member.GetProperty("state").GetString() == "Ready")
                    .GetProperty("name")
                    .GetString()!
            );
            await OperatedCluster.PatchAsync($$"""{"image": {{image}} }""");
            await OperatedCluster.UntilAsync("three members that serve again", status =>
                OperatedCluster.ReadyWith(status, 3)
            );
        });

    [Fact]
    public async Task Volumes_grow_in_place()
    {
        demo.RequireKubernetes();
        await OperatedCluster.PatchAsync("""{"storage":{"size":"2Gi"}}""");
        await OperatedCluster.UntilAsync("three members that serve", status => OperatedCluster.ReadyWith(status, 3));
        var claims = $"storecluster.io/cluster={OperatedCluster.Name}";
        var waited = Stopwatch.StartNew();
        for (
            var sizes = "";
            sizes != "2Gi 2Gi 2Gi";
            sizes = (
                    await Kubectl.RunAsync(
                        "get",
                        "pvc",
                        "-l",
                        claims,
                        "-o",
                        "jsonpath={.items[*].spec.resources.requests.storage}"
                    )
                ).Trim()
        )
            Assert.True(waited.Elapsed < TimeSpan.FromMinutes(1), $"the claims ask for {sizes}");
    }

    /// <summary>Its pod goes while nobody has the wanted image, and the quorum for as long as it takes to come back
    /// with the image that it had.</summary>
    static async Task ComesBackAsItWasAsync(string member)
    {
        async Task<string> PodAsync(string path) =>
            (await Kubectl.TryAsync("get", "pod", $"{member}-0", "-o", $"jsonpath={path}")).Output.Trim();
        var (former, image) = (await PodAsync("{.metadata.uid}"), await PodAsync("{.spec.containers[0].image}"));
        await Kubectl.RunAsync("delete", "pod", $"{member}-0");
        await Kubectl.UntilAsync(
            async () =>
                await PodAsync("{.metadata.uid} {.status.conditions[?(@.type=='Ready')].status}") is var seen
                && seen.EndsWith(" True", StringComparison.Ordinal)
                && !seen.StartsWith(former, StringComparison.Ordinal)
                    ? null
                    : $"the pod of {member} is not back: {seen}",
            TimeSpan.FromMinutes(2)
        );
        Assert.Equal(image, await PodAsync("{.spec.containers[0].image}"));
    }

    /// <summary>Asks the member's new pods again and again, without a quorum's consent. One with an empty disk must not
    /// answer.</summary>
    async Task<int> CountEmptyAnswersAsync(string member, string formerPod, CancellationToken stop)
    {
        var endpoint = await demo.ClientEndpointAsync(OperatedCluster.Name);
        var answers = 0;
        while (!stop.IsCancellationRequested)
        {
            var pod = await Kubectl.TryAsync(
                "get",
                "pod",
                $"{member}-0",
                "-o",
                "jsonpath={.metadata.uid} {.status.podIP}"
            );
            if (
                pod.ExitCode == 0
                && pod.Output.Split(' ') is [var uid, { Length: > 0 } address]
                && uid != formerPod
                && await AnswersAsync(endpoint.AtPod(address))
            )
                answers++;
        }
        return answers;
    }

    static async Task<bool> AnswersAsync(ClientEndpoint member)
    {
        using var channel = GrpcChannel.ForAddress(
            member.Url,
            new() { HttpHandler = member.Dial(), DisposeHttpClient = true }
        );
        try
        {
            var request = new RangeRequest { Key = ByteString.CopyFromUtf8("w/"), Serializable = true };
            await new KV.KVClient(channel).RangeAsync(request, deadline: DateTime.UtcNow.AddMilliseconds(500));
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
