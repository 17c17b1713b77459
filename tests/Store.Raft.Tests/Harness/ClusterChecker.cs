using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.Raft.Recovery;

namespace Store.Raft.Tests;

/// <summary>
/// Checks Raft's safety properties (Figure 3 of the paper) while a cluster runs. The caller must report every Ready
/// batch to the checker and run the checks after every step.
/// </summary>
sealed class ClusterChecker(TestCluster cluster)
{
    readonly Dictionary<Term, NodeId> leaders = [];
    readonly Dictionary<(LogIndex, Term), (Term PreviousTerm, Entry Entry)> appended = [];
    readonly List<Entry> committed = [];
    readonly Dictionary<ulong, LogIndex> reads = [];
    ulong nextRead;

    public int CommittedCount => committed.Count;

    /// <summary>Requests a read that must observe every entry that any member has applied so far.</summary>
    public void RequestRead(TestMember member)
    {
        reads[++nextRead] = new((ulong)committed.Count);
        member.Node.ReadIndex(nextRead);
    }

    public void OnReady(TestMember member, Ready ready)
    {
        if (ready.Persist is { } persist)
            CheckLogMatching(member, persist);
        foreach (var entry in ready.Committed)
            CheckStateMachineSafety(member, entry);
        Check(
            ready.Committed.Count == 0 || ready.Committed[^1].Index <= member.Disk.LastIndex,
            $"{member.Id} applied an entry that is not on its disk"
        );
        foreach (var read in ready.Reads)
            Check(
                read.Index >= reads[read.Context],
                $"read {read} on {member.Id} is stale: index {reads[read.Context]} was applied before the read started"
            );
        CheckLeaders();
    }

    /// <summary>
    /// Checks that a message is sent only after the state that it depends on is durable. This keeps the message valid
    /// even if the sender crashes.
    /// </summary>
    public void OnMessageSent(Message message)
    {
        var disk = cluster.Members[message.From].Disk;
        // The sender has since persisted a later term, so entries that existed when the message was created may have
        // been truncated.
        if (disk.HardState.Term > message.Term)
            return;
        var durable = message switch
        {
            Message.AppendAccepted accepted => disk.HardState.Term == accepted.Term && disk.LastIndex >= accepted.Match,
            Message.VoteReply { Granted: true } reply => disk.HardState.Term == reply.Term
                && disk.HardState.VotedFor == reply.To,
            Message.RequestVote request => disk.HardState.Term == request.Term
                && disk.HardState.VotedFor == request.From,
            _ => true,
        };
        Check(durable, $"{message} was sent, but the disk has {disk.HardState} and entries through {disk.LastIndex}");
    }

    /// <summary>Checks the Election Safety and Leader Completeness properties.</summary>
    public void CheckLeaders()
    {
        foreach (var member in cluster.Members.Values)
        {
            var status = member.Node.Status;
            if (status.Role != RaftRole.Leader)
                continue;
            if (leaders.TryAdd(status.Term, status.Id))
                CheckLeaderCompleteness(member);
            Check(
                leaders[status.Term] == status.Id,
                $"two leaders in term {status.Term}: {leaders[status.Term]} and {status.Id}"
            );
        }
    }

    /// <summary>Checks that all members of the latest configuration have applied the same entries.</summary>
    public void CheckConverged()
    {
        var leader = cluster.Leader!;
        foreach (var id in leader.Node.Status.Config.Voters.Union(leader.Node.Status.Config.Learners))
        {
            var member = cluster.Members[id];
            Check(
                member.AppliedIndex == leader.AppliedIndex,
                $"{id} has applied index {member.AppliedIndex}, but the leader has applied index {leader.AppliedIndex}"
            );
            Check(member.Applied.SequenceEqual(committed), $"{id} applied entries that differ from the committed log");
            Check(member.Node.Recovery == RecoveryPhase.None, $"{id} is still recovering");
            Check(
                member.Node.Status.Config.Equals(leader.Node.Status.Config),
                $"{id} and the leader have different configurations"
            );
        }
    }

    /// <summary>
    /// Checks the Log Matching property: an index and a term identify one entry and all entries before it.
    /// </summary>
    void CheckLogMatching(TestMember member, PersistRequest persist)
    {
        foreach (var entry in persist.Entries)
        {
            var previous = member.Node.TermAt(entry.Index - 1)!.Value;
            if (appended.TryAdd((entry.Index, entry.Term), (previous, entry)))
                continue;
            var (seenPrevious, seen) = appended[(entry.Index, entry.Term)];
            Check(
                seenPrevious == previous && seen == entry,
                $"entry {entry.Index} of term {entry.Term} on {member.Id} differs from the same entry on other members"
            );
        }
    }

    void CheckStateMachineSafety(TestMember member, Entry entry)
    {
        var index = (int)entry.Index.Value;
        if (index == committed.Count + 1)
        {
            committed.Add(entry);
            foreach (
                var leader in cluster.Members.Values.Where(m =>
                    m.Node.Status is { Role: RaftRole.Leader } s && s.Term >= member.Node.Status.Term
                )
            )
                CheckLeaderHasEntry(leader, entry);
        }
        Check(
            index <= committed.Count && committed[index - 1] == entry,
            $"{member.Id} applied a different entry at index {entry.Index} than other members"
        );
    }

    void CheckLeaderCompleteness(TestMember leader)
    {
        foreach (var entry in committed)
            CheckLeaderHasEntry(leader, entry);
    }

    static void CheckLeaderHasEntry(TestMember leader, Entry entry)
    {
        if (entry.Index < leader.Node.Status.FirstIndex)
            return;
        Check(
            leader.Node.TermAt(entry.Index) == entry.Term,
            $"leader {leader.Id} is missing committed entry {entry.Index} of term {entry.Term}"
        );
    }

    static void Check(bool condition, string message)
    {
        if (!condition)
            throw new InvariantException(message);
    }
}
