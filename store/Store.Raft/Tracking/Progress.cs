using Store.Raft.Hosting;

namespace Store.Raft.Tracking;

enum ProgressState
{
    /// <summary>The point where the logs diverge is unknown, so the leader sends one append at a time.</summary>
    Probe,

    /// <summary>The logs match, so the leader pipelines appends without waiting for responses.</summary>
    Replicate,

    /// <summary>A snapshot is being streamed, so the leader sends no appends.</summary>
    Snapshot,
}

/// <summary>Tracks the leader's view of one follower's replication progress.</summary>
sealed class Progress(NodeId id, bool isLearner, LogIndex next, RaftOptions options)
{
    readonly Inflights inflights = new(options.MaxInflightAppends, options.MaxInflightBytes);
    bool probeSent;

    /// <summary>
    /// A lower bound for the index of the snapshot in transit, or <c>null</c> if no snapshot is in transit. The actual
    /// index can be higher if the snapshot has not been created yet.
    /// </summary>
    LogIndex? snapshotFloor;

    public NodeId Id { get; } = id;

    public bool IsLearner { get; set; } = isLearner;

    public ProgressState State { get; private set; }

    /// <summary>The highest index that is known to be durable on the member.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The index of the next entry to send.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>
    /// The highest commit index that the member can learn from the messages that have been sent to it.
    /// </summary>
    public LogIndex CommitSent { get; private set; }

    /// <summary>Whether the member has responded since the last quorum check.</summary>
    public bool Active
    {
        get;
        set
        {
            field = value;
            IsUnreachable &= !value;
        }
    }

    /// <summary>The latest ReadIndex round in which the member confirmed that this node is still the leader.</summary>
    public ulong ReadRound { get; set; }

    /// <summary>
    /// Whether one append must be sent regardless of flow control. The in-flight appends may have been lost, and the
    /// leader can detect the loss only from a response to a later append.
    /// </summary>
    public bool IsAppendForced { get; private set; }

    /// <summary>Whether the host is reading compacted entries for the member.</summary>
    public bool AwaitsLogRead { get; set; }

    public bool Paused =>
        State switch
        {
            ProgressState.Probe => probeSent,
            ProgressState.Replicate => inflights.Full,
            _ => true,
        };

    /// <summary>Whether flow control allows the next append to carry entries.</summary>
    public bool CanSendEntries => State == ProgressState.Probe || !inflights.Full;

    /// <summary>
    /// The index after which the member still needs log entries, or <c>null</c> while the member is unreachable.
    /// </summary>
    public LogIndex? NeedsEntriesAfter =>
        IsUnreachable
            ? null
            : State switch
            {
                ProgressState.Snapshot => snapshotFloor,
                ProgressState.Probe => Next - 1,
                _ => Match,
            };

    /// <summary>
    /// The index after which the member will need log entries once it has installed the snapshot in transit, or
    /// <c>null</c> if no snapshot is in transit.
    /// </summary>
    public LogIndex? NeedsEntriesAfterSnapshot =>
        !IsUnreachable && snapshotFloor is { } floor ? LogIndex.Max(floor, Match) : null;

    /// <summary>
    /// Whether the member has never responded, or has not responded since its connection was lost. Silence alone does
    /// not set this flag, because a busy member can be silent for a long time.
    /// </summary>
    public bool IsUnreachable { get; private set; } = true;

    public void Sent(int count, long bytes, LogIndex commit)
    {
        IsAppendForced = false;
        var last = (Next + (ulong)count) - 1;
        CommitSent = LogIndex.Max(CommitSent, LogIndex.Min(commit, last));
        if (State == ProgressState.Probe)
        {
            probeSent = true;
        }
        else if (count > 0)
        {
            Next = last.Next;
            inflights.Add(last, bytes);
        }
    }

    /// <summary>
    /// Records that the member has all entries up to <paramref name="match"/>. Returns <c>true</c> if the match index
    /// advanced or a probe completed.
    /// </summary>
    public bool Accepted(LogIndex match, LogIndex logStart)
    {
        var advanced = match > Match;
        Match = LogIndex.Max(Match, match);
        Next = LogIndex.Max(Next, Match.Next);
        switch (State)
        {
            case ProgressState.Replicate:
                inflights.FreeThrough(match);
                return advanced;
            case ProgressState.Snapshot:
                // The member can catch up from the log again, so it no longer matters whether the snapshot transfer
                // succeeds.
                if (Match >= logStart)
                    Become(ProgressState.Replicate, Match.Next);
                return advanced;
            default:
                if (!advanced && match != Match)
                    return false;
                Become(ProgressState.Replicate, Match.Next);
                return true;
        }
    }

    /// <summary>Records that the member rejected an append. Returns <c>false</c> if the rejection is stale.</summary>
    /// <param name="rejected">The index that precedes the entries of the rejected append.</param>
    /// <param name="agreed">The last index at which the logs may still match.</param>
    public bool Rejected(LogIndex rejected, LogIndex agreed)
    {
        if (State == ProgressState.Snapshot)
            return false;
        if (State == ProgressState.Replicate)
        {
            if (rejected <= Match)
                return false;
            Become(ProgressState.Probe, Match.Next);
            return true;
        }
        if (rejected != Next - 1 || rejected <= Match)
            return false;
        Become(ProgressState.Probe, LogIndex.Max(LogIndex.Min(rejected, agreed.Next), Match.Next));
        return true;
    }

    /// <summary>
    /// Allows one more append to be sent to a member that is responding but may have missed earlier appends. The
    /// member's response shows whether any appends were lost.
    /// </summary>
    public void ForceAppend()
    {
        probeSent = false;
        IsAppendForced = State != ProgressState.Snapshot;
    }

    public void Unreachable()
    {
        IsUnreachable = true;
        if (State == ProgressState.Replicate)
            Become(ProgressState.Probe, Match.Next);
    }

    /// <summary>Enters the snapshot state.</summary>
    /// <param name="applied">The leader's applied index, which is a lower bound for the snapshot index.</param>
    public void StartSnapshot(LogIndex applied)
    {
        // Keep the existing lower bound, because an earlier snapshot may still be in transit even though it had become
        // unnecessary. In that case, no second snapshot is sent.
        snapshotFloor ??= applied;
        Become(ProgressState.Snapshot, Next);
    }

    /// <summary>
    /// Records the index of the snapshot in transit. That snapshot may have been started before the most recent
    /// snapshot request.
    /// </summary>
    public void SnapshotCreated(LogIndex index) => snapshotFloor = index;

    /// <summary>
    /// Resumes probing when a snapshot transfer ends. Probing starts after the snapshot index if the transfer
    /// succeeded, and after the match index if it failed. The probe is deferred until the next heartbeat response, so
    /// that a failing transfer is not retried in a tight loop.
    /// </summary>
    public void EndSnapshot(LogIndex index, bool delivered)
    {
        snapshotFloor = null;
        // A member can return to the log during a transfer and fall behind again. It then needs that snapshot after
        // all, and would be sent a second one if its position were kept.
        var hasSkippedEntries = delivered && index >= Next;
        if (State != ProgressState.Snapshot && !hasSkippedEntries)
            return;
        Become(ProgressState.Probe, delivered ? LogIndex.Max(Match, index).Next : Match.Next);
        probeSent = true;
    }

    void Become(ProgressState state, LogIndex next)
    {
        State = state;
        Next = next;
        CommitSent = LogIndex.Zero;
        probeSent = false;
        IsAppendForced = false;
        inflights.Clear();
        Invariant.Require(Next > Match);
    }
}
