using Store.Raft;
using Store.Raft.Hosting;

namespace Store.Simulation;

/// <summary>Checks Election Safety (Raft §5.2): each term has at most one leader.</summary>
sealed class LeaderCheck
{
    readonly Dictionary<Term, NodeId> leaders = [];

    public int Count => leaders.Count;

    /// <summary>
    /// Returns <c>true</c> if the member is the leader and was not previously observed as the leader of this term.
    /// </summary>
    public bool ObserveLeader(RaftStatus status)
    {
        if (status.Role != RaftRole.Leader)
            return false;
        if (leaders.TryAdd(status.Term, status.Id))
            return true;
        if (leaders[status.Term] == status.Id)
            return false;
        throw new SimulationFailureException(
            $"term {status.Term} has two leaders, {leaders[status.Term]} and {status.Id}"
        );
    }
}
