using Store.Raft;
using Store.Raft.Messages;
using Store.State.Integrity;

namespace Store.State.Replicas;

/// <summary>
/// Detects members whose state has diverged. Every second, the leader requests each member's running hash at the
/// leader's applied index. A lagging member responds when it reaches that index. If a member's hash differs from that
/// of a majority of the voters, the leader raises a CORRUPT alarm for the member, and the member's state is rebuilt.
/// The alarm is cleared when the hashes match in a later comparison. The alarm is never active on a quorum of voters at
/// the same time.
/// </summary>
sealed class HashChecker(
    TickClock clock,
    LocalState state,
    PeerTracker peers,
    CorruptAlarms alarms,
    CorruptionReports reports,
    ReplicaOutbox outbox
)
{
    const long IntervalMilliseconds = 1_000;

    /// <summary>
    /// The timeout for a comparison. A member that has not responded by then is assumed to have discarded the hash for
    /// the requested index.
    /// </summary>
    const long TimeoutMilliseconds = 10_000;

    /// <summary>The members for which an alarm change has already been proposed in the current comparison.</summary>
    readonly HashSet<NodeId> proposedFor = [];

    StateComparison? comparison;
    long startTick;
    long nextRequestTick;

    /// <summary>
    /// Whether the voters reported different hashes in the last comparison and no hash had a majority.
    /// </summary>
    public bool IsDisputed { get; private set; }

    /// <summary>Returns whether the member has responded in the current comparison.</summary>
    public bool HasResponded(NodeId member) => comparison?.HasReported(member) == true;

    public void CancelComparison() => comparison = null;

    public void Reset()
    {
        comparison = null;
        IsDisputed = false;
    }

    /// <summary>Starts a new comparison if the current one is finished, and requests the missing hashes.</summary>
    public void RequestHashesIfDue()
    {
        if (clock.Now < nextRequestTick)
            return;
        nextRequestTick = clock.After(IntervalMilliseconds);
        var others = peers.Others();
        if (others.Count == 0)
            return;
        if (
            comparison is null
            || !others.Exists(IsAwaited)
            || clock.Since(startTick) > clock.Ticks(TimeoutMilliseconds)
        )
            comparison = BeginComparison();
        foreach (var member in others)
        {
            if (!comparison.HasReported(member) || alarms.Corrupted.Contains(member))
                outbox.RequestHash(member, comparison.Index);
        }
    }

    public void OnReply(Message.HashReply reply)
    {
        if (comparison is null || comparison.Index != reply.Index)
            return;
        comparison.Record(reply.From, reply.Hash);
        reports.OnHashReply(reply.From);
        Evaluate(comparison);
    }

    /// <summary>A corrupt member may never respond, so its hash is awaited only if it could break a tie.</summary>
    bool IsAwaited(NodeId member) => !HasResponded(member) && (IsDisputed || !reports.ReportsCorruption(member));

    StateComparison BeginComparison()
    {
        // Do not carry over disputes from older comparisons, because the member that disagreed may have been removed
        // since then.
        IsDisputed = comparison?.Evaluate(state.Machine.Config).Disputed == true;
        startTick = clock.Now;
        proposedFor.Clear();
        var next = new StateComparison(state.Applied);
        next.Record(peers.Self, state.Machine.HashAt(state.Applied)!.Value);
        return next;
    }

    void Evaluate(StateComparison current)
    {
        var verdict = current.Evaluate(state.Machine.Config);
        IsDisputed = verdict.Disputed || (IsDisputed && verdict.Agreed.Count == 0);
        foreach (var member in verdict.Diverged)
        {
            if (!alarms.Diverged.Contains(member) && proposedFor.Add(member))
                alarms.RaiseDivergence(member);
        }
        foreach (var member in verdict.Agreed)
        {
            if (current.Index >= alarms.ChangeIndex && alarms.Diverged.Contains(member) && proposedFor.Add(member))
                alarms.ClearDivergence(member);
        }
        if (verdict.Undecidable && proposedFor.Add(NodeId.None))
            alarms.RaiseDivergence(NodeId.None);
    }
}
