using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Messages;
using Store.State.Replicas;
using Xunit;

namespace Store.State.Tests;

public sealed class SlicedProposalTests
{
    const int Keys = 40;
    const ulong Deletion = 100,
        SameKey = 101,
        OtherKey = 102;

    readonly ReplicaTrio trio = new();
    int slicesDelivered;

    public SlicedProposalTests()
    {
        for (var i = 0; i < Keys; i++)
            trio.Leader.Propose(ReplicaTrio.Put((ulong)i + 1, $"a{i:D2}"));
        trio.Settle();
    }

    [Fact]
    public void Only_a_write_to_a_key_that_is_still_to_be_deleted_waits()
    {
        ProposeAll(trio.Follower);
        trio.Settle();

        Assert.True(trio.ReplyTo(OtherKey).Result!.Index < trio.ReplyTo(Deletion).Result!.Index);
        Assert.True(trio.ReplyTo(SameKey).Result!.Index > trio.ReplyTo(Deletion).Result!.Index);
        AssertAppliedOnce();
    }

    [Fact]
    public void A_new_leader_continues_the_slices_and_no_request_is_applied_twice()
    {
        var (leader, proposer) = (trio.Leader, trio.Follower);
        trio.TransformMessage = message =>
        {
            if (message is Message.AppendEntries { Entries.Count: > 0 } && ++slicesDelivered == 10)
                trio.Cut(leader);
            return message;
        };
        ProposeAll(proposer);
        trio.Settle();
        Assert.True(proposer.State.IsSlicing);

        trio.Tick(40);

        AssertAppliedOnce();
    }

    [Fact]
    public void A_request_whose_last_slice_was_in_a_snapshot_is_not_proposed_again()
    {
        var (leader, proposer) = (trio.Leader, trio.Follower);
        proposer.Propose(Delete());
        trio.SettleUntil(() => proposer.State.IsSlicing);
        trio.Cut(proposer);
        trio.Settle();
        trio.InstallSnapshot(proposer);
        trio.Heal();
        trio.Tick(2);
        for (var i = 0; i < 10; i++)
            leader.Propose(ReplicaTrio.Put((ulong)i + 200, $"a{i:D2}"));
        trio.Settle();
        proposer.Propose(new(Delete()) { RequestId = 300 });
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(300).Error);
        leader.Propose(ReplicaTrio.Put(SameKey, "a00"));
        trio.Settle();

        leader.TransferLeadership(301, proposer.Status.Id);
        trio.Tick(2);

        Assert.True(proposer.IsLeader);
        Assert.Equal(1, proposer.State.View.KeyCount);
    }

    [Fact]
    public void A_request_does_not_time_out_while_its_slices_make_progress()
    {
        var leader = trio.Leader;
        var ticksPerSlice = (int)(ReplicaTrio.Options(trio.Ids[0]).RequestTimeoutTicks / 10);
        ProposeAll(leader);
        while (!trio.HasReply(SameKey))
        {
            var applied = leader.State.Applied;
            trio.SettleUntil(() => leader.State.Applied > applied);
            for (var i = 0; i < ticksPerSlice; i++)
                leader.Tick();
        }

        AssertAppliedOnce();
    }

    [Fact]
    public void The_large_commands_of_one_member_do_not_starve_the_requests_of_another()
    {
        const ulong Compaction = 200;
        // The trio runs its last member only when the others have nothing to do, which makes it the slowest.
        trio.Leader.TransferLeadership(requestId: 300, trio.Ids[0]);
        trio.Tick(2);
        for (var i = 0; i < 4; i++)
            trio.Leader.Propose(Delete(Deletion + (ulong)i, $"a{i}", $"a{i + 1}"));
        trio.SettleUntil(() => trio.Leader.State.IsSlicing);
        var compaction = new Command
        {
            RequestId = Compaction,
            Compaction = new() { Revision = Keys + 2 },
        };
        trio[trio.Ids[^1]].Propose(compaction);
        trio.Step(trio[trio.Ids[^1]]);
        trio.Settle();
        trio.Tick(10);

        Assert.True(trio.ReplyTo(Compaction).Result!.Index < trio.ReplyTo(Deletion + 1).Result!.Index);
        Assert.Equal(0, trio.Leader.State.View.KeyCount);
    }

    [Fact]
    public void The_ticket_of_a_member_that_is_gone_does_not_block_later_commands()
    {
        var (leader, follower) = (trio.Leader, trio.Follower);
        leader.Propose(Delete(Deletion, "a0", "a2"));
        trio.Step(leader);
        follower.Propose(Delete(SameKey, "a2", "a3"));
        trio.Step(follower);
        trio.SettleUntil(() => leader.State.FirstTicket == SameKey);
        Assert.Equal(SameKey, leader.State.FirstTicket);
        trio.Cut(follower);
        leader.Propose(Delete(OtherKey, "a3", "a4"));
        trio.Settle();
        Assert.False(trio.HasReply(OtherKey));
        trio.Tick(12);
        Assert.Equal(StoreError.None, trio.ReplyTo(OtherKey).Error);
    }

    [Fact]
    public void Large_leases_that_expire_together_are_revoked_without_delay()
    {
        const int Leases = 4;
        var cluster = new ReplicaTrio(options: options => options with { State = new() { SliceKeys = 2 } });
        var requestId = 0UL;
        for (var lease = 1; lease <= Leases; lease++)
        {
            cluster.Leader.Propose(
                new()
                {
                    RequestId = ++requestId,
                    LeaseGrant = new() { ID = lease, TTL = 3 },
                }
            );
            for (var key = 0; key < 10; key++)
            {
                var put = ReplicaTrio.Put(++requestId, $"{lease}/{key}");
                put.Put.Lease = lease;
                cluster.Leader.Propose(put);
            }
        }
        cluster.Settle();
        Assert.Equal(Leases * 10, cluster.Leader.State.View.KeyCount);

        cluster.Tick(50);

        Assert.Equal(0, cluster.Leader.State.View.KeyCount);
    }

    static Command Delete(ulong requestId = Deletion, string key = "a", string end = "b") =>
        new()
        {
            RequestId = requestId,
            SliceKeys = 2,
            DeleteRange = new()
            {
                Key = Machine.Text(key),
                RangeEnd = Machine.Text(end),
                PrevKv = true,
            },
        };

    static void ProposeAll(Replica proposer)
    {
        proposer.Propose(Delete());
        proposer.Propose(ReplicaTrio.Put(SameKey, $"a{Keys - 1}"));
        proposer.Propose(ReplicaTrio.Put(OtherKey, "b"));
    }

    void AssertAppliedOnce()
    {
        var deleted = (DeleteRangeResponse)trio.ReplyTo(Deletion).Result!.Response!;
        Assert.Equal((Keys, Keys, Keys + 2), (deleted.Deleted, deleted.PrevKvs.Count, deleted.Header.Revision));
        Assert.Equal(StoreError.None, trio.ReplyTo(SameKey).Error);
        Assert.Equal((Keys + 4, 2), (trio.Leader.State.View.Revision.Value, trio.Leader.State.View.KeyCount));
    }
}
