using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Tracking;

namespace Store.Raft.Consensus;

/// <summary>
/// Implements the leader side of replication: tracks each follower's progress and decides what to send next (Raft
/// §5.3).
/// </summary>
sealed class LogReplicator
{
    readonly RaftNode node;
    Progress[] members = [];

    public LogReplicator(RaftNode node)
    {
        this.node = node;
        Configure();
    }

    /// <summary>The progress of all other members, ordered by ID.</summary>
    public ReadOnlySpan<Progress> Members => members;

    public Progress? Find(NodeId id)
    {
        foreach (var member in members)
        {
            if (member.Id == id)
                return member;
        }
        return null;
    }

    /// <summary>
    /// Updates the member list from the current configuration. Members that remain keep their progress.
    /// </summary>
    public void Configure()
    {
        var config = node.Config;
        var members = new List<Progress>();
        foreach (var id in config.Voters.Union(config.Learners))
        {
            if (id == node.Id)
                continue;
            var isLearner = config.Learners.Contains(id);
            var progress = Find(id) ?? new Progress(id, isLearner, node.Log.LastIndex.Next, node.Options);
            progress.IsLearner = isLearner;
            members.Add(progress);
        }
        this.members = [.. members];
    }

    /// <summary>Returns the highest index that is durable on a majority of the voters.</summary>
    public LogIndex QuorumMatch() => new(QuorumOf(static member => member.Match.Value, node.Disk.Stable.Value));

    /// <summary>Returns the latest read round that a majority of the voters has confirmed.</summary>
    public ulong QuorumReadRound() => QuorumOf(static member => member.ReadRound, ulong.MaxValue);

    public bool QuorumActive() => QuorumOf(static member => member.Active ? 1UL : 0, 1) == 1;

    /// <summary>
    /// Returns the index after which log entries must be retained so that lagging members can catch up. This includes
    /// members that are receiving a snapshot or have just installed one. If a member would need more than
    /// <paramref name="maxBytes"/> bytes of entries, it is ignored and receives another snapshot instead. Ignoring a
    /// member does not affect the entries that are retained for other members.
    /// </summary>
    public LogIndex RetainAfter(long maxBytes)
    {
        var lowest = node.AppliedIndex;
        foreach (var member in members)
        {
            Retain(member.NeedsEntriesAfter);
            Retain(member.NeedsEntriesAfterSnapshot);
        }
        return lowest;

        void Retain(LogIndex? needed)
        {
            if (
                needed is { } after
                && after >= node.Log.StartIndex
                && node.Log.BytesBetween(after, node.AppliedIndex) <= maxBytes
            )
                lowest = LogIndex.Min(lowest, after);
        }
    }

    /// <summary>Sends each member as many appends as flow control allows.</summary>
    public void SendAppends()
    {
        foreach (var member in members)
        {
            if (member.Paused && !member.IsAppendForced)
                continue;
            while (
                TrySend(member)
                && member.State == ProgressState.Replicate
                && !member.Paused
                && member.Next <= node.Log.LastIndex
            ) { }
        }
    }

    /// <summary>Sends the entries that the host has read, unless the member no longer needs them.</summary>
    public void OnLogRead(LogRead read, IReadOnlyList<Entry> entries)
    {
        if (Find(read.Follower) is not { } member)
            return;
        member.AwaitsLogRead = false;
        if (member.State != ProgressState.Replicate || member.Next != read.First)
            return;
        if (entries.Count == 0)
            RequestSnapshot(member);
        // The rest is in memory, and the disk may have an older version of it.
        var rest = entries.TakeWhile(entry => entry.Index <= node.Log.StartIndex).ToArray().AsSpan();
        while (!rest.IsEmpty && member.CanSendEntries && node.Log.KnownTermAt(member.Next - 1) is { } previousTerm)
            rest = rest[SendCompacted(member, previousTerm, rest)..];
    }

    /// <summary>Sends one append, and returns the number of its entries.</summary>
    int SendCompacted(Progress member, Term previousTerm, ReadOnlySpan<Entry> entries)
    {
        var (count, bytes) = (0, 0L);
        foreach (var entry in entries)
        {
            if (count > 0 && bytes + entry.SizeBytes > node.Options.MaxAppendBytes)
                break;
            Invariant.Require(
                entry.Index == member.Next + (ulong)count && entry.Term == node.Log.KnownTermAt(entry.Index),
                "the disk has the committed version of an entry"
            );
            (count, bytes) = (count + 1, bytes + entry.SizeBytes);
        }
        Send(member, previousTerm, entries[..count].ToArray(), bytes);
        return count;
    }

