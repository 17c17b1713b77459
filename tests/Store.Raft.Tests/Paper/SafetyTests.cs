using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>Tests Raft §5.3 and §5.4 on a single member. The test plays the role of its peers.</summary>
public sealed class SafetyTests
{
    static readonly NodeId One = new(1),
        Two = new(2),
        Three = new(3);

    /// <summary>
    /// §5.4.2, Figure 8: replicating an entry from an earlier term to a majority does not commit it, because another
    /// leader could still overwrite it. Such an entry is committed only when the leader commits an entry from its own
    /// term.
    /// </summary>
    [Fact]
    public void Entries_from_earlier_terms_are_not_committed_by_counting_replicas()
    {
        var node = CreateLeader(term: 4, EntryAt(1, 1), EntryAt(2, 2));
        Assert.Equal(new LogIndex(3), node.Status.LastIndex);
        node.Step(new Message.AppendAccepted(Two, One, new(4), new(2)));
        Assert.Equal(LogIndex.Zero, node.Status.Commit);
        node.Step(new Message.AppendAccepted(Two, One, new(4), new(3)));
        Assert.Equal(new LogIndex(3), node.Status.Commit);
    }

    /// <summary>
    /// §5.3: a follower rejects an append whose previous entry does not match, and stores none of its entries.
    /// </summary>
    [Theory]
    [InlineData(2, 2, true)]
    [InlineData(2, 1, false)]
    [InlineData(3, 2, false)]
    public void An_append_is_accepted_only_if_its_previous_entry_matches(
        ulong previousIndex,
        ulong previousTerm,
        bool accepted
    )
    {
        var node = CreateFollower(EntryAt(1, 1), EntryAt(2, 2));
        node.Step(
            new Message.AppendEntries(
                Two,
                One,
                new(3),
                new(previousIndex),
                new(previousTerm),
                LogIndex.Zero,
                [EntryAt(previousIndex + 1, 3)]
            )
        );
        Assert.Equal(accepted ? 3UL : 2UL, node.Status.LastIndex.Value);
        Assert.Equal(!accepted, Drain(node).OfType<Message.AppendRejected>().Any());
    }

    /// <summary>
    /// §5.3, Figure 7: "conflicting entries in follower logs will be overwritten with entries from the leader's log".
    /// All other entries are kept.
    /// </summary>
    [Theory]
    [InlineData(new ulong[] { 1, 1, 1 }, 1, new ulong[] { 1 }, new ulong[] { 1, 1, 1 })]
    [InlineData(new ulong[] { 1, 1, 1 }, 1, new ulong[] { 1, 2 }, new ulong[] { 1, 1, 2 })]
    [InlineData(new ulong[] { 1, 1, 2 }, 2, new ulong[] { 3 }, new ulong[] { 1, 1, 3 })]
    [InlineData(new ulong[] { 1 }, 1, new ulong[] { 1, 3 }, new ulong[] { 1, 1, 3 })]
    [InlineData(new ulong[] { 1, 2, 2, 2 }, 1, new ulong[] { 3 }, new ulong[] { 1, 3 })]
    public void Conflicting_entries_are_overwritten_and_others_are_kept(
        ulong[] existing,
        ulong previous,
        ulong[] appended,
        ulong[] expected
    )
    {
        var node = CreateFollower([.. existing.Select((term, i) => EntryAt((ulong)i + 1, term))]);
        Entry[] entries = [.. appended.Select((term, i) => EntryAt(previous + (ulong)i + 1, term))];
        node.Step(new Message.AppendEntries(Two, One, new(3), new(previous), new(1), LogIndex.Zero, entries));
        Assert.Equal(
            expected,
            Enumerable.Range(1, (int)node.Status.LastIndex.Value).Select(i => node.TermAt(new((ulong)i))!.Value.Value)
        );
    }

