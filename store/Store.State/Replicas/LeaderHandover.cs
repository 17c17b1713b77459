using Store.Raft;
using Store.Raft.Consensus;

namespace Store.State.Replicas;

/// <summary>
/// Chooses a successor and transfers leadership when this member must not remain the leader, because it is being
/// removed, its state must be replaced, or it has too little memory for another member's writes.
/// </summary>
sealed class LeaderHandover(
    RaftNode raft,
    TickClock clock,
    LocalState state,
    PeerTracker peers,
    CorruptAlarms alarms,
    CorruptionReports reports
)
{
    /// <summary>
    /// The interval between leadership transfer attempts by a degraded leader. The interval is long because writes are
    /// blocked during each attempt.
    /// </summary>
    const long DegradedRetryMilliseconds = 5_000;

    /// <summary>The target of the previous attempt, which is the last choice for the next one.</summary>
    NodeId lastTarget;

    long nextCorruptAttemptTick;
    long nextYieldTick;

    /// <summary>
    /// Transfers leadership to the most suitable voter. Returns <c>false</c> if there is no eligible target.
    /// </summary>
    public bool TryTransfer()
    {
        var status = raft.Status;
        if (!status.TransferTarget.IsNone)
            return true;
        var target = status
            .Followers.Where(member => !member.IsLearner && !alarms.Diverged.Contains(member.Id))
            .OrderBy(member => member.Id == lastTarget)
            .ThenByDescending(member => peers.IsActive(member.Id))
            .ThenByDescending(member => member.Match)
            .FirstOrDefault();
        if (target is null)
            return false;
        TransferTo(target.Id);
        return true;
    }

    /// <summary>
    /// Transfers leadership if the local state is corrupt, because a leader cannot replace its own state. The target
    /// must be healthier than this member and must not need a snapshot.
    /// </summary>
    public void TransferIfCorrupt()
    {
        if (!state.IsCorrupt || clock.Now < nextCorruptAttemptTick)
            return;
        var status = raft.Status;
        if (!status.TransferTarget.IsNone)
            return;
        var target = status
            .Followers.Where(member => !member.IsLearner && peers.IsActive(member.Id) && IsHealthier(member.Id))
            .Where(member => member.Match.Next >= status.FirstIndex)
            .OrderBy(member => member.Id == lastTarget)
            .ThenBy(member => IsSuspect(member.Id))
            .ThenByDescending(member => member.Match)
            .FirstOrDefault();
        if (target is null)
            return;
        nextCorruptAttemptTick = state.IsHalted ? clock.Now : clock.After(DegradedRetryMilliseconds);
        TransferTo(target.Id);
    }

    /// <summary>
    /// Transfers leadership to a member whose proposals this leader must drop. That member then proposes them again,
    /// instead of letting them time out.
    /// </summary>
    public void YieldTo(NodeId member)
    {
        if (clock.Now < nextYieldTick || !raft.Status.TransferTarget.IsNone || IsSuspect(member))
            return;
        nextYieldTick = clock.After(DegradedRetryMilliseconds);
        TransferTo(member);
    }

    bool IsHealthier(NodeId member) => state.IsHalted ? !reports.ReportsHalt(member) : !IsSuspect(member);

    bool IsSuspect(NodeId member) => reports.IsKnownCorrupt(member) || alarms.Diverged.Contains(member);

    void TransferTo(NodeId target)
    {
        lastTarget = target;
        raft.TransferLeadership(target);
    }
}
