using Store.Protocol.Replicated;
using Store.State.Membership;

namespace Store.State.Replicas;

/// <summary>
/// Proposes changes to the cluster's version and incarnation on the leader. A proposal that has not taken effect is
/// repeated after the request timeout.
/// </summary>
sealed class ClusterMetadataUpdater(ReplicaOptions options, TickClock clock, LeaderProposer proposer)
{
    long versionRetryTick;
    long incarnationRetryTick;

    public void ProposeChanges(ClusterView cluster, long wallMs)
    {
        ProposeVersion(cluster);
        ProposeIncarnation(cluster, wallMs);
    }

    void ProposeVersion(ClusterView cluster)
    {
        if (clock.Now < versionRetryTick || NextVersionCommand(cluster) is not { } command)
            return;
        versionRetryTick = clock.Now + clock.RequestTimeout;
        proposer.TryPropose(command);
    }

    /// <summary>Returns the command that changes the cluster version or ends a completed downgrade, if any.</summary>
    static Command? NextVersionCommand(ClusterView cluster)
    {
        if (ClusterVersions.Next(cluster) is { } version)
            return new Command { ClusterVersion = new() { Version = version } };
        return Downgrades.IsDone(cluster) ? new Command { Downgrade = new() } : null;
    }

    void ProposeIncarnation(ClusterView cluster, long wallMs)
    {
        if (clock.Now < incarnationRetryTick)
            return;
        var next = IncarnationRule.Next(cluster, options.Incarnation, options.Namespace);
        if (next == cluster.Incarnation)
            return;
        incarnationRetryTick = clock.Now + clock.RequestTimeout;
        proposer.TryPropose(
            new Command
            {
                Incarnation = new() { Value = next, TimeMs = wallMs },
            }
        );
    }
}
