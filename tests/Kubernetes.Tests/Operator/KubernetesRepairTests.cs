using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Tests scaling, updates and automatic repairs on real pods, while a client writes and the operator's leader is killed
/// during the operation. After each test, three members must be ready and no acknowledged write may be lost.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesRepairTests(StoreClusterFixture cluster, ITestOutputHelper output)
    : IClassFixture<StoreClusterFixture>
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_applied_cluster_becomes_ready_with_three_members()
    {
        output.WriteLine($"Ready after {cluster.TimeToReady.TotalSeconds:0.0} s");
        Assert.Equal(3, StoreClusterFixture.Members(await StoreClusterFixture.StatusAsync()).Count);
    }

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public Task Scaling_to_five_members_and_back_to_three_loses_no_writes() =>
        cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            foreach (var replicas in new[] { 5, 3 })
            {
                await Kubectl.RunAsync("scale", "storecluster", StoreClusterFixture.Name, $"--replicas={replicas}");
                await StoreClusterFixture.UntilAsync("an operation in progress", StoreClusterFixture.HasOperation);
                await StoreClusterFixture.KillOperatorAsync();
                await StoreClusterFixture.UntilAsync($"{replicas} ready members", status =>
                    StoreClusterFixture.IsReadyWith(status, replicas)
                );
            }
        });

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public Task The_plugin_runs_etcdctl_transfers_leadership_and_replaces_a_member() =>
        cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            await PluginAsync("etcdctl", "--", "put", "greeting", "hello");

            var before = await StoreClusterFixture.StatusAsync();
            var follower = StoreClusterFixture
                .Members(before)
                .First(member => member != before.GetProperty("leader").GetString());
            await PluginAsync("transfer-leader", follower);
            Assert.Equal(follower, (await StoreClusterFixture.StatusAsync()).GetProperty("leader").GetString());

            await PluginAsync("replace-member", follower, "--yes");
            Assert.DoesNotContain(follower, StoreClusterFixture.Members(await StoreClusterFixture.StatusAsync()));
            await StoreClusterFixture.UntilAsync("three ready members", status =>
                StoreClusterFixture.IsReadyWith(status, 3)
            );
            Assert.Equal("greeting\nhello\n", await PluginAsync("etcdctl", "--", "get", "greeting"));
        });

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public Task The_plugin_restarts_all_members() => cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            var pods = await StoreClusterFixture.PodsAsync("metadata.uid");
            await PluginAsync("restart");
            Assert.Empty(pods.Intersect(await StoreClusterFixture.PodsAsync("metadata.uid")));
        });

    async Task<string> PluginAsync(string verb, params string[] arguments)
    {
        var plugin = Repository.At("out/plugin");
        var path = $"{plugin}:{Path.GetDirectoryName(Binaries.Etcdctl)}:{Environment.GetEnvironmentVariable("PATH")}";
        var result = await Shell.RunAsync(
            "kubectl",
            ["storecluster", verb, StoreClusterFixture.Name, .. arguments],
            new Dictionary<string, string> { ["PATH"] = path },
            TimeSpan.FromMinutes(4),
            cancellationToken: Cancellation
        );
        output.WriteLine($"{verb}: {result}");
        return result.Succeeded().Output;
    }

    [Fact]
    public Task A_deleted_pod_is_recreated_as_the_same_member() => cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            var before = await StoreClusterFixture.StatusAsync();
            var leader = before.GetProperty("leader").GetString()!;
            await Kubectl.RunAsync("delete", "pod", $"{leader}-0", "--wait=false");
            var absence = StoreClusterFixture.UntilAsync("the member to become unavailable", status =>
                !StoreClusterFixture.Ready(status)
            );
            await StoreClusterFixture.KillOperatorAsync();
            await absence;
            var after = await StoreClusterFixture.UntilAsync("three ready members", status =>
                StoreClusterFixture.IsReadyWith(status, 3)
            );
            Assert.Equal(StoreClusterFixture.Members(before), StoreClusterFixture.Members(after));
        });

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public Task A_member_with_a_wiped_volume_is_replaced_and_never_serves_from_an_empty_data_directory() =>
        cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            var victim = StoreClusterFixture.Members(await StoreClusterFixture.StatusAsync())[^1];
            var pod = (await Kubectl.GetAsync("pod", $"{victim}-0"))
                .GetProperty("metadata")
                .GetProperty("uid")
                .GetString()!;
            using var replaced = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            var watching = CountEmptyResponsesAsync(victim, pod, replaced.Token);
            await Kubectl.RunAsync("delete", "pvc", $"data-{victim}-0", "--wait=false");
            await Kubectl.RunAsync("delete", "pod", $"{victim}-0");
            await StoreClusterFixture.UntilAsync("an operation in progress", StoreClusterFixture.HasOperation);
            await StoreClusterFixture.KillOperatorAsync();
            await StoreClusterFixture.UntilAsync($"three ready members without {victim}", status =>
                StoreClusterFixture.IsReadyWith(status, 3) && !StoreClusterFixture.Members(status).Contains(victim)
            );
            await replaced.CancelAsync();
            Assert.Equal(0, await watching);
            var events = await Kubectl.RunAsync(
                "get",
                "events",
                "--field-selector",
                $"involvedObject.name={StoreClusterFixture.Name},reason=DiskLost",
                "-o",
                "name"
            );
            Assert.NotEmpty(events.Trim());
        });

    [Fact]
    public async Task A_rolling_update_waits_for_its_window_and_changes_the_leader_at_most_once()
    {
        await RetaggedImage.LoadAsync(Cancellation);
        await cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            var term = await cluster.Client.TermAsync();
            var pods = await StoreClusterFixture.PodsAsync("metadata.uid");
            await SetWindowAsync(DateTime.UtcNow.AddMonths(6));
            await StoreClusterFixture.PatchAsync($$"""{"image": "localhost/store:{{RetaggedImage.Tag}}"}""");
            await StoreClusterFixture.UntilAsync("an update that is blocked outside its window", status =>
                StoreClusterFixture.Blocked(status, "OutsideUpdateWindow") && StoreClusterFixture.Ready(status)
            );
            await cluster.Client.WaitForNextWriteAsync();
            Assert.Equal(pods, await StoreClusterFixture.PodsAsync("metadata.uid"));
            await SetWindowAsync(DateTime.UtcNow);
            await StoreClusterFixture.UntilAsync("a member to restart", status => !StoreClusterFixture.Ready(status));
            await StoreClusterFixture.KillOperatorAsync();
            await StoreClusterFixture.UntilAsync("three updated members", status =>
                StoreClusterFixture.IsReadyWith(status, 3)
                && StoreClusterFixture.Condition(status, "UpdatePending") is null
            );
            Assert.Equal(
                [$"localhost/store:{RetaggedImage.Tag}"],
                (await StoreClusterFixture.PodsAsync("spec.containers[0].image")).Distinct()
            );
            var elections = await cluster.Client.TermAsync() - term;
            output.WriteLine($"{elections} elections");
            Assert.True(elections <= 1, $"the leader changed {elections} times");
        });
    }

    /// <summary>Sets a yearly two-hour update window that starts at the given time.</summary>
    static Task SetWindowAsync(DateTime from) =>
        StoreClusterFixture.PatchAsync(
            $$"""{"update": {"windows": [{"schedule": "{{from:m H d M}} *", "durationSeconds": 7200}]} }"""
        );

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public Task A_bad_image_is_rejected_and_affects_only_one_member_if_the_check_is_skipped() =>
        cluster.RunUnderWriteLoadAsync(output, async () =>
        {
            var former = await Kubectl.RunAsync(
                "get",
                "storecluster",
                StoreClusterFixture.Name,
                "-o",
                "jsonpath={.spec.image}"
            );
            var image = former.Length == 0 ? "null" : $"\"{former}\"";
            await StoreClusterFixture.PatchAsync("""{"image":"localhost/store:none"}""");
            await StoreClusterFixture.UntilAsync("the image check to fail", status =>
                StoreClusterFixture.Reason(status, "Ready") == "ImagePullFailed"
            );
            Assert.DoesNotContain(
                "localhost/store:none",
                await StoreClusterFixture.PodsAsync("spec.containers[0].image")
            );
            await StoreClusterFixture.PatchAsync("""{"update": {"skipImageCheck": true}}""");
            await StoreClusterFixture.UntilAsync("the update to start", status =>
                StoreClusterFixture.Condition(status, "UpdatePending") == "True" && !StoreClusterFixture.Ready(status)
            );
            await StoreClusterFixture.KillOperatorAsync();
            var halted = await StoreClusterFixture.UntilAsync("the update to fail", status =>
                StoreClusterFixture.Blocked(status, "UpdateFailed")
            );
            Assert.Equal(2, halted.GetProperty("readyReplicas").GetInt32());
            await AssertRecreatedWithSameImageAsync(
                halted
                    .GetProperty("members")
                    .EnumerateArray()
                    .First(member => member.GetProperty("state").GetString() == "Ready")
                    .GetProperty("name")
                    .GetString()!
            );
            await StoreClusterFixture.PatchAsync($$"""{"image": {{image}}, "update": {"skipImageCheck": null} }""");
            await StoreClusterFixture.UntilAsync("three ready members", status =>
                StoreClusterFixture.IsReadyWith(status, 3)
            );
        });

    [Fact]
    [Soak(Shard.KubernetesRepair)]
    public async Task Volumes_are_expanded_in_place()
    {
        await StoreClusterFixture.PatchAsync("""{"storage":{"size":"2Gi"}}""");
        await StoreClusterFixture.UntilAsync("three ready members", status =>
            StoreClusterFixture.IsReadyWith(status, 3)
        );
        var claims = $"storecluster.io/cluster={StoreClusterFixture.Name}";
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
            Assert.True(waited.Elapsed < TimeSpan.FromMinutes(1), $"the PVCs request {sizes}");
    }

    /// <summary>
    /// Deletes the pod of a healthy member while the image in the spec cannot be pulled. The cluster has no quorum
    /// until the pod is recreated, so the new pod must use the previous image.
    /// </summary>
    static async Task AssertRecreatedWithSameImageAsync(string member)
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
                    : $"the pod of {member} is not ready again: {seen}",
            TimeSpan.FromMinutes(2)
        );
        Assert.Equal(image, await PodAsync("{.spec.containers[0].image}"));
    }

    /// <summary>
    /// Repeatedly sends serializable reads, which need no quorum, to the member's new pods and counts the responses. A
    /// pod with an empty volume must not respond.
    /// </summary>
    async Task<int> CountEmptyResponsesAsync(string member, string formerPod, CancellationToken stop)
    {
        var endpoint = await KubernetesDemo.ClientEndpointAsync(StoreClusterFixture.Name);
        var responses = 0;
        while (!stop.IsCancellationRequested)
        {
            if (
                await Kubectl.FindPodAsync($"{member}-0") is { Status.PodIP: { Length: > 0 } address } pod
                && pod.Metadata.Uid != formerPod
                && await IsServingAsync(endpoint.ForPod(address))
            )
                responses++;
            await Task.Delay(TimeSpan.FromMilliseconds(100), Cancellation);
        }
        return responses;
    }

    static async Task<bool> IsServingAsync(ClientEndpoint member)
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
