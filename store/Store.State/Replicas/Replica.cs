using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State.Auth;
using Store.State.Commands;
using Store.State.StateMachines;
using Store.State.Time;

namespace Store.State.Replicas;

/// <summary>
/// Combines the Raft core and the state machine of one member. The host provides inputs by calling methods, and all
/// resulting work is returned as <see cref="Effects"/>. This class ensures that state is persisted and entries are
/// applied before the corresponding responses are sent. It is deterministic and not thread-safe.
/// <para>All inputs between two calls to <see cref="TakeEffects"/> form one batch, with one Raft proposal and one
/// ReadIndex round. The first call returns the messages and disk writes for a batch. Committed entries are applied in
/// the following call, so that applying them does not delay that I/O. Call <see cref="TakeEffects"/> until
/// <see cref="HasEffects"/> is <c>false</c>.</para>
/// </summary>
public sealed partial class Replica
{
    /// <summary>
    /// The number of election timeouts for which a removed member keeps running. Another member may not know yet that
    /// the removal is committed. The delay lets that member campaign in the old configuration and receive the removed
    /// member's vote.
    /// </summary>
    const int RemovedElectionTimeouts = 3;

    readonly ReplicaOptions options;
    readonly RaftNode raft;
    readonly PendingProposals pending;
    readonly Func<ulong, bool> isAwaited;
    readonly WaitingReads reads;
    readonly LogRetention retention;
    readonly LeaseClock leases;
    readonly ClockObserver clocks = new();
    readonly ReplayBarrier replay = new();
    readonly NodeId self;
    StateMachine state;

    long now;
    NodeId leader;
    Term term;
    RaftRole role;

    /// <summary>
    /// The tick at which this member first saw a leader after starting, or <c>null</c> if it has not seen one yet.
    /// </summary>
    long? firstLeaderTick;

    /// <summary>
    /// The tick at which this member learned of the most recent leader. The value is kept while there is no leader.
    /// </summary>
    long leaderSinceTick;

    List<ProposedEntry> proposals = [];
    readonly List<ulong> proposalIds = [];
    readonly Queue<(ConfigChangeKind Kind, MemberChange Change)> changes = new();
    (ulong RequestId, NodeId Target, long Deadline)? transfer;

    /// <summary>The target of the last leadership transfer that this member initiated automatically.</summary>
    NodeId lastTransferee;
    bool proposalsArrived;
    bool leaderChanged;

    List<Entry> committed = [];
    SnapshotMetadata? restoring;
    bool removed;

    /// <summary>The tick at which a removed member shuts down, or <c>null</c> if no shutdown is scheduled.</summary>
    long? leaveTick;
    bool leaving;

    List<Reply> replies = [];
    List<ReadReply> readReplies = [];
    List<GrantedToken> tokens = [];
    List<IMessage> leaseResponses = [];

    public Replica(ReplicaOptions options, RaftStart start, StateMachine state, Random random)
    {
        this.options = options;
        this.state = state;
        self = options.Raft.Id;
        raft = new(options.Raft, start, random);
        pending = new(options.RequestTimeoutTicks);
        isAwaited = pending.Contains;
        reads = new((ulong)random.NextInt64() << 16, options.RequestTimeoutTicks, options.Ticks(500));
        retention = new(raft, options);
        leases = new(options.TickMilliseconds);
        replay.Observe(raft);
        LeaveIfRemoved();
        UpdateIntegrityState();
        UpdateCorruptionState();
    }

    public StateMachine State => state;

    public RaftStatus Status => raft.Status;

    public LogIndex CommitIndex => raft.CommitIndex;

    /// <summary>The number of requests proposed by this member that are waiting for a result.</summary>
    public int PendingCount => pending.Count;

    public NodeId Leader => leader;

    public bool IsLeader => role == RaftRole.Leader;

    /// <summary>Whether the state may be older than one that was served before. It must not be served.</summary>
    public bool IsReplaying => !replay.IsPassedBy(new(state.AppliedTerm, state.Applied));

    /// <summary>
    /// Whether a WAL write has been pending for longer than an election timeout. A member with a stalled disk does not
    /// act as the leader unless it is the only voter.
    /// </summary>
    public bool IsDiskStalled => raft.IsDiskStalled;

