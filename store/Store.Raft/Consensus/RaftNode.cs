using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// Implements the Raft consensus algorithm for one member. The host, which is the code that drives the node, passes in
/// messages, ticks and proposals, and then performs the work returned in <see cref="Ready"/>. The node is deterministic
/// and uses no I/O, clocks or threads.
/// </summary>
/// <example>
/// <code>
///   node.Propose([new(EntryKind.Normal, command)]);
///   while (node.HasReady)
///   {
///       var ready = node.TakeReady();
///       disk.Write(ready.Persist);          // On completion, call node.Persisted(sequence) in order.
///       peers.Send(ready.Messages);         // Send immediately.
///       machine.Apply(ready.Committed);     // Afterward, call node.Applied(last).
///   }
/// </code>
/// </example>
public sealed partial class RaftNode
{
    /// <summary>
    /// The maximum number of terms by which a message may be ahead of this member. No real cluster holds this many
    /// elections while a member is offline. Without the limit, a message with the highest possible term would prevent
    /// all future elections.
    /// </summary>
    const ulong MaxTermsAhead = 1UL << 32;

    readonly Random random;
    Role role;

    public RaftNode(RaftOptions options, RaftStart start, Random random)
    {
        Invariant.Require(
            !options.Id.IsNone && options.ElectionTimeoutTicks > options.HeartbeatTicks && options.HeartbeatTicks > 0
        );
        Options = options;
        this.random = random;
        Log = new(start.Snapshot, start.Entries);
        Term = start.HardState.Term;
        VotedFor = start.HardState.VotedFor;
        Invariant.Require(start.Applied >= start.Snapshot.Index && start.Applied <= Log.LastIndex);
        Invariant.Require(start.HardState.Commit <= Log.LastIndex);
        // The persisted commit index can lag behind the applied index, because it is only written together with other
        // changes.
        Commit = LogIndex.Max(LogIndex.Max(start.HardState.Commit, start.Applied), InferCommitIndex(start.Entries));
        AppliedIndex = start.Applied;
        applyingIndex = start.Applied;
        Disk = new(start.HardState, Log.LastIndex);
        InitialConfig = start.Snapshot.Index == LogIndex.Zero ? start.Snapshot.Config : MembershipConfig.Empty;
        Config = start.Config ?? ConfigAt(start);
        role = new Follower(this, NodeId.None);
        if (start.HardState.Recovering)
            BeginRecovery();
        @checked = CurrentState();
    }

    public RaftStatus Status =>
        new(
            Id,
            role.Kind,
            Term,
            role.LeaderId,
            Commit,
            AppliedIndex,
            Log.FirstIndex,
            Log.LastIndex,
            Log.LastTerm,
            role.TransferTarget,
            Config,
            role.Followers,
            Recovery
        )
        {
            Replicated = Replicated,
        };

    /// <summary>Advances the logical clock by one heartbeat interval.</summary>
    public void Tick()
    {
        Disk.Tick();
        role.Tick();
        SendRecoveryRequests();
    }

    /// <summary>
    /// Processes a received message. It is safe to call this method with stale messages, duplicates and messages from
    /// unknown senders.
    /// </summary>
    public void Step(Message message)
    {
        if (message.To != Id || (message.Term > Term && message.Term.Value - Term.Value > MaxTermsAhead))
            return;
        if (recoveryRound is not null && floor is null)
        {
            StepInRecoveryRound(recoveryRound, message);
            return;
        }
        switch (message)
        {
            // These requests are not part of the consensus protocol, so their terms never change this member's term.
            case Message.Propose propose:
                if (propose.Term == Term)
                    role.ProposeForwarded(propose.Entries);
                return;
            case Message.ReadIndexRequest request:
                role.ReadIndex(request.From, request.Term, request.Context);
                return;
            case Message.TransferLeader transfer:
                if (role.Kind == RaftRole.Leader)
                    role.TransferLeadership(transfer.Target);
                return;
            case Message.InstallSnapshot install:
                HandleSnapshot(install);
                return;
            case Message.RecoveryRequest request:
                OnRecoveryRequest(request);
                return;
            case Message.RecoveryReply reply:
                LowerFloor(reply);
                return;
            // A committed entry is valid in every term.
            case Message.PreVoteReply reply:
                LearnCommitted(reply.Committed);
                break;
        }
        if (message.Term < Term)
            RespondToStaleTerm(message);
        else if (message.Term == Term || HandleLaterTerm(message))
            StepInTerm(message);
    }

