using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Leases;
using Store.State.Replicas;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class StoreNodeTests
{
    [Fact]
    public async Task A_single_member_starts_and_serves_writes_and_reads()
    {
        await using var cluster = await StartAsync(1);
        var reply = await PutAsync(cluster[0], "k", "v");
        Assert.Equal(StoreError.None, reply.Error);
        Assert.Equal(2, ((PutResponse)reply.Result!.Response!).Header.Revision);
        Assert.Equal(StoreError.None, await cluster[0].Loop.ReadIndexAsync(Cancellation));
        Assert.Equal(1, Count(cluster[0]));
    }

    [Fact]
    public async Task A_restarted_member_retains_all_acknowledged_writes()
    {
        await using var cluster = await StartAsync(1);
        for (var i = 0; i < 100; i++)
            await PutAsync(cluster[0], $"k{i}", "v");
        await cluster.StopAsync(0);
        await cluster.StartAsync(0);
        Assert.Equal(StoreError.None, await cluster[0].Loop.ReadIndexAsync(Cancellation));
        Assert.Equal(100, Count(cluster[0]));
    }

    [Fact]
    public async Task All_three_members_accept_writes_and_converge_to_the_same_state()
    {
        await using var cluster = await StartAsync(3);
        await cluster.LeaderAsync();
        await Task.WhenAll(Enumerable.Range(0, 90).Select(i => PutAsync(cluster[i % 3], $"k{i}", "v")));
        foreach (var node in cluster.Running)
        {
            Assert.Equal(StoreError.None, await node.Loop.ReadIndexAsync(Cancellation));
            Assert.Equal(90, Count(node));
        }
        var hashes = cluster.Running.Select(node => node.Loop.View.HashKv(new(91)).Hash).Distinct();
        Assert.Single(hashes);
    }

    /// <summary>Both puts wait for a quorum and are applied in the same batch.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task Each_put_records_the_time_at_which_its_own_entry_was_persisted()
    {
        // A long election timeout prevents the leader from stepping down before it receives both puts.
        await using var cluster = await StartAsync(0, spare: 3);
        ServerOptions SlowElectionOptions(int i) =>
            cluster.Options(i, Enumerable.Range(0, 3)) with
            {
                ElectionTimeoutMs = 5_000,
            };
        for (var i = 0; i < 3; i++)
            await cluster.StartAsync(i, SlowElectionOptions(i));
        var (leader, _) = await cluster.RolesAsync();
        var others = Enumerable.Range(0, 3).Where(i => i != leader).ToList();
        foreach (var i in others)
            await cluster.StopAsync(i);
        var loop = cluster[leader].Loop;
        List<RunningRequest> requests = [];
        List<Task<Reply>> replies = [];
        for (var i = 0; i < 2; i++)
        {
            var request = new RunningRequests().Enter("/etcdserverpb.KV/Put", Rpc.FlowControl.Client.Anonymous, 1);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}") };
            replies.Add(loop.ProposeAsync(new() { Put = put }, request));
            requests.Add(request);
            await Wait.UntilAsync(
                () => request.Write is { Persisted: > 0 },
                description: "the leader has persisted the put"
            );
        }

        foreach (var i in others)
            await cluster.StartAsync(i, SlowElectionOptions(i));
        await Task.WhenAll(replies);
        Assert.True(requests[0].Write!.Persisted <= requests[1].Write!.Logged);
    }

    [Fact]
    [Tier2]
    public async Task Members_publish_their_attributes_and_the_cluster_version_is_set()
    {
        await using var cluster = await StartAsync(3);
        await Wait.UntilAsync(
            () => cluster[0].Loop.View.Cluster.Members.Values.All(member => member.MaxFeatureLevel > 0),
            description: "all members have published their versions"
        );
        Assert.Equal("3.7.0", cluster[0].Loop.View.Cluster.EtcdVersion);
        Assert.All(cluster[0].Loop.View.Cluster.Members.Values, member => Assert.Single(member.ClientUrls));
    }

    [Fact]
    public async Task Two_members_keep_serving_without_the_leader_which_catches_up_after_its_restart()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await PutAsync(cluster[follower], "before", "v");
        await cluster.StopAsync(leader);
        for (var i = 0; i < 20; i++)
            Assert.Equal(StoreError.None, (await PutAsync(cluster[follower], $"k{i}", "v")).Error);
        await cluster.StartAsync(leader);
        await Wait.UntilAsync(() => Count(cluster[leader]) == 21, description: "the old leader has caught up");
    }

    [Fact]
    public async Task A_follower_that_lags_too_far_behind_receives_a_snapshot()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await cluster.StopAsync(follower);
        // The hex string contains 512 KiB of random data, so compression cannot make the transfer smaller than that.
        await PutAsync(cluster[leader], "k0", RandomNumberGenerator.GetHexString(1 << 20));
        for (var i = 0; i < 1_500; i += 50)
            await Task.WhenAll(Enumerable.Range(i, 50).Select(n => PutAsync(cluster[leader], $"k{n}", "v")));
        await TruncateLogAsync(cluster[leader]);
        await cluster.StartAsync(follower);
        await Wait.UntilAsync(() => Count(cluster[follower]) == 1_500, description: "the snapshot is installed");
        await PutAsync(cluster[leader], "after", "v");
        await Wait.UntilAsync(
            () => Count(cluster[follower]) == 1_501,
            description: "replication continues after the snapshot"
        );
        var sent = PeerMetrics.SentBytes.WithLabels(("To", cluster[follower].Identity.MemberId.ToString()));
        Assert.InRange(sent.Value, 1 << 19, long.MaxValue);
        await cluster.StopAsync(follower);
        await cluster.StartAsync(follower);
        await Wait.UntilAsync(
            () => Count(cluster[follower]) == 1_501,
            description: "the state is intact after a restart"
        );
    }

    [Fact]
    public async Task A_learner_joins_catches_up_and_is_promoted()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        for (var i = 0; i < 10; i++)
            await PutAsync(cluster[0], $"k{i}", "v");
        var id = MemberIds.Member([cluster.Url(1)], "added later");
        var member = new Member
        {
            ID = id.Value,
            IsLearner = true,
            PeerURLs = { cluster.Url(1) },
        };
        Assert.Equal(
            StoreError.None,
            (await ChangeMembershipAsync(cluster[0], ConfigChangeKind.AddLearner, member)).Error
        );
        Assert.Equal(
            StoreError.TooManyLearners,
            (
                await ChangeMembershipAsync(
                    cluster[0],
                    ConfigChangeKind.AddLearner,
                    new() { ID = 7, PeerURLs = { "http://127.0.0.1:1" } }
                )
            ).Error
        );

        await cluster.StartAsync(
            1,
            cluster.Options(1, [0, 1]) with
            {
                InitialClusterState = InitialClusterState.Existing,
            }
        );
        Assert.Equal(id, cluster[1].Identity.MemberId);
        await Wait.UntilAsync(() => Count(cluster[1]) == 10, description: "the learner has caught up");
        Reply promoted = default;
        // The request is sent to the learner, which forwards it to the leader.
        for (var attempt = 0; attempt < 50 && (attempt == 0 || promoted.Error == StoreError.LearnerNotReady); attempt++)
            promoted = await ChangeMembershipAsync(cluster[1], ConfigChangeKind.Promote, new() { ID = id.Value });
        Assert.Equal(StoreError.None, promoted.Error);
        await Wait.UntilAsync(
            () => cluster[1].Loop.Status.Config.Voters.Count == 2,
            description: "both members are voters"
        );
    }

    [Fact]
    [Tier2]
    public async Task A_removed_member_stops_and_reports_its_removal()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await Wait.UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members.Values.All(member => member.Version.Length > 0),
            description: "all members have started"
        );
        Assert.Equal(StoreError.None, (await RemoveAsync(cluster[leader], cluster[follower])).Error);
        var end = await cluster[follower].Ended.WaitAsync(TimeSpan.FromSeconds(30), Cancellation);
        Assert.Equal(ExitCode.Success, end.ExitCode);
        Assert.StartsWith(
            "the member has been permanently removed from the cluster",
            end.Message,
            StringComparison.Ordinal
        );
        await cluster.StopAsync(follower);
        var again = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(follower));
        Assert.Equal(ExitCode.Success, again.ExitCode);
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_is_removed_after_it_transfers_leadership(bool removesItself)
    {
        await using var cluster = await StartAsync(2);
        var (leader, other) = await cluster.RolesAsync();
        await Wait.UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members.Values.All(member => member.Version.Length > 0),
            description: "all members have started"
        );
        var removed = await RemoveAsync(cluster[removesItself ? leader : other], cluster[leader]);
        // The removed member may stop before it can respond.
        Assert.True(removed.Error is StoreError.None or StoreError.Stopped || removesItself);
        Assert.Equal(
            ExitCode.Success,
            (await cluster[leader].Ended.WaitAsync(TimeSpan.FromSeconds(30), Cancellation)).ExitCode
        );
        await cluster.StopAsync(leader);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[other], "k", "v")).Error);
        Assert.Single(cluster[other].Loop.Status.Config.Voters);
    }

    [Fact]
    [Tier2]
    public async Task A_lease_is_renewed_through_a_follower_and_revoked_when_it_expires()
    {
        await using var cluster = await StartAsync(3);
        var (_, follower) = await cluster.RolesAsync();
        var node = cluster[follower];
        var granted = await node.Loop.ProposeAsync(new() { LeaseGrant = new() { TTL = 10 } });
        Assert.Equal(StoreError.None, granted.Error);
        var lease = new LeaseId(((LeaseGrantResponse)granted.Result!.Response!).ID);
        var renewal = await node.Loop.RenewLeaseAsync(lease, Cancellation);
        Assert.Equal((StoreError.None, 10), (renewal.Error, renewal.TtlSeconds));
        Assert.Equal(10, (await node.Loop.LeaseTimeToLiveAsync(lease, Cancellation)).GrantedSeconds);
        Assert.Equal(StoreError.LeaseNotFound, (await node.Loop.RenewLeaseAsync(new(4711), Cancellation)).Error);

        var put = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("leased"), Lease = lease.Value };
        await node.Loop.ProposeAsync(new() { Put = put });
        Assert.Equal(1, Count(node));
        await Wait.UntilAsync(() => Count(node) == 0, description: "the lease has expired and its key is deleted");
    }

    [Fact]
    [Tier2]
    public async Task Leadership_is_transferred_to_the_requested_member()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await PutAsync(cluster[leader], "k", "v");
        var target = cluster[follower].Identity.MemberId;
        Assert.Equal(StoreError.NotLeader, await cluster[follower].Loop.TransferLeadershipAsync(target, Cancellation));
        Assert.Equal(
            StoreError.BadLeaderTransferee,
            await cluster[leader].Loop.TransferLeadershipAsync(new(99), Cancellation)
        );
        Assert.Equal(StoreError.None, await cluster[leader].Loop.TransferLeadershipAsync(target, Cancellation));
        Assert.Equal(target, cluster[leader].Loop.Status.Leader);
    }

    [Fact]
    public async Task A_member_of_another_cluster_is_rejected()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        var foreignDialer = new PeerDialer(
            clusterId: 1,
            new(2),
            [cluster.Url(1)],
            new(null, from: null, NullLogger.Instance)
        );
        var (stream, response) = await foreignDialer.DialAsync(
            cluster.Url(0),
            cluster[0].Identity.MemberId,
            PeerChannel.Messages,
            Cancellation
        );
        Assert.Null(stream);
        Assert.Equal(
            (HandshakeResult.ClusterIdMismatch, cluster[0].Identity.ClusterId),
            (response.Result, response.ClusterId)
        );
    }

    [Fact]
    public async Task Startup_fails_if_the_member_name_is_missing_from_the_initial_cluster()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        var exception = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(0, cluster.Options(0, [1])));
        Assert.Contains(
            "couldn't find local name \"m0\" in the initial cluster configuration",
            exception.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// As in etcd, the flag is ignored. systemd units and manifests often keep --initial-cluster long after its value
    /// is outdated.
    /// </summary>
    [Fact]
    public async Task A_member_with_existing_data_ignores_the_initial_cluster_flag()
    {
        await using var cluster = await StartAsync(1);
        var id = (await cluster.LeaderAsync()).Identity.MemberId;
        await cluster.StopAsync(0);
        await cluster.StartAsync(
            0,
            cluster.Options(0, [0]) with
            {
                Name = "renamed",
                InitialCluster = [],
                InitialClusterError = "invalid --initial-cluster",
            }
        );
        Assert.Equal(id, (await cluster.LeaderAsync()).Identity.MemberId);
    }

    [Fact]
    public async Task A_peer_URL_with_a_host_name_matches_an_initial_cluster_URL_with_its_IP_address()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var options = cluster.Options(0, [0]);
        var byHost = cluster.Url(0).Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await cluster.StartAsync(0, options with { InitialAdvertisePeerUrls = [byHost] });
        Assert.Equal(InitialMembership.FromOptions(options).Self, (await cluster.LeaderAsync()).Identity.MemberId);
        Assert.False(PeerUrls.AreSame([byHost], ["http://127.0.0.1:1"]));
        Assert.False(PeerUrls.AreSame([byHost], [byHost.Replace("http", "https", StringComparison.Ordinal)]));
    }

    [Fact]
    public async Task An_existing_member_with_no_data_and_no_peers_reports_missing_data()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var lost = await Assert.ThrowsAsync<BootException>(() =>
            cluster.StartAsync(0, cluster.Options(0, [0]) with { InitialClusterState = InitialClusterState.Existing })
        );
        Assert.Equal(ExitCode.DataMissing, lost.ExitCode);
        Assert.Contains(cluster.Options(0, [0]).DataDirectory, lost.Message, StringComparison.Ordinal);
        Assert.Contains("etcdctl member remove", lost.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', lost.Message);
    }

    [Fact]
    public async Task An_added_member_does_not_bootstrap_a_second_cluster()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        var leader = await cluster.LeaderAsync();
        await PutAsync(leader, "key", "v");
        var added = new Member { ID = 7, PeerURLs = { cluster.Url(1) } };
        Assert.Equal(StoreError.None, (await ChangeMembershipAsync(leader, ConfigChangeKind.AddLearner, added)).Error);
        await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(1, cluster.Options(1, [0, 1])));
    }

    /// <summary>If the member bootstrapped again, it would vote as if it had never acknowledged any entry.</summary>
    [Theory]
    [Soak(Shard.Members)]
    [InlineData(InitialClusterState.New)]
    [InlineData(InitialClusterState.Existing)]
    public async Task A_member_whose_data_directory_was_wiped_does_not_bootstrap_again(InitialClusterState state)
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        var id = cluster[follower].Identity.MemberId;
        await Wait.UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members[id].ClientUrls.Length > 0,
            description: "the member has published its client URLs"
        );
        await cluster.StopAsync(follower);
        var options = cluster.Options(follower, [0, 1, 2]) with { InitialClusterState = state };
        Directory.Delete(options.DataDirectory, recursive: true);
        var lost = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(follower, options));
        Assert.Equal(ExitCode.DataMissing, lost.ExitCode);
        Assert.StartsWith($"member {id} has already been bootstrapped", lost.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// After a power loss, the wiped member starts first because it has no data to load. It then queries the other
    /// members before they are listening.
    /// </summary>
    [Fact]
    [Tier2]
    public async Task A_wiped_member_does_not_cast_a_vote_that_would_lose_an_acknowledged_write()
    {
        await using var cluster = await StartAsync(3);
        var (leader, wiped) = await cluster.RolesAsync();
        var lagging = 3 - leader - wiped;
        await Wait.UntilAsync(
            () => cluster.Running.All(node => node.Loop.View.Cluster.Members.Values.All(m => m.ClientUrls.Length > 0)),
            description: "all members have published their client URLs"
        );
        await cluster.StopAsync(lagging);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[leader], "k", "v")).Error);
        await cluster.StopAsync(leader);
        await cluster.StopAsync(wiped);
        var options = cluster.Options(wiped, [0, 1, 2]);
        Directory.Delete(options.DataDirectory, recursive: true);

        await cluster.StartAsync(wiped, options);
        await cluster.StartAsync(lagging);
        await AssertStopsAsync();
        // Restarting the member does not bypass the check.
        await cluster.StopAsync(wiped);
        await cluster.StartAsync(wiped, options);
        await AssertStopsAsync();
        await cluster.StopAsync(wiped);
        await cluster.StartAsync(leader);
        await cluster.LeaderAsync();
        await Wait.UntilAsync(() => Count(cluster[lagging]) == 1, description: "the write is replicated");

        async Task AssertStopsAsync()
        {
            var end = await cluster[wiped].Ended.WaitAsync(TimeSpan.FromSeconds(30), Cancellation);
            Assert.Equal(ExitCode.DataMissing, end.ExitCode);
            Assert.Contains("has already been bootstrapped", end.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// Removes a member. The request is retried, because a removal is allowed only after the members have been
    /// connected for 5 seconds.
    /// </summary>
    static Task<Reply> RemoveAsync(StoreNode receiver, StoreNode target) =>
        Wait.ForAsync(
            () =>
                ChangeMembershipAsync(receiver, ConfigChangeKind.Remove, new() { ID = target.Identity.MemberId.Value }),
            removed => removed.Error is not (StoreError.UnhealthyCluster or StoreError.NoLeader)
        );

    internal static Task<Reply> ChangeMembershipAsync(StoreNode node, ConfigChangeKind kind, Member member) =>
        node.Loop.ChangeMembershipAsync(kind, new MemberChange { Member = member }, Cancellation);

    /// <summary>
    /// Simulates an engine flush, which discards old log entries. Only a lagging follower would still need those
    /// entries.
    /// </summary>
    internal static async Task TruncateLogAsync(StoreNode node)
    {
        await node.Loop.QueryAsync(replica =>
        {
            replica.EngineFlushed(replica.State.Applied);
            return true;
        });
        await PutAsync(node, "k0", "v");
        await Wait.UntilAsync(
            () => node.Loop.Status.FirstIndex > new LogIndex(1_000),
            description: "the log is truncated"
        );
    }
}
