using Store.Raft.Messages;
using Store.State.Mvcc;
using Store.State.Replicas;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>Tests how replicas handle a corrupt or diverged state. No snapshot is delivered in these tests.</summary>
public sealed class RebuildTests
{
    [Fact]
    public void A_diverged_member_rejects_writes()
    {
        var trio = new ReplicaTrio();
        var follower = trio.Follower;
        trio.Leader.ReportDiverged([follower.Status.Id]);
        trio.Settle();
        follower.Propose(Put(1, "k"));
        trio.Settle();
        Assert.Equal(StoreError.MemberRebuilding, trio.ReplyTo(1).Error);
    }

    [Fact]
    public void A_divergence_report_is_proposed_again_after_a_leadership_transfer()
    {
        var trio = new ReplicaTrio();
        var (leader, successor) = (trio.Leader, trio.Follower.Status.Id);
        var diverged = trio.Ids.Single(id => id != leader.Status.Id && id != successor);
        leader.TransferLeadership(1, successor);
        leader.ReportDiverged([diverged]);
        trio.Tick(20);
        Assert.Equal([diverged], trio[successor].State.View.Cluster.Diverged);
    }

    [Fact]
    public void A_corrupt_leader_transfers_leadership_and_keeps_its_alarm_although_its_hash_matches()
    {
        var trio = new ReplicaTrio();
        var corrupt = trio.Leader;
        trio.EngineOf(corrupt).IsCorrupt = true;
        Assert.True(corrupt.IsStateSuspect);
        corrupt.ReportReceiveStarted();
        trio.Tick(200);
        Assert.NotSame(corrupt, trio.Leader);
        Assert.Equal(StateCondition.Rebuilding, corrupt.Condition);
        Assert.Equal([corrupt.Status.Id], trio.SnapshotRequests);
        Assert.Equal([corrupt.Status.Id], trio.Leader.State.View.Cluster.Corrupted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void If_all_members_are_corrupt_they_keep_serving_and_clear_their_alarms_once_verified(int members)
    {
        var trio = new ReplicaTrio(members);
        var replicas = trio.Ids.Select(id => trio[id]).ToList();
        foreach (var replica in replicas)
        {
            trio.EngineOf(replica).IsCorrupt = true;
            trio.Tick(replica.IsLeader ? 0 : 10);
        }
        trio.Tick(100);
        Assert.All(replicas, replica =>
            Assert.True(replica is { Condition: StateCondition.Degraded, IsUnrepairable: true })
        );
        Assert.Equal(members, trio.Leader.State.View.Cluster.Alarms.Length);
        replicas[^1].Propose(Put(1, "k"));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(1).Error);

        replicas.ForEach(replica => trio.EngineOf(replica).IsCorrupt = false);
        trio.Tick(100);
        Assert.All(replicas, replica => Assert.Empty(replica.State.View.Cluster.Alarms));
    }

    [Fact]
    public void A_corrupt_previous_value_fails_one_response_but_not_later_writes()
    {
        var trio = CorruptSingleMember();
        var put = Put(2, "k");
        put.Put.PrevKv = true;
        trio.Leader.Propose(put);
        trio.Leader.Propose(Put(3, "k"));
        trio.Settle();
        Assert.Equal(StoreError.ResponseCorrupt, trio.ReplyTo(2).Error);
        Assert.Equal(new Revision(4), trio.ReplyTo(3).Result!.Revision);
    }

    [Fact]
    public void An_entry_that_needs_corrupt_data_halts_the_member_without_crashing_it()
    {
        var trio = CorruptSingleMember();
        var put = Put(2, "k");
        (put.Put.Value, put.Put.IgnoreValue) = (Google.Protobuf.ByteString.Empty, true);
        trio.Leader.Propose(put);
        trio.Tick(20);
        trio.Leader.Read(3);
        trio.Settle();
        Assert.Equal(StateCondition.Halted, trio.Leader.Condition);
        Assert.Equal(StoreError.StateCorrupt, trio.ReplyTo(2).Error);
        Assert.Equal(StoreError.StateCorrupt, trio.ReadResponse(3));
    }

    [Fact]
    public void A_member_that_receives_no_snapshot_resumes_applying_and_retries_later()
    {
        var trio = new ReplicaTrio();
        var corrupt = CorruptFollower(trio);
        trio.Leader.Propose(Put(1, "k"));
        TickUntil(trio, () => corrupt.Condition == StateCondition.Degraded);
        Assert.Equal(trio.Leader.State.Applied, corrupt.State.Applied);

        trio.SnapshotRequests.Clear();
        TickUntil(trio, () => trio.SnapshotRequests.Count > 0);
        Assert.Equal(StateCondition.Rebuilding, corrupt.Condition);
    }

    [Fact]
    public void Failed_snapshot_transfers_are_retried_with_backoff_while_the_member_keeps_serving()
    {
        var trio = new ReplicaTrio();
        var corrupt = CorruptFollower(trio);
        foreach (var pauseTicks in new[] { 20, 40, 80, 160 })
        {
            corrupt.ReportReceiveStarted();
            corrupt.ReportReceiveEnded();
            corrupt.Propose(Put((ulong)pauseTicks, $"k{pauseTicks}"));
            trio.Tick(pauseTicks - 1);
            Assert.Equal(StoreError.None, trio.ReplyTo((ulong)pauseTicks).Error);
            Assert.True(corrupt is { Condition: StateCondition.Degraded, IsUnrepairable: false });
            Assert.Equal([corrupt.Status.Id], trio.Leader.State.View.Cluster.Corrupted);
            trio.Tick();
            Assert.Equal(StateCondition.Rebuilding, corrupt.Condition);
        }
    }

    [Fact]
    public void A_member_without_a_trusted_state_never_resumes()
    {
        var trio = new ReplicaTrio();
        var lost = trio.Follower;
        lost.ReportStateLost();
        lost.ReportReceiveEnded();
        for (var i = 0; i < 200; i++, trio.Tick())
            Assert.Equal(StateCondition.Rebuilding, lost.Condition);
    }

    [Fact]
    public void A_corrupt_member_breaks_the_tie_between_the_other_two_members()
    {
        var trio = new ReplicaTrio();
        var (leader, corrupt) = (trio.Leader, CorruptFollower(trio).Status.Id);
        var diverged = trio.Ids.Single(id => id != leader.Status.Id && id != corrupt);
        trio.TransformMessage = message =>
            message is Message.HashReply response && response.From == diverged ? response with { Hash = 1 } : message;
        leader.Propose(Put(1, "k"));
        TickUntil(trio, () => leader.IsStateSuspect);

        TickUntil(trio, () => !leader.IsStateSuspect);
        Assert.Equal([diverged], leader.State.View.Cluster.Diverged);
        Assert.Equal([corrupt], leader.State.View.Cluster.Corrupted);
    }

    [Fact]
    public void A_degraded_member_that_responds_and_then_goes_down_keeps_its_alarm()
    {
        var trio = new ReplicaTrio(5);
        trio.Cut(trio.Follower);
        var corrupt = CorruptFollower(trio);
        var responded = false;
        trio.TransformMessage = message =>
        {
            responded |= message is Message.HashReply && message.From == corrupt.Status.Id;
            return message;
        };
        TickUntil(trio, () => responded);
        trio.Cut(corrupt);
        trio.Tick(150);
        Assert.Equal([corrupt.Status.Id], trio.Leader.State.View.Cluster.Corrupted);
    }

    static Replica CorruptFollower(ReplicaTrio trio)
    {
        var corrupt = trio.Follower;
        trio.EngineOf(corrupt).IsCorrupt = true;
        trio.Tick(10);
        Assert.Equal(StateCondition.Rebuilding, corrupt.Condition);
        return corrupt;
    }

    static void TickUntil(ReplicaTrio trio, Func<bool> condition)
    {
        for (var i = 0; i < 300 && !condition(); i++)
            trio.Tick();
        Assert.True(condition());
    }

    static ReplicaTrio CorruptSingleMember()
    {
        var trio = new ReplicaTrio(1, valueCacheBytes: 0);
        trio.Leader.Propose(Put(1, "k"));
        trio.Settle();
        trio.EngineOf(trio.Leader).IsCorrupt = true;
        return trio;
    }
}