    /// <summary>
    /// The number of leader changes observed, including the first election and any reelection of the same leader.
    /// </summary>
    public long LeaderChanges { get; private set; }

    /// <summary>
    /// The current time, set by the host before each tick. A leader records it in the log as the time of the latest
    /// revision.
    /// </summary>
    public ClockReading Clock { get; set; }

    /// <summary>The current estimate of the cluster clock. This property can be read from any thread.</summary>
    public ClockEstimate? ClockEstimate => clocks.Estimate;

    public void Tick()
    {
        now++;
        raft.Tick();
        clocks.Observe(state.LatestTimedRevision, Clock.MonotonicMs);
        ObserveLeadership();
        LockedTick();
        ExpireRequests();
        if (reads.Retry(now, immediately: false) is { } context)
        {
            ReadIndexRetries++;
            raft.ReadIndex(context);
        }
        ResumeProposing();
        if (IsLeader && !removed)
            LeaderTick();
        RebuildTick();
        if (now >= leaveTick)
            (leaving, leaveTick) = (true, null);
    }

    /// <summary>
    /// The number of ReadIndex requests that were retried because they were lost, delayed or sent to a former leader.
    /// </summary>
    public long ReadIndexRetries { get; private set; }

    /// <summary>
    /// Returns the reason why the message contradicts this member's state, or <c>null</c> if the message is plausible.
    /// The Raft core treats such a message as an invariant violation and terminates the process, which is appropriate
    /// only for local bugs. A host that does not trust its peers must call this method first and drop invalid messages.
    /// </summary>
    public string? ValidateMessage(Message message)
    {
        if (message is not (Message.AppendEntries or Message.Heartbeat))
            return null;
        if (message.Term == raft.CurrentTerm && !raft.Leader.IsNone && raft.Leader != message.From)
            return $"the sender claims to be the leader of term {message.Term}, but the leader of that term is"
                + $" {raft.Leader}";
        // If the disk lost entries that this member acknowledged before a restart, the loss is detected soon after
        // startup and the Raft core begins recovery. Later on, a commit index beyond the end of the local log can only
        // be invalid.
        return
            message is Message.Heartbeat { Commit: var commit }
            && commit > raft.LastIndex
            && now - firstLeaderTick > options.RequestTimeoutTicks
            ? $"commit index {commit} is greater than this member's last log index {raft.LastIndex}"
            : null;
    }

    public void Receive(Message message)
    {
        lastMessageTicks[message.From] = now;
        // A message that arrives in the same tick as a disconnect does not prove that the peer is reachable, because it
        // may have been sent before the disconnect.
        if (unreachablePeers.Count > 0 && unreachableTicks.GetValueOrDefault(message.From) < now)
            unreachablePeers.Remove(message.From);
        // While a snapshot is being installed, a new leader may send a newer snapshot. Accepting it now would complete
        // the first installation with the second snapshot's metadata. Drop the message as if it were lost. The leader
        // then probes to find this member's log position.
        if (message is Message.InstallSnapshot && restoring is not null)
            return;
        if (!ApplyBackpressure(message) && !TryHandleIntegrityMessage(message))
            raft.Step(message);
    }

    public void Persisted(ulong sequence) => raft.Persisted(sequence);

    /// <summary>
    /// Reports that a connection to the member is established. It is considered open until
    /// <see cref="ReportUnreachable"/> is called.
    /// </summary>
    public void ReportConnected(NodeId id) => connectedTicks.TryAdd(id, now);

    public void ReportUnreachable(NodeId id)
    {
        connectedTicks.Remove(id);
        unreachableTicks[id] = now;
        unreachablePeers.Add(id);
        raft.ReportUnreachable(id);
    }

    /// <inheritdoc cref="RaftNode.ReportSnapshotCreated"/>
    public void ReportSnapshotCreated(NodeId id, LogIndex index) => raft.ReportSnapshotCreated(id, index);

    public void ReportSnapshot(NodeId id, LogIndex index, bool delivered) => raft.ReportSnapshot(id, index, delivered);

