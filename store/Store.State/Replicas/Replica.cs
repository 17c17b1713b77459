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
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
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
/// <para>Each concern is a class that owns its state. This class decides the order in which they see each event.</para>
/// </summary>
public sealed class Replica
{
    static readonly Ready EmptyReady = new();

    readonly ReplicaOptions options;
    readonly RaftNode raft;
    readonly TickClock clock;
    readonly LocalState state;
    readonly LeaderTracker leader;
    readonly PeerTracker peers;
    readonly ReplicaOutbox outbox;
    readonly FollowerLag followers;
    readonly MemberRemoval removal;
    readonly LogRetention retention;
    readonly CommittedEntries committed;
    readonly LinearizableReads reads;
    readonly RequestedTransfer transfer;
    readonly IntegrityMonitor integrity;
    readonly StateRebuilder rebuilder;
    readonly MembershipChanges changes;
    readonly ProposalTracker proposals;
    readonly ClusterLimits limits;
    readonly MemoryReserve reserve;
    readonly Backpressure backpressure;
    readonly RevisionTimeRecorder revisionTimes;
    readonly LeaderDuties duties;
    readonly ReplayBarrier replay = new();
    readonly EffectBuffer<Reply> replies = new();
    readonly EffectBuffer<GrantedToken> tokens = new();
    readonly EffectBuffer<IMessage> leaseResponses = new();

    /// <summary>Whether a leader was elected since the host last took the effects.</summary>
    bool hasNewLeader;

    bool hasUnpublishedView;

    public Replica(ReplicaOptions options, RaftStart start, StateMachine state, Random random)
    {
        var self = options.Raft.Id;
        this.options = options;
        this.state = new LocalState(state);
        raft = new RaftNode(options.Raft, start, random);
        clock = new TickClock(options);
        leader = new LeaderTracker(raft, clock);
        peers = new PeerTracker(self, raft, clock);
        outbox = new ReplicaOutbox(self, raft);
        followers = new FollowerLag(clock, leader, peers, outbox);
        removal = new MemberRemoval(self, clock);
        retention = new LogRetention(raft, options);
        committed = new CommittedEntries(options);
        reads = new LinearizableReads(raft, clock, leader, firstContext: (ulong)random.NextInt64() << 16);
        transfer = new RequestedTransfer(self, raft, clock, leader, replies);

        var proposer = new LeaderProposer(raft, this.state);
        integrity = new IntegrityMonitor(raft, clock, this.state, leader, peers, proposer, outbox, FailWaitingRequests);
        rebuilder = integrity.Rebuilder;
        changes = new MembershipChanges(options, raft, this.state, leader, peers, integrity.Handover);
        var turns = new TurnQueue(options, raft, clock, this.state, followers);
        proposals = new ProposalTracker(raft, clock, this.state, leader, peers, changes, turns, replies);
        limits = new ClusterLimits(this.state);
        reserve = new MemoryReserve(this.state);
        backpressure = new Backpressure(
            options,
            raft,
            this.state,
            leader,
            retention,
            proposals,
            turns,
            followers,
            reserve,
            OnProposalDropped
        );
        revisionTimes = new RevisionTimeRecorder(clock, this.state, proposer);
        duties = new LeaderDuties(options, clock, this.state, leader, removal, proposer, integrity, revisionTimes);

        replay.Observe(raft);
        removal.Observe(state.View.Cluster);
        integrity.OnApplied();
        rebuilder.Update();
    }

    public StateMachine State => state.Machine;

    public RaftStatus Status => raft.Status;

    public LogIndex CommitIndex => raft.CommitIndex;

    public NodeId Leader => leader.Id;

    public bool IsLeader => leader.IsSelf;

    /// <summary>Whether the state may be older than one that was served before. It must not be served.</summary>
    public bool IsReplaying => !replay.IsPassedBy(new LogEnd(State.AppliedTerm, State.Applied));

    /// <summary>
    /// Whether a WAL write has been pending for longer than an election timeout. A member with a stalled disk does not
    /// act as the leader unless it is the only voter.
    /// </summary>
    public bool IsDiskStalled => raft.IsDiskStalled;

    public StateCondition Condition => rebuilder.Condition;

