using Store.Raft.Membership;
using Store.Raft.Messages;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Tests which members may serve as the source of a resync.</summary>
public sealed class ResyncSourceTests
{
    /// <summary>
    /// If the third member copied the state of either member, that state would gain a majority without having been
    /// verified independently.
    /// </summary>
    [Fact]
    public void While_two_of_three_members_disagree_neither_is_a_resync_source_for_the_third()
    {
        var trio = new ReplicaTrio();
        var (leader, other) = (trio.Leader, trio.Follower);
        var third = trio.Ids.Single(id => id != leader.Status.Id && id != other.Status.Id);
        trio.Cut(trio[third]);
        trio.Tick(20);
        Assert.False(leader.IsStateSuspect);
        var status = leader.Status;
        leader.Receive(new Message.HashReply(other.Status.Id, status.Id, status.Term, status.Applied, Hash: 1));
        Assert.True(leader.IsStateSuspect);

        // The third member catches up from the log and breaks the tie.
        trio.Heal();
        trio.Tick(20);
        Assert.False(leader.IsStateSuspect);
    }

    [Fact]
    public void A_diverged_leader_is_not_a_resync_source()
    {
        var trio = new ReplicaTrio();
        var leader = trio.Leader;
        leader.ReportDiverged([leader.Status.Id]);
        trio.Settle();
        Assert.True(leader.IsStateSuspect);
    }

    /// <summary>
    /// A diverged member applies no entries, so it cannot campaign while a membership change is unapplied. The only
    /// other reachable member has a shorter log.
    /// </summary>
    [Fact]
    public void A_diverged_member_requests_a_snapshot_from_its_peers_when_no_leader_can_be_elected()
    {
        var trio = new ReplicaTrio(settled: true);
        var (leader, diverged) = (trio.Leader, trio.Follower);
        var third = trio.Ids.Single(id => id != leader.Status.Id && id != diverged.Status.Id);
        leader.ReportDiverged([diverged.Status.Id]);
        trio.Settle();
        leader.ChangeMembership(ConfigChangeKind.AddLearner, Change(1, 9, "http://m9:2380"));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(1).Error);
        trio.Cut(trio[third]);
        leader.Propose(Put(2, "k"));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(2).Error);

        trio.Heal();
        trio.Cut(leader);
        trio.SnapshotRequests.Clear();
        trio.Tick(120);
        Assert.Equal([diverged.Status.Id], trio.SnapshotRequests);
    }
}
