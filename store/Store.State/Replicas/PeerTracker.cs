using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Membership;

namespace Store.State.Replicas;

/// <summary>Tracks the connections to the other members and the times of their last messages.</summary>
sealed class PeerTracker(NodeId self, RaftNode raft, TickClock clock)
{
    const long HealthIntervalMilliseconds = 5_000;

    readonly Dictionary<NodeId, long> lastMessageTicks = [];
    readonly Dictionary<NodeId, long> disconnectTicks = [];

    /// <summary>The tick at which each open connection was established.</summary>
    readonly Dictionary<NodeId, long> connectTicks = [];

    /// <summary>The members that have disconnected and have not sent a message since.</summary>
    readonly HashSet<NodeId> unreachable = [];

    public NodeId Self => self;

    /// <summary>Returns the voters and learners other than this member.</summary>
    public List<NodeId> Others()
    {
        var config = raft.Status.Config;
        return [.. config.Voters.Concat(config.Learners).Where(member => member != self)];
    }

    public void OnConnected(NodeId id) => connectTicks.TryAdd(id, clock.Now);

    public void OnDisconnected(NodeId id)
    {
        connectTicks.Remove(id);
        disconnectTicks[id] = clock.Now;
        unreachable.Add(id);
    }

    public void OnMessage(NodeId from)
    {
        lastMessageTicks[from] = clock.Now;
        // A message that arrives in the same tick as a disconnect does not prove that the peer is reachable, because it
        // may have been sent before the disconnect.
        if (unreachable.Count > 0 && disconnectTicks.GetValueOrDefault(from) < clock.Now)
            unreachable.Remove(from);
    }

    public bool IsUnreachable(NodeId id) => unreachable.Contains(id);

    public bool HasDisconnectedSince(NodeId id, long tick) =>
        disconnectTicks.TryGetValue(id, out var disconnectTick) && disconnectTick >= tick;

    /// <summary>Returns whether a message from the member has arrived within the last election timeout.</summary>
    public bool IsActive(NodeId id) =>
        id == self || (lastMessageTicks.TryGetValue(id, out var tick) && clock.Since(tick) <= clock.ElectionTimeout);

    public bool IsQuorumActive()
    {
        var voters = raft.Status.Config.Voters;
        return voters.Count(IsActive) >= Quorum.Size(voters.Count);
    }

    /// <summary>
    /// Returns the connectivity of a member, for validating membership changes. A crashed member is detected
    /// immediately because its connection closes. An unresponsive member is detected after 5 s without messages.
    /// </summary>
    public Connectivity ConnectivityOf(NodeId id)
    {
        if (id == self)
            return Connectivity.Steady;
        var healthInterval = clock.Ticks(HealthIntervalMilliseconds);
        if (
            !connectTicks.TryGetValue(id, out var connectTick)
            || !lastMessageTicks.TryGetValue(id, out var lastMessageTick)
            || clock.Since(lastMessageTick) > healthInterval
        )
            return Connectivity.None;
        return clock.Since(connectTick) >= healthInterval ? Connectivity.Steady : Connectivity.New;
    }
}
