using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <content>
/// Keeps the Raft log within its memory limit when entries arrive faster than they can be committed, applied and
/// flushed. When the limit is reached, the leader defers new proposals. A follower ignores AppendEntries messages, and
/// the leader resends them after a heartbeat.
/// </content>
public sealed partial class Replica
{
    /// <summary>The proposals forwarded by other members that are waiting for space in this leader's log.</summary>
    readonly Queue<Message.Propose> deferred = new();

    /// <summary>The number of bytes of memory retained by the log.</summary>
    public long LogMemoryBytes => raft.LogMemoryAfter(raft.LogStart);

    /// <summary>The total size in bytes of this member's proposals that are waiting for a result.</summary>
    public long PendingBytes => pending.Bytes;

    /// <summary>The total size in bytes of the forwarded proposals that are waiting for space in the log.</summary>
    public long DeferredBytes { get; private set; }

    bool IsLogFull => IsLeader && retention.IsBacklogFull;

    /// <summary>
    /// Defers or drops a message if backpressure applies. Returns <c>false</c> if the message should be processed now.
    /// </summary>
    bool ApplyBackpressure(Message message)
    {
        if (message is Message.AppendEntries { Entries.Count: > 0 } append)
            return append.Term == raft.CurrentTerm && retention.IsBacklogOverfull;
        if (message is not Message.Propose propose || !IsLeader)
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
            proposalsArrived = true;
        }
        return true;
    }

    /// <summary>
    /// Drops forwarded proposals that would grow the state when the state is already far over its memory limit. The
    /// dropped requests time out. The leader must repeat the memory check because a lagging follower validates its
    /// proposals against outdated state.
    /// </summary>
    Message.Propose DropOverMemoryLimit(Message.Propose propose)
    {
        var tolerance = options.State.MaxResidentBytes / 4;
        if (state.View.ResidentBytes <= options.State.MaxResidentBytes)
            return propose;
        return propose with
        {
            Entries = [.. propose.Entries.Where(e => !state.WouldExceedMemoryLimit(e.Data, tolerance))],
        };
    }

    /// <summary>
    /// Submits waiting proposals until the Raft log is full. Neither local nor forwarded proposals are starved.
    /// </summary>
    void ProposeWithinLimit()
    {
        if (IsLogFull)
        {
            proposalsArrived = false;
            return;
        }
        ProposeWaiting();
        while (deferred.TryDequeue(out var propose))
        {
            DeferredBytes -= BytesOf(propose);
            raft.Step(propose);
            if (IsLogFull)
                break;
        }
    }

    void ResumeProposing() => proposalsArrived |= proposals.Count > 0 || changes.Count > 0 || deferred.Count > 0;

    static long BytesOf(Message.Propose propose) => propose.Entries.Sum(entry => (long)entry.Data.Length);
}
