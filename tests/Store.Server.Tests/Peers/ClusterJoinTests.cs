using Store.Node.Configuration;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Membership;
using Store.State;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests a joining member whose peers have stale member lists or no quorum.</summary>
[Tier2]
public sealed class ClusterJoinTests
{
    const int Stale = 0,
        Joining = 3;
    const ulong PredecessorId = 101,
        NewId = 102;

    public enum Predecessor
    {
        None,
        NeverStarted,
        Started,
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData(Predecessor.None)]
    [InlineData(Predecessor.NeverStarted)]
    [InlineData(Predecessor.Started)]
    public async Task A_learner_waits_for_a_current_list_if_its_only_peer_is_stale(Predecessor predecessor)
    {
        await using var cluster = await NodeCluster.StartAsync(3, spare: 1, strictReconfigCheck: false);
        await ReplaceUnnoticedAsync(cluster, predecessor, ConfigChangeKind.AddLearner);

        // The wait covers one response, which the peer sends after it has given up on a quorum.
        var join = JoinAsync(cluster);
        await Assert.ThrowsAsync<TimeoutException>(() =>
            join.WaitAsync(TimeSpan.FromSeconds(4), NodeCluster.Cancellation)
        );
        await cluster.StartAsync(1);
        await join;
        Assert.Equal(NewId, cluster[Joining].Identity.MemberId.Value);
    }

    [Fact]
    public async Task A_voter_that_the_quorum_needs_joins_with_the_newest_list()
    {
        await using var cluster = await NodeCluster.StartAsync(3, spare: 1, strictReconfigCheck: false);
        await ReplaceUnnoticedAsync(cluster, Predecessor.Started, ConfigChangeKind.AddVoter);
        await cluster.StartAsync(1);

        await JoinAsync(cluster);
        Assert.Equal(NewId, cluster[Joining].Identity.MemberId.Value);
        Assert.Equal(StoreError.None, (await NodeCluster.PutAsync(cluster[Joining], "k", "v")).Error);
    }

    /// <summary>Adds the new member while the stale peer is down. Afterward, only that peer is running.</summary>
    static async Task ReplaceUnnoticedAsync(NodeCluster cluster, Predecessor predecessor, ConfigChangeKind addition)
    {
        if (predecessor != Predecessor.None)
            await ChangeAsync(cluster, ConfigChangeKind.AddLearner, PredecessorId);
        if (predecessor == Predecessor.Started)
        {
            await JoinAsync(cluster);
            await Wait.UntilAsync(
                () => cluster[Stale].Loop.View.Cluster.Members[new(PredecessorId)].ClientUrls.Length > 0,
                description: "the predecessor has published its client URLs"
            );
            await cluster.StopAsync(Joining);
            Directory.Delete(cluster.Options(Joining, []).DataDirectory, recursive: true);
        }
        await cluster.LeaderAsync();
        await cluster.StopAsync(Stale);
        if (predecessor != Predecessor.None)
            await ChangeAsync(cluster, ConfigChangeKind.Remove, PredecessorId);
        await ChangeAsync(cluster, addition, NewId);
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        await cluster.StartAsync(Stale);
    }

    /// <summary>Requests a change until every running member has applied it.</summary>
    static async Task ChangeAsync(NodeCluster cluster, ConfigChangeKind kind, ulong id)
    {
        var member = new Member
        {
            ID = id,
            IsLearner = kind == ConfigChangeKind.AddLearner,
            PeerURLs = { cluster.Url(Joining) },
        };
        var isAdded = kind != ConfigChangeKind.Remove;
        await Wait.ForAsync(
            () => StoreNodeTests.ChangeMembershipAsync(cluster[1], kind, member),
            _ => cluster.Running.All(node => node.Loop.View.Cluster.Members.ContainsKey(new(id)) == isAdded)
        );
    }

    static Task JoinAsync(NodeCluster cluster) =>
        cluster.StartAsync(
            Joining,
            cluster.Options(Joining, [0, 1, 2, 3]) with
            {
                InitialClusterState = InitialClusterState.Existing,
            }
        );
}
