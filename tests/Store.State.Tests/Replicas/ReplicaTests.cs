using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Replicas;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

public sealed class ReplicaTests
{
    [Fact]
    public void A_proposal_is_applied_on_every_member_and_gets_exactly_one_reply()
    {
        var trio = new ReplicaTrio();
        trio.Follower.Propose(Put(7, "k"));
        trio.Settle();
        trio.Tick();
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.IsType<PutResponse>(trio.ReplyTo(7).Result!.Response);
        Assert.All(trio.Ids, id => Assert.Equal(new Revision(2), trio[id].State.View.Revision));
    }

    [Fact]
    public void A_proposal_made_while_the_leader_is_unreachable_is_sent_to_the_next_leader()
    {
        var trio = new ReplicaTrio();
        var (old, follower) = (trio.Leader, trio.Follower);
        trio.Cut(old);
        follower.ReportUnreachable(old.Status.Id);
        follower.Propose(Put(7, "k"));
        trio.Settle();
        trio.Tick(40);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.Equal(new Revision(2), follower.State.View.Revision);
    }

    [Fact]
    public void A_proposal_made_while_the_leader_is_unreachable_is_sent_once_the_leader_is_back()
    {
        var trio = new ReplicaTrio();
        var (leader, follower) = (trio.Leader, trio.Follower);
        follower.ReportUnreachable(leader.Status.Id);
        follower.Propose(Put(7, "k"));
        trio.Tick(3);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.True(leader.IsLeader);
    }

    [Fact]
    public void A_proposal_that_was_lost_with_the_leader_is_resent_to_the_next_leader()
    {
        var trio = new ReplicaTrio();
        var (old, follower) = (trio.Leader, trio.Follower);
        trio.Cut(old);
        follower.Propose(Put(7, "lost"));
        trio.Settle();
        trio.Tick(40);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.Equal(new Revision(2), follower.State.View.Revision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_proposal_forwarded_during_a_leadership_transfer_is_applied_once(bool transferAborts)
    {
        var trio = new ReplicaTrio();
        var (old, follower) = (trio.Leader, trio.Follower);
        var target = trio.Ids.Single(id => trio[id] != old && trio[id] != follower);
        if (transferAborts)
            trio.Cut(trio[target]);
        old.TransferLeadership(6, target);
        follower.Propose(Put(7, "k"));
        trio.Settle();
        trio.Tick(30);
        Assert.Equal(transferAborts, old.IsLeader);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.Equal(new Revision(2), follower.State.View.Revision);
    }

    [Fact]
    public void A_proposal_that_was_forwarded_in_an_earlier_term_is_not_appended()
    {
        var trio = new ReplicaTrio();
        var before = trio.Leader.Status;
        var late = new ProposedEntry(EntryKind.Normal, Google.Protobuf.MessageExtensions.ToByteArray(Put(7, "k")));
        trio.Leader.Receive(
            new Message.Propose(trio.Follower.Status.Id, before.Id, new(before.Term.Value - 1), [late])
        );
        Assert.Equal(before.LastIndex, trio.Leader.Status.LastIndex);
    }

    /// <summary>
    /// The Raft core would treat each of the invalid messages as an invariant violation and stop the process.
    /// </summary>
    [Fact]
    public void Impossible_messages_are_rejected_before_they_reach_the_Raft_core()
    {
        var trio = new ReplicaTrio();
        trio.Tick(100);
        var (leader, follower) = (trio.Leader.Status.Id, trio.Follower.Status.Id);
        var (term, end) = (trio.Leader.Status.Term, trio.Follower.Status.LastIndex);
        var other = trio.Ids.Single(id => id != leader && id != follower);
        Assert.Null(trio[follower].ValidateMessage(new Message.Heartbeat(leader, follower, term, end, 0)));
        Assert.NotNull(trio[follower].ValidateMessage(new Message.Heartbeat(other, follower, term, end, 0)));
        Assert.NotNull(trio[leader].ValidateMessage(new Message.Heartbeat(other, leader, term, end, 0)));
        Assert.NotNull(trio[follower].ValidateMessage(new Message.Heartbeat(other, follower, term.Next, end.Next, 0)));
    }

    [Fact]
    public void A_late_heartbeat_from_a_stopped_leader_does_not_cause_a_proposal_to_be_lost()
    {
        var trio = new ReplicaTrio();
        var (old, follower) = (trio.Leader, trio.Follower);
        trio.Cut(old);
        follower.ReportUnreachable(old.Status.Id);
        follower.Receive(new Message.Heartbeat(old.Status.Id, follower.Status.Id, old.Status.Term, default, 0));
        follower.Propose(Put(7, "k"));
        trio.Settle();
        trio.Tick(40);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
    }

    [Fact]
    public void A_continuously_renewed_lease_survives_a_hung_disk_on_the_leader()
    {
        const int Seconds = 3;
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        old.Propose(
            new Command
            {
                RequestId = 7,
                LeaseGrant = new() { ID = 5, TTL = Seconds },
            }
        );
        trio.Settle();
        trio.HangDisk(old);
        old.Propose(Put(8, "k"));
        for (var read = 1UL; read < 10 * Seconds * 10; read++)
        {
            trio.Tick();
            // As the server does, renew the lease only on a leader that has just confirmed its leadership.
            if (trio.Ids.Select(id => trio[id]).FirstOrDefault(replica => replica.IsLeader) is not { } leader)
                continue;
            leader.Read(read);
            trio.Settle();
            if (trio.ReadResponse(read) == StoreError.None)
                leader.RenewLease(new(5));
        }
        Assert.False(old.IsLeader);
        Assert.NotNull(trio.Leader.State.FindLease(new(5)));
        Assert.Equal(new Revision(2), trio.Leader.State.View.Revision);
    }

    [Fact]
    public void A_read_waits_for_quorum_confirmation_and_for_the_read_index_to_be_applied()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(Put(7, "k"));
        trio.Settle();
        var follower = trio.Follower;
        follower.Read(1);
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReadResponse(1));
        Assert.Equal(new Revision(2), follower.State.View.Revision);
    }

