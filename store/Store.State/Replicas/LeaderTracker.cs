using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;

namespace Store.State.Replicas;

/// <summary>
/// The leader as of the replica's last observation. The Raft core may already know a newer one. The replica acts on
/// this copy, so that it never serves as the leader before it has reset the leader's state.
/// </summary>
sealed class LeaderTracker(RaftNode raft, TickClock clock)
{
    Term term;
    RaftRole role;

    /// <summary>The leader, or <see cref="NodeId.None"/> if there is none.</summary>
    public NodeId Id { get; private set; }

    public bool IsKnown => !Id.IsNone;

    public bool IsSelf => role == RaftRole.Leader;

    /// <inheritdoc cref="Replica.LeaderChanges"/>
    public long Changes { get; private set; }

    /// <summary>
    /// The tick at which this member first saw a leader after starting, or <c>null</c> if it has not seen one yet.
    /// </summary>
    public long? FirstSeenTick { get; private set; }

    /// <summary>
    /// The tick at which this member learned of the most recent leader. The value is kept while there is no leader.
    /// </summary>
    public long SinceTick { get; private set; }

    /// <summary>Updates the copy from the Raft core. Returns <c>null</c> if nothing has changed.</summary>
    public LeaderChange? Observe()
    {
        if (raft.Leader == Id && raft.CurrentTerm == term && raft.Role == role)
            return null;
        var isNewTerm = raft.CurrentTerm != term;
        var change = new LeaderChange(
            EndedTerm: isNewTerm ? term : null,
            InvolvesSelf: IsSelf || raft.Role == RaftRole.Leader,
            IsElection: !raft.Leader.IsNone && (raft.Leader != Id || isNewTerm)
        );
        Id = raft.Leader;
        term = raft.CurrentTerm;
        role = raft.Role;
        if (change.IsElection)
        {
            Changes++;
            SinceTick = clock.Now;
            FirstSeenTick ??= clock.Now;
        }
        return change;
    }
}

/// <param name="EndedTerm">The previous term, or <c>null</c> if the term has not changed.</param>
/// <param name="InvolvesSelf">Whether this member was the leader before the change or is the leader after it.</param>
/// <param name="IsElection">Whether there is a new leader, or the same leader in a new term.</param>
readonly record struct LeaderChange(Term? EndedTerm, bool InvolvesSelf, bool IsElection);
