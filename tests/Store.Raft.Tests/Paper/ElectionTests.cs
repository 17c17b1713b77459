using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>
/// Tests leader election: Raft §5.1, §5.2 and §5.4.1, and the extensions in the dissertation (§4.2.3, §9.6).
/// </summary>
public sealed class ElectionTests
{
    static readonly NodeId One = new(1),
        Two = new(2),
        Three = new(3);

    /// <summary>§5.1: "If one server's current term is smaller than the other's, then it updates its current term to
    /// the larger value."</summary>
    [Theory]
    [InlineData(RaftRole.Follower)]
    [InlineData(RaftRole.Candidate)]
    [InlineData(RaftRole.Leader)]
    public void A_member_that_sees_a_higher_term_adopts_it_and_becomes_a_follower(RaftRole role)
    {
        var member = CreateMemberInRole(role);
        member.Node.Step(new Message.HeartbeatReply(Two, One, new(9), 0));
        Assert.Equal((RaftRole.Follower, new Term(9)), (member.Node.Status.Role, member.Node.Status.Term));
    }

    /// <summary>§5.1: "If a server receives a request with a stale term number, it rejects the request."</summary>
    [Fact]
    public void A_request_with_a_stale_term_is_ignored_and_gets_the_current_term_in_response()
    {
        var member = CreateFollower(term: 5);
        member.Node.Step(
            new Message.AppendEntries(Two, One, new(4), LogIndex.Zero, Term.Zero, LogIndex.Zero, [EntryAt(1, 4)])
        );
        var ready = member.ProcessReady();
        Assert.Null(ready.Persist);
        Assert.Equal([new Message.HeartbeatReply(One, Two, new(5), 0)], ready.Messages);
    }

    /// <summary>§5.2: "election timeouts are chosen randomly from a fixed interval".</summary>
    [Fact]
    public void Election_timeouts_are_spread_over_the_whole_interval()
    {
        var seen = TicksUntilCampaign(voters: 3, node =>
            node.Step(new Message.Heartbeat(Two, One, new(5), default, 0))
        );
        Assert.Equal(Enumerable.Range(10, 10), seen);
    }

    /// <summary>
    /// When a whole cluster starts there is no leader, so waiting a full election timeout would waste time.
    /// </summary>
    [Fact]
    public void A_member_that_has_not_yet_seen_a_leader_campaigns_sooner() =>
        Assert.Equal(Enumerable.Range(1, 9), TicksUntilCampaign(voters: 3, _ => { }));

    /// <summary>
    /// The operating system closes the connections of a process that exits. Messages that the process sent earlier can
    /// still be read afterward.
    /// </summary>
    [Fact]
    public void A_member_campaigns_sooner_after_losing_its_connection_to_the_leader() =>
        Assert.Equal(Enumerable.Range(2, 8), TicksUntilCampaign(voters: 3, node =>
            {
                node.Step(new Message.Heartbeat(Two, One, new(5), default, 0));
                node.ReportUnreachable(Two);
                node.Step(new Message.Heartbeat(Two, One, new(5), default, 0));
            }));

    [Fact]
    public void A_heartbeat_after_a_lost_connection_restores_the_normal_election_timeout() =>
        Assert.Equal(Enumerable.Range(10, 10), TicksUntilCampaign(voters: 3, node =>
            {
                node.Step(new Message.Heartbeat(Two, One, new(5), default, 0));
                node.ReportUnreachable(Two);
                node.Tick();
                node.Step(new Message.Heartbeat(Two, One, new(5), default, 0));
            }));

    /// <summary>
    /// If the member rejected the pre-vote because it still considered the leader alive, the first candidate would have
    /// to wait and the election would be delayed.
    /// </summary>
    [Fact]
    public void A_member_grants_a_pre_vote_after_losing_its_connection_to_the_leader()
    {
        var member = CreateFollower(term: 5);
        member.Node.Step(new Message.Heartbeat(Two, One, new(5), default, 0));
        var preVote = new Message.PreVote(Three, One, new(6), new(9), new(5));
        member.Node.Step(preVote);
        Assert.Empty(member.ProcessReady().Messages.OfType<Message.PreVoteReply>());
        member.Node.ReportUnreachable(Two);
        member.Node.Step(preVote);
        Assert.True(Assert.Single(member.ProcessReady().Messages.OfType<Message.PreVoteReply>()).Granted);
    }

