using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Tracking;

namespace Store.Raft.Consensus;

/// <summary>
/// The role of the member that accepts, replicates and commits proposals (Raft §5.3). It also handles leadership
/// transfers.
/// </summary>
sealed class Leader : Role
{
    readonly LogReplicator replicator;
    readonly ReadRounds reads = new();

    /// <summary>
    /// The index of the no-op entry that starts this term. Committing it also commits all earlier entries (Raft §8).
    /// </summary>
    readonly LogIndex noOpIndex;

    /// <summary>
    /// The index of the last entry that may be a membership change. It is initially the index of the no-op entry,
    /// because an uncommitted change from an earlier leader may precede that entry. Applying the no-op entry also
    /// proves that this leader has committed an entry in its own term. Without that guarantee, two changes from
    /// different terms could have non-overlapping quorums.
    /// </summary>
    LogIndex pendingConfig;

    /// <summary>
    /// The index of the membership change in the log that this member has not applied, or <c>null</c>. There is at most
    /// one, because a change is proposed only after the previous one is committed, and a candidate has applied every
    /// committed change.
    /// </summary>
    LogIndex? unappliedChange;
    NodeId transferTarget;

    /// <summary>
    /// The proposals that followers forwarded during a leadership transfer. They are appended if the transfer is
    /// aborted. If it succeeds, the followers propose them again.
    /// </summary>
    readonly List<IReadOnlyList<ProposedEntry>> deferredProposals = [];
    long deferredBytes;
    int heartbeatElapsed;
    int electionElapsed;

    /// <summary>
    /// The number of consecutive ticks during which committed entries have been waiting for this member's disk and no
    /// write has completed.
    /// </summary>
    int stallElapsed;
    bool needsFlush = true;

    public Leader(RaftNode node)
        : base(node)
    {
        replicator = new(node);
        noOpIndex = node.Log.LastIndex.Next;
        pendingConfig = noOpIndex;
        for (var index = node.Commit.Next; index < noOpIndex; index = index.Next)
        {
            if (node.Log[index].ChangesMembership)
                unappliedChange = index;
        }
    }

    public override RaftRole Kind => RaftRole.Leader;

    public override NodeId LeaderId => Node.Id;

    public override bool HasLeaderContact => true;

    public override NodeId TransferTarget => transferTarget;

    public override bool NeedsFlush => needsFlush;

    bool HasCommittedInTerm => Node.Commit >= noOpIndex;

    public override void Enter() => Node.Log.Append(new Entry(Node.Term, noOpIndex, EntryKind.Normal, default));

    public override void Tick()
    {
        // A leader with a stalled disk steps down only if the other members' disks are making progress. Members that
        // share a host or a storage system stall together. In that case, stepping down would only cause repeated
        // elections until the disks recover.
        stallElapsed = Node.Commit > Node.Disk.Stable ? stallElapsed + 1 : 0;
        if (stallElapsed > Node.Options.ElectionTimeoutTicks)
        {
            StepDown();
            return;
        }
        if (++electionElapsed >= Node.Options.ElectionTimeoutTicks)
        {
            electionElapsed = 0;
            AbortTransfer();
            if (!replicator.QuorumActive())
            {
                Node.BecomeFollower(Node.Term, NodeId.None);
                return;
            }
            foreach (var member in replicator.Members)
                member.Active = false;
        }
        if (++heartbeatElapsed < Node.Options.HeartbeatTicks)
            return;
        heartbeatElapsed = 0;
        // Start a new round without waiting for the current round, whose heartbeats may have been lost. Confirming the
        // new round also confirms the current round.
        if (reads.Waiting && HasCommittedInTerm)
            reads.Open(Node.Commit);
        replicator.SendHeartbeats(reads.Newest);
        // Complete the reads here, because the only voter of a cluster forms a quorum alone and never receives
        // heartbeat responses.
        if (reads.InProgress)
            CompleteReads();
        needsFlush = true;
    }

    public override void Step(Message message)
    {
        Invariant.Require(message is not (Message.AppendEntries or Message.Heartbeat), "a term has at most one leader");
        if (replicator.Find(message.From) is not { } member)
            return;
        member.Active = true;
        switch (message)
        {
            case Message.AppendAccepted accepted:
                OnAccepted(member, accepted.Match);
                break;
            case Message.AppendRejected rejected:
                var agreed = Node.Log.LastNotAfter(rejected.HintIndex, rejected.HintTerm).Index;
                needsFlush |= member.Rejected(rejected.Rejected, agreed);
                break;
            case Message.HeartbeatReply reply:
                OnHeartbeatReply(member, reply.ReadContext);
                break;
        }
    }

