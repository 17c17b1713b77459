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
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class PeerConnectionTests
{
    [Fact]
    public async Task A_partitioned_member_catches_up_when_the_partition_ends()
    {
        // One direction is enough for replication, so every member is behind a proxy, at the ports 3 to 5.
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
        await UntilAsync(() => Count(cluster[2]) == 1, "the wire carries");

        for (var round = 1; round <= 2; round++)
        {
            toThird.Cut();
            toFirst.Cut(Uri.EscapeDataString(cluster.Url(5)));
            toSecond.Cut(Uri.EscapeDataString(cluster.Url(5)));
            Assert.Equal(StoreError.None, await cluster[0].Loop.ReadIndexAsync(Cancellation));
            for (var i = 0; i < 10; i++)
                Assert.Equal(StoreError.None, (await PutAsync(cluster[0], $"{round}/{i}", "v")).Error);
            Assert.Equal(10 * round + 1, Count(cluster[0]));
            Assert.Equal(10 * round - 9, Count(cluster[2]));
            Array.ForEach([toFirst, toSecond, toThird], proxy => proxy.Mend());
            await UntilAsync(() => Count(cluster[2]) == 10 * round + 1, "the member has caught up");
        }
        Assert.Equal(StoreError.None, await cluster[2].Loop.ReadIndexAsync(Cancellation));

        int Port(int index) => new Uri(cluster.Url(index)).Port;
    }

    /// <summary>TCP believes in it for a quarter of an hour.</summary>
    [Fact]
    public async Task A_connection_for_questions_that_has_fallen_silent_is_replaced()
    {
        await using var cluster = await StartAsync(0, spare: 3);
        await using var wire = new TcpProxy(new Uri(cluster.Url(2)).Port, new Uri(cluster.Url(1)).Port);
        var lease = await GrantBySecondAsync(cluster, [cluster.Url(2)]);
        Assert.Equal(StoreError.None, (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error);
        wire.SilenceNewest();
        var error = StoreError.Timeout;
        for (var attempt = 0; attempt < 4 && error != StoreError.None; attempt++)
            error = (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error;
        Assert.Equal(StoreError.None, error);
    }

    [Fact]
    public async Task A_member_is_asked_at_that_of_its_urls_that_works()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        var lease = await GrantBySecondAsync(cluster, ["http://127.0.0.1:1", cluster.Url(1)]);
        Assert.Equal(StoreError.None, (await cluster[0].Loop.RenewLeaseAsync(lease, Cancellation)).Error);
    }

    /// <summary>Other members ask for it, or it stands in the log. The links to the member ended for good.</summary>
    [Fact]
    public async Task An_address_that_nobody_can_dial_is_refused_and_ends_no_link()
    {
        const string Address = "ab://h";
        await using var cluster = await StartAsync(2);
        var (leader, _) = await cluster.RolesAsync();
        var (self, id) = (cluster[leader].Identity, cluster[leader].Identity.MemberId);
        var change = await cluster[leader]
            .Loop.ChangeHereAsync(
                ConfigChangeKind.Update,
                new()
                {
                    RequestId = 7,
                    Member = new() { ID = id.Value, PeerURLs = { Address } },
                },
                Cancellation
            );
        Assert.Equal(StoreError.MemberBadUrls, change.Error);

        var failures = PeerMetrics.SendFailures.Of(("To", id.ToString()));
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
        await UntilAsync(() => failures.Value > before, "the address was tried");
        network.AddPeer(id, [cluster.Url(leader)]);
        await UntilAsync(() => network.IsConnected(id), "the member is dialled where it is");
    }

    /// <summary>Who asks would take a cancellation for its own, and stop.</summary>
    [Fact]
    public async Task A_member_that_never_answers_a_call_is_out_of_reach_and_cancels_nothing()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var dialer = new PeerDialer(1, new(2), [], new(null, from: null, NullLogger.Instance));
        await Assert.ThrowsAsync<IOException>(() =>
            dialer.DialAsync($"http://{silent.LocalEndpoint}", new(3), PeerChannel.Requests, Cancellation)
        );
    }

    /// <summary>Starts two members, and has the second one lead.</summary>
    /// <param name="urls">Of the second one.</param>
    static async Task<LeaseId> GrantBySecondAsync(NodeCluster cluster, ImmutableArray<string> urls)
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
        // On a busy machine it may be late to take over, and is asked again.
        while (await cluster.LeaderAsync() is var leader && leader != cluster[1])
            await leader.Loop.TransferLeadershipAsync(second, Cancellation);
        await UntilAsync(() => cluster[0].Loop.Status.Leader == second, "the first one follows the second");
        var granted = await cluster[1].Loop.ProposeAsync(new() { LeaseGrant = new() { TTL = 600 } });
        return new(((LeaseGrantResponse)granted.Result!.Response!).ID);
    }

    /// <summary>
    /// As a proxy sees it whose other end is away: it takes each connection, and can do nothing with it.
    /// </summary>
    [Fact]
    public async Task A_member_that_is_away_is_dialled_at_growing_intervals()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        using var proxy = new TcpListener(IPAddress.Loopback, new Uri(cluster.Url(1)).Port);
        proxy.Start();
        var dialled = new ConcurrentQueue<long>();
        var taking = TakeAsync();
        await cluster.StartAsync(0, cluster.Options(0, [0, 1]));
        // From 20 ms on each is twice as long, give or take a half. Beside it there are connections for requests.
        await UntilAsync(
            () => dialled.Zip(dialled.Skip(1)).Any(times => times.Second - times.First > 1_000),
            "it waits for a second"
        );
        proxy.Stop();
        await taking;

        async Task TakeAsync()
        {
            try
            {
                while (true)
                {
                    using var taken = await proxy.AcceptSocketAsync(Cancellation);
                    dialled.Enqueue(Environment.TickCount64);
                }
            }
            catch (SocketException)
            {
                // Stopped.
            }
        }
    }

    [Fact]
    public async Task A_new_member_joins_after_the_log_was_cut()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        for (var i = 0; i < 1_500; i += 50)
            await Task.WhenAll(Enumerable.Range(i, 50).Select(n => PutAsync(cluster[0], $"k{n}", "v")));
        await StoreNodeTests.CutLogAsync(cluster[0]);
        var id = MemberIds.Member([cluster.Url(1)], "added later");
        var added = await StoreNodeTests.Change(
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
        await UntilAsync(() => Count(cluster[1]) == 1_500, "the state has arrived");
        Assert.True(cluster[1].Loop.Status.FirstIndex > new LogIndex(1_000));
        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        Assert.Equal(1_500, Count(cluster[1]));
        await PutAsync(cluster[0], "after", "v");
        await UntilAsync(() => Count(cluster[1]) == 1_501, "the log goes on behind the snapshot");
    }
}