    /// <summary>
    /// Whether the state is corrupt and cannot be replaced, either because there is no other member or because no
    /// healthy member has been available for a full request timeout.
    /// </summary>
    public bool IsUnrepairable => rebuilder.IsUnrepairable;

    /// <summary>
    /// Whether the local state is corrupt or possibly incorrect. Such a state must not be sent as a snapshot, because
    /// an incorrect state could then gain a majority, as in this example:
    /// <list type="number">
    /// <item>In a three-member cluster, the leader has an incorrect state, one follower has the correct state, and the
    /// third member is offline.</item>
    /// <item>The third member reconnects, is too far behind to catch up from the log, and receives the leader's
    /// snapshot.</item>
    /// <item>Two members now agree on the incorrect state, so the correct state is overwritten.</item>
    /// </list>
    /// If the third member can catch up from the log instead, its hash breaks the tie. Otherwise an administrator must
    /// remove the member with the incorrect state.
    /// </summary>
    public bool IsStateSuspect => integrity.IsStateSuspect;

    /// <summary>
    /// The current time, set by the host before each tick. A leader records it in the log as the time of the latest
    /// revision.
    /// </summary>
    public ClockReading Clock
    {
        get => revisionTimes.Reading;
        set => revisionTimes.Reading = value;
    }

    /// <summary>The current estimate of the cluster clock. This property can be read from any thread.</summary>
    public ClockEstimate? ClockEstimate => revisionTimes.Estimate;

    /// <summary>The number of requests proposed by this member that are waiting for a result.</summary>
    public int PendingCount => proposals.Count;

    /// <summary>The total size in bytes of this member's proposals that are waiting for a result.</summary>
    public long PendingBytes => proposals.Bytes;

    /// <summary>The total size in bytes of the forwarded proposals that are waiting for space in the log.</summary>
    public long DeferredBytes => backpressure.DeferredBytes;

    /// <summary>The number of bytes of memory retained by the log.</summary>
    public long LogMemoryBytes => raft.LogMemoryAfter(raft.LogStart);

    /// <summary>
    /// The number of leader changes observed, including the first election and any reelection of the same leader.
    /// </summary>
    public long LeaderChanges => leader.Changes;

    /// <summary>
    /// The number of ReadIndex requests that were retried because they were lost, delayed or sent to a former leader.
    /// </summary>
    public long ReadIndexRetries => reads.Retries;

    /// <summary>The number of revocations that this member has proposed for expired leases.</summary>
    public long LeasesExpired => duties.LeasesExpired;

    public bool HasEffects =>
        raft.HasReady
        || backpressure.HasWork
        || hasNewLeader
        || removal.IsShutdownDue
        || !replies.IsEmpty
        || reads.HasWork
        || hasUnpublishedView
        || (rebuilder.CanApply && retention.NeedsFlush(state.Applied))
        || !outbox.IsEmpty
        || HasEntriesToApply;

    bool HasEntriesToApply => !committed.IsEmpty && rebuilder.CanApply;

    /// <summary>The reason why proposals and linearizable reads are rejected, or None if they are served.</summary>
    StoreError RequestError => removal.IsRemoved ? StoreError.Stopped : rebuilder.RequestError;

    /// <summary>
    /// Proposes a command, which must have a request ID. Exactly one reply is returned in
    /// <see cref="Effects.Replies"/>. The reply contains a result or an error, and the error is Timeout if the outcome
    /// is unknown.
    /// </summary>
    public void Propose(Command command) => Propose(command.RequestId, command.ToByteArray());

    /// <summary>
    /// Proposes a command that is already encoded, which lets the host encode commands on other threads.
    /// </summary>
    public void Propose(ulong requestId, ReadOnlyMemory<byte> command)
    {
        Invariant.Require(requestId != 0);
        var rejection = CheckCanPropose();
        if (rejection == StoreError.None && State.WouldExceedMemoryLimit(command))
            rejection = reserve.TryAdmit(options.Raft.Id, command) ? StoreError.None : StoreError.StateMemoryFull;
        if (rejection == StoreError.None)
            proposals.Add(requestId, command);
        else
            replies.Add(new Reply(requestId, rejection, Result: null));
    }