    public override ProposeError Propose(IReadOnlyList<ProposedEntry> entries)
    {
        if (!transferTarget.IsNone)
            return ProposeError.TransferInProgress;
        var bytes = 0L;
        var changes = 0;
        for (var i = 0; i < entries.Count; i++)
        {
            bytes += entries[i].Data.Length;
            if (ChangesMembership(entries[i]))
                changes++;
        }
        if (changes > 1 || (changes == 1 && pendingConfig > Node.AppliedIndex))
            return ProposeError.ConfigChangePending;
        // Always accept a proposal when nothing is uncommitted. Otherwise a proposal larger than the limit could never
        // be accepted.
        var uncommitted = Node.Log.BytesBetween(Node.Commit, Node.Log.LastIndex);
        if (uncommitted > 0 && uncommitted + bytes > Node.Options.MaxUncommittedBytes)
            return ProposeError.TooManyUncommitted;

        for (var i = 0; i < entries.Count; i++)
        {
            var entry = new Entry(Node.Term, Node.Log.LastIndex.Next, entries[i].Kind, entries[i].Data);
            if (ChangesMembership(entries[i]))
            {
                pendingConfig = entry.Index;
                unappliedChange = entry.Index;
            }
            Node.Log.Append(entry);
        }
        needsFlush = true;
        return ProposeError.None;
    }

    public override void ProposeForwarded(IReadOnlyList<ProposedEntry> entries)
    {
        if (
            Propose(entries) != ProposeError.TransferInProgress
            || entries.Count == 0
            || Node.Options.InjectTransferDropBug
        )
            return;
        var uncommitted = Node.Log.BytesBetween(Node.Commit, Node.Log.LastIndex);
        if (uncommitted + deferredBytes >= Node.Options.MaxUncommittedBytes)
            return;
        deferredProposals.Add(entries);
        deferredBytes += entries.Sum(entry => (long)entry.Data.Length);
    }

    public override void ReadIndex(NodeId from, Term term, ulong context)
    {
        if (HasCommittedInTerm && RequestConfirmsLeadership(from, term))
        {
            Node.Send(new Message.ReadIndexReply(Node.Id, from, Node.Term, context, Node.Commit));
            return;
        }
        reads.Add(from, context);
        needsFlush = true;
    }

    public override void TransferLeadership(NodeId target)
    {
        if (target == transferTarget)
            return;
        AbortTransfer();
        if (replicator.Find(target) is not { IsLearner: false } member)
            return;
        transferTarget = target;
        electionElapsed = 0;
        needsFlush = true;
        // The target may have missed the last append, so probe it now instead of waiting for the next heartbeat.
        member.ForceAppend();
        TransferIfCaughtUp(member);
    }

    public override void Flush()
    {
        needsFlush = false;
        OpenReadRound();
        replicator.SendAppends();
    }

    public override void LogPersisted()
    {
        stallElapsed = 0;
        AdvanceCommit();
    }

    public override void Applied()
    {
        if (unappliedChange is not { } change || change > Node.AppliedIndex)
            return;
        unappliedChange = null;
        AdvanceCommit();
    }

    public override void ConfigChanged()
    {
        if (!Node.Config.Voters.Contains(Node.Id))
        {
            // A committed change has removed this member or demoted it to a learner, so it steps down (Raft
            // dissertation §4.2.2). It first broadcasts the commit index, because the other members exclude it from the
            // quorum only after they learn that the change is committed.
            replicator.SendHeartbeats(readRound: 0);
            Node.BecomeFollower(Node.Term, NodeId.None);
            return;
        }
        replicator.Configure();
        if (replicator.Find(transferTarget) is not { IsLearner: false })
            AbortTransfer();
        // The quorum may now be smaller, so pending reads may already have enough acknowledgments.
        CompleteReads();
        needsFlush = true;
    }

    public override LogIndex RetainAfter(long maxBytes) => replicator.RetainAfter(maxBytes);

    public override void ReportUnreachable(NodeId id) => replicator.Find(id)?.Unreachable();

    public override void ReportLogRead(LogRead read, IReadOnlyList<Entry> entries)
    {
        replicator.OnLogRead(read, entries);
        needsFlush = true;
    }

    public override void ReportSnapshotCreated(NodeId id, LogIndex index) =>
        replicator.Find(id)?.SnapshotCreated(index);

    public override void ReportSnapshot(NodeId id, LogIndex index, bool delivered) =>
        replicator.Find(id)?.EndSnapshot(index, delivered);

    public override IReadOnlyList<FollowerStatus> Followers
    {
        get
        {
            var members = replicator.Members;
            var followers = new FollowerStatus[members.Length];
            for (var i = 0; i < followers.Length; i++)
            {
                var m = members[i];
                followers[i] = new(
                    m.Id,
                    m.Match,
                    m.Next,
                    m.IsLearner,
                    m.Active,
                    m.IsUnreachable,
                    m.State switch
                    {
                        ProgressState.Probe => nameof(ProgressState.Probe),
                        ProgressState.Replicate => nameof(ProgressState.Replicate),
                        _ => nameof(ProgressState.Snapshot),
                    }
                );
            }
            return followers;
        }
    }

    public override void CheckInvariants()
    {
        Invariant.Require(Node.Config.Voters.Contains(Node.Id));
        foreach (var member in replicator.Members)
            Invariant.Require(member.Next > member.Match && member.Match <= Node.Log.LastIndex);
    }

