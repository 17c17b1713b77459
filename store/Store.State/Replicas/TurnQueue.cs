using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Commands;

namespace Store.State.Replicas;

/// <summary>
/// Keeps expensive commands out of the leader's log until the earlier ones have been applied. Nothing can overtake an
/// entry in the log, so a cheap command would otherwise wait for an expensive one from each tenant and member.
/// </summary>
/// <remarks>
/// Tenants take turns in proportion to the cost of their commands (self-clocked fair queuing). The queue is discarded
/// when its term ends, and the members then propose its commands again (see <see cref="LostProposals"/>).
/// </remarks>
sealed class TurnQueue(ReplicaOptions options, RaftNode raft, TickClock clock, LocalState state, FollowerLag followers)
{
    /// <summary>The cost of the unapplied commands at which others wait. It takes about 5 ms to apply.</summary>
    const long Window = 512 << 10;

    readonly PriorityQueue<(ProposedEntry Entry, Turn Turn, long Deadline), long> waiting = new();

    /// <summary>The virtual time at which each tenant's last waiting command is due.</summary>
    readonly Dictionary<uint, long> lastDueTimes = [];
    readonly Queue<(LogIndex Index, long Cost)> unapplied = new();
    Term term;
    long virtualTime;
    long waitingBytes;
    long unappliedCost;

    /// <summary>
    /// The last cheap command that waited behind a full window. It completes before the next one starts.
    /// </summary>
    LogIndex delayed;

    public bool IsEmpty => waiting.Count == 0;

    /// <summary>Three members cannot exceed this limit. Beyond it, memory matters more than latency.</summary>
    bool IsFull => waitingBytes > 3 * options.MaxPendingBytes;

    bool IsBusy => unappliedCost >= Window || state.Applied < delayed || followers.MustWait;

    /// <summary>
    /// Queues an entry that was proposed in the current term, if it must take its turn at this member.
    /// </summary>
    public bool TryAdd(ProposedEntry entry)
    {
        if (
            raft.Role != RaftRole.Leader
            || entry.Kind != EntryKind.Normal
            || LoggedCommand.TurnOf(entry.Data.Span) is not { } turn
        )
            return false;
        DiscardIfOutdated();
        var dueTime = lastDueTimes.GetValueOrDefault(turn.Tenant, virtualTime) + turn.Cost;
        lastDueTimes[turn.Tenant] = dueTime;
        waiting.Enqueue((entry, turn, clock.Now + clock.RequestTimeout), dueTime);
        waitingBytes += entry.Data.Length;
        return true;
    }

    /// <summary>Appends or drops the next command. Returns <c>false</c> if none is due.</summary>
    public bool TrySubmit()
    {
        DiscardIfOutdated();
        ForgetApplied();
        if ((IsBusy && !IsFull) || !waiting.TryPeek(out var next, out var dueTime))
            return false;
        // The commands that were admitted together could otherwise fill the memory that is left for other tenants.
        if (clock.Now < next.Deadline && !state.Machine.WouldExceedMemoryLimit(next.Entry.Data))
        {
            if (raft.Propose([next.Entry]) != ProposeError.None)
                return false;
            unapplied.Enqueue((raft.LastIndex, next.Turn.Cost));
            unappliedCost += next.Turn.Cost;
        }
        waiting.Dequeue();
        waitingBytes -= next.Entry.Data.Length;
        virtualTime = dueTime;
        if (lastDueTimes.GetValueOrDefault(next.Turn.Tenant) == dueTime)
            lastDueTimes.Remove(next.Turn.Tenant);
        return true;
    }

    void ForgetApplied()
    {
        if (unappliedCost >= Window)
            delayed = raft.LastIndex;
        while (unapplied.TryPeek(out var oldest) && oldest.Index <= state.Applied)
            unappliedCost -= unapplied.Dequeue().Cost;
    }

    void DiscardIfOutdated()
    {
        if (term == raft.CurrentTerm)
            return;
        term = raft.CurrentTerm;
        waiting.Clear();
        lastDueTimes.Clear();
        unapplied.Clear();
        waitingBytes = 0;
        unappliedCost = 0;
        delayed = LogIndex.Zero;
    }
}
