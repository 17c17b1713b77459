using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Membership;
using Store.State;
using Store.State.Leases;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class PeerConnectionTests
{
    [Fact]
    [Tier2]
    public async Task A_partitioned_member_catches_up_when_the_partition_heals()
    {
        // Replication works as long as either member can connect to the other, so every member is placed behind a
        // proxy. The proxies use the reserved ports with indexes 3 to 5.
        await using var cluster = await StartAsync(0, spare: 6);
        await using TcpProxy toFirst = new(Port(3), Port(0)),
            toSecond = new(Port(4), Port(1)),
            toThird = new(Port(5), Port(2));
        ImmutableArray<InitialMember> members =
        [
            new("m0", [cluster.Url(3)]),
            new("m1", [cluster.Url(4)]),
            new("m2", [cluster.Url(5)]),
        ];
        for (var i = 0; i < 3; i++)
        {
            var options = cluster.Options(i, []) with { InitialCluster = members };
            await cluster.StartAsync(i, options with { InitialAdvertisePeerUrls = [cluster.Url(3 + i)] });
        }
        await PutAsync(cluster[0], "before", "v");
        await Wait.UntilAsync(() => Count(cluster[2]) == 1, description: "the first write is replicated");

        for (var round = 1; round <= 2; round++)
        {
            toThird.Partition();
            toFirst.Partition(Uri.EscapeDataString(cluster.Url(5)));
            toSecond.Partition(Uri.EscapeDataString(cluster.Url(5)));
            Assert.Equal(StoreError.None, await cluster[0].Loop.ReadIndexAsync(Cancellation));
            for (var i = 0; i < 10; i++)
                Assert.Equal(StoreError.None, (await PutAsync(cluster[0], $"{round}/{i}", "v")).Error);
            Assert.Equal(10 * round + 1, Count(cluster[0]));
            Assert.Equal(10 * round - 9, Count(cluster[2]));
            Array.ForEach([toFirst, toSecond, toThird], proxy => proxy.Heal());
            await Wait.UntilAsync(() => Count(cluster[2]) == 10 * round + 1, description: "the member has caught up");
        }
        Assert.Equal(StoreError.None, await cluster[2].Loop.ReadIndexAsync(Cancellation));

        int Port(int index) => new Uri(cluster.Url(index)).Port;
    }

    /// <summary>TCP alone takes about 15 minutes to detect that the connection is dead.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task An_unresponsive_RPC_connection_is_replaced()
    {
        await using var cluster = await StartAsync(0, spare: 3);
        await using var proxy = new TcpProxy(new Uri(cluster.Url(2)).Port, new Uri(cluster.Url(1)).Port);
        var lease = await GrantLeaseOnSecondAsync(cluster, [cluster.Url(2)]);
        Assert.Equal(StoreError.None, (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error);
        proxy.SilenceNewest();
        var error = StoreError.Timeout;
        for (var attempt = 0; attempt < 4 && error != StoreError.None; attempt++)
            error = (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error;
        Assert.Equal(StoreError.None, error);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task An_RPC_uses_the_reachable_URL_of_a_member_with_multiple_peer_URLs()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        var lease = await GrantLeaseOnSecondAsync(cluster, ["http://127.0.0.1:1", cluster.Url(1)]);
        Assert.Equal(StoreError.None, (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error);
    }

    /// <summary>
    /// An invalid URL can come from another member's request or from the Raft log. Such a URL used to stop the
    /// connections to the affected member permanently.
    /// </summary>
    [Fact]
    public async Task An_invalid_peer_URL_is_rejected_and_does_not_stop_the_peer_link()
    {
        const string Address = "ab://h";
        await using var cluster = await StartAsync(2);
        var (leader, _) = await cluster.RolesAsync();
        var (self, id) = (cluster[leader].Identity, cluster[leader].Identity.MemberId);
        var change = await cluster[leader]
            .Loop.Membership.ChangeLocallyAsync(
                ConfigChangeKind.Update,
                new()
                {
                    RequestId = 7,
                    Member = new() { ID = id.Value, PeerURLs = { Address } },
                },
                Cancellation
            );
        Assert.Equal(StoreError.MemberBadUrls, change.Error);

        var failures = PeerMetrics.SendFailures.WithLabels(("To", id.ToString()));
        var before = failures.Value;
        await using var network = new PeerNetwork(
            self.ClusterId,
            new(4711),
            [],
            new(null, from: null, NullLogger.Instance),
            TimeProvider.System,
            NullLogger.Instance
        );
        network.AddPeer(id, [Address]);
        await Wait.UntilAsync(() => failures.Value > before, description: "a connection attempt has failed");
        network.AddPeer(id, [cluster.Url(leader)]);
        await Wait.UntilAsync(() => network.IsConnected(id), description: "the member is connected at its valid URL");
    }

    /// <summary>
    /// If a cancellation exception were thrown, the caller would assume that its own operation had been canceled and
    /// would stop.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task Dialing_an_unresponsive_member_throws_an_IO_error_instead_of_a_cancellation()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var dialer = new PeerDialer(1, new(2), [], new(null, from: null, NullLogger.Instance));
        await Assert.ThrowsAsync<IOException>(() =>
            dialer.DialAsync($"http://{silent.LocalEndpoint}", new(3), PeerChannel.Requests, Cancellation)
        );
    }

    /// <summary>Starts two members, makes the second member the leader, and grants a lease on it.</summary>
    /// <param name="urls">The peer URLs of the second member.</param>
    static async Task<LeaseId> GrantLeaseOnSecondAsync(NodeCluster cluster, ImmutableArray<string> urls)
    {
        ImmutableArray<InitialMember> members = [new("m0", [cluster.Url(0)]), new("m1", urls)];
        await cluster.StartAsync(0, cluster.Options(0, []) with { InitialCluster = members });
        await cluster.StartAsync(
            1,
            cluster.Options(1, []) with
            {
                InitialCluster = members,
                InitialAdvertisePeerUrls = urls,
            }
        );
        var second = cluster[1].Identity.MemberId;
        // On a busy machine, the leadership transfer can time out, so retry it.
        while (await cluster.LeaderAsync() is var leader && leader != cluster[1])
            await leader.Loop.TransferLeadershipAsync(second, Cancellation);
        await Wait.UntilAsync(
            () => cluster[0].Loop.Status.Leader == second,
            description: "the first member follows the second member"
        );
        var granted = await cluster[1].Loop.ProposeAsync(new() { LeaseGrant = new() { TTL = 600 } });
        return new(((LeaseGrantResponse)granted.Result!.Response!).ID);
    }

    /// <summary>
    /// The listener simulates a proxy whose backend is down, which accepts each connection and then closes it.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task An_unreachable_member_is_redialed_with_exponential_backoff()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        using var proxy = new TcpListener(IPAddress.Loopback, new Uri(cluster.Url(1)).Port);
        proxy.Start();
        var dialTimes = new ConcurrentQueue<long>();
        var accepting = AcceptAsync();
        await cluster.StartAsync(0, cluster.Options(0, [0, 1]));
        // The backoff starts at 20 ms and doubles each time, with 50% jitter. The listener also receives RPC
        // connections.
        await Wait.UntilAsync(
            () => dialTimes.Zip(dialTimes.Skip(1)).Any(times => times.Second - times.First > 1_000),
            description: "the backoff exceeds one second"
        );
        proxy.Stop();
        await accepting;

        async Task AcceptAsync()
        {
            try
            {
                while (true)
                {
                    using var accepted = await proxy.AcceptSocketAsync(Cancellation);
                    dialTimes.Enqueue(Environment.TickCount64);
                }
            }
            catch (SocketException)
            {
                // The listener was stopped.
            }
        }
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_new_member_joins_after_the_log_was_truncated()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        for (var i = 0; i < 1_500; i += 50)
            await Task.WhenAll(Enumerable.Range(i, 50).Select(n => PutAsync(cluster[0], $"k{n}", "v")));
        await StoreNodeTests.TruncateLogAsync(cluster[0]);
        var id = MemberIds.Member([cluster.Url(1)], "added later");
        var added = await StoreNodeTests.ChangeMembershipAsync(
            cluster[0],
            ConfigChangeKind.AddLearner,
            new()
            {
                ID = id.Value,
                IsLearner = true,
                PeerURLs = { cluster.Url(1) },
            }
        );
        Assert.Equal(StoreError.None, added.Error);
        await cluster.StartAsync(
            1,
            cluster.Options(1, [0, 1]) with
            {
                InitialClusterState = InitialClusterState.Existing,
            }
        );
        await Wait.UntilAsync(() => Count(cluster[1]) == 1_500, description: "the snapshot is installed");
        Assert.True(cluster[1].Loop.Status.FirstIndex > new LogIndex(1_000));
        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        Assert.Equal(1_500, Count(cluster[1]));
        await PutAsync(cluster[0], "after", "v");
        await Wait.UntilAsync(
            () => Count(cluster[1]) == 1_501,
            description: "replication continues after the snapshot"
        );
    }
}