    static bool ChangesMembership(ProposedEntry entry) =>
        entry.Kind == EntryKind.ConfigChange && ConfigChange.Decode(entry.Data).ChangesMembership;

    void OnAccepted(Progress member, LogIndex match)
    {
        if (match > Node.Log.LastIndex)
        {
            // The member acknowledged an index beyond the end of the leader's log. Either the leader has lost entries,
            // or the message did not come from that member. In both cases, an election determines which member has the
            // complete log.
            Node.BecomeFollower(Node.Term, NodeId.None);
            return;
        }
        if (!member.Accepted(match, Node.Log.StartIndex))
            return;
        needsFlush = true;
        AdvanceCommit();
        if (member.Id == transferTarget)
            TransferIfCaughtUp(member);
    }

    void OnHeartbeatReply(Progress member, ulong readRound)
    {
        member.ReadRound = Math.Max(member.ReadRound, readRound);
        if (reads.InProgress)
            CompleteReads();
        if (member.Match == Node.Log.LastIndex && member.State == ProgressState.Replicate)
            return;
        member.ForceAppend();
        needsFlush = true;
    }

    /// <summary>
    /// Advances the commit index. Only entries from the current term are committed by counting replicas; earlier
    /// entries are committed indirectly (Raft §5.4.2, figure 8).
    /// </summary>
    /// <remarks>
    /// The entries after a membership change wait until it is applied, so that a quorum of the new configuration
    /// commits them. Recovery from log loss depends on this. Otherwise, in the cluster {1, 2, 3}, members 2 and 3 could
    /// commit an entry that follows the removal of member 2, and the log of member 3 would be the only remaining copy.
    /// </remarks>
    void AdvanceCommit()
    {
        var match = replicator.QuorumMatch();
        if (match <= Node.Commit || (Node.Log.TermAt(match) != Node.Term && !Node.Options.InjectOldTermCommitBug))
            return;
        Node.CommitTo(LogIndex.Min(match, unappliedChange ?? match));
        needsFlush = true;
    }

    void AbortTransfer()
    {
        transferTarget = NodeId.None;
        foreach (var entries in deferredProposals)
            Propose(entries);
        deferredProposals.Clear();
        deferredBytes = 0;
    }

    void TransferIfCaughtUp(Progress target)
    {
        if (target.Match == Node.Log.LastIndex)
            Node.Send(new Message.TimeoutNow(Node.Id, target.Id, Node.Term));
    }

    /// <summary>
    /// Steps down and instructs the most up-to-date voter to campaign immediately, so that the cluster does not have to
    /// wait for an election timeout.
    /// </summary>
    void StepDown()
    {
        Progress? successor = null;
        foreach (var member in replicator.Members)
        {
            if (member.Id == Node.Id || member.IsLearner)
                continue;
            if (successor is null || (member.Active, member.Match).CompareTo((successor.Active, successor.Match)) > 0)
                successor = member;
        }
        if (successor is not null)
            Node.Send(new Message.TimeoutNow(Node.Id, successor.Id, Node.Term));
        Node.BecomeFollower(Node.Term, NodeId.None);
    }

    /// <summary>
    /// Starts a read round if reads are waiting. Reads are deferred until the no-op entry is committed, because until
    /// then the leader does not know which entries its predecessors committed (Raft dissertation §6.4).
    /// </summary>
    void OpenReadRound()
    {
        if (!reads.Waiting || reads.InProgress || !HasCommittedInTerm)
            return;
        reads.Open(Node.Commit);
        replicator.SendReadRound(reads.Newest);
        // The only voter of a cluster forms a quorum alone, so its reads can complete immediately.
        CompleteReads();
    }

    /// <summary>
    /// Returns whether the requesting member and this leader form a quorum, as they do in a three-member cluster. The
    /// ReadIndex request itself then confirms leadership, which saves half of the messages of a read round. This is
    /// safe for the following reasons:
    /// <list type="number">
    /// <item>The member sent the request after it received the client's read, and it was still in the leader's
    /// term.</item>
    /// <item>The member therefore had not voted in a later term when the read arrived. This leader has not voted in a
    /// later term either.</item>
    /// <item>Electing a newer leader requires the vote of one of these two members. No newer leader existed when the
    /// read arrived, so every write that was acknowledged before the read is committed on this leader.</item>
    /// </list>
    /// A heartbeat response provides the same guarantee. The only difference is that the member starts the exchange
    /// instead of the leader.
    /// </summary>
    bool RequestConfirmsLeadership(NodeId from, Term term) =>
        from != Node.Id
        && term == Node.Term
        && Node.Config.Voters.Contains(from)
        && Quorum.Size(Node.Config.Voters.Count) <= 2;

    void CompleteReads()
    {
        var confirmed = replicator.QuorumReadRound();
        while (reads.TryTake(confirmed, out var round))
        {
            foreach (var (from, context) in round.Reads)
            {
                if (from == Node.Id)
                    Node.CompleteRead(context, round.Index);
                else
                    Node.Send(new Message.ReadIndexReply(Node.Id, from, Node.Term, context, round.Index));
            }
        }
        needsFlush |= reads.Waiting;
    }
}
