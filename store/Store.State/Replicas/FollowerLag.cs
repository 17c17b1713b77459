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
/// A follower that is disconnected or far behind is ignored, so that a failed minority does not stop these commands.
/// Other users are trusted, and their commands keep the pace of the majority.
/// </remarks>
sealed class FollowerLag(TickClock clock, LeaderTracker leader, PeerTracker peers, ReplicaOutbox outbox)
{
    /// <summary>The cost that a follower may be behind: 20 ms of work, or 40 MiB/s at a round trip of 50 ms.</summary>
    const long Window = 2 << 20;

    const long MaxLagMilliseconds = 2_000;

    readonly Dictionary<NodeId, LogIndex> reports = [];
    readonly Queue<(LogIndex Index, long Cost)> withinWindow = new();
    readonly Queue<(LogIndex Index, long Deadline)> withinMaxLag = new();
    long windowCost;

    /// <summary>The last command that the followers must apply before the next one starts.</summary>
    LogIndex awaited;

    /// <summary>The last command that a follower must have applied to be waited for.</summary>
    LogIndex overdue;

    public bool MustWait =>
        reports.Any(report => report.Value >= overdue && report.Value < awaited && !peers.IsUnreachable(report.Key));

    public void OnReport(Message.ApplyReport report) => reports[report.From] = report.Applied;

    public void OnApplied(List<Entry> entries)
    {
        var count = withinMaxLag.Count;
        foreach (var entry in entries)
            if (entry.Kind == EntryKind.Normal && LoggedCommand.TurnOf(entry.Data.Span) is { Tenant: not 0 } turn)
                Add(entry.Index, turn.Cost);
        if (withinMaxLag.Count > count && leader is { IsKnown: true, IsSelf: false })
            outbox.ReportApplied(leader.Id, entries[^1].Index);
    }

    public void Tick()
    {
        while (withinMaxLag.TryPeek(out var oldest) && oldest.Deadline <= clock.Now)
            overdue = withinMaxLag.Dequeue().Index;
    }

    void Add(LogIndex index, long cost)
    {
        withinMaxLag.Enqueue((index, clock.After(MaxLagMilliseconds)));
        withinWindow.Enqueue((index, cost));
        windowCost += cost;
        while (windowCost >= Window)
        {
            var oldest = withinWindow.Dequeue();
            awaited = oldest.Index;
            windowCost -= oldest.Cost;
        }
    }
}