    [Fact]
    public void An_isolated_leader_confirms_no_reads_and_soon_stops_renewing_leases()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Read(1);
        trio.Settle();
        Assert.Null(trio.ReadResponse(1));
        trio.Tick(30);
        Assert.False(old.IsLeader);
        Assert.Equal(StoreError.NotLeader, old.RenewLease(new(1)).Error);
        trio.Tick(60);
        Assert.Equal(StoreError.Timeout, trio.ReadResponse(1));
    }

    [Fact]
    public void A_pending_read_completes_under_the_next_leader()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Read(1);
        trio.Tick(40);
        var next = trio.Leader;
        next.Propose(Put(7, "k"));
        trio.Settle();
        Assert.Null(trio.ReadResponse(1));
        trio.Heal();
        trio.Tick(10);
        Assert.Equal(StoreError.None, trio.ReadResponse(1));
        // The read completes only after its member has applied everything that the new leader had committed.
        Assert.Equal(next.State.Applied, old.State.Applied);
    }

    [Fact]
    public void A_read_that_times_out_across_a_leader_change_fails_with_LeaderChanged()
    {
        var reads = new WaitingReads(firstContext: 1, timeoutTicks: 70, retryTicks: 5);
        var replies = new EffectBuffer<ReadReply>();
        reads.Add(1, now: 10);
        reads.Add(2, now: 30);
        reads.NextContext(now: 30);
        reads.Expire(now: 100, leaderSinceTick: 20, replies);
        Assert.Equal([new(1, StoreError.LeaderChanged), new(2, StoreError.Timeout)], replies.Take());
    }

    [Fact]
    public void A_proposal_with_an_unknown_outcome_times_out()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Propose(Put(7, "k"));
        trio.Tick(69);
        Assert.False(trio.HasReply(7));
        trio.Tick(2);
        Assert.Equal(StoreError.Timeout, trio.ReplyTo(7).Error);
    }

    [Fact]
    public void A_proposal_that_times_out_while_waiting_for_a_leader_is_never_sent()
    {
        var trio = new ReplicaTrio();
        var isolated = trio.Leader;
        trio.Cut(isolated);
        trio.Tick(50);
        Assert.True(isolated.Leader.IsNone);
        isolated.Propose(Put(7, "late"));
        trio.Tick(40);
        isolated.Propose(Put(8, "k"));
        trio.Tick(29);
        Assert.False(trio.HasReply(7));
        trio.Tick(2);
        Assert.Equal(StoreError.Timeout, trio.ReplyTo(7).Error);

        trio.Heal();
        trio.Tick(20);
        Assert.Equal(StoreError.None, trio.ReplyTo(8).Error);
        Assert.Equal(new Revision(2), isolated.State.View.Revision);
    }

    [Fact]
    public void A_full_proposal_queue_rejects_new_proposals()
    {
        var trio = new ReplicaTrio();
        for (var i = 1ul; i <= 101; i++)
            trio.Leader.Propose(Put(i, $"k{i}"));
        trio.Settle();
        Assert.Equal(StoreError.TooManyRequests, trio.ReplyTo(101).Error);
        Assert.Equal(StoreError.None, trio.ReplyTo(100).Error);
    }

    [Fact]
    public void A_follower_rejects_proposals_over_its_byte_limit_until_pending_ones_complete()
    {
        static ReplicaOptions Small(ReplicaOptions options) => options with { MaxPendingBytes = 10_000 };
        static Command Large(ulong requestId)
        {
            var put = Put(requestId, $"k{requestId}");
            put.Put.Value = ByteString.CopyFrom(new byte[1_000]);
            return put;
        }
        var trio = new ReplicaTrio(options: Small);
        var follower = trio.Follower;
        // These proposals are sent to an unreachable leader and then retained for the next leader.
        trio.Cut(trio.Leader);
        for (var i = 1ul; i <= 5; i++)
            follower.Propose(Large(i));
        trio.Settle();
        for (var i = 6ul; i <= 11; i++)
            follower.Propose(Large(i));
        trio.Settle();
        Assert.False(trio.HasReply(10));
        Assert.Equal(StoreError.TooManyRequests, trio.ReplyTo(11).Error);

        trio.Tick(80);
        follower.Propose(Large(12));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(12).Error);
    }

    [Fact]
    public void An_expired_lease_is_reported_as_not_found_only_after_its_revocation_is_applied()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(
            new()
            {
                RequestId = 7,
                LeaseGrant = new() { ID = 5, TTL = 3 },
            }
        );
        trio.Settle();
        Assert.Equal(new LeaseRenewal(StoreError.None, 3), trio.Leader.RenewLease(new(5)));
        trio.Tick(25);
        var leader = trio.Leader;
        // Tick only the leader and do not execute its effects. The revocation is then in the leader's log but not yet
        // applied.
        for (var i = 0; i < 8; i++)
            leader.Tick();
        Assert.True(leader.RenewLease(new(5)) is { IsPending: true, Error: StoreError.Timeout });
        trio.Tick(6);
        Assert.Equal(StoreError.LeaseNotFound, trio.Leader.RenewLease(new(5)).Error);
        Assert.All(trio.Ids, id => Assert.Null(trio[id].State.FindLease(new(5))));
    }

    /// <summary>
    /// A command that carries no quota is treated as unlimited, so applying it would clear the alarm.
    /// </summary>
    [Fact]
    public void Internal_proposals_of_the_leader_do_not_clear_the_NOSPACE_alarm()
    {
        const long quota = 10_000;
        var trio = new ReplicaTrio(1, quota);
        trio.Leader.Propose(
            new()
            {
                RequestId = 7,
                QuotaBytes = quota,
                LeaseGrant = new() { ID = 5, TTL = 1 },
            }
        );
        for (ulong id = 10; id < 15; id++)
        {
            var put = Put(id, "a");
            (put.QuotaBytes, put.Put.Value) = (quota, ByteString.CopyFrom(new byte[2_000]));
            trio.Leader.Propose(put);
        }
        trio.Settle();
        Assert.Equal(StoreError.NoSpace, trio.ReplyTo(14).Error);
        trio.Tick(40);
        Assert.Null(trio.Leader.State.FindLease(new(5)));
        Assert.Equal(AlarmType.Nospace, Assert.Single(trio.Leader.State.View.Cluster.Alarms).Alarm);
    }

    /// <summary>Models a rolling restart with a larger quota.</summary>
    [Fact]
    public void A_new_leader_with_a_larger_quota_clears_the_alarm_before_any_client_writes()
    {
        var trio = new ReplicaTrio();
        for (ulong id = 10; id < 15; id++)
        {
            var put = Put(id, "a");
            (put.QuotaBytes, put.Put.Value) = (10_000, ByteString.CopyFrom(new byte[2_000]));
            trio.Leader.Propose(put);
        }
        trio.Settle();
        Assert.True(trio.Leader.State.View.Cluster.IsFull);
        trio.Cut(trio.Leader);
        trio.Tick(40);
        Assert.False(trio.Leader.State.View.Cluster.IsFull);
    }

    [Fact]
    public void A_new_leader_resumes_a_lease_from_its_last_checkpoint()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(
            new()
            {
                RequestId = 7,
                LeaseGrant = new() { ID = 5, TTL = 1_000 },
            }
        );
        trio.Tick(3_100);
        trio.Cut(trio.Leader);
        trio.Tick(40);
        Assert.InRange(trio.Leader.TimeToLive(new(5)).RemainingSeconds, 600, 702);
        Assert.Equal(1_000, Renew(trio, new(5)));
        trio.Tick();
        Assert.Equal(0, trio.Leader.State.FindLease(new(5))!.RemainingSeconds);
    }

    [Fact]
    public void A_renewed_lease_keeps_its_full_TTL_after_a_leader_change()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(
            new()
            {
                RequestId = 7,
                LeaseGrant = new() { ID = 5, TTL = 1_000 },
            }
        );
        trio.Tick(3_100);
        Assert.InRange(trio.Leader.State.FindLease(new(5))!.RemainingSeconds, 600, 701);
        Assert.Equal(1_000, Renew(trio, new(5)));
        trio.Cut(trio.Leader);
        trio.Tick(40);
        Assert.InRange(trio.Leader.TimeToLive(new(5)).RemainingSeconds, 990, 1_001);
    }

    /// <summary>
    /// Renews the lease as the event loop does. No further effects are executed once the renewal has completed.
    /// </summary>
    static long Renew(ReplicaTrio trio, LeaseId id)
    {
        while (true)
        {
            var renewal = trio.Leader.RenewLease(id);
            Assert.Equal(StoreError.None, renewal.Error);
            if (!renewal.IsPending)
                return renewal.TtlSeconds;
            trio.Settle();
        }
    }

    /// <summary>Without a new checkpoint, every leader change would reset the lease to its full TTL.</summary>
    [Fact]
    public void A_lease_that_is_renewed_after_a_checkpoint_is_checkpointed_again()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(
            new()
            {
                RequestId = 7,
                LeaseGrant = new() { ID = 5, TTL = 400 },
            }
        );
        for (var round = 0; round < 3; round++)
        {
            trio.Tick(3_100);
            Assert.InRange(trio.Leader.State.FindLease(new(5))!.RemainingSeconds, 80, 101);
            Assert.Equal(400, Renew(trio, new(5)));
            trio.Tick();
            Assert.Equal(0, trio.Leader.State.FindLease(new(5))!.RemainingSeconds);
        }
    }

    [Fact]
    public void A_new_leader_loads_many_leases_incrementally_but_renews_any_of_them_immediately()
    {
        const int Leases = 12_000;
        var trio = TrioWithLeases(Leases);
        trio.Cut(trio.Leader);
        trio.Tick(40);
        Assert.Equal(Leases, trio.Leader.State.Leases.Count());
        Assert.Equal(60, trio.Leader.RenewLease(new(Leases)).TtlSeconds);
        trio.Tick(300);
        Assert.Equal(60, trio.Leader.RenewLease(new(Leases)).TtlSeconds);
        trio.Tick(500);
        Assert.Equal([Leases], trio.Leader.State.Leases.Select(lease => (int)lease.Id.Value));
    }

    /// <summary>No tick occurs in this test. Tracking a lease would allocate at least the 8 bytes of its ID.</summary>
    [Fact]
    public void A_new_leader_commits_its_first_entry_without_per_lease_work()
    {
        const int Leases = 12_000;
        Assert.InRange(MeasureFailoverAllocation(Leases) - MeasureFailoverAllocation(10), long.MinValue, 4 * Leases);

        static long MeasureFailoverAllocation(int leases)
        {
            var trio = TrioWithLeases(leases);
            var (former, successor) = (trio.Leader, trio.Follower);
            var (before, committed) = (GC.GetAllocatedBytesForCurrentThread(), former.CommitIndex);
            former.TransferLeadership(ulong.MaxValue, successor.Status.Id);
            trio.Settle();
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(successor.IsLeader && successor.CommitIndex > committed);
            return bytes;
        }
    }

    static ReplicaTrio TrioWithLeases(int count)
    {
        var trio = new ReplicaTrio();
        for (var id = 1; id <= count; id++)
        {
            trio.Leader.Propose(
                new()
                {
                    RequestId = (ulong)id,
                    LeaseGrant = new() { ID = id, TTL = 60 },
                }
            );
            if (id % 100 == 0 || id == count)
                trio.Settle();
        }
        return trio;
    }

    const ulong AnyFollower = 0;

    [Theory]
    [InlineData(ConfigChangeKind.AddVoter, 1, "http://new:2380", StoreError.MemberExists)]
    [InlineData(ConfigChangeKind.AddVoter, 9, "http://m1:2380", StoreError.PeerUrlExists)]
    [InlineData(ConfigChangeKind.Remove, 9, "", StoreError.MemberNotFound)]
    [InlineData(ConfigChangeKind.Promote, 2, "", StoreError.MemberNotLearner)]
    [InlineData(ConfigChangeKind.Update, 1, "http://m2:2380", StoreError.PeerUrlExists)]
    [InlineData(ConfigChangeKind.AddLearner, 9, "http://new:2380", StoreError.None)]
    [InlineData(ConfigChangeKind.Remove, AnyFollower, "", StoreError.None)]
    public void A_membership_change_is_validated_before_it_is_proposed(
        ConfigChangeKind kind,
        ulong id,
        string url,
        StoreError expected
    )
    {
        var trio = new ReplicaTrio(settled: true);
        var member = id == AnyFollower ? trio.Follower.Status.Id.Value : id;
        trio.Leader.ChangeMembership(kind, Change(7, member, url));
        trio.Tick(2);
        Assert.Equal(expected, trio.ReplyTo(7).Error);
    }

    [Fact]
    public void A_briefly_unresponsive_member_does_not_block_a_membership_change()
    {
        var trio = new ReplicaTrio(settled: true);
        trio.Cut(trio.Follower);
        trio.Tick(15);
        trio.Leader.ChangeMembership(ConfigChangeKind.AddVoter, Change(7, 9, "http://new:2380"));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Membership_changes_that_could_cause_quorum_loss_are_rejected(bool connectionBroke)
    {
        var trio = new ReplicaTrio(settled: true);
        var down = trio.Follower;
        trio.Cut(down);
        trio.Tick(connectionBroke ? 1 : 52);
        if (connectionBroke)
            trio.Leader.ReportUnreachable(down.Status.Id);
        trio.Leader.ChangeMembership(ConfigChangeKind.AddVoter, Change(7, 9, "http://new:2380"));
        trio.Settle();
        Assert.Equal(StoreError.UnhealthyCluster, trio.ReplyTo(7).Error);
        trio.Leader.ChangeMembership(ConfigChangeKind.AddLearner, Change(6, 9, "http://new:2380"));
        trio.Settle();
        Assert.Equal(StoreError.UnhealthyCluster, trio.ReplyTo(6).Error);
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(8, trio.Follower.Status.Id.Value));
        trio.Settle();
        Assert.Equal(StoreError.UnhealthyCluster, trio.ReplyTo(8).Error);
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(9, down.Status.Id.Value));
        trio.Tick(2);
        Assert.Equal(StoreError.None, trio.ReplyTo(9).Error);
    }

    [Fact]
    public void Membership_changes_are_rejected_until_members_have_been_connected_for_five_seconds()
    {
        var trio = new ReplicaTrio();
        AssertAll(StoreError.UnhealthyCluster, firstRequest: 10);
        trio.Tick(50);
        trio.Leader.ReportUnreachable(trio.Follower.Status.Id);
        trio.Leader.ReportConnected(trio.Follower.Status.Id);
        AssertAll(StoreError.UnhealthyCluster, firstRequest: 20);
        trio.Tick(50);
        trio.Leader.ChangeMembership(ConfigChangeKind.AddLearner, Change(30, 9, "http://new:2380"));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(30).Error);

        void AssertAll(StoreError expected, ulong firstRequest)
        {
            trio.Leader.ChangeMembership(ConfigChangeKind.AddVoter, Change(firstRequest, 9, "http://new:2380"));
            trio.Leader.ChangeMembership(ConfigChangeKind.AddLearner, Change(firstRequest + 1, 9, "http://new:2380"));
            trio.Leader.ChangeMembership(
                ConfigChangeKind.Remove,
                Change(firstRequest + 2, trio.Follower.Status.Id.Value)
            );
            trio.Settle();
            for (var request = firstRequest; request < firstRequest + 3; request++)
                Assert.Equal(expected, trio.ReplyTo(request).Error);
        }
    }

    [Fact]
    public void A_second_snapshot_is_ignored_while_one_is_being_installed()
    {
        var trio = new ReplicaTrio();
        var follower = trio.Follower;
        trio.Cut(follower);
        Assert.Equal(new LogIndex(50), OfferSnapshot(50)?.Index);
        Assert.Null(OfferSnapshot(60));

        SnapshotMetadata? OfferSnapshot(ulong index)
        {
            var status = follower.Status;
            follower.Receive(
                new Message.InstallSnapshot(
                    trio.Leader.Status.Id,
                    status.Id,
                    status.Term,
                    new(new(index), status.Term, follower.State.Config)
                )
            );
            SnapshotMetadata? restore = null;
            while (follower.HasEffects)
                restore = follower.TakeEffects().Restore ?? restore;
            return restore;
        }
    }

    [Fact]
    public void A_removed_member_is_signaled_to_stop()
    {
        var trio = new ReplicaTrio(settled: true);
        var removedMember = trio.Follower.Status.Id;
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(7, removedMember.Value));
        trio.Tick(3);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.Empty(trio.Removed);
        trio.Tick(30);
        Assert.Equal([removedMember], trio.Removed);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leader_transfers_leadership_before_it_is_removed(int members)
    {
        var trio = new ReplicaTrio(members, settled: true);
        var removedMember = trio.Leader;
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(7, removedMember.Status.Id.Value));
        trio.Tick(3);
        Assert.Equal(StoreError.NotLeader, trio.ReplyTo(7).Error);
        Assert.NotSame(removedMember, trio.Leader);
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(8, removedMember.Status.Id.Value));
        trio.Tick(40);
        Assert.Equal(StoreError.None, trio.ReplyTo(8).Error);
        Assert.Equal([removedMember.Status.Id], trio.Removed);
        Assert.Equal(members - 1, trio.Leader.Status.Config.Voters.Count);
    }
}