    /// <summary>
    /// Starts an election with a pre-vote, as if the election timeout had elapsed. Used by tests and by single-member
    /// clusters, which do not need to wait.
    /// </summary>
    public void Campaign()
    {
        if (role.Kind != RaftRole.Leader)
            Campaign(transfer: false);
    }

    /// <summary>
    /// Proposes commands in order. Either all of the commands are accepted or none are. A follower forwards the
    /// commands to the leader. Accepted commands are either appended in the current term or dropped.
    /// </summary>
    public ProposeError Propose(IReadOnlyList<ProposedEntry> entries)
    {
        if (!Config.Voters.IsEmpty && !Config.Contains(Id))
            return ProposeError.NotMember;
        return entries.Count == 0 ? ProposeError.None : role.Propose(entries);
    }

    /// <summary>
    /// Requests an index at which a read is linearizable. The result is returned in <see cref="Ready.Reads"/>. If there
    /// is no leader or the leader changes, no result is returned, and the caller must retry with a new context.
    /// </summary>
    public void ReadIndex(ulong context) => role.ReadIndex(Id, Term, context);

    /// <summary>
    /// Transfers leadership to the target. The transfer is aborted after an election timeout. A follower forwards the
    /// request to the leader.
    /// </summary>
    public void TransferLeadership(NodeId target) => role.TransferLeadership(target);

    /// <summary>
    /// Reports that the state machine has applied all entries up to the index, or has been restored from a snapshot at
    /// that index.
    /// </summary>
    public void Applied(LogIndex index)
    {
        Invariant.Require(index >= AppliedIndex && index <= applyingIndex);
        AppliedIndex = index;
        role.Applied();
    }

    /// <summary>
    /// Applies a configuration change. As in etcd, a membership change takes effect when its entry is applied. The
    /// change is ignored while a later snapshot is waiting to be restored, because the snapshot's configuration takes
    /// precedence.
    /// </summary>
    public MembershipConfig ApplyConfigChange(ConfigChange change)
    {
        if (restore is not null)
            return Config;
        var next = Config.With(change);
        if (!next.Equals(Config))
        {
            Config = next;
            role.ConfigChanged();
        }
        return next;
    }

    /// <summary>
    /// Reports that the transport could not reach the member. Replication to that member reverts to probing.
    /// </summary>
    public void ReportUnreachable(NodeId id) => role.ReportUnreachable(id);

    /// <summary>
    /// Reports that the snapshot for a member covers at least the given index, so that the log entries after that index
    /// are retained. The snapshot may be in transit or about to be sent. The host calls this method whenever it creates
    /// a snapshot or learns that a later snapshot will supersede the current snapshot. It also calls this method when
    /// it skips a snapshot request because a transfer is already in progress.
    /// </summary>
    public void ReportSnapshotCreated(NodeId id, LogIndex index) => role.ReportSnapshotCreated(id, index);

    /// <summary>
    /// Reports that the host has finished or abandoned streaming the snapshot at <paramref name="index"/> to the
    /// member.
    /// </summary>
    public void ReportSnapshot(NodeId id, LogIndex index, bool delivered) => role.ReportSnapshot(id, index, delivered);

    /// <summary>Completes one of <see cref="Ready.LogReads"/>.</summary>
    /// <param name="entries">
    /// Any number of consecutive entries from <see cref="LogRead.First"/> onward. If there are none, the follower
    /// receives a snapshot.
    /// </param>
    public void ReportLogRead(LogRead read, IReadOnlyList<Entry> entries) => role.ReportLogRead(read, entries);