    /// <summary>
    /// Reports that the host has restored the storage engine from the snapshot in <see cref="Effects.Restore"/>, and
    /// resumes from that state. The host may close the previous engine after this call.
    /// </summary>
    public void Restored(StateMachine state)
    {
        Invariant.Require(restoring is not null && state.Applied == restoring.Index);
        this.state.ReplaceWith(state);
        this.state = state;
        restoring = null;
        MarkProposalsUndecidable();
        RetryLocked();
        raft.Applied(state.Applied);
        retention.EngineFlushed(state.Applied);
        LeaveIfRemoved();
        publish = true;
        OnRebuilt();
    }

    /// <summary>
    /// Reports that the storage engine is durable up to the given index. The Raft log can be compacted up to that
    /// index, except for the entries that lagging followers may need.
    /// </summary>
    public void EngineFlushed(LogIndex index)
    {
        retention.EngineFlushed(index);
        ResumeProposing();
    }

    public bool HasEffects =>
        raft.HasReady
        || proposalsArrived
        || leaderChanged
        || leaving
        || replies.Count > 0
        || readReplies.Count > 0
        || publish
        || (CanApply && retention.NeedsFlush(state.Applied))
        || integrityMessages.Count > 0
        || stateRequesters.Count > 0
        || (committed.Count > 0 && CanApply)
        || (reads.NeedsRound && !leader.IsNone);

    public Effects TakeEffects()
    {
        replay.Observe(raft);
        ObserveLeadership();
        if (committed.Count > 0 && CanApply)
            ApplyCommitted();
        ProposeWithinLimit();
        if (reads.NeedsRound && !leader.IsNone)
            raft.ReadIndex(reads.NextContext(now));

        var ready = raft.HasReady ? raft.TakeReady() : EmptyReady;
        Accept(ready);
        // Apply the committed entries immediately if doing so does not delay any disk write or message.
        if (ready.Persist is null && ready.Messages.Count == 0 && committed.Count > 0 && CanApply)
            ApplyCommitted();
        ObserveLeadership();
        reads.Release(state.Applied, readReplies);
        var compactTo = retention.NextCompactionIndex();
        if (compactTo is { } upTo)
            raft.CompactLog(upTo);
        return CreateEffects(ready, compactTo);
    }

    static readonly Ready EmptyReady = new();

    readonly Dictionary<NodeId, long> lastMessageTicks = [];
    readonly Dictionary<NodeId, long> unreachableTicks = [];

    /// <summary>The tick at which each open connection was established.</summary>
    readonly Dictionary<NodeId, long> connectedTicks = [];

    /// <summary>The members that have disconnected and have not sent a message since.</summary>
    readonly HashSet<NodeId> unreachablePeers = [];
    bool publish;

    void Accept(Ready ready)
    {
        foreach (var response in ready.Reads)
            reads.Confirm(response);
        if (ready.Restore is { } snapshot)
        {
            // The snapshot already includes all committed entries up to its index.
            restoring = snapshot;
            committed.RemoveAll(entry => entry.Index <= snapshot.Index);
        }
        if (committed.Count == 0)
            committed = [.. ready.Committed];
        else
            committed.AddRange(ready.Committed);
    }

    Effects CreateEffects(Ready ready, LogIndex? compactTo)
    {
        leaderChanged = false;
        var effects = new Effects
        {
            Persist = ready.Persist,
            Send = integrityMessages.Count > 0 ? [.. ready.Messages, .. integrityMessages] : ready.Messages,
            Replies = Drain(ref replies),
            Reads = Drain(ref readReplies),
            SnapshotsNeeded =
                stateRequesters.Count > 0 ? [.. ready.SnapshotsNeeded.Union(stateRequesters)] : ready.SnapshotsNeeded,
            Tokens = Drain(ref tokens),
            Leases = Drain(ref leaseResponses),
            Restore = ready.Restore,
            Published = publish ? state.View : null,
            CompactLog = compactTo,
            FlushEngine = CanApply && retention.TryRequestFlush(state.Applied),
            Removed = leaving,
        };
        leaving = false;
        integrityMessages.Clear();
        stateRequesters.Clear();
        publish = false;
        return effects;
    }

