using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State.Commands;

namespace Store.State.Replicas;

/// <summary>
/// Follows this member's proposals from their arrival to their single reply. Every request in
/// <see cref="PendingProposals"/> is in one of these states:
/// <code>
///   queued ---> in flight ---> applied, and the reply is sent
///     ^            |  |
///     +--- lost ---+  +------> sliced, until its last slice is applied
///     +-- locked --+
/// </code>
/// See <see cref="LostProposals"/> and <see cref="LockedProposals"/>. A request can time out in any state.
/// </summary>
sealed class ProposalTracker
{
    readonly RaftNode raft;
    readonly TickClock clock;
    readonly LeaderTracker leader;
    readonly PeerTracker peers;
    readonly MembershipChanges changes;
    readonly TurnQueue turns;
    readonly EffectBuffer<Reply> replies;
    readonly PendingProposals pending;
    readonly LockedProposals locked;
    readonly LostProposals lost;

    /// <summary>The request IDs of <see cref="queued"/>, in the same order.</summary>
    readonly List<ulong> queuedIds = [];

    /// <summary>The commands that have not been submitted to the Raft core yet, oldest first.</summary>
    List<ProposedEntry> queued = [];

    public ProposalTracker(
        RaftNode raft,
        TickClock clock,
        LocalState state,
        LeaderTracker leader,
        PeerTracker peers,
        MembershipChanges changes,
        TurnQueue turns,
        EffectBuffer<Reply> replies
    )
    {
        this.raft = raft;
        this.clock = clock;
        this.leader = leader;
        this.peers = peers;
        this.changes = changes;
        this.turns = turns;
        this.replies = replies;
        pending = new PendingProposals(clock.RequestTimeout);
        locked = new LockedProposals(pending, clock, state);
        lost = new LostProposals(pending);
        IsAwaited = pending.Contains;
    }

    public int Count => pending.Count;

    public long Bytes => pending.Bytes;

    /// <summary>Returns whether a request is waiting for its result.</summary>
    public Func<ulong, bool> IsAwaited { get; }

    /// <summary>
    /// Whether <see cref="Submit"/> may make progress. After a failed attempt it is <c>false</c> although requests are
    /// queued, so that the host does not spin.
    /// </summary>
    public bool HasWork { get; private set; }

    /// <summary>The pending requests that have been submitted to the Raft core and not applied yet.</summary>
    IEnumerable<ulong> InFlight => pending.Ids.Except([.. queuedIds, .. locked.RequestIds, .. changes.RequestIds]);

    public void Add(ulong requestId, ReadOnlyMemory<byte> command)
    {
        pending.Add(requestId, command, clock.Now);
        queued.Add(new ProposedEntry(EntryKind.Normal, command));
        queuedIds.Add(requestId);
        HasWork = true;
    }

    public void Add(ConfigChangeKind kind, MemberChange change)
    {
        pending.Add(change.RequestId, command: default, clock.Now);
        changes.Enqueue(kind, change);
        HasWork = true;
    }

    /// <summary>Leaves the requests queued until <see cref="Resume"/> is called or another request arrives.</summary>
    public void Suspend() => HasWork = false;

    public void Resume() => HasWork |= queued.Count > 0 || !changes.IsEmpty;

    /// <summary>
    /// Submits all queued commands as one batch. Commands that the Raft core cannot accept yet remain queued until a
    /// leader is elected or they time out. Commands also remain queued while the leader is unreachable. Sending them
    /// would leave their outcome unknown, and their clients would wait needlessly.
    /// </summary>
    public void Submit()
    {
        HasWork = false;
        if (!leader.IsKnown || peers.IsUnreachable(leader.Id))
            return;
        if (queued.Count > 0)
            SubmitCommands();
        if (changes.ProposeNext() is not var (requestId, error))
            return;
        if (error != StoreError.None)
            Fail(requestId, error);
        HasWork = !changes.IsEmpty;
    }

    /// <summary>Replies to the request of an applied entry, unless the request has no final result yet.</summary>
    public void Complete(ApplyResult result)
    {
        if (result.RequestId == 0)
            return;
        if (locked.KeepsWaiting(result))
            lost.Forget(result.RequestId);
        else if (pending.Remove(result.RequestId))
            replies.Add(new Reply(result.RequestId, result.Error, result));
    }

    /// <param name="term">The term of the last applied entry.</param>
    public void OnApplied(Term term)
    {
        RetryLost(term);
        RetryUnlocked();
    }