    /// <summary>
    /// Returns the highest index up to which the log can be compacted. The most recent applied entries are retained, up
    /// to the entry limit or the byte limit, whichever is reached first. A leader also retains the entries needed by a
    /// member that is lagging or receiving a snapshot, unless they exceed <paramref name="maxCatchUpBytes"/>.
    /// </summary>
    public LogIndex CompactableUpTo(ulong maxEntries, long maxBytes, long maxCatchUpBytes)
    {
        // After a snapshot restore, the applied index can be ahead of the durable log.
        var written = LogIndex.Min(AppliedIndex, Disk.Stable);
        return LogIndex.Min(Log.StartOfLast(written, maxEntries, maxBytes), role.RetainAfter(maxCatchUpBytes));
    }

    /// <summary>The index before the first retained log entry.</summary>
    public LogIndex LogStart => Log.StartIndex;

    /// <summary>Returns the total size in bytes of the entries from the start of the log up to the index.</summary>
    public long LogBytesUpTo(LogIndex index) => Log.BytesBetween(Log.StartIndex, index);

    /// <summary>Returns the number of bytes of memory retained by the log entries after the index.</summary>
    public long LogMemoryAfter(LogIndex index) => Log.MemoryAfter(index);

    /// <summary>
    /// Returns the index up to which the log must be compacted to fit within the memory limit. The result includes only
    /// entries that are applied and durable.
    /// </summary>
    public LogIndex LogStartWithin(long maxMemory) =>
        LogIndex.Min(Log.StartWithin(maxMemory), LogIndex.Min(AppliedIndex, Disk.Stable));

    /// <summary>
    /// Discards the in-memory entries up to and including the index, which must not exceed the applied index.
    /// </summary>
    public void CompactLog(LogIndex upTo)
    {
        Invariant.Require(upTo <= AppliedIndex);
        Log.Compact(upTo);
    }

    /// <summary>
    /// Returns the term of the entry at the index, for use in snapshot metadata, or <c>null</c> if the log does not
    /// contain the entry.
    /// </summary>
    public Term? TermAt(LogIndex index) => Log.TermAt(index);

    /// <summary>
    /// Infers a commit index from the membership changes in the log. A membership change is proposed only after the
    /// previous change has been applied. A later change in the log therefore proves that the earlier change is
    /// committed, even if the persisted commit index is lower. Without this inference, a member could count votes in a
    /// configuration that is two changes old. The quorums of that configuration might not overlap with the current
    /// quorums:
    /// <list type="number">
    /// <item>In the cluster {1, 2, 3}, leader 3 removes member 2. It then removes member 1, which acknowledges that
    /// entry. Member 1 has both entries, but crashes before it persists a commit index for either.</item>
    /// <item>Member 3 continues alone. Member 1 restarts, campaigns in {1, 2, 3} and receives the vote of member 2. Two
    /// leaders now commit different entries.</item>
    /// </list>
    /// </summary>
    static LogIndex InferCommitIndex(IReadOnlyList<Entry> entries)
    {
        var hasLaterChange = false;
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            if (!entries[i].ChangesMembership)
                continue;
            if (hasLaterChange)
                return entries[i].Index;
            hasLaterChange = true;
        }
        return LogIndex.Zero;
    }

    /// <summary>
    /// Returns the configuration at the start of the log, updated with the changes that the state machine has already
    /// applied.
    /// </summary>
    static MembershipConfig ConfigAt(RaftStart start)
    {
        var config = start.Snapshot.Config;
        foreach (var entry in start.Entries)
        {
            if (entry.Index > start.Applied)
                break;
            if (entry.Kind == EntryKind.ConfigChange)
                config = config.With(ConfigChange.Decode(entry.Data));
        }
        return config;
    }
}
