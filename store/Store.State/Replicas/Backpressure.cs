using Store.Raft;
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
    ProposalTracker proposals,
    TurnQueue turns,
    FollowerLag followers,
    MemoryReserve reserve,
    Action<NodeId> droppedForMemory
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
    /// Records a follower's progress, or submits, defers or drops a message to which backpressure applies. Returns
    /// <c>false</c> for any other message.
    /// </summary>
    public bool TryHandle(Message message)
    {
        if (message is Message.ApplyReport report)
        {
            followers.OnReport(report);
            OnApplied();
            return true;
        }
        if (message is Message.AppendEntries { Entries.Count: > 0 } append)
            return append.Term == raft.CurrentTerm && retention.IsBacklogOverfull;
        if (message is not Message.Propose propose || !leader.IsSelf)
            return false;
        var admitted = Where(propose, entry =>
            IsWithinMemoryLimit(entry) || reserve.TryAdmit(propose.From, entry.Data)
        );
        if (admitted.Entries.Count < propose.Entries.Count)
            droppedForMemory(propose.From);
        if (deferred.Count == 0 && !IsLogFull)
            Submit(admitted);
        // Each member limits the size of its own pending proposals. This queue can therefore reach its limit only if
        // its oldest proposals have already timed out.
        else if (admitted.Entries.Count > 0 && DeferredBytes < 2 * options.MaxPendingBytes)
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
            Submit(propose);
            if (IsLogFull)
                break;
        }
        while (!turns.IsEmpty && !IsLogFull && turns.TrySubmit()) { }
    }

    /// <summary>Schedules another attempt to submit the waiting proposals.</summary>
    public void Resume()
    {
        proposals.Resume();
        hasDeferredWork |= deferred.Count > 0 || !turns.IsEmpty;
    }

    public void OnApplied() => hasDeferredWork |= !turns.IsEmpty;

    void Submit(Message.Propose propose)
    {
        if (propose.Term != raft.CurrentTerm)
            return;
        var immediate = Where(propose, entry => !turns.TryAdd(entry));
        hasDeferredWork |= immediate.Entries.Count < propose.Entries.Count;
        if (immediate.Entries.Count > 0)
            raft.Step(immediate);
    }

    /// <summary>
    /// Returns <c>false</c> for a proposal that would grow a state that is already far over its memory limit. Such a
    /// request is dropped and times out. The leader must repeat the check, because a proposal that comes
    /// from a lagging follower was validated against outdated state.
    /// </summary>
    bool IsWithinMemoryLimit(ProposedEntry entry) =>
        state.View.ResidentBytes <= state.View.Limits.StateBytes
        || !state.Machine.WouldExceedMemoryLimit(entry.Data, StatePressure.MaxTolerance(state.View.Limits.StateBytes));

    static Message.Propose Where(Message.Propose propose, Func<ProposedEntry, bool> keeps) =>
        propose with
        {
            Entries = [.. propose.Entries.Where(keeps)],
        };

    static long BytesOf(Message.Propose propose) => propose.Entries.Sum(entry => (long)entry.Data.Length);
}
