using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests clients whose endpoints include a learner.</summary>
public sealed class LearnerClientTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_learner_serves_each_client_or_rejects_it_with_the_code_that_it_retries()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var (learner, _) = await StartLearnerAsync(cluster, Ports.Allocate());
        var kv = new KV.KVClient(learner.Channel);
        var key = ByteString.CopyFromUtf8("key");

        foreach (
            var (version, read, write) in new[]
            {
                (null, StatusCode.Unavailable, StatusCode.OK),
                ("3.4", StatusCode.Unavailable, StatusCode.OK),
                ("3.5", StatusCode.Unavailable, StatusCode.OK),
                ("3.6", StatusCode.FailedPrecondition, StatusCode.FailedPrecondition),
                ("3.10", StatusCode.FailedPrecondition, StatusCode.FailedPrecondition),
            }
        )
        {
            Metadata headers = version is null ? [] : [new("client-api-version", version)];
            var call = new CallOptions(headers, cancellationToken: Token);
            Assert.Equal(read, await CodeOfAsync(kv.RangeAsync(new() { Key = key }, call).ResponseAsync));
            Assert.Equal(write, await CodeOfAsync(kv.PutAsync(new() { Key = key }, call).ResponseAsync));
            using var watch = new Watch.WatchClient(learner.Channel).Watch(call);
            Assert.Equal(StatusCode.Unavailable, await CodeOfAsync(watch.ResponseStream.MoveNext(Token)));
        }

        foreach (var version in new[] { "3.4", "3.5" })
        {
            // The first endpoint is the one that a new client usually connects to first.
            async Task<string> RunAsync(params string[] arguments) =>
                (await Etcdctl.RunAsync(version, $"{learner.Endpoint},{cluster[0].Endpoint}", arguments))
                    .Succeeded()
                    .Output.Trim();
            for (var round = 0; round < 8; round++)
            {
                var lease = (await RunAsync("lease", "grant", "600")).Split(' ')[1];
                await RunAsync("put", "key", $"{round}", $"--lease={lease}");
                Assert.Equal($"{round}", await RunAsync("get", "key", "--print-value-only"));
            }
        }

        // Tools that wait for a healthy member must not count a learner toward the quorum.
        string[] health = ["endpoint", "health", "--command-timeout=500ms"];
        Assert.NotEqual(0, (await Etcdctl.RunAsync("3.5", learner.Endpoint, health)).ExitCode);
    }

    /// <summary>Adds a learner, and waits until it has caught up.</summary>
    internal static async Task<(MemberProcess Learner, ulong Id)> StartLearnerAsync(
        LoopbackCluster cluster,
        int clientPort
    )
    {
        var members = new Cluster.ClusterClient(cluster[0].Channel);
        var learner = cluster.Join($"m{cluster.Members.Count}", clientPort, Ports.Allocate());
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { learner.PeerUrl } };
        var added = await Wait.ForAsync(
            () => members.MemberAddAsync(request, cancellationToken: Token).ResponseAsync,
            _ => true,
            // As in etcd, the voters must have been connected for five seconds.
            isTransient: failure => failure is RpcException { Status.Detail: "etcdserver: unhealthy cluster" }
        );
        learner.Start();
        await Wait.ForAsync(
            () => members.MemberListAsync(new(), cancellationToken: Token).ResponseAsync,
            list => list.Members.All(member => member.ClientURLs.Count > 0)
        );
        await learner.WaitUntilListeningAsync(Token);
        return (learner, added.Member.ID);
    }

    static async Task<StatusCode> CodeOfAsync(Task call)
    {
        try
        {
            await call;
            return StatusCode.OK;
        }
        catch (RpcException rejection) when (rejection.Status.Detail == "etcdserver: rpc not supported for learner")
        {
            return rejection.StatusCode;
        }
    }
}
