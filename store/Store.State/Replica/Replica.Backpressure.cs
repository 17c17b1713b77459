using Store.Raft;

namespace Store.State;

/// <content>
/// Keeps the log within its memory when entries arrive faster than they are committed, applied and flushed. A leader
/// lets proposals wait. A follower ignores appends, which the leader repeats after a heartbeat.
/// </content>
public sealed partial class Replica
{
    /// <summary>Proposals of other members that wait for room in this leader's log.</summary>
    readonly Queue<Message.Propose> deferred = new();

    /// <summary>Bytes of memory that the log keeps alive.</summary>
    public long LogMemoryBytes => raft.LogMemoryAfter(raft.LogStart);

    /// <summary>Bytes of this member's proposals that wait for their result.</summary>
    public long PendingBytes => pending.Bytes;

    /// <summary>Bytes of other members' proposals that wait for room in the log.</summary>
    public long DeferredBytes { get; private set; }

    bool IsLogFull => IsLeader && retention.IsBacklogFull;

    /// <returns>False if the message is to be processed now.</returns>
    bool HoldBack(Message message)
    {
        if (message is Message.AppendEntries { Entries.Count: > 0 } append)
            return append.Term == raft.CurrentTerm && retention.IsBacklogOverfull;
        if (message is not Message.Propose propose || !IsLeader)
            return false;
        var admitted = WithoutGrowth(propose);
        if (admitted.Entries.Count == propose.Entries.Count && deferred.Count == 0 && !IsLogFull)
            return false;
        // Each member bounds its pending proposals, so more arrive only after the oldest have timed out.
        if (admitted.Entries.Count > 0 && DeferredBytes < 2 * options.PendingBytesMax)
        {
            deferred.Enqueue(admitted);
            DeferredBytes += BytesOf(admitted);
            proposalsArrived = true;
        }
        return true;
    }

    /// <summary>A member that lags behind checks its proposals against an outdated state. Far beyond the limit the
    /// leader drops those that add to the state, and they time out.</summary>
    Message.Propose WithoutGrowth(Message.Propose propose)
    {
        var tolerance = options.State.ResidentBytesMax / 4;
        if (state.View.ResidentBytes <= options.State.ResidentBytesMax)
            return propose;
        return propose with { Entries = [.. propose.Entries.Where(e => !state.LacksMemoryFor(e.Data, tolerance))] };
    }

    /// <summary>Proposes what waits, as far as the log has room. Local and forwarded proposals both advance.</summary>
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
