using Store.Raft.Consensus;
using Store.Raft.Messages;
using Store.State.Quotas;

namespace Store.State.Replicas;

/// <summary>
/// Keeps the Raft log within its memory limit when entries arrive faster than they can be committed, applied and
/// flushed. When the limit is reached, the leader defers new proposals. A follower ignores AppendEntries messages, and
/// the leader resends them after a heartbeat.
/// </summary>
sealed class Backpressure(
    ReplicaOptions options,
    RaftNode raft,
    LocalState state,
    LeaderTracker leader,
    LogRetention retention,
    ProposalTracker proposals
)
{
    /// <summary>The proposals forwarded by other members that are waiting for space in this leader's log.</summary>
    readonly Queue<Message.Propose> deferred = new();

    /// <summary>Whether <see cref="SubmitProposals"/> may make progress with the deferred proposals.</summary>
    bool hasDeferredWork;

    /// <inheritdoc cref="Replica.DeferredBytes"/>
    public long DeferredBytes { get; private set; }

    public bool HasWork => hasDeferredWork || proposals.HasWork;

    /// <summary>Whether this member must reject new requests because too many are waiting.</summary>
    public bool IsOverloaded =>
        proposals.Count >= options.MaxPendingProposals
        || proposals.Bytes >= options.MaxPendingBytes
        || raft.CommitIndex > state.Applied + options.MaxApplyBacklog;

    bool IsLogFull => leader.IsSelf && retention.IsBacklogFull;

    /// <summary>
    /// Defers or drops a message if backpressure applies. Returns <c>false</c> if the message should be processed now.
    /// </summary>
    public bool TryHoldBack(Message message)
    {
        if (message is Message.AppendEntries { Entries.Count: > 0 } append)
            return append.Term == raft.CurrentTerm && retention.IsBacklogOverfull;
        if (message is not Message.Propose propose || !leader.IsSelf)
            return false;
        var admitted = DropOverMemoryLimit(propose);
        if (admitted.Entries.Count == propose.Entries.Count && deferred.Count == 0 && !IsLogFull)
            return false;
        // Each member limits the size of its own pending proposals. This queue can therefore reach its limit only if
        // its oldest proposals have already timed out.
        if (admitted.Entries.Count > 0 && DeferredBytes < 2 * options.MaxPendingBytes)
        {
            deferred.Enqueue(admitted);
            DeferredBytes += BytesOf(admitted);
            hasDeferredWork = true;
        }
        return true;
    }

    /// <summary>
    /// Submits waiting proposals until the Raft log is full. Neither local nor forwarded proposals are starved.
    /// </summary>
    public void SubmitProposals()
    {
        hasDeferredWork = false;
        if (IsLogFull)
        {
            proposals.Suspend();
            return;
        }
        proposals.Submit();
        while (deferred.TryDequeue(out var propose))
        {
            DeferredBytes -= BytesOf(propose);
            raft.Step(propose);
            if (IsLogFull)
                break;
        }
    }

    /// <summary>Schedules another attempt to submit the waiting proposals.</summary>
    public void Resume()
    {
        proposals.Resume();
        hasDeferredWork |= deferred.Count > 0;
    }

    /// <summary>
    /// Drops forwarded proposals that would grow the state when the state is already far over its memory limit. The
    /// dropped requests time out. The leader must repeat the memory check because a lagging follower validates its
    /// proposals against outdated state.
    /// </summary>
    Message.Propose DropOverMemoryLimit(Message.Propose propose)
    {
        var tolerance = StatePressure.MaxTolerance(options.State.MaxResidentBytes);
        if (state.View.ResidentBytes <= options.State.MaxResidentBytes)
            return propose;
        return propose with
        {
            Entries = [.. propose.Entries.Where(e => !state.Machine.WouldExceedMemoryLimit(e.Data, tolerance))],
        };
    }

    static long BytesOf(Message.Propose propose) => propose.Entries.Sum(entry => (long)entry.Data.Length);
}