    /// <summary>Models three members on one machine whose disk is saturated by another process.</summary>
    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(3, 2, 1)]
    public void The_leader_does_not_change_when_all_disks_hang_and_then_recover_one_at_a_time(params int[] order)
    {
        var cluster = new TestCluster(voters: 3);
        cluster.Elect(1);
        var term = cluster[1].Node.Status.Term;
        cluster.SlowDisks.UnionWith(cluster.Members.Keys);
        cluster.Propose(1, "a");
        cluster.Tick(50);
        foreach (var id in order)
        {
            cluster[id].Sync();
            cluster.Tick(5);
        }

        cluster.SlowDisks.Clear();
        cluster.Tick(50);
        Assert.Equal((RaftRole.Leader, term), (cluster[1].Node.Status.Role, cluster[1].Node.Status.Term));
        Assert.Equal(["a"], cluster[3].AppliedCommands);
    }

    /// <summary>The transfer target must persist its own vote before it can win.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(12)]
    [InlineData(25)]
    public void A_leadership_transfer_to_a_member_with_a_slow_disk_causes_only_one_leader_change(int ticks)
    {
        var cluster = new TestCluster(voters: 3);
        cluster.Elect(1);
        var term = cluster[1].Node.Status.Term;
        cluster.SlowDisks.Add(new(2));
        cluster[1].Node.TransferLeadership(new(2));
        cluster.Stabilize();
        cluster.Tick(ticks);
        cluster.SlowDisks.Clear();
        cluster[2].Sync();
        cluster.Tick(50);
        Assert.Equal((RaftRole.Leader, term.Next), (cluster[2].Node.Status.Role, cluster[2].Node.Status.Term));
    }

    /// <summary>
    /// Models a rolling update on a busy machine: the followers restart first, and the leader transfers leadership
    /// before it restarts. At each step, all disks hang for 2.5 election timeouts.
    /// </summary>
    [Fact]
    public void A_rolling_restart_changes_the_leader_only_once()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var cluster = new TestCluster(voters: 3, seed);
            cluster.Elect(1);
            var term = cluster[1].Node.Status.Term;
            Restart(cluster, 3);
            Restart(cluster, 2);
            while (cluster.Leader == cluster[1])
            {
                cluster[1].Node.TransferLeadership(new(3));
                HangDisks(cluster);
            }

            Restart(cluster, 1);
            Assert.Equal((seed, term.Next, new NodeId(3)), (seed, cluster.Leader!.Node.Status.Term, cluster.Leader.Id));
        }
    }

    /// <summary>
    /// Restarts a member. The others see it as unreachable, because the operating system closes the connections of a
    /// process that exits.
    /// </summary>
    static void Restart(TestCluster cluster, int id)
    {
        cluster.Isolate(id);
        foreach (var other in cluster.Members.Values)
            other.Node.ReportUnreachable(new((ulong)id));
        cluster.Tick(30);
        cluster.Restart(new((ulong)id));
        cluster.Heal();
        HangDisks(cluster);
    }

    static void HangDisks(TestCluster cluster)
    {
        cluster.SlowDisks.UnionWith(cluster.Members.Keys);
        cluster.Leader?.Node.Propose([TestCluster.Command("a")]);
        cluster.Tick(25);
        foreach (var member in cluster.Members.Values.OrderBy(_ => cluster.Random.Next()))
        {
            member.Sync();
            cluster.Tick(cluster.Random.Next(5));
        }

        cluster.SlowDisks.Clear();
        foreach (var member in cluster.Members.Values)
            member.Sync();
        cluster.Tick(5);
    }

    [Fact]
    public void A_single_voter_becomes_leader_after_one_tick() =>
        Assert.Equal([1], TicksUntilCampaign(voters: 1, _ => { }));

    /// <summary>
    /// A new member learns that it is a voter from the first log entry, after its election timer has started.
    /// </summary>
    [Fact]
    public void The_single_voter_of_a_new_cluster_becomes_leader_after_one_tick() =>
        Assert.Equal(
            [1],
            TicksUntilCampaign(voters: 0, node => node.ApplyConfigChange(new(ConfigChangeKind.AddVoter, One, default)))
        );

    static SortedSet<int> TicksUntilCampaign(int voters, Action<RaftNode> before)
    {
        var seen = new SortedSet<int>();
        for (var seed = 0; seed < 300; seed++)
        {
            var node = new RaftNode(new() { Id = One }, CreateStartState(voters, default), new Random(seed));
            before(node);
            var ticks = 0;
            while (node.Status.Role == RaftRole.Follower)
            {
                node.Tick();
                ticks++;
            }
            seen.Add(ticks);
        }
        return seen;
    }

    /// <summary>
    /// §5.2: a candidate wins with the votes of a majority of the full cluster, loses if a majority rejects it, and
    /// otherwise remains a candidate.
    /// </summary>
    [Theory]
    [InlineData(1, "", RaftRole.Leader)]
    [InlineData(3, "y", RaftRole.Leader)]
    [InlineData(3, "n", RaftRole.Candidate)]
    [InlineData(3, "nn", RaftRole.Follower)]
    [InlineData(5, "yy", RaftRole.Leader)]
    [InlineData(5, "yn", RaftRole.Candidate)]
    [InlineData(5, "nny", RaftRole.Candidate)]
    [InlineData(5, "nnn", RaftRole.Follower)]
    public void A_candidate_wins_with_a_majority(int voters, string votes, RaftRole expectedRole)
    {
        var member = new TestCluster(voters)[1];
        member.Node.Campaign();
        for (var i = 2; i <= Quorum.Size(voters); i++)
            member.Node.Step(new Message.PreVoteReply(new((ulong)i), One, new(1), true));
        Run(member);
        for (var i = 0; i < votes.Length; i++)
            member.Node.Step(new Message.VoteReply(new((ulong)i + 2), One, new(1), votes[i] == 'y'));
        Assert.Equal(expectedRole, member.Node.Status.Role);
    }

    [Fact]
    public void Duplicate_votes_from_one_voter_count_once()
    {
        var member = new TestCluster(5)[1];
        BecomeCandidate(member, voters: 5);
        for (var i = 0; i < 5; i++)
            member.Node.Step(new Message.VoteReply(Two, One, new(1), true));
        Assert.Equal(RaftRole.Candidate, member.Node.Status.Role);
    }

    /// <summary>
    /// §5.2: "Each server will vote for at most one candidate in a given term, on a first-come-first-served basis".
    /// This rule must also hold across a crash.
    /// </summary>
    [Fact]
    public void A_member_grants_one_vote_per_term_even_across_a_crash()
    {
        var member = new TestCluster(3)[1];
        Assert.True(Vote(member, Two, term: 3));
        Assert.False(Vote(member, Three, term: 3));
        member.Restart(new Random(1));
        Assert.False(Vote(member, Three, term: 3));
        Assert.True(Vote(member, Two, term: 3));
        Assert.True(Vote(member, Three, term: 4));
    }

    /// <summary>
    /// Figure 2: the vote is persisted before the response is sent, even if the term is already on disk.
    /// </summary>
    [Fact]
    public void A_vote_is_sent_only_after_it_is_persisted()
    {
        var member = CreateFollower(term: 3);
        member.Node.Step(new Message.RequestVote(Two, One, new(3), LogIndex.Zero, Term.Zero, false));
        var ready = member.ProcessReady();
        Assert.Empty(ready.Messages);
        Assert.Equal(new HardState(new(3), Two, LogIndex.Zero), ready.Persist!.HardState);
        member.Sync();
        Assert.Equal([new Message.VoteReply(One, Two, new(3), true)], member.ProcessReady().Messages);
    }

    /// <summary>§5.4.1: the voter denies its vote if its own log is more up-to-date than that of the
    /// candidate.</summary>
    [Theory]
    [InlineData(2, 2, true)]
    [InlineData(1, 3, true)]
    [InlineData(3, 2, true)]
    [InlineData(1, 2, false)]
    [InlineData(9, 1, false)]
    public void A_member_votes_only_for_a_candidate_whose_log_is_up_to_date(
        ulong lastIndex,
        ulong lastTerm,
        bool granted
    )
    {
        var node = new RaftNode(
            new() { Id = One },
            CreateStartState(3, new(new(3), default, default), EntryAt(1, 1), EntryAt(2, 2)),
            new Random(1)
        );
        node.Step(new Message.RequestVote(Two, One, new(4), new(lastIndex), new(lastTerm), false));
        node.Persisted(node.TakeReady().Persist!.Sequence);
        if (node.HasReady)
            Assert.Equal([new Message.VoteReply(One, Two, new(4), granted)], node.TakeReady().Messages);
        Assert.Equal(granted ? Two : default, node.VotedFor);
    }

    [Theory]
    [InlineData(2, 2, 2)]
    [InlineData(1, 2, 0)]
    [InlineData(2, 3, 0)]
    public void A_rejected_pre_vote_commits_the_reported_entry_only_if_the_log_contains_it(
        ulong term,
        ulong index,
        ulong commit
    )
    {
        var node = new RaftNode(
            new() { Id = One },
            CreateStartState(3, new(new(3), default, default), EntryAt(1, 1), EntryAt(2, 2)),
            new Random(1)
        );
        node.Campaign();
        node.Step(new Message.PreVoteReply(Two, One, new(3), Granted: false, new(new(term), new(index))));
        Assert.Equal(commit, node.CommitIndex.Value);
    }

    /// <summary>
    /// Dissertation §4.2.3: a server with an active leader grants no votes, except during a leadership transfer
    /// (§3.10).
    /// </summary>
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 7)]
    public void A_member_with_an_active_leader_votes_only_during_a_leadership_transfer(bool transfer, ulong term)
    {
        var member = CreateFollower(term: 1);
        member.Node.Step(new Message.Heartbeat(Two, One, new(1), LogIndex.Zero, 0));
        member.Node.Step(new Message.RequestVote(Three, One, new(7), new(9), new(6), transfer));
        Assert.Equal(new Term(term), member.Node.Status.Term);
    }

    /// <summary>
    /// Dissertation §9.6: a pre-vote does not change any member's term and does not restrict how the voter votes later.
    /// </summary>
    [Fact]
    public void A_pre_vote_does_not_increase_the_term_or_write_to_disk()
    {
        var member = CreateFollower(term: 1);
        member.Node.Step(new Message.PreVote(Two, One, new(2), LogIndex.Zero, Term.Zero));
        member.Node.Step(new Message.PreVote(Three, One, new(2), LogIndex.Zero, Term.Zero));
        var ready = member.ProcessReady();
        Assert.Null(ready.Persist);
        Assert.Equal(
            [new Message.PreVoteReply(One, Two, new(2), true), new Message.PreVoteReply(One, Three, new(2), true)],
            ready.Messages
        );
        Assert.Equal(new Term(1), member.Node.Status.Term);
    }

    /// <summary>
    /// A membership change takes effect when it is applied. A member that campaigned with a committed but unapplied
    /// change would count votes in an outdated configuration.
    /// </summary>
    [Fact]
    public void A_member_with_an_unapplied_membership_change_does_not_campaign()
    {
        var change = new Entry(
            new(1),
            new(1),
            EntryKind.ConfigChange,
            new ConfigChange(ConfigChangeKind.Remove, Three, default).Encode()
        );
        var node = new RaftNode(
            new() { Id = One },
            CreateStartState(3, new(new(1), default, new(1)), change),
            new Random(1)
        );
        node.Campaign();
        Assert.Equal(RaftRole.Follower, node.Status.Role);
        foreach (var entry in node.TakeReady().Committed)
            node.ApplyConfigChange(ConfigChange.Decode(entry.Data));
        node.Applied(new(1));
        node.Campaign();
        Assert.Equal(RaftRole.PreCandidate, node.Status.Role);
    }

    static bool Vote(TestMember member, NodeId candidate, ulong term)
    {
        member.Node.Step(new Message.RequestVote(candidate, member.Id, new(term), LogIndex.Zero, Term.Zero, false));
        return Run(member).OfType<Message.VoteReply>().Single().Granted;
    }

    static List<Message> Run(TestMember member)
    {
        var messages = new List<Message>();
        while (member.Node.HasReady)
        {
            messages.AddRange(member.ProcessReady().Messages);
            member.Sync();
        }
        return messages;
    }

    static void BecomeCandidate(TestMember member, int voters)
    {
        member.Node.Campaign();
        for (var i = 2; i <= Quorum.Size(voters); i++)
            member.Node.Step(new Message.PreVoteReply(new((ulong)i), One, member.Node.Status.Term.Next, true));
        Run(member);
    }

    static TestMember CreateMemberInRole(RaftRole role)
    {
        var member = new TestCluster(3)[1];
        if (role == RaftRole.Follower)
            return member;
        BecomeCandidate(member, voters: 3);
        if (role == RaftRole.Leader)
            member.Node.Step(new Message.VoteReply(Two, One, new(1), true));
        Assert.Equal(role, member.Node.Status.Role);
        return member;
    }

    static TestMember CreateFollower(ulong term)
    {
        var member = new TestCluster(3)[1];
        member.Node.Step(new Message.HeartbeatReply(Two, One, new(term), 0));
        Run(member);
        return member;
    }

    static Entry EntryAt(ulong index, ulong term) => new(new(term), new(index), EntryKind.Normal, new byte[] { 1 });

    static RaftStart CreateStartState(int voters, HardState hardState, params Entry[] entries) =>
        new(
            hardState,
            new(
                LogIndex.Zero,
                Term.Zero,
                MembershipConfig.Of(Enumerable.Range(1, voters).Select(i => new NodeId((ulong)i)))
            ),
            entries,
            LogIndex.Zero
        );
}
