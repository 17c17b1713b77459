using Store.Raft;
using Store.State.Membership;

namespace Store.State.Replicas;

/// <summary>
/// Gives the state machine the limits of the smallest member, because every member must apply what any member admits.
/// </summary>
/// <remarks>
/// A member's limits still count while it is down, so that it can return. They do not count if the state has already
/// outgrown its ceiling: that member cannot run, and rejecting writes would not help it.
/// </remarks>
sealed class ClusterLimits(LocalState state)
{
    /// <summary>The limits that each peer last announced, or <c>null</c> if its version announces none.</summary>
    readonly Dictionary<NodeId, MemberLimits?> peers = [];

    public void OnAnnounced(NodeId peer, MemberLimits? limits) => peers[peer] = limits;

    /// <summary>Returns whether a peer admits writes by its own limit only.</summary>
    public bool AreIgnoredBy(NodeId peer) => peers.TryGetValue(peer, out var limits) && limits is null;

    /// <summary>Returns whether the limits have changed, in which case the state machine has a new view.</summary>
    public bool Update()
    {
        var view = state.View;
        var smallest = state.Machine.OwnLimits;
        foreach (var (id, limits) in peers)
            if (limits?.CeilingBytes >= view.UsedBytes && view.Cluster.Members.ContainsKey(id))
                smallest = smallest.Min(limits);
        if (smallest.At(view.MemoryLevel) == view.Limits || state.IsCorrupt || state.IsRestoring)
            return false;
        state.Machine.SetLimits(smallest);
        return true;
    }
}