    static IReadOnlyList<T> Drain<T>(ref List<T> list)
    {
        if (list.Count == 0)
            return Array.Empty<T>();
        (var drained, list) = (list, []);
        return drained;
    }

    void ApplyCommitted()
    {
        var entries = TakeApplyBatch();
        if (TryApply(entries) is not { } results)
            return;
        RequeueUnapplied(entries);
        var next = 0;
        foreach (var entry in entries)
        {
            ApplyResult? result = next < results.Count && results[next].Index == entry.Index ? results[next++] : null;
            if (entry.Kind == EntryKind.ConfigChange)
                ApplyChange(entry, result);
            if (result is not null)
                CompleteRequest(result);
        }
        RetryLostProposals(entries[^1].Term);
        RetryLocked();
        raft.Applied(entries[^1].Index);
        publish = true;
        if (IsLeader)
            UpdateLeaseClock(results);
        ProposeSlice();
        UpdateIntegrityState();
    }

    /// <summary>
    /// Removes the next batch of committed entries from the queue. The batch is small enough not to delay messages and
    /// heartbeats for long; the remaining entries are applied in later calls.
    /// </summary>
    List<Entry> TakeApplyBatch()
    {
        var (count, bytes) = (0, 0L);
        while (count < committed.Count && count < options.MaxApplyEntries && bytes < options.MaxApplyBytes)
            bytes += committed[count++].SizeBytes;
        var slice = committed;
        committed = slice.Count == count ? [] : slice.GetRange(count, slice.Count - count);
        slice.RemoveRange(count, slice.Count - count);
        return slice;
    }

    /// <summary>Puts the entries that the state machine did not apply at the front of the queue again.</summary>
    void RequeueUnapplied(List<Entry> slice)
    {
        if (slice[^1].Index <= state.Applied)
            return;
        var first = slice.FindIndex(entry => entry.Index > state.Applied);
        committed.InsertRange(0, slice.GetRange(first, slice.Count - first));
        slice.RemoveRange(first, slice.Count - first);
    }

    /// <summary>
    /// Applies a membership change to the Raft core. If the state machine rejected the change, every member skips it.
    /// For example, a change is rejected if it adds a member that already exists or was removed.
    /// </summary>
    void ApplyChange(Entry entry, ApplyResult? result)
    {
        if (result is { Error: not StoreError.None })
            return;
        var change = ConfigChange.Decode(entry.Data);
        raft.ApplyConfigChange(change);
        LeaveIfRemoved();
    }

    void LeaveIfRemoved()
    {
        if (removed || !state.View.Cluster.Removed.Contains(self))
            return;
        removed = true;
        leaveTick = now + RemovedElectionTimeouts * options.Raft.ElectionTimeoutTicks;
    }

    void CompleteRequest(ApplyResult result)
    {
        if (result.Token is { } token)
            tokens.Add(token);
        if (result.Response is LeaseGrantResponse or LeaseRevokeResponse)
            leaseResponses.Add(result.Response);
        if (result.RequestId != 0 && !KeepsWaiting(result) && pending.Remove(result.RequestId))
            replies.Add(new(result.RequestId, result.Error, result));
    }

    void ObserveLeadership()
    {
        if (raft.Leader == leader && raft.CurrentTerm == term && raft.Role == role)
            return;
        var wasLeader = IsLeader;
        var (previous, previousTerm) = (leader, term);
        (leader, term, role) = (raft.Leader, raft.CurrentTerm, raft.Role);
        if (term != previousTerm)
            OrphanProposals(previousTerm);
        if (IsLeader || wasLeader)
            OnLeadershipChanged();
        if (leader != previous || term != previousTerm)
            OnLeaderChanged();
        FinishTransfer();
    }

    void OnLeaderChanged()
    {
        if (leader.IsNone)
            return;
        LeaderChanges++;
        leaderSinceTick = now;
        firstLeaderTick ??= now;
        leaderChanged = true;
        if (proposals.Count > 0 || changes.Count > 0)
            proposalsArrived = true;
        // Retry pending reads immediately. etcd instead fails them with "leader changed". That error reaches users of
        // Kubernetes versions before 1.25, whose API servers do not retry reads.
        if (reads.Retry(now, immediately: true) is { } context)
            raft.ReadIndex(context);
    }
}
