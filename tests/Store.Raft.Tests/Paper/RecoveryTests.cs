using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Recovery;

namespace Store.Raft.Tests;

/// <summary>Tests the recovery of a member that has lost its Raft log and its persisted vote.</summary>
public sealed class RecoveryTests
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(4, 2)]
    [InlineData(5, 1)]
    public void A_leader_or_a_follower_recovers_from_a_lost_log(int voters, int victim)
    {
        var cluster = StartCluster(voters);
        cluster.LoseLog(victim);
        cluster.Tick(60);
        AssertRecovered(cluster, victim);
    }

    [Fact]
    public void The_leader_is_reelected_without_waiting_for_a_timeout()
    {
        var cluster = StartCluster(3);
        cluster.LoseLog(2);
        cluster.Stabilize();
        Assert.Same(cluster[1], cluster.Leader);
        AssertRecovered(cluster, 2);
    }

    [Fact]
    public void A_recovering_member_does_not_elect_a_candidate_that_lacks_acknowledged_entries()
    {
        var cluster = new TestCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        CommitWithoutNotifying(cluster);
        cluster.LoseLog(2);
        cluster.Heal();
        cluster.Isolate(1);
        cluster.Tick(100);
        Assert.Null(cluster.Leader);
        Assert.Equal(RecoveryPhase.WaitingForQuorum, cluster[2].Node.Recovery);

        cluster.Heal();
        cluster.Tick(60);
        AssertRecovered(cluster, 2);
    }

    [Fact]
    public void A_member_that_is_catching_up_votes_only_for_a_log_that_covers_the_lost_entries()
    {
        var cluster = new TestCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        CommitWithoutNotifying(cluster);
        cluster.Heal();
        cluster.LoseLog(2);
        Exchange(cluster, message => message is Message.RecoveryRequest or Message.RecoveryReply);
        cluster.InFlight.Clear();
        cluster.Isolate(1);
        cluster.Tick(100);
        Assert.Null(cluster.Leader);
        Assert.Equal(RecoveryPhase.CatchingUp, cluster[2].Node.Recovery);

        cluster.Restart(cluster[2].Id);
        Assert.Equal(RecoveryPhase.WaitingForQuorum, cluster[2].Node.Recovery);
    }

    [Fact]
    public void A_recovering_member_skips_a_term_that_only_the_candidate_knows()
    {
        var cluster = new TestCluster(5);
        // Member 5 is several terms ahead of the others, and only member 4 receives its vote request.
        cluster[5].Node.Step(new Message.HeartbeatReply(cluster[1].Id, cluster[5].Id, new(7), 0));
        cluster[5].Node.Campaign();
        Exchange(cluster, message => message is not Message.RequestVote { To.Value: < 4 });
        Assert.Equal(new(new(8), cluster[5].Id, LogIndex.Zero), cluster[4].Disk.HardState);

        cluster.InFlight.Clear();
        cluster.Isolate(5);
        cluster.LoseLog(4);
        cluster.Stabilize();
        Assert.Equal(RecoveryPhase.None, cluster[4].Node.Recovery);
        Assert.True(cluster[4].Node.CurrentTerm > new Term(8));
    }

    [Fact]
    public void A_recovering_member_ignores_leaders_and_candidates_until_a_quorum_has_responded()
    {
        var cluster = StartCluster(3);
        cluster.Isolate(3);
        cluster.LoseLog(2);
        var sent = new List<Message>();
        cluster.MessageSent = (message, _) => sent.Add(message);
        cluster[1].Node.ReadIndex(1);
        cluster.Propose(1, "more");
        cluster.Tick(60);
        Assert.All(sent.Where(m => m.From == cluster[2].Id), m => Assert.IsType<Message.RecoveryRequest>(m));
        Assert.Empty(cluster[1].Reads);
    }

    [Fact]
    public void Recovery_responses_addressed_to_an_earlier_process_are_ignored()
    {
        var cluster = StartCluster(3);
        var replies = new List<Message>();
        cluster.MessageSent = (message, _) => replies.Add(message);
        cluster.LoseLog(2);
        cluster.Stabilize();
        cluster.LoseLog(2);
        foreach (var reply in replies.OfType<Message.RecoveryReply>())
            cluster[2].Node.Step(reply);
        Assert.Equal(RecoveryPhase.WaitingForQuorum, cluster[2].Node.Recovery);
    }

    [Fact]
    public void Two_of_five_members_recover_concurrently()
    {
        var cluster = StartCluster(5);
        cluster.LoseLog(1);
        cluster.LoseLog(2);
        cluster.Tick(60);
        AssertRecovered(cluster, 1);
        AssertRecovered(cluster, 2);
    }

    [Fact]
    public void Two_of_three_members_cannot_recover_concurrently()
    {
        var cluster = StartCluster(3);
        cluster.LoseLog(1);
        cluster.LoseLog(2);
        cluster.Tick(100);
        Assert.Null(cluster.Leader);
        Assert.Equal(RecoveryPhase.WaitingForQuorum, cluster[1].Node.Recovery);
    }

    [Fact]
    public void The_recovery_quorum_is_based_on_the_current_configuration()
    {
        var cluster = StartCluster(3);
        cluster.Isolate(3);
        foreach (var id in new[] { 4, 5 })
        {
            cluster.Add(new((ulong)id), MembershipConfig.Empty);
            cluster[1].Node.Propose([TestCluster.Change(ConfigChangeKind.AddVoter, id)]);
            cluster.Isolate(3);
            cluster.Tick(3);
        }
        cluster.Heal();
        cluster.Isolate(4);
        cluster.Isolate(5);
        cluster.LoseLog(3);
        cluster.Tick(3);
        Assert.Equal(RecoveryPhase.WaitingForQuorum, cluster[3].Node.Recovery);

        cluster.Heal();
        cluster.Tick(60);
        AssertRecovered(cluster, 3);
    }

    /// <summary>
    /// If a recovery skipped terms, three interrupted attempts would move only member 1 to term 6. Members 2 and 3
    /// would then support its election in term 7, recover into earlier terms, and let member 4 win term 7 as well.
    /// </summary>
    [Fact]
    public void A_forgotten_pre_vote_does_not_allow_two_leaders_in_a_term()
    {
        var cluster = new TestCluster(5);
        void Among(params ulong[] ids) =>
            Exchange(cluster, m => ids.Contains(m.From.Value) && ids.Contains(m.To.Value));

        cluster.LoseLog(2);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            if (attempt > 0)
                cluster.Restart(cluster[2].Id);
            Exchange(cluster, m =>
                m.To.Value != 3 && m is not Message.RecoveryRequest { Term.Value: > 0, To.Value: > 1 }
            );
            cluster.InFlight.Clear();
        }
        cluster.LoseLog(2);
        Among(2, 3, 4, 5);
        cluster[1].Node.Campaign();
        Among(1, 2);
        cluster.LoseLog(2);
        Among(2, 3, 4, 5);
        Among(1, 3);
        cluster.LoseLog(3);
        Among(2, 3, 4, 5);
        cluster[4].Node.Campaign();
        Among(3, 4, 5);
        Among(1, 2);

        var leaders = cluster.Members.Values.Select(m => m.Node.Status).Where(s => s.Role == RaftRole.Leader);
        Assert.Distinct(leaders.Select(s => s.Term));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void A_floor_that_only_a_removed_member_covers_does_not_prevent_an_election(int removed, int remaining)
    {
        var cluster = new TestCluster(3);
        cluster.Elect(removed);
        cluster.Propose(removed, "acknowledged");
        cluster.Stabilize();
        // The leader is reelected in the fence term, 3, before the last round of the recovery reaches it.
        cluster.LoseLog(3);
        Exchange(cluster, message => message is not Message.RecoveryRequest { Term.Value: 3 });
        cluster[removed].Node.Propose([TestCluster.Change(ConfigChangeKind.Remove, removed)]);
        Exchange(cluster, message => message is Message.AppendEntries);
        cluster.Propose(removed, "only on the leader");
        Exchange(cluster, message => message is Message.RecoveryRequest or Message.RecoveryReply);
        Assert.Equal(RecoveryPhase.CatchingUp, cluster[3].Node.Recovery);

        Exchange(cluster, message => message is Message.AppendAccepted or Message.Heartbeat);
        Assert.Equal(2, cluster[remaining].Node.Status.Config.Voters.Count);
        cluster.InFlight.Clear();
        cluster.Isolate(removed);
        cluster.Tick(60);
        AssertRecovered(cluster, 3);
    }

    /// <summary>
    /// Member 3 recovers from member 1 alone, because they are the only voters. Members 2 and 3 therefore must not have
    /// committed an entry that follows the removal of member 2.
    /// </summary>
    [Fact]
    public void An_entry_that_follows_a_removal_survives_a_log_loss_once_it_is_applied()
    {
        var cluster = new TestCluster(3);
        cluster.Elect(2);
        cluster[2].Node.Propose([TestCluster.Change(ConfigChangeKind.Remove, 2)]);
        Exchange(cluster, message => message is Message.AppendEntries);
        cluster.Propose(2, "after the removal");
        Exchange(cluster, message => message is Message.AppendEntries { To.Value: 3 });
        Exchange(cluster, message => message is Message.AppendAccepted or Message.Heartbeat { To.Value: 1 });
        Assert.Equal(2, cluster[1].Node.Status.Config.Voters.Count);

        cluster.InFlight.Clear();
        cluster.Isolate(2);
        cluster.LoseLog(3);
        cluster.Tick(60);
        Assert.Same(cluster[1], cluster.Leader);
        Assert.Equal(cluster[2].AppliedCommands, cluster[1].AppliedCommands);
    }

    [Fact]
    public void A_log_loss_that_only_the_leader_can_detect_starts_a_recovery()
    {
        var cluster = new TestCluster(3);
        cluster.Elect(1);
        CommitWithoutNotifying(cluster);
        cluster.LoseLog(2, isDetected: false);
        cluster.Tick(60);
        AssertRecovered(cluster, 2);
    }

    static TestCluster StartCluster(int voters)
    {
        var cluster = new TestCluster(voters);
        cluster.Elect(1);
        cluster.Propose(1, "acknowledged");
        cluster.Stabilize();
        return cluster;
    }

    /// <summary>
    /// Commits an entry without sending the new commit index, so the followers store the entry but do not apply it.
    /// </summary>
    static void CommitWithoutNotifying(TestCluster cluster)
    {
        cluster.Propose(1, "acknowledged");
        Exchange(cluster, message => message is not Message.AppendEntries { Entries.Count: 0 });
        cluster.InFlight.Clear();
        Assert.Equal(["acknowledged"], cluster[1].AppliedCommands);
        Assert.Empty(cluster[2].AppliedCommands);
    }

    static void Exchange(TestCluster cluster, Func<Message, bool> filter)
    {
        for (cluster.Settle(); cluster.InFlight.Any(filter); cluster.Settle())
            cluster.Deliver(filter);
    }

    static void AssertRecovered(TestCluster cluster, int id)
    {
        Assert.False(cluster[id].Disk.HardState.Recovering);
        Assert.Equal(["acknowledged"], cluster[id].AppliedCommands);
        Assert.Equal(cluster.Leader!.AppliedIndex, cluster[id].AppliedIndex);
    }
}
