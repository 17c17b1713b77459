using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Commands;

namespace Store.State.Replicas;

/// <summary>
/// Tracks how far the followers are behind with the expensive commands of tenants. If such commands ran at the leader's
/// pace, a slower follower could never catch up, and all of its clients would wait.
/// </summary>
/// <remarks>
/// A minority must not stop these commands. They keep a minimum rate, and a follower that is disconnected or makes no
/// progress is ignored. The commands of other users are not counted, so a cluster without tenants never waits.
/// </remarks>
sealed class FollowerLag(TickClock clock, LeaderTracker leader, PeerTracker peers, ReplicaOutbox outbox)
{
    /// <summary>The cost that a follower may be behind: 20 ms of work, or 40 MiB/s at a round trip of 50 ms.</summary>
    const long Window = 2 << 20;

    /// <summary>The minimum rate, which takes about 4 % of a healthy member's time.</summary>
    const long MinCostPerSecond = 4 << 20;

    const long ProgressTimeoutMilliseconds = 2_000;

    readonly Dictionary<NodeId, Progress> followers = [];
    readonly Queue<(LogIndex Index, long Cost)> withinWindow = new();
    long windowCost;

    /// <summary>The cost applied in excess of the minimum rate. Its limit ends a wait after a second.</summary>
    long excessCost;

    /// <summary>The last command that the followers must apply before the next one starts.</summary>
    LogIndex awaited;

    public bool MustWait => excessCost >= Window && followers.Values.Any(IsCatchingUp);

    public void OnReport(Message.ApplyReport report) => followers[report.From] = new(report.From, report.Applied);

    public void OnApplied(List<Entry> entries)
    {
        var isReportDue = false;
        foreach (var entry in entries)
            if (entry.Kind == EntryKind.Normal && LoggedCommand.TurnOf(entry.Data.Span) is { Tenant: not 0 } turn)
            {
                Add(entry.Index, turn.Cost);
                isReportDue = true;
            }
        if (isReportDue && leader is { IsKnown: true, IsSelf: false })
            outbox.ReportApplied(leader.Id, entries[^1].Index);
    }

    public void Tick()
    {
        excessCost = Math.Max(0, excessCost - MinCostPerSecond / clock.Ticks(1_000));
        foreach (var follower in followers.Values.Where(follower => follower.Applied < awaited))
            follower.TicksBehind++;
    }

    bool IsCatchingUp(Progress follower) =>
        follower.Applied < awaited
        && follower.TicksBehind < clock.Ticks(ProgressTimeoutMilliseconds)
        && !peers.IsUnreachable(follower.Id);

    void Add(LogIndex index, long cost)
    {
        excessCost = Math.Min(excessCost + cost, Window + MinCostPerSecond);
        withinWindow.Enqueue((index, cost));
        windowCost += cost;
        while (windowCost >= Window)
        {
            var oldest = withinWindow.Dequeue();
            awaited = oldest.Index;
            windowCost -= oldest.Cost;
        }
    }

    /// <summary>A follower's last report, and how long it has been behind since.</summary>
    sealed record Progress(NodeId Id, LogIndex Applied)
    {
        public long TicksBehind { get; set; }
    }
}
