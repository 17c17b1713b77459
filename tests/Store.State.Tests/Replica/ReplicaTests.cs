using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Xunit;
using static Store.State.Tests.ReplicaTrio;

namespace Store.State.Tests;

public sealed class ReplicaTests
{
    [Fact]
    public void A_proposal_is_answered_once_where_it_was_made_and_applied_everywhere()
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
    public void A_proposal_made_after_the_connection_to_the_leader_broke_goes_to_the_next_leader()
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
    public void A_proposal_made_after_the_connection_to_the_leader_broke_goes_to_it_once_it_is_heard_again()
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
    public void A_proposal_that_was_lost_with_the_leader_is_proposed_again_to_the_next_one()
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
    public void A_proposal_forwarded_during_a_transfer_is_applied_once(bool transferAborts)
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

    /// <summary>The core takes each of these for a mistake of its own, and ends the process.</summary>
    [Fact]
    public void What_cannot_be_true_is_told_before_the_core_hears_it()
    {
        var trio = new ReplicaTrio();
        trio.Tick(100);
        var (leader, follower) = (trio.Leader.Status.Id, trio.Follower.Status.Id);
        var (term, end) = (trio.Leader.Status.Term, trio.Follower.Status.LastIndex);
        var other = trio.Ids.Single(id => id != leader && id != follower);
        Assert.Null(trio[follower].DoubtOf(new Message.Heartbeat(leader, follower, term, end, 0)));
        Assert.NotNull(trio[follower].DoubtOf(new Message.Heartbeat(other, follower, term, end, 0)));
        Assert.NotNull(trio[leader].DoubtOf(new Message.Heartbeat(other, leader, term, end, 0)));
        Assert.NotNull(trio[follower].DoubtOf(new Message.Heartbeat(other, follower, term.Next, end.Next, 0)));
    }

