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
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class StoreNodeTests
{
    [Fact]
    public async Task A_single_member_boots_writes_and_reads()
    {
        await using var cluster = await StartAsync(1);
        var reply = await PutAsync(cluster[0], "k", "v");
        Assert.Equal(StoreError.None, reply.Error);
        Assert.Equal(2, ((PutResponse)reply.Result!.Response!).Header.Revision);
        Assert.Equal(StoreError.None, await cluster[0].Loop.ReadIndexAsync(Cancellation));
        Assert.Equal(1, Count(cluster[0]));
    }

    [Fact]
    public async Task A_restarted_member_has_everything_that_was_acknowledged()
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
    public async Task Every_member_of_three_takes_writes_and_all_agree()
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

    /// <summary>Both wait for the other members, and are applied together.</summary>
    [Fact]
    public async Task Each_put_is_told_when_its_own_write_reached_the_disk()
    {
        // The leader must not step down before it has both.
        await using var cluster = await StartAsync(0, spare: 3);
        ServerOptions Patient(int i) => cluster.Options(i, Enumerable.Range(0, 3)) with { ElectionTimeoutMs = 5_000 };
        for (var i = 0; i < 3; i++)
            await cluster.StartAsync(i, Patient(i));
        var (leader, _) = await cluster.RolesAsync();
        var others = Enumerable.Range(0, 3).Where(i => i != leader).ToList();
        foreach (var i in others)
            await cluster.StopAsync(i);
        var loop = cluster[leader].Loop;
        List<RunningRequest> requests = [];
        List<Task<Reply>> replies = [];
        for (var i = 0; i < 2; i++)
        {
            var request = new RunningRequests().Enter("/etcdserverpb.KV/Put", Client.Anonymous, 1);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}") };
            replies.Add(loop.ProposeAsync(new() { Put = put }, request));
            requests.Add(request);
            await UntilAsync(() => request.Write is { Persisted: > 0 }, "the put is on the leader's disk");
        }

        foreach (var i in others)
            await cluster.StartAsync(i, Patient(i));
        await Task.WhenAll(replies);
        Assert.True(requests[0].Write!.Persisted <= requests[1].Write!.Logged);
    }

    [Fact]
    public async Task Members_tell_their_names_and_the_cluster_version_follows()
    {
        await using var cluster = await StartAsync(3);
        await UntilAsync(() => cluster[0].Loop.View.Cluster.Version == "3.7.0", "the cluster version is agreed");
        Assert.All(cluster[0].Loop.View.Cluster.Members.Values, member => Assert.Single(member.ClientUrls));
    }

    [Fact]
    public async Task Two_members_go_on_without_the_leader_and_it_catches_up_when_it_returns()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await PutAsync(cluster[follower], "before", "v");
        await cluster.StopAsync(leader);
        for (var i = 0; i < 20; i++)
            Assert.Equal(StoreError.None, (await PutAsync(cluster[follower], $"k{i}", "v")).Error);
        await cluster.StartAsync(leader);
        await UntilAsync(() => Count(cluster[leader]) == 21, "the old leader has caught up");
    }

    [Fact]
    public async Task A_follower_that_was_away_for_too_long_gets_a_snapshot()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await cluster.StopAsync(follower);
        // Half as many random bytes, whatever makes them smaller on their way.
        await PutAsync(cluster[leader], "k0", RandomNumberGenerator.GetHexString(1 << 20));
        for (var i = 0; i < 1_500; i += 50)
            await Task.WhenAll(Enumerable.Range(i, 50).Select(n => PutAsync(cluster[leader], $"k{n}", "v")));
        await CutLogAsync(cluster[leader]);
        await cluster.StartAsync(follower);
        await UntilAsync(() => Count(cluster[follower]) == 1_500, "the state has arrived");
        await PutAsync(cluster[leader], "after", "v");
        await UntilAsync(() => Count(cluster[follower]) == 1_501, "the log goes on behind the snapshot");
        var sent = PeerMetrics.SentBytes.Of(("To", cluster[follower].Identity.MemberId.ToString()));
        Assert.InRange(sent.Value, 1 << 19, long.MaxValue);
        await cluster.StopAsync(follower);
        await cluster.StartAsync(follower);
        await UntilAsync(() => Count(cluster[follower]) == 1_501, "and it survives a restart");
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
        Assert.Equal(StoreError.None, (await Change(cluster[0], ConfigChangeKind.AddLearner, member)).Error);
        Assert.Equal(
            StoreError.TooManyLearners,
            (
                await Change(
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
        await UntilAsync(() => Count(cluster[1]) == 10, "the learner has the state");
        Reply promoted = default;
        // Asked at the learner: the question goes to the leader.
        for (var attempt = 0; attempt < 50 && (attempt == 0 || promoted.Error == StoreError.LearnerNotReady); attempt++)
            promoted = await Change(cluster[1], ConfigChangeKind.Promote, new() { ID = id.Value });
        Assert.Equal(StoreError.None, promoted.Error);
        await UntilAsync(() => cluster[1].Loop.Status.Config.Voters.Count == 2, "both vote");
    }

    [Fact]
    public async Task A_removed_member_ends_and_says_so()
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        await UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members.Values.All(member => member.Version.Length > 0),
            "all have started"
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
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_is_removed_after_it_has_handed_over(bool askedItself)
    {
        await using var cluster = await StartAsync(2);
        var (leader, other) = await cluster.RolesAsync();
        await UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members.Values.All(member => member.Version.Length > 0),
            "all have started"
        );
        var removed = await RemoveAsync(cluster[askedItself ? leader : other], cluster[leader]);
        // Who is removed may be gone before it can answer.
        Assert.True(removed.Error is StoreError.None or StoreError.Stopped || askedItself);
        Assert.Equal(
            ExitCode.Success,
            (await cluster[leader].Ended.WaitAsync(TimeSpan.FromSeconds(30), Cancellation)).ExitCode
        );
        await cluster.StopAsync(leader);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[other], "k", "v")).Error);
        Assert.Single(cluster[other].Loop.Status.Config.Voters);
    }

    [Fact]
    public async Task A_lease_is_renewed_from_a_follower_and_revoked_when_it_runs_out()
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
        await UntilAsync(() => Count(node) == 0, "the lease has run out and took its key along");
    }

    [Fact]
    public async Task Leadership_is_handed_over()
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
    public async Task A_member_of_another_cluster_is_refused()
    {
        await using var cluster = await StartAsync(1, spare: 1);
        var stranger = new PeerDialer(
            clusterId: 1,
            new(2),
            [cluster.Url(1)],
            new(null, from: null, NullLogger.Instance)
        );
        var (stream, answer) = await stranger.DialAsync(
            cluster.Url(0),
            cluster[0].Identity.MemberId,
            PeerChannel.Messages,
            Cancellation
        );
        Assert.Null(stream);
        Assert.Equal(
            (HandshakeResult.ClusterIdMismatch, cluster[0].Identity.ClusterId),
            (answer.Result, answer.ClusterId)
        );
    }

    [Fact]
    public async Task Flags_that_contradict_each_other_are_one_clear_line()
    {
        await using var cluster = await StartAsync(0, spare: 2);
        var nameless = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(0, cluster.Options(0, [1])));
        Assert.Contains(
            "couldn't find local name \"m0\" in the initial cluster configuration",
            nameless.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>As in etcd: units and manifests keep the list for ever.</summary>
    [Fact]
    public async Task A_member_that_has_its_data_does_not_read_the_list_of_the_first_ones()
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
                InitialClusterFlaw = "--initial-cluster must be name=url,...",
            }
        );
        Assert.Equal(id, (await cluster.LeaderAsync()).Identity.MemberId);
    }

    [Fact]
    public async Task A_list_may_name_the_address_and_the_member_its_host()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var options = cluster.Options(0, [0]);
        var byHost = cluster.Url(0).Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await cluster.StartAsync(0, options with { InitialAdvertisePeerUrls = [byHost] });
        Assert.Equal(InitialMembership.Of(options).Self, (await cluster.LeaderAsync()).Identity.MemberId);
        Assert.False(PeerUrls.AreSame([byHost], ["http://127.0.0.1:1"]));
        Assert.False(PeerUrls.AreSame([byHost], [byHost.Replace("http", "https", StringComparison.Ordinal)]));
    }

    [Fact]
    public async Task A_member_that_is_to_join_itself_alone_has_lost_its_disk()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        var lost = await Assert.ThrowsAsync<BootException>(() =>
            cluster.StartAsync(0, cluster.Options(0, [0]) with { InitialClusterState = InitialClusterState.Existing })
        );
        Assert.Equal(ExitCode.DataMissing, lost.ExitCode);
        Assert.Contains("its disk is empty", lost.Message, StringComparison.Ordinal);
        Assert.Contains("etcdctl member remove", lost.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', lost.Message);
    }

    /// <summary>It would vote as if it had never acknowledged anything.</summary>
    [Theory]
    [InlineData(InitialClusterState.New)]
    [InlineData(InitialClusterState.Existing)]
    public async Task A_member_whose_disk_was_emptied_does_not_begin_anew(InitialClusterState state)
    {
        await using var cluster = await StartAsync(3);
        var (leader, follower) = await cluster.RolesAsync();
        var id = cluster[follower].Identity.MemberId;
        await UntilAsync(
            () => cluster[leader].Loop.View.Cluster.Members[id].ClientUrls.Length > 0,
            "it has told its addresses"
        );
        await cluster.StopAsync(follower);
        var options = cluster.Options(follower, [0, 1, 2]) with { InitialClusterState = state };
        Directory.Delete(options.DataDirectory, recursive: true);
        var lost = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync(follower, options));
        Assert.StartsWith(
            $"member {id} has already been bootstrapped, but its disk is empty",
            lost.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>As after a power loss: who has nothing to load asks the others before they listen.</summary>
    [Fact]
    public async Task A_member_whose_disk_was_emptied_does_not_vote_away_what_it_acknowledged()
    {
        await using var cluster = await StartAsync(3);
        var (leader, emptied) = await cluster.RolesAsync();
        var lagging = 3 - leader - emptied;
        await UntilAsync(
            () => cluster.Running.All(node => node.Loop.View.Cluster.Members.Values.All(m => m.ClientUrls.Length > 0)),
            "all have told all their addresses"
        );
        await cluster.StopAsync(lagging);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[leader], "k", "v")).Error);
        await cluster.StopAsync(leader);
        await cluster.StopAsync(emptied);
        var options = cluster.Options(emptied, [0, 1, 2]);
        Directory.Delete(options.DataDirectory, recursive: true);

        await cluster.StartAsync(emptied, options);
        await cluster.StartAsync(lagging);
        await EndsAsync();
        // Whoever starts it again does not help it over that.
        await cluster.StopAsync(emptied);
        await cluster.StartAsync(emptied, options);
        await EndsAsync();
        await cluster.StopAsync(emptied);
        await cluster.StartAsync(leader);
        await cluster.LeaderAsync();
        await UntilAsync(() => Count(cluster[lagging]) == 1, "the write is there");

        async Task EndsAsync()
        {
            var end = await cluster[emptied].Ended.WaitAsync(TimeSpan.FromSeconds(30), Cancellation);
            Assert.Equal(ExitCode.DataMissing, end.ExitCode);
            Assert.Contains(
                "has already been bootstrapped, but its disk is empty",
                end.Message,
                StringComparison.Ordinal
            );
        }
    }

    /// <summary>Members must have been connected for 5 s before one may go.</summary>
    static async Task<Reply> RemoveAsync(StoreNode asked, StoreNode leaver)
    {
        Reply removed = default;
        for (var attempt = 0; attempt < 200; attempt++)
        {
            removed = await Change(asked, ConfigChangeKind.Remove, new() { ID = leaver.Identity.MemberId.Value });
            if (removed.Error is not (StoreError.UnhealthyCluster or StoreError.NoLeader))
                break;
            await Task.Delay(100, Cancellation);
        }
        return removed;
    }

    internal static Task<Reply> Change(StoreNode node, ConfigChangeKind kind, Member member) =>
        node.Loop.ChangeMembershipAsync(kind, new MemberChange { Member = member }, Cancellation);

    /// <summary>As if the engine had been flushed: the log forgets what nobody but a lagging follower wants.</summary>
    internal static async Task CutLogAsync(StoreNode node)
    {
        await node.Loop.AskAsync(replica =>
        {
            replica.EngineFlushed(replica.State.Applied);
            return true;
        });
        await PutAsync(node, "k0", "v");
        await UntilAsync(() => node.Loop.Status.FirstIndex > new LogIndex(1_000), "the log was cut");
    }
}
