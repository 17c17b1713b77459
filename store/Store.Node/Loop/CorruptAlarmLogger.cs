using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.State.Views;

namespace Store.Node.Loop;

/// <summary>Logs the CORRUPT alarms of members when they are raised and cleared.</summary>
sealed class CorruptAlarmLogger(NodeId self, ILogger logger)
{
    ImmutableSortedSet<NodeId> diverged = [];
    ImmutableSortedSet<NodeId> corrupted = [];

    public void LogChanges(StateView view)
    {
        var cluster = view.Cluster;
        if (ReferenceEquals(cluster.Diverged, diverged) && ReferenceEquals(cluster.Corrupted, corrupted))
            return;
        foreach (var member in cluster.Diverged.Except(diverged))
        {
            if (member == self)
                LoopLog.Diverged(logger, member.ToString(), view.Applied.Value);
            else
                LoopLog.PeerDiverged(logger, member.ToString(), view.Applied.Value);
        }
        foreach (var member in cluster.Corrupted.Except(corrupted).Remove(self))
            LoopLog.PeerCorrupt(logger, member.ToString(), view.Applied.Value);
        foreach (var member in diverged.Union(corrupted).Where(member => !cluster.NeedsRebuild(member)))
            LoopLog.CorruptAlarmCleared(logger, member.ToString(), view.Applied.Value);
        diverged = cluster.Diverged;
        corrupted = cluster.Corrupted;
    }
}
