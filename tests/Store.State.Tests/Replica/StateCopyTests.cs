using Store.Raft;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Whose state may take the place of another's.</summary>
public sealed class StateCopyTests
{
    /// <summary>The third would count as a second vote for whoever gave it its state.</summary>
    [Fact]
    public void While_two_of_three_differ_neither_state_is_to_be_given_to_the_third()
    {
        var trio = new ReplicaTrio();
        var (leader, other) = (trio.Leader, trio.Follower);
        var third = trio.Ids.Single(id => id != leader.Status.Id && id != other.Status.Id);
        trio.Cut(trio[third]);
        trio.Tick(20);
        Assert.False(leader.IsStateInDoubt);
        var status = leader.Status;
        leader.Receive(new Message.HashReply(other.Status.Id, status.Id, status.Term, status.Applied, Hash: 1));
        Assert.True(leader.IsStateInDoubt);

        // It comes back by the log, and decides.
        trio.Heal();
        trio.Tick(20);
        Assert.False(leader.IsStateInDoubt);
    }

    [Fact]
    public void A_leader_that_has_diverged_is_to_give_its_state_to_nobody()
    {
        var trio = new ReplicaTrio();
        var leader = trio.Leader;
        leader.ReportDiverged([leader.Status.Id]);
        trio.Settle();
        Assert.True(leader.IsStateInDoubt);
    }

    /// <summary>
    /// Who has diverged applies nothing, and must not stand behind a change of membership. The only other one has the
    /// shorter log.
    /// </summary>
    [Fact]
    public void Where_nobody_can_be_elected_a_member_that_has_diverged_asks_the_others_for_their_state()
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
        trio.NeedSnapshots.Clear();
        trio.Tick(120);
        Assert.Equal([diverged.Status.Id], trio.NeedSnapshots);
    }
}