    /// <summary>
    /// Figure 2, AppendEntries step 5: a follower commits only up to the last new entry, because later entries may be
    /// from another leader.
    /// </summary>
    [Fact]
    public void A_follower_does_not_commit_beyond_the_last_entry_that_the_append_confirms()
    {
        var node = CreateFollower(EntryAt(1, 1), EntryAt(2, 2));
        node.Step(new Message.AppendEntries(Two, One, new(3), new(1), new(1), new(5), []));
        Assert.Equal(new LogIndex(1), node.Status.Commit);
    }

    /// <summary>
    /// Figure 3, Leader Append-Only. Two leaders in one term violate an invariant, so the process stops.
    /// </summary>
    [Fact]
    public void A_second_leader_in_the_same_term_stops_the_process() =>
        Assert.Throws<InvariantException>(() =>
            CreateLeader(term: 4).Step(new Message.Heartbeat(Three, One, new(4), LogIndex.Zero, 0))
        );

    /// <summary>
    /// A correct member never sends such a high term. Accepting the message would persist the maximum term, and no
    /// further election would be possible.
    /// </summary>
    [Theory]
    [InlineData(ulong.MaxValue)]
    [InlineData(1UL << 40)]
    public void A_message_with_an_implausibly_high_term_is_ignored(ulong term)
    {
        var node = CreateFollower(EntryAt(1, 1));
        var before = node.Status.Term;
        node.Step(new Message.TimeoutNow(Two, One, new(term)));
        node.Step(new Message.HeartbeatReply(Two, One, new(term), 0));
        node.Step(new Message.Heartbeat(Two, One, new(term), LogIndex.Zero, 0));
        Assert.Equal(before, node.Status.Term);
        node.Step(new Message.Heartbeat(Two, One, new(before.Value + 1_000_000), LogIndex.Zero, 0));
        Assert.Equal(new(before.Value + 1_000_000), node.Status.Term);
    }

    /// <summary>
    /// Such an acknowledgment means that the leader's log was truncated or that the message is forged. The next
    /// election selects a member that has the complete log.
    /// </summary>
    [Fact]
    public void A_leader_steps_down_when_a_follower_acknowledges_entries_that_the_leader_lacks()
    {
        var node = CreateLeader(term: 4, EntryAt(1, 1));
        node.Step(new Message.AppendAccepted(Two, One, new(4), new(9)));
        Assert.Equal(RaftRole.Follower, node.Status.Role);
        Assert.Equal(LogIndex.Zero, node.Status.Commit);
    }

    /// <summary>
    /// Figure 2: a follower persists entries before it acknowledges them. A leader persists entries before it counts
    /// its own copy toward the quorum.
    /// </summary>
    [Fact]
    public void Entries_are_acknowledged_only_after_they_are_persisted()
    {
        var node = CreateFollower();
        node.Step(new Message.AppendEntries(Two, One, new(3), LogIndex.Zero, Term.Zero, new(1), [EntryAt(1, 3)]));
        var ready = node.TakeReady();
        Assert.Empty(ready.Messages);
        Assert.Empty(ready.Committed);
        node.Persisted(ready.Persist!.Sequence);
        ready = node.TakeReady();
        Assert.Equal([new Message.AppendAccepted(One, Two, new(3), new(1))], ready.Messages);
        Assert.Equal([1UL], ready.Committed.Select(e => e.Index.Value));
    }

    /// <summary>
    /// After a torn write, the log must still contain the entry at the persisted commit index. The persisted commit
    /// index therefore refers only to entries from earlier writes.
    /// </summary>
    [Fact]
    public void The_persisted_commit_index_never_exceeds_the_persisted_entries()
    {
        var node = CreateFollower();
        node.Step(new Message.AppendEntries(Two, One, new(3), LogIndex.Zero, Term.Zero, new(1), [EntryAt(1, 3)]));
        Assert.Equal(LogIndex.Zero, node.TakeReady().Persist!.HardState?.Commit ?? LogIndex.Zero);
    }