    [Fact]
    public void What_the_leader_said_before_its_end_does_not_bring_it_back()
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
    public void A_lease_that_is_renewed_all_the_time_outlives_the_leaders_disk()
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
            // As the server renews: only a leader that has just been confirmed.
            if (trio.Ids.Select(id => trio[id]).FirstOrDefault(replica => replica.IsLeader) is not { } leader)
                continue;
            leader.Read(read);
            trio.Settle();
            if (trio.ReadAnswer(read) == StoreError.None)
                leader.RenewLease(new(5));
        }
        Assert.False(old.IsLeader);
        Assert.NotNull(trio.Leader.State.FindLease(new(5)));
        Assert.Equal(new Revision(2), trio.Leader.State.View.Revision);
    }

    [Fact]
    public void A_read_waits_for_a_majority_and_for_the_apply()
    {
        var trio = new ReplicaTrio();
        trio.Leader.Propose(Put(7, "k"));
        trio.Settle();
        var follower = trio.Follower;
        follower.Read(1);
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReadAnswer(1));
        Assert.Equal(new Revision(2), follower.State.View.Revision);
    }

    [Fact]
    public void A_cut_off_leader_confirms_no_read_and_renews_no_lease_for_long()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Read(1);
        trio.Settle();
        Assert.Null(trio.ReadAnswer(1));
        trio.Tick(30);
        Assert.False(old.IsLeader);
        Assert.Equal(StoreError.NotLeader, old.RenewLease(new(1)).Error);
        trio.Tick(60);
        Assert.Equal(StoreError.Timeout, trio.ReadAnswer(1));
    }

    [Fact]
    public void A_waiting_read_goes_on_under_the_next_leader()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Read(1);
        trio.Tick(40);
        var next = trio.Leader;
        next.Propose(Put(7, "k"));
        trio.Settle();
        Assert.Null(trio.ReadAnswer(1));
        trio.Heal();
        trio.Tick(10);
        Assert.Equal(StoreError.None, trio.ReadAnswer(1));
        // Not before the read's own member has what the new leader had committed.
        Assert.Equal(next.State.Applied, old.State.Applied);
    }

    [Fact]
    public void A_read_whose_time_is_up_hears_that_the_leader_changed_under_it()
    {
        var reads = new WaitingReads(firstContext: 1, timeoutTicks: 70, retryTicks: 5);
        var replies = new List<ReadReply>();
        reads.Add(1, now: 10);
        reads.Add(2, now: 30);
        reads.NextContext(now: 30);
        reads.Expire(now: 100, leaderSinceTick: 20, replies);
        Assert.Equal([new(1, StoreError.LeaderChanged), new(2, StoreError.Timeout)], replies);
    }

    [Fact]
    public void A_proposal_of_unknown_fate_times_out()
    {
        var trio = new ReplicaTrio();
        var old = trio.Leader;
        trio.Cut(old);
        old.Propose(Put(7, "k"));
        trio.Tick(69);
        Assert.False(trio.IsAnswered(7));
        trio.Tick(2);
        Assert.Equal(StoreError.Timeout, trio.ReplyTo(7).Error);
    }

    [Fact]
    public void A_proposal_waits_for_a_leader_until_its_time_is_over_and_is_not_made_any_more_then()
    {
        var trio = new ReplicaTrio();
        var alone = trio.Leader;
        trio.Cut(alone);
        trio.Tick(50);
        Assert.True(alone.Leader.IsNone);
        alone.Propose(Put(7, "late"));
        trio.Tick(40);
        alone.Propose(Put(8, "k"));
        trio.Tick(29);
        Assert.False(trio.IsAnswered(7));
        trio.Tick(2);
        Assert.Equal(StoreError.Timeout, trio.ReplyTo(7).Error);

        trio.Heal();
        trio.Tick(20);
        Assert.Equal(StoreError.None, trio.ReplyTo(8).Error);
        Assert.Equal(new Revision(2), alone.State.View.Revision);
    }

    [Fact]
    public void A_full_queue_refuses_more()
    {
        var trio = new ReplicaTrio();
        for (var i = 1ul; i <= 101; i++)
            trio.Leader.Propose(Put(i, $"k{i}"));
        trio.Settle();
        Assert.Equal(StoreError.TooManyRequests, trio.ReplyTo(101).Error);
        Assert.Equal(StoreError.None, trio.ReplyTo(100).Error);
    }

    [Fact]
    public void A_follower_refuses_more_bytes_than_it_could_send_to_a_leader_and_takes_them_once_others_are_answered()
    {
        static ReplicaOptions Small(ReplicaOptions options) => options with { PendingBytesMax = 10_000 };
        static Command Large(ulong requestId)
        {
            var put = Put(requestId, $"k{requestId}");
            put.Put.Value = ByteString.CopyFrom(new byte[1_000]);
            return put;
        }
        var trio = new ReplicaTrio(options: Small);
        var follower = trio.Follower;
        // Sent to a leader whom they do not reach, and then kept for the next one.
        trio.Cut(trio.Leader);
        for (var i = 1ul; i <= 5; i++)
            follower.Propose(Large(i));
        trio.Settle();
        for (var i = 6ul; i <= 11; i++)
            follower.Propose(Large(i));
        trio.Settle();
        Assert.False(trio.IsAnswered(10));
        Assert.Equal(StoreError.TooManyRequests, trio.ReplyTo(11).Error);

        trio.Tick(80);
        follower.Propose(Large(12));
        trio.Settle();
        Assert.Equal(StoreError.None, trio.ReplyTo(12).Error);
    }

    [Fact]
    public void An_expired_lease_is_revoked_through_the_log_and_only_then_not_found()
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
        // Time passes at the leader alone and nothing is carried yet: the revocation stands in its log, unapplied.
        for (var i = 0; i < 8; i++)
            leader.Tick();
        Assert.True(leader.RenewLease(new(5)).IsPending);
        trio.Tick(6);
        Assert.Equal(StoreError.LeaseNotFound, trio.Leader.RenewLease(new(5)).Error);
        Assert.All(trio.Ids, id => Assert.Null(trio[id].State.FindLease(new(5))));
    }

    /// <summary>A command without a quota says that there is none, which settles every alarm.</summary>
    [Fact]
    public void What_a_leader_proposes_by_itself_leaves_the_alarm_of_a_full_store()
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

    /// <summary>Members are started again with a larger quota, one after the other.</summary>
    [Fact]
    public void A_new_leader_with_room_lowers_the_alarm_before_anybody_writes()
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
    public void A_new_leader_goes_on_with_what_the_old_one_had_checkpointed()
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
    public void A_lease_that_was_renewed_outlives_the_leader_that_said_so_for_all_of_its_time()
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

    /// <summary>As the loop does: nothing is carried on once there is an answer.</summary>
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

    /// <summary>Else a new leader would grant all of it again, as often as the leader changes.</summary>
    [Fact]
    public void A_lease_that_is_renewed_after_a_checkpoint_has_what_is_left_written_down_again()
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
    public void A_new_leader_takes_up_very_many_leases_by_and_by_and_renews_each_at_once()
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

    /// <summary>No tick passes here. To note a lease anywhere takes at least the eight bytes of its id.</summary>
    [Fact]
    public void A_new_leader_commits_its_first_entry_without_work_for_each_lease()
    {
        const int Leases = 12_000;
        Assert.InRange(BytesToTakeOver(Leases) - BytesToTakeOver(10), long.MinValue, 4 * Leases);

        static long BytesToTakeOver(int leases)
        {
            var trio = TrioWithLeases(leases);
            var (former, heir) = (trio.Leader, trio.Follower);
            var (before, committed) = (GC.GetAllocatedBytesForCurrentThread(), former.CommitIndex);
            former.TransferLeadership(ulong.MaxValue, heir.Status.Id);
            trio.Settle();
            var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(heir.IsLeader && heir.CommitIndex > committed);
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

    const ulong AFollower = 0;

    [Theory]
    [InlineData(ConfigChangeKind.AddVoter, 1, "http://new:2380", StoreError.MemberExists)]
    [InlineData(ConfigChangeKind.AddVoter, 9, "http://m1:2380", StoreError.PeerUrlExists)]
    [InlineData(ConfigChangeKind.Remove, 9, "", StoreError.MemberNotFound)]
    [InlineData(ConfigChangeKind.Promote, 2, "", StoreError.MemberNotLearner)]
    [InlineData(ConfigChangeKind.Update, 1, "http://m2:2380", StoreError.PeerUrlExists)]
    [InlineData(ConfigChangeKind.AddLearner, 9, "http://new:2380", StoreError.None)]
    [InlineData(ConfigChangeKind.Remove, AFollower, "", StoreError.None)]
    public void A_change_of_membership_is_judged_first(ConfigChangeKind kind, ulong id, string url, StoreError expected)
    {
        var trio = new ReplicaTrio(settled: true);
        var member = id == AFollower ? trio.Follower.Status.Id.Value : id;
        trio.Leader.ChangeMembership(kind, Change(7, member, url));
        trio.Tick(2);
        Assert.Equal(expected, trio.ReplyTo(7).Error);
    }

    [Fact]
    public void A_member_that_is_silent_for_a_moment_holds_no_change_up()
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
    public void Nobody_is_added_or_removed_while_that_could_stop_the_cluster(bool connectionBroke)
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
    public void Nobody_is_added_or_removed_before_the_members_have_been_connected_for_five_seconds()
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
    public void While_a_snapshot_is_being_installed_no_other_is_taken_in()
    {
        var trio = new ReplicaTrio();
        var follower = trio.Follower;
        trio.Cut(follower);
        Assert.Equal(new LogIndex(50), Offer(50)?.Index);
        Assert.Null(Offer(60));

        SnapshotMetadata? Offer(ulong index)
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
    public void A_removed_member_is_told_to_stop()
    {
        var trio = new ReplicaTrio(settled: true);
        var leaver = trio.Follower.Status.Id;
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(7, leaver.Value));
        trio.Tick(3);
        Assert.Equal(StoreError.None, trio.ReplyTo(7).Error);
        Assert.Empty(trio.Removed);
        trio.Tick(30);
        Assert.Equal([leaver], trio.Removed);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leader_that_is_to_be_removed_hands_over_first(int members)
    {
        var trio = new ReplicaTrio(members, settled: true);
        var leaver = trio.Leader;
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(7, leaver.Status.Id.Value));
        trio.Tick(3);
        Assert.Equal(StoreError.NotLeader, trio.ReplyTo(7).Error);
        Assert.NotSame(leaver, trio.Leader);
        trio.Leader.ChangeMembership(ConfigChangeKind.Remove, Change(8, leaver.Status.Id.Value));
        trio.Tick(40);
        Assert.Equal(StoreError.None, trio.ReplyTo(8).Error);
        Assert.Equal([leaver.Status.Id], trio.Removed);
        Assert.Equal(members - 1, trio.Leader.Status.Config.Voters.Count);
    }
}
