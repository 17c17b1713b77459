using Store.Raft;
using Store.State.Membership;

namespace Store.State.Replicas;

/// <summary>Detects that this member was removed from the cluster, and schedules its shutdown.</summary>
sealed class MemberRemoval(NodeId self, TickClock clock)
{
    /// <summary>
    /// The number of election timeouts for which a removed member keeps running. Another member may not know yet that
    /// the removal is committed. The delay lets that member campaign in the old configuration and receive the removed
    /// member's vote.
    /// </summary>
    const int GraceElectionTimeouts = 3;

    /// <summary>The tick at which the member shuts down, or <c>null</c> if no shutdown is scheduled.</summary>
    long? shutdownTick;

    public bool IsRemoved { get; private set; }

    public bool IsShutdownDue { get; private set; }

    public void Observe(ClusterView cluster)
    {
        if (IsRemoved || !cluster.Removed.Contains(self))
            return;
        IsRemoved = true;
        shutdownTick = clock.Now + GraceElectionTimeouts * clock.ElectionTimeout;
    }

    public void Tick()
    {
        if (shutdownTick is null || clock.Now < shutdownTick)
            return;
        IsShutdownDue = true;
        shutdownTick = null;
    }

    /// <summary>Returns whether the member must shut down. Returns <c>true</c> at most once.</summary>
    public bool TakeShutdown()
    {
        var isDue = IsShutdownDue;
        IsShutdownDue = false;
        return isDue;
    }
}