    public void OnTermEnded(Term ended) => lost.Orphan(ended, InFlight);

    public void OnRestored()
    {
        lost.MarkUndecidable(InFlight);
        RetryUnlocked();
    }

    public void Tick()
    {
        locked.Tick();
        RetryUnlocked();
        foreach (var (requestId, startTick) in pending.TakeExpired(clock.Now))
            replies.Add(new Reply(requestId, TimeoutReason(startTick), Result: null));
        // Drop the queued requests that timed out while waiting for a leader.
        var expired = queuedIds.TakeWhile(id => !pending.Contains(id)).Count();
        queuedIds.RemoveRange(0, expired);
        queued.RemoveRange(0, expired);
        changes.DropExpired(IsAwaited);
    }

    /// <param name="queuedError">The error for the queued commands, which will never be applied.</param>
    /// <param name="unknownError">The error for all other requests, which may still be committed.</param>
    public void FailAll(StoreError queuedError, StoreError unknownError)
    {
        FailQueued(queuedError);
        foreach (var requestId in pending.Ids.Order().ToList())
            Fail(requestId, unknownError);
        changes.Clear();
    }

    void SubmitCommands()
    {
        MoveToTurnQueue();
        switch (raft.Propose(queued))
        {
            case ProposeError.None:
                ClearQueue();
                break;
            case ProposeError.TooManyUncommitted:
                FailQueued(StoreError.TooManyRequests);
                break;
            case ProposeError.NotMember:
                FailQueued(StoreError.Stopped);
                break;
        }
    }

    void MoveToTurnQueue()
    {
        var kept = 0;
        for (var i = 0; i < queued.Count; i++)
        {
            if (turns.TryAdd(queued[i]))
                continue;
            queued[kept] = queued[i];
            queuedIds[kept++] = queuedIds[i];
        }
        queued.RemoveRange(kept, queued.Count - kept);
        queuedIds.RemoveRange(kept, queuedIds.Count - kept);
    }

    void RetryLost(Term applied)
    {
        if (lost.TakeDecided(applied) is not { } orphans)
            return;
        var retries = new List<ulong>();
        foreach (var (requestId, isUndecidable) in orphans)
        {
            if (isUndecidable)
                Fail(requestId, StoreError.TimeoutDueToLeaderFail);
            else if (pending.CommandOf(requestId).IsEmpty)
                // Only the new leader can validate a membership change, so the caller must resend it to that leader.
                Fail(requestId, StoreError.NotLeader);
            else
                retries.Add(requestId);
        }
        QueueFirst(retries);
    }

    void RetryUnlocked()
    {
        if (locked.TakeUnlocked() is { } requestIds)
            QueueFirst(requestIds);
    }

    void QueueFirst(List<ulong> requestIds)
    {
        queuedIds.InsertRange(0, requestIds);
        queued.InsertRange(0, requestIds.Select(id => new ProposedEntry(EntryKind.Normal, pending.CommandOf(id))));
        HasWork = true;
    }

    void FailQueued(StoreError error)
    {
        foreach (var requestId in queuedIds)
            Fail(requestId, error);
        ClearQueue();
    }

    /// <summary>Replaces the list of commands, because the Raft core may keep the previous one.</summary>
    void ClearQueue()
    {
        queued = [];
        queuedIds.Clear();
    }

    void Fail(ulong requestId, StoreError error)
    {
        if (pending.Remove(requestId))
            replies.Add(new Reply(requestId, error, Result: null));
    }

    /// <summary>
    /// Returns the error for a request that timed out. The outcome of the request is unknown, but the error indicates
    /// the likely cause, such as a recent leader failure or an unreachable leader or quorum.
    /// </summary>
    StoreError TimeoutReason(long startTick)
    {
        if (!leader.IsKnown)
            return StoreError.Timeout;
        var previousLeaderLostTick = leader.SinceTick - 2 * clock.ElectionTimeout;
        if (startTick > previousLeaderLostTick && startTick < leader.SinceTick)
            return StoreError.TimeoutDueToLeaderFail;
        var isConnectionLost = leader.IsSelf
            ? !peers.IsQuorumActive()
            : peers.HasDisconnectedSince(leader.Id, startTick);
        return isConnectionLost ? StoreError.TimeoutDueToConnectionLost : StoreError.Timeout;
    }
}
