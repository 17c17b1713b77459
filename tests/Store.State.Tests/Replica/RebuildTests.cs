using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

/// <summary>What replicas do about a corrupt or diverged state. No snapshot is delivered in these tests.</summary>
public sealed class RebuildTests
{
    [Fact]
    public void A_member_that_has_diverged_rejects_writes()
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
    public void A_finding_is_proposed_again_if_leadership_moves_when_it_is_made()
    {
        var trio = new ReplicaTrio();
        var (leader, heir) = (trio.Leader, trio.Follower.Status.Id);
        var diverged = trio.Ids.Single(id => id != leader.Status.Id && id != heir);
        leader.TransferLeadership(1, heir);
        leader.ReportDiverged([diverged]);
        trio.Tick(20);
        Assert.Equal([diverged], trio[heir].State.View.Cluster.Diverged);
    }

    [Fact]
    public void A_corrupt_leader_hands_over_and_keeps_its_alarm_although_its_hash_agrees()
    {
        var trio = new ReplicaTrio();
        var corrupt = trio.Leader;
        trio.EngineOf(corrupt).IsCorrupt = true;
        Assert.True(corrupt.IsStateInDoubt);
        trio.Tick(200);
        Assert.NotSame(corrupt, trio.Leader);
        Assert.Equal(StateCondition.Rebuilding, corrupt.Condition);
        Assert.Equal([corrupt.Status.Id], trio.NeedSnapshots);
        Assert.Equal([corrupt.Status.Id], trio.Leader.State.View.Cluster.Corrupted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Members_that_are_all_corrupt_keep_serving_until_they_are_verified(int members)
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
    public void A_corrupt_previous_value_fails_one_response_and_no_later_write()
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
    public void An_entry_that_needs_corrupt_data_halts_the_member_without_ending_it()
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
        Assert.Equal(StoreError.StateCorrupt, trio.ReadAnswer(3));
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