    /// <summary>
    /// Validates and proposes a membership change. The result is returned in <see cref="Effects.Replies"/>. Only the
    /// leader can validate a change, so other members reply with NotLeader. If the change removes the leader, the
    /// leader first transfers leadership and then also replies with NotLeader. A NotLeader reply guarantees that the
    /// change was not proposed.
    /// </summary>
    public void ChangeMembership(ConfigChangeKind kind, MemberChange change)
    {
        Invariant.Require(change.RequestId != 0);
        var rejection = CheckCanPropose();
        if (rejection == StoreError.None && !IsLeader)
            rejection = leader.IsKnown ? StoreError.NotLeader : StoreError.NoLeader;
        if (rejection == StoreError.None)
            proposals.Add(kind, change);
        else
            replies.Add(new Reply(change.RequestId, rejection, Result: null));
    }

    /// <summary>
    /// Starts a linearizable read. The reply is returned in <see cref="Effects.Reads"/> once the state includes every
    /// write that was acknowledged before this call, or when the read fails.
    /// </summary>
    public void Read(ulong readId)
    {
        var rejection = RequestError;
        if (rejection == StoreError.None)
            reads.Add(readId);
        else
            reads.Reject(readId, rejection);
    }

    /// <summary>
    /// Starts a leadership transfer. The reply is returned in <see cref="Effects.Replies"/> when the target has become
    /// the leader or the transfer has failed.
    /// </summary>
    public void TransferLeadership(ulong requestId, NodeId target) => transfer.Start(requestId, target);

    /// <summary>
    /// Renews a lease on the leader. Fails with LeaseNotFound if the lease does not exist, and with NotLeader if the
    /// caller must contact the leader instead. The caller must have completed a <see cref="Read"/> in the same loop
    /// iteration. Otherwise a stalled former leader could renew a lease that the new leader has already revoked.
    /// </summary>
    public LeaseRenewal RenewLease(LeaseId id) => duties.RenewLease(id);

    /// <summary>Returns the remaining TTL of a lease. Only the leader can serve this request.</summary>
    public LeaseRemaining TimeToLive(LeaseId id) => duties.TimeToLive(id);

    /// <inheritdoc cref="LeaderDuties.HoldLeases"/>
    public void HoldLeases(bool isHeld) => duties.HoldLeases(isHeld);