    /// <summary>
    /// Sends a heartbeat to every member. The commit index is capped at <see cref="Progress.Match"/>, because the
    /// follower's log may still contain another leader's entries after that index. Unlike appends, heartbeats have no
    /// consistency check that would detect such entries.
    /// </summary>
    public void SendHeartbeats(ulong readRound)
    {
        var replicated = node.Commit;
        foreach (var member in members)
            replicated = LogIndex.Min(replicated, member.Match);
        node.ReplicatedTo(replicated);
        foreach (var member in members)
            SendHeartbeat(member, readRound);
    }

    /// <summary>
    /// Sends the heartbeats for a read round to just enough voters to form a quorum with the leader. Voters that
    /// confirmed the most recent round are preferred. In a three-member cluster, this halves the number of messages,
    /// which dominate the cost of a read. If a chosen voter does not respond, the round is delayed until the next tick,
    /// when the regular heartbeats carry the latest round to all members. The voters that respond to those heartbeats
    /// are preferred from then on.
    /// </summary>
    public void SendReadRound(ulong readRound)
    {
        Span<bool> selected = stackalloc bool[members.Length];
        for (var needed = Quorum.Size(node.Config.Voters.Count) - 1; needed > 0; needed--)
        {
            var best = -1;
            for (var i = 0; i < members.Length; i++)
            {
                if (selected[i] || members[i].IsLearner)
                    continue;
                if (best < 0 || members[i].ReadRound > members[best].ReadRound)
                    best = i;
            }
            selected[best] = true;
            SendHeartbeat(members[best], readRound);
        }
    }

    void SendHeartbeat(Progress member, ulong readRound)
    {
        var commit = LogIndex.Min(member.Match, node.Commit);
        node.Send(
            new Message.Heartbeat(node.Id, member.Id, node.Term, commit, readRound) { Replicated = node.Replicated }
        );
    }

    bool TrySend(Progress member)
    {
        var log = node.Log;
        var previous = member.Next - 1;
        var term = node.Options.ReadsCompactedEntries ? log.KnownTermAt(previous) : log.TermAt(previous);
        if (term is not { } previousTerm || NeedsInitialConfig(member, previous))
        {
            RequestSnapshot(member);
            return false;
        }
        if (previous < log.StartIndex)
        {
            CatchUp(member, previousTerm);
            return false;
        }
        var entries = member.CanSendEntries ? log.Slice(member.Next, log.LastIndex, node.Options.MaxAppendBytes) : [];
        var last = previous + (ulong)entries.Length;
        var shouldSend =
            entries.Length > 0
            || member.IsAppendForced
            || member.State == ProgressState.Probe
            || LogIndex.Min(node.Commit, last) > member.CommitSent;
        if (!shouldSend)
            return false;

        Send(member, previousTerm, entries, log.BytesBetween(previous, last));
        return true;
    }

    /// <summary>Serves a member that needs compacted entries. A probe carries none and needs no read.</summary>
    void CatchUp(Progress member, Term previousTerm)
    {
        if (member.State == ProgressState.Probe || member.IsAppendForced)
            Send(member, previousTerm, [], bytes: 0);
        if (member is not { State: ProgressState.Replicate, Active: true, CanSendEntries: true, AwaitsLogRead: false })
            return;
        member.AwaitsLogRead = true;
        node.RequestLogRead(new(member.Id, member.Next));
    }

    void Send(Progress member, Term previousTerm, Entry[] entries, long bytes)
    {
        var previous = member.Next - 1;
        node.Send(
            new Message.AppendEntries(node.Id, member.Id, node.Term, previous, previousTerm, node.Commit, entries)
        );
        member.Sent(entries.Length, bytes, node.Commit);
    }

    /// <summary>
    /// Returns whether the member needs a snapshot to learn the initial configuration. The bootstrap configuration is
    /// defined at index zero and is not stored in any entry, so a member that joins later cannot learn it from the log,
    /// even if the log is complete.
    /// </summary>
    bool NeedsInitialConfig(Progress member, LogIndex previous) =>
        previous == LogIndex.Zero && !node.InitialConfig.Voters.IsEmpty && !node.InitialConfig.Contains(member.Id);

    void RequestSnapshot(Progress member)
    {
        // Snapshots are expensive, so send them only to members that are responding.
        if (!member.Active)
            return;
        member.StartSnapshot(node.AppliedIndex);
        node.RequestSnapshot(member.Id);
    }

    ulong QuorumOf(Func<Progress, ulong> value, ulong own)
    {
        Span<ulong> values = stackalloc ulong[members.Length + 1];
        var voters = 0;
        if (node.Config.Voters.Contains(node.Id))
            values[voters++] = own;
        foreach (var member in members)
        {
            if (!member.IsLearner)
                values[voters++] = value(member);
        }
        return Quorum.MajorityValue(values[..voters]);
    }
}
