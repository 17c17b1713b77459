using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Testing.Load;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Tests behavior during quorum loss. Clients that require a leader (the "hasleader" metadata) get an error and can
/// fail over to another member. Other clients wait for a leader, and the number of waiting clients is not limited.
/// </summary>
public sealed class LeaderLossTests(ITestOutputHelper output)
{
    const long Mebibyte = 1024 * 1024;

    static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Clients_that_require_a_leader_get_an_error_when_the_leader_is_lost()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        var member = cluster[0];
        var lease = new Lease.LeaseClient(member.Channel);
        await lease.LeaseGrantAsync(new LeaseGrantRequest { ID = 7, TTL = 1000 }, cancellationToken: cancellationToken);
        using var watch = new Watch.WatchClient(member.Channel).Watch(HasLeader, cancellationToken: cancellationToken);
        using var plainWatch = new Watch.WatchClient(member.Channel).Watch(cancellationToken: cancellationToken);
        foreach (var call in new[] { watch, plainWatch })
        {
            await call.RequestStream.WriteAsync(
                new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("a") } },
                cancellationToken
            );
            Assert.True(await call.ResponseStream.MoveNext(cancellationToken));
        }
        using var keepAlive = lease.LeaseKeepAlive(HasLeader, cancellationToken: cancellationToken);
        await keepAlive.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 }, cancellationToken);
        Assert.True(await keepAlive.ResponseStream.MoveNext(cancellationToken));

        cluster[1].Kill();
        cluster[2].Kill();
        var plainWatchNext = plainWatch.ResponseStream.MoveNext(cancellationToken);
        Assert.Equal(
            "Unavailable: etcdserver: no leader",
            await OutcomeOfAsync(watch.ResponseStream.MoveNext(cancellationToken))
        );
        Assert.Equal(
            "Unavailable: etcdserver: no leader",
            await OutcomeOfAsync(keepAlive.ResponseStream.MoveNext(cancellationToken))
        );
        Assert.False(plainWatchNext.IsCompleted);

        // The member now knows that there is no leader, so new requests fail immediately.
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), Serializable = true };
        var kv = new KV.KVClient(member.Channel);
        Assert.Equal(
            "Unavailable: etcdserver: no leader",
            await OutcomeOfAsync(kv.RangeAsync(range, HasLeader, cancellationToken: cancellationToken).ResponseAsync)
        );
        await kv.RangeAsync(range, cancellationToken: cancellationToken);
        using var late = new Watch.WatchClient(member.Channel).Watch(HasLeader, cancellationToken: cancellationToken);
        Assert.Equal(
            "Unavailable: etcdserver: no leader",
            await OutcomeOfAsync(late.ResponseStream.MoveNext(cancellationToken))
        );
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task Requests_above_the_concurrency_limit_wait_at_the_client_and_all_complete()
    {
        const int Requests = 25_000;
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            cancellationToken,
            null,
            ["--election-timeout=45000"]
        );
        var leader = await cluster.LeaderAsync(cancellationToken);
        // The member remains the leader for a while but cannot commit anything.
        foreach (var member in cluster.Members.Where(member => member != leader))
            member.Pause();
        var before = leader.ResidentBytes();
        // Like etcd's client, the load generator sends each message immediately after its headers.
        using var client = new LoadLoop(
            [new IPEndPoint(IPAddress.Loopback, leader.ClientPort)],
            new PutWorkload(),
            connectionCount: 1,
            streamsPerConnection: Requests
        );
        var puts = Task.Factory.StartNew(() => client.Fill(Requests), TaskCreationOptions.LongRunning);
        try
        {
            using var http = new HttpClient();
            await Wait.ForAsync(
                () => http.GetStringAsync(new Uri($"{leader.ClientUrl}/metrics"), cancellationToken),
                HasQueuedRequests
            );
            // The member stops accepting requests long before it has all of them.
            var accepted = 0;
            while (await leader.CountCallsAsync("started", "Put") is var now && now > accepted)
            {
                accepted = now;
                await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            }
            Assert.InRange(accepted, 1, Requests / 2);
        }
        finally
        {
            foreach (var member in cluster.Members.Where(member => member != leader))
                member.Resume();
        }

        await puts.WaitAsync(TimeSpan.FromMinutes(5), cancellationToken);
        var growth = leader.ResidentBytes() - before;
        output.WriteLine($"{Requests} puts sent during quorum loss completed; memory grew by {growth / Mebibyte} MiB");
        // The cluster serves requests normally afterward.
        await cluster.WaitUntilReadyAsync(cancellationToken);
        await new KV.KVClient(leader.Channel).PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8("after") },
            deadline: DateTime.UtcNow + CallTimeout,
            cancellationToken: cancellationToken
        );
    }

    static bool HasQueuedRequests(string metrics) =>
        metrics
            .Split('\n')
            .Single(line => line.StartsWith("storecluster_requests_queued_total", StringComparison.Ordinal))
            .Split(' ')[^1] != "0";

    static Metadata HasLeader => new() { { "hasleader", "true" } };

    static async Task<string> OutcomeOfAsync<T>(Task<T> call)
    {
        try
        {
            return $"succeeded: {await call.WaitAsync(CallTimeout)}";
        }
        catch (RpcException e)
        {
            return $"{e.StatusCode}: {e.Status.Detail}";
        }
    }
}
