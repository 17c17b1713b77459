using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// One member: consensus and state machine together. Inputs go in by method, everything to be done comes out as
/// <see cref="Effects"/>. The rules "persist before reply" and "apply before answer" live here. Deterministic; one
/// caller at a time.
/// <para>
/// What arrives between two calls of <see cref="TakeEffects"/> is one batch: one proposal to the core, one round for
/// all reads. Committed entries are applied in the call after the one that handed out the messages and writes which
/// came with them, so that nobody waits for an apply who need not: call until <see cref="HasEffects"/> is false.
/// </para>
/// </summary>
public sealed partial class Replica
{
    /// <summary>
    /// A removed member goes on for so many election timeouts: long enough that whoever has not heard that the removal
    /// is committed loses patience, stands for election where this member still counts, and gets its vote.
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
    readonly NodeId self;
    StateMachine state;

    long now;
    NodeId leader;
    Term term;
    RaftRole role;

    /// <summary>When the first leader since the start was found; null before.</summary>
    long? firstLedTick;

    /// <summary>When the present leader was found, or the last one where there is none.</summary>
    long leaderSinceTick;

    List<ProposedEntry> proposals = [];
    readonly List<ulong> proposalIds = [];
    readonly Queue<(ConfigChangeKind Kind, MemberChange Change)> changes = new();
    (ulong RequestId, NodeId Target, long Deadline)? transfer;

    /// <summary>To whom a leader that is to be removed has last tried to hand over.</summary>
    NodeId triedHeir;
    bool proposalsArrived;
    bool leaderChanged;

    List<Entry> committed = [];
    SnapshotMetadata? restoring;
    bool removed;

    /// <summary>When a removed member has gone on for long enough; null while that is not in sight.</summary>
    long? leaveTick;
    bool leaving;