    /// <summary>
    /// Dissertation §4.1: quorums are guaranteed to overlap only between consecutive configurations. If the log
    /// contains two membership changes, the earlier change must be committed. A restarted member uses this fact to
    /// avoid campaigning with a configuration that is two changes out of date.
    /// </summary>
    [Fact]
    public void A_later_membership_change_proves_that_the_previous_one_is_committed()
    {
        Entry[] log =
        [
            EntryAt(1, 1),
            ChangeAt(2, ConfigChangeKind.Remove),
            ChangeAt(3, ConfigChangeKind.Update),
            EntryAt(4, 1),
            ChangeAt(5, ConfigChangeKind.AddVoter),
            ChangeAt(6, ConfigChangeKind.Update),
        ];
        Assert.Equal(
            new LogIndex(2),
            new RaftNode(new() { Id = One }, CreateStartState(1, log), new Random(1)).Status.Commit
        );
        Assert.Equal(
            LogIndex.Zero,
            new RaftNode(new() { Id = One }, CreateStartState(1, log[..4]), new Random(1)).Status.Commit
        );
    }

    /// <summary>
    /// The removed member is no longer running, so a vote request to that member would never succeed.
    /// </summary>
    [Fact]
    public void A_member_that_removed_all_other_members_becomes_leader_after_a_crash()
    {
        var cluster = new TestCluster(voters: 2);
        cluster.Elect(1);
        cluster[1].Node.Propose([TestCluster.Change(ConfigChangeKind.Remove, 2)]);
        cluster.Stabilize();
        Assert.Equal(MembershipConfig.Of(One), cluster[1].Node.Status.Config);

        // Restart with an applied index of zero, as if the state machine had never been flushed.
        var disk = cluster[1].Disk;
        var node = new RaftNode(
            new() { Id = One },
            new(disk.HardState, disk.Snapshot, disk.Entries, LogIndex.Zero),
            new Random(1)
        );
        Drain(node);
        node.Campaign();
        Drain(node);
        Assert.Equal(RaftRole.Leader, node.Status.Role);
    }

    static Entry ChangeAt(ulong index, ConfigChangeKind kind) =>
        new(new(1), new(index), EntryKind.ConfigChange, new ConfigChange(kind, Three, default).Encode());

    static RaftNode CreateFollower(params Entry[] entries)
    {
        var node = new RaftNode(new() { Id = One }, CreateStartState(2, entries), new Random(1));
        node.Step(new Message.Heartbeat(Two, One, new(3), LogIndex.Zero, 0));
        Drain(node);
        return node;
    }

    static RaftNode CreateLeader(ulong term, params Entry[] entries)
    {
        var node = new RaftNode(new() { Id = One }, CreateStartState(term - 1, entries), new Random(1));
        node.Campaign();
        node.Step(new Message.PreVoteReply(Two, One, new(term), true));
        Drain(node);
        node.Step(new Message.VoteReply(Two, One, new(term), true));
        Drain(node);
        Assert.Equal(RaftRole.Leader, node.Status.Role);
        return node;
    }

    static List<Message> Drain(RaftNode node)
    {
        var messages = new List<Message>();
        while (node.HasReady)
        {
            var ready = node.TakeReady();
            messages.AddRange(ready.Messages);
            if (ready.Persist is { } persist)
                node.Persisted(persist.Sequence);
            foreach (var change in ready.Committed.Where(entry => entry.Kind == EntryKind.ConfigChange))
                node.ApplyConfigChange(ConfigChange.Decode(change.Data));
            if (ready.Committed is [.., var last])
                node.Applied(last.Index);
        }
        return messages;
    }

    static Entry EntryAt(ulong index, ulong term) => new(new(term), new(index), EntryKind.Normal, new byte[] { 1 });

    static RaftStart CreateStartState(ulong term, Entry[] entries) =>
        new(
            new(new(term), default, default),
            new(LogIndex.Zero, Term.Zero, MembershipConfig.Of(One, Two, Three)),
            entries,
            LogIndex.Zero
        );
}
