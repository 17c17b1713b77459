using Store.Protocol;
using Store.Protocol.Replicated;
using Store.State.Membership;

namespace Store.State.Replicas;

/// <summary>
/// Proposes the cluster's incarnation on the leader, and with it the feature level of a new cluster. A proposal that
/// has not taken effect is repeated after the request timeout.
/// </summary>
sealed class IncarnationProposer(ReplicaOptions options, TickClock clock, LeaderProposer proposer)
{
    long retryTick;

    public void ProposeChanges(ClusterView cluster, long wallMs)
    {
        if (clock.Now < retryTick)
            return;
        var next = IncarnationRule.Next(cluster, options.Incarnation, options.Namespace);
        if (next == cluster.Incarnation)
            return;
        retryTick = clock.Now + clock.RequestTimeout;
        var incarnation = new ClusterIncarnation
        {
            Value = next,
            TimeMs = wallMs,
            FeatureLevel = cluster.IsNew ? FeatureLevels.Newest : 0,
        };
        proposer.TryPropose(new Command { Incarnation = incarnation });
    }
}