    public void Tick()
    {
        clock.Advance();
        raft.Tick();
        revisionTimes.Tick();
        ObserveLeader();
        proposals.Tick();
        transfer.Tick();
        reads.Tick();
        followers.Tick();
        backpressure.Resume();
        duties.Tick();
        integrity.Tick();
        removal.Tick();
        reserve.Tick();
        hasUnpublishedView |= limits.Update();
    }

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
            && clock.Now - leader.FirstSeenTick > clock.RequestTimeout
            ? $"commit index {commit} is greater than this member's last log index {raft.LastIndex}"
            : null;
    }

    public void Receive(Message message)
    {
        peers.OnMessage(message.From);
        // While a snapshot is being installed, a new leader may send a newer snapshot. Accepting it now would complete
        // the first installation with the second snapshot's metadata. Drop the message as if it were lost. The leader
        // then probes to find this member's log position.
        if (message is Message.InstallSnapshot && state.IsRestoring)
            return;
        if (!backpressure.TryHandle(message) && !integrity.TryHandle(message))
            raft.Step(message);
    }

    public void Persisted(ulong sequence) => raft.Persisted(sequence);

    /// <summary>
    /// Reports that a connection to the member is established. It is considered open until
    /// <see cref="ReportUnreachable"/> is called.
    /// </summary>
    public void ReportConnected(NodeId id) => peers.OnConnected(id);

    /// <summary>Reports the limits that a member has announced, or <c>null</c> if its version announces none.</summary>
    public void ReportLimits(NodeId id, MemberLimits? announced)
    {
        limits.OnAnnounced(id, announced);
        hasUnpublishedView |= limits.Update();
    }

    public void ReportUnreachable(NodeId id)
    {
        peers.OnDisconnected(id);
        raft.ReportUnreachable(id);
    }

    /// <inheritdoc cref="RaftNode.ReportLogRead"/>
    public void ReportLogRead(LogRead read, IReadOnlyList<Entry> entries) => raft.ReportLogRead(read, entries);

    /// <inheritdoc cref="RaftNode.ReportSnapshotCreated"/>
    public void ReportSnapshotCreated(NodeId id, LogIndex index) => raft.ReportSnapshotCreated(id, index);

    public void ReportSnapshot(NodeId id, LogIndex index, bool delivered) => raft.ReportSnapshot(id, index, delivered);

    /// <summary>
    /// Reports that a snapshot transfer has started. Only one transfer runs at a time. The caller must cancel a stalled
    /// transfer and then call <see cref="ReportReceiveEnded"/>.
    /// </summary>
    public void ReportReceiveStarted() => rebuilder.OnReceiveStarted();

    /// <summary>
    /// Reports that a snapshot transfer has ended. After a successful transfer, call this method only when the snapshot
    /// has been passed to the replica and the resulting <see cref="Effects"/> have been collected.
    /// </summary>
    public void ReportReceiveEnded() => rebuilder.OnReceiveEnded();

    /// <summary>
    /// Reports that the state could not be loaded, so the replica started with a placeholder state. The replica does
    /// not apply entries or serve requests until a snapshot from another member is installed.
    /// </summary>
    public void ReportStateLost()
    {
        state.Halt();
        rebuilder.Distrust();
    }

    /// <summary>
    /// Raises the CORRUPT alarm for the diverged members that a content comparison has found. Pass
    /// <see cref="NodeId.None"/> to raise the cluster-wide alarm. The alarms are retried, even across leader changes,
    /// until they are in the Raft log.
    /// </summary>
    public void ReportDiverged(IReadOnlyList<NodeId> members) => integrity.ReportDiverged(members);

    /// <summary>
    /// Reports that the host has restored the storage engine from the snapshot in <see cref="Effects.Restore"/>, and
    /// resumes from that state. The host may close the previous engine after this call.
    /// </summary>
    public void Restored(StateMachine restored)
    {
        state.CompleteRestore(restored);
        limits.Update();
        proposals.OnRestored();
        raft.Applied(restored.Applied);
        retention.EngineFlushed(restored.Applied);
        removal.Observe(restored.View.Cluster);
        hasUnpublishedView = true;
        integrity.OnRestored();
    }

    /// <summary>
    /// Reports that the storage engine is durable up to the given index. The Raft log can be compacted up to that
    /// index, except for the entries that lagging followers may need.
    /// </summary>
    public void EngineFlushed(LogIndex index)
    {
        retention.EngineFlushed(index);
        backpressure.Resume();
    }

    /// <summary>Calls <see cref="StateMachine.CompactBatch"/> unless the state is corrupt.</summary>
    public bool CompactBatch(int maxRows, Revision? upTo = null)
    {
        try
        {
            var before = state.View;
            var hasMore = !state.IsCorrupt && State.CompactBatch(maxRows, upTo);
            // A full member applies few entries, so it must not wait for the next one to report the freed memory. An
            // idle one would retain the old index.
            hasUnpublishedView |= state.View != before && (!hasMore || StatePressure.IsFull(before));
            return hasMore;
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            return false;
        }
    }

    public Effects TakeEffects()
    {
        replay.Observe(raft);
        ObserveLeader();
        if (HasEntriesToApply)
            ApplyCommitted();
        backpressure.SubmitProposals();
        reads.StartRound();

        var ready = raft.HasReady ? raft.TakeReady() : EmptyReady;
        Accept(ready);
        // Apply the committed entries immediately if doing so does not delay any disk write or message.
        if (ready.Persist is null && ready.Messages.Count == 0 && HasEntriesToApply)
            ApplyCommitted();
        ObserveLeader();
        reads.Release(state.Applied);
        var compactTo = retention.NextCompactionIndex();
        if (compactTo is { } upTo)
            raft.CompactLog(upTo);
        return CreateEffects(ready, compactTo);
    }

    StoreError CheckCanPropose()
    {
        var error = RequestError;
        return error == StoreError.None && backpressure.IsOverloaded ? StoreError.TooManyRequests : error;
    }

    void OnProposalDropped(NodeId proposer)
    {
        if (limits.AreIgnoredBy(proposer))
            integrity.Handover.YieldTo(proposer);
    }

    void ObserveLeader()
    {
        if (leader.Observe() is not { } change)
            return;
        if (change.EndedTerm is { } ended)
            proposals.OnTermEnded(ended);
        if (change.InvolvesSelf)
        {
            integrity.OnLeadershipChanged();
            changes.OnLeadershipChanged();
            duties.OnLeadershipChanged();
        }
        if (change.IsElection)
        {
            hasNewLeader = true;
            proposals.Resume();
            reads.OnLeaderElected();
        }
        transfer.OnLeaderChanged();
    }

    void Accept(Ready ready)
    {
        foreach (var response in ready.Reads)
            reads.Confirm(response);
        if (ready.Restore is { } snapshot)
        {
            state.BeginRestore(snapshot);
            committed.DropThrough(snapshot.Index);
        }
        committed.Append(ready.Committed);
    }

    Effects CreateEffects(Ready ready, LogIndex? compactTo)
    {
        var published = hasUnpublishedView ? state.View : null;
        hasUnpublishedView = false;
        hasNewLeader = false;
        return new Effects
        {
            Persist = ready.Persist,
            Send = outbox.TakeMessages(ready),
            Replies = replies.Take(),
            Reads = reads.TakeReplies(),
            SnapshotsNeeded = outbox.TakeSnapshotTargets(ready),
            LogReads = ready.LogReads,
            Tokens = tokens.Take(),
            Leases = leaseResponses.Take(),
            Restore = ready.Restore,
            Published = published,
            CompactLog = compactTo,
            FlushEngine = rebuilder.CanApply && retention.TryRequestFlush(state.Applied),
            Removed = removal.TakeShutdown(),
        };
    }

    void ApplyCommitted()
    {
        var entries = committed.TakeBatch();
        if (TryApply(entries) is not { } results)
            return;
        committed.RequeueAfter(state.Applied, entries);
        var next = 0;
        foreach (var entry in entries)
        {
            var result = next < results.Count && results[next].Index == entry.Index ? results[next++] : null;
            if (entry.Kind == EntryKind.ConfigChange)
                ApplyConfigChange(entry, result);
            if (result is not null)
                CompleteRequest(result);
        }
        followers.OnApplied(entries);
        backpressure.OnApplied();
        proposals.OnApplied(entries[^1].Term);
        raft.Applied(entries[^1].Index);
        hasUnpublishedView = true;
        duties.OnApplied(results);
        integrity.OnApplied();
    }

    /// <summary>
    /// Applies the entries, or returns <c>null</c> if applying an entry requires reading corrupt data. In that case the
    /// entries remain queued until the state has been replaced.
    /// </summary>
    IReadOnlyList<ApplyResult>? TryApply(List<Entry> entries)
    {
        try
        {
            return State.Apply(entries, proposals.IsAwaited, options.MaxApplyChanges);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            committed.Requeue(entries);
            rebuilder.Halt();
            return null;
        }
    }

    /// <summary>
    /// Applies a membership change to the Raft core. If the state machine rejected the change, every member skips it.
    /// For example, a change is rejected if it adds a member that already exists or was removed.
    /// </summary>
    void ApplyConfigChange(Entry entry, ApplyResult? result)
    {
        if (result is { Error: not StoreError.None })
            return;
        raft.ApplyConfigChange(ConfigChange.Decode(entry.Data));
        removal.Observe(state.View.Cluster);
    }

    void CompleteRequest(ApplyResult result)
    {
        if (result.Token is { } token)
            tokens.Add(token);
        if (result.Response is LeaseGrantResponse or LeaseRevokeResponse)
            leaseResponses.Add(result.Response);
        proposals.Complete(result);
    }

    /// <summary>
    /// Fails all waiting requests, because this member has stopped applying entries and cannot produce their results.
    /// </summary>
    void FailWaitingRequests()
    {
        var error = rebuilder.RequestError;
        reads.FailAll(error);
        proposals.FailAll(error, rebuilder.IsUnrepairable ? StoreError.StateCorrupt : StoreError.Timeout);
    }
}