    List<Reply> replies = [];
    List<ReadReply> readReplies = [];
    List<GrantedToken> tokens = [];
    List<IMessage> leaseAnswers = [];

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
        LeaveIfRemoved();
        FollowVerdicts();
        FollowCorruption();
    }

    public StateMachine State => state;

    public RaftStatus Status => raft.Status;

    public LogIndex CommitIndex => raft.CommitIndex;

    /// <summary>Requests proposed here that wait for their result.</summary>
    public int PendingCount => pending.Count;

    public NodeId Leader => leader;

    public bool IsLeader => role == RaftRole.Leader;

    /// <summary>A write to the log has waited for longer than an election timeout: this member does not lead, unless it
    /// is the only voter.</summary>
    public bool DiskHangs => raft.DiskHangs;

    /// <summary>The leader of another name, or the same after a gap, was seen so many times (the first one
    /// included).</summary>
    public long LeaderChanges { get; private set; }

    /// <summary>Set by the shell before a tick. A leader records it in the log as the time of the newest
    /// revision.</summary>
    public ClockReading Clock { get; set; }

    /// <summary>May be read on any thread.</summary>
    public ClockEstimate? ClockEstimate => clocks.Estimate;

    public void Tick()
    {
        now++;
        raft.Tick();
        clocks.Observe(state.Timed, Clock.MonotonicMs);
        ObserveLeadership();
        ExpireRequests();
        if (reads.Retry(now, atOnce: false) is { } context)
        {
            ReadIndexRetries++;
            raft.ReadIndex(context);
        }
        ResumeProposing();
        if (IsLeader && !removed)
            LeadTick();
        RebuildTick();
        if (now >= leaveTick)
            (leaving, leaveTick) = (true, null);
    }

    /// <summary>Read-index rounds that had to be asked again: lost, late, or by way of a leader that was none any
    /// more.</summary>
    public long ReadIndexRetries { get; private set; }

    /// <summary>
    /// Why the message is a lie by all that this member knows; null when it may be true. The core ends its process at
    /// such a message, which is right for mistakes of its own. A shell whose peers may lie asks here first, and keeps
    /// lies from it.
    /// </summary>
    public string? DoubtOf(Message message)
    {
        if (message is not (Message.AppendEntries or Message.Heartbeat))
            return null;
        if (message.Term == raft.CurrentTerm && !raft.Leader.IsNone && raft.Leader != message.From)
            return $"it leads term {message.Term}, which {raft.Leader} leads";
        // A disk that has lost what this member acknowledged in an earlier life shows soon after the start, and the
        // core begins its recovery. Later, no peer can know more of this log than this member does.
        return
            message is Message.Heartbeat { Commit: var commit }
            && commit > raft.LastIndex
            && now - firstLedTick > options.RequestTimeoutTicks
            ? $"it knows of entry {commit} here, and the last one is {raft.LastIndex}"
            : null;
    }

    public void Receive(Message message)
    {
        heardTicks[message.From] = now;
        // It may have said this before the connection broke.
        if (outOfReach.Count > 0 && unreachableTicks.GetValueOrDefault(message.From) < now)
            outOfReach.Remove(message.From);
        // 1. A snapshot is being installed. 2. The next leader, who has heard nothing of it, sends its own, of a later
        // point. 3. Taken in now, the first would be finished under the name of the second. So it is left lying as if
        // lost: its sender finds out by probing where this member stands.
        if (message is Message.InstallSnapshot && restoring is not null)
            return;
        if (!HoldBack(message) && !TakeIntegrityMessage(message))
            raft.Step(message);
    }

    public void Persisted(ulong sequence) => raft.Persisted(sequence);

    /// <summary>There is a connection to the member, until <see cref="ReportUnreachable"/>.</summary>
    public void ReportConnected(NodeId id) => connectedTicks.TryAdd(id, now);

    public void ReportUnreachable(NodeId id)
    {
        connectedTicks.Remove(id);
        unreachableTicks[id] = now;
        outOfReach.Add(id);
        raft.ReportUnreachable(id);
    }

    /// <inheritdoc cref="RaftNode.ReportSnapshotMade"/>
    public void ReportSnapshotMade(NodeId id, LogIndex index) => raft.ReportSnapshotMade(id, index);

    public void ReportSnapshot(NodeId id, LogIndex index, bool delivered) => raft.ReportSnapshot(id, index, delivered);

    /// <summary>The shell has replaced the engine's content by the snapshot of <see cref="Effects.Restore"/>: goes on
    /// from there. The shell may close the replaced engine after this call.</summary>
    public void Restored(StateMachine state)
    {
        Invariant.Require(restoring is not null && state.Applied == restoring.Index);
        this.state.GiveWayTo(state);
        this.state = state;
        restoring = null;
        MarkProposalsUndecidable();
        raft.Applied(state.Applied);
        retention.EngineFlushed(state.Applied);
        LeaveIfRemoved();
        publish = true;
        Rebuilt();
    }

    /// <summary>The engine has made everything up to here durable: the log may be cut after it, less what lagging
    /// followers may want.</summary>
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
        || (MayApply && retention.WantsFlush(state.Applied))
        || integrityMessages.Count > 0
        || statesWanted.Count > 0
        || (committed.Count > 0 && MayApply)
        || (reads.WantsRound && !leader.IsNone);

    public Effects TakeEffects()
    {
        ObserveLeadership();
        if (committed.Count > 0 && MayApply)
            ApplyCommitted();
        ProposeWithinLimit();
        if (reads.WantsRound && !leader.IsNone)
            raft.ReadIndex(reads.NextContext(now));

        var ready = raft.HasReady ? raft.TakeReady() : Nothing;
        Accept(ready);
        // With nothing on its way to the disk or to others there is nobody whom an apply would keep waiting.
        if (ready.Persist is null && ready.Messages.Count == 0 && committed.Count > 0 && MayApply)
            ApplyCommitted();
        ObserveLeadership();
        reads.Release(state.Applied, readReplies);
        var cut = retention.TakeCut();
        if (cut is { } upTo)
            raft.CompactLog(upTo);
        return Take(ready, cut);
    }

    static readonly Ready Nothing = new();

    readonly Dictionary<NodeId, long> heardTicks = [];
    readonly Dictionary<NodeId, long> unreachableTicks = [];

    /// <summary>Since when the connections stand that there are.</summary>
    readonly Dictionary<NodeId, long> connectedTicks = [];

    /// <summary>Members to whom the connection broke, and who have not been heard since.</summary>
    readonly HashSet<NodeId> outOfReach = [];
    bool publish;

    void Accept(Ready ready)
    {
        foreach (var answer in ready.Reads)
            reads.Confirm(answer);
        if (ready.Restore is { } snapshot)
        {
            // What was committed before the snapshot is part of it.
            restoring = snapshot;
            committed.RemoveAll(entry => entry.Index <= snapshot.Index);
        }
        if (committed.Count == 0)
            committed = [.. ready.Committed];
        else
            committed.AddRange(ready.Committed);
    }

    Effects Take(Ready ready, LogIndex? cut)
    {
        leaderChanged = false;
        var effects = new Effects
        {
            Persist = ready.Persist,
            Send = integrityMessages.Count > 0 ? [.. ready.Messages, .. integrityMessages] : ready.Messages,
            Replies = Drain(ref replies),
            Reads = Drain(ref readReplies),
            SnapshotsNeeded =
                statesWanted.Count > 0 ? [.. ready.SnapshotsNeeded.Union(statesWanted)] : ready.SnapshotsNeeded,
            Tokens = Drain(ref tokens),
            Leases = Drain(ref leaseAnswers),
            Restore = ready.Restore,
            Published = publish ? state.View : null,
            CutLog = cut,
            FlushEngine = MayApply && retention.TakeFlush(state.Applied),
            Removed = leaving,
        };
        leaving = false;
        integrityMessages.Clear();
        statesWanted.Clear();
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
        var entries = TakeSlice();
        if (TryApply(entries) is not { } results)
            return;
        PutBack(entries);
        var next = 0;
        foreach (var entry in entries)
        {
            ApplyResult? result = next < results.Count && results[next].Index == entry.Index ? results[next++] : null;
            if (entry.Kind == EntryKind.ConfigChange)
                ApplyChange(entry, result);
            if (result is not null)
                Answer(result);
        }
        RetryLostProposals(entries[^1].Term);
        raft.Applied(entries[^1].Index);
        publish = true;
        if (IsLeader)
            FollowLeases(results);
        FollowVerdicts();
    }

    /// <summary>So much that messages and heartbeats need not wait for long; the rest comes with the next
    /// call.</summary>
    List<Entry> TakeSlice()
    {
        var (count, bytes) = (0, 0L);
        while (count < committed.Count && count < options.ApplyEntriesMax && bytes < options.ApplyBytesMax)
            bytes += committed[count++].SizeBytes;
        var slice = committed;
        committed = slice.Count == count ? [] : slice.GetRange(count, slice.Count - count);
        slice.RemoveRange(count, slice.Count - count);
        return slice;
    }

    /// <summary>What the state has left of the slice comes with the next one.</summary>
    void PutBack(List<Entry> slice)
    {
        if (slice[^1].Index <= state.Applied)
            return;
        var first = slice.FindIndex(entry => entry.Index > state.Applied);
        committed.InsertRange(0, slice.GetRange(first, slice.Count - first));
        slice.RemoveRange(first, slice.Count - first);
    }

    /// <summary>A change that the state refused (the member exists, was removed, ...) changes no votes either: the same
    /// on every member.</summary>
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

    void Answer(ApplyResult result)
    {
        if (result.Token is { } token)
            tokens.Add(token);
        if (result.Response is LeaseGrantResponse or LeaseRevokeResponse)
            leaseAnswers.Add(result.Response);
        if (result.RequestId != 0 && pending.Remove(result.RequestId))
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
            ChangeLead();
        if (leader != previous || term != previousTerm)
            ChangeLeader();
        FinishTransfer();
    }

    void ChangeLeader()
    {
        if (leader.IsNone)
            return;
        LeaderChanges++;
        leaderSinceTick = now;
        firstLedTick ??= now;
        leaderChanged = true;
        if (proposals.Count > 0 || changes.Count > 0)
            proposalsArrived = true;
        // Reads go on at once. etcd ends them with "leader changed", which reaches the users of a Kubernetes before
        // 1.25: its API servers do not repeat reads.
        if (reads.Retry(now, atOnce: true) is { } context)
            raft.ReadIndex(context);
    }
}
