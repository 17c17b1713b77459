using Microsoft.Extensions.Logging;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State.Membership;

namespace Store.Node.Loop;

/// <summary>
/// Logs changes to members, alarms and the cluster version with etcd's messages. It runs on the replica thread.
/// </summary>
sealed class ClusterChangeLogger(ulong clusterId, NodeId self, ILogger logger)
{
    ClusterView previous = ClusterView.Empty;

    public void LogChanges(ClusterView cluster)
    {
        if (ReferenceEquals(cluster, previous))
            return;
        var before = previous;
        previous = cluster;
        var id = clusterId.ToString("x");
        foreach (var member in cluster.Members.Values)
        {
            if (!before.Members.TryGetValue(member.Id, out var known))
                LoopLog.MemberAdded(logger, id, member.Id.ToString(), member.PeerUrls, member.IsLearner);
            else if (known.IsLearner && !member.IsLearner)
                LoopLog.MemberPromoted(logger, id, member.Id.ToString());
            else if (!known.PeerUrls.SequenceEqual(member.PeerUrls, StringComparer.Ordinal))
                LoopLog.MemberUpdated(logger, id, self.ToString(), member.Id.ToString(), member.PeerUrls);
        }
        foreach (var removed in before.Members.Values.Where(member => !cluster.Members.ContainsKey(member.Id)))
            LoopLog.MemberRemoved(logger, id, removed.Id.ToString(), removed.PeerUrls);
        foreach (var alarm in cluster.Alarms.Except(before.Alarms))
            LoopLog.AlarmRaised(logger, NameOf(alarm), new NodeId(alarm.MemberID).ToString());
        foreach (var alarm in before.Alarms.Except(cluster.Alarms))
            LoopLog.AlarmDisarmed(logger, NameOf(alarm), new NodeId(alarm.MemberID).ToString());
        if (cluster.FeatureLevel != before.FeatureLevel)
            LoopLog.FeatureLevelEnabled(logger, cluster.FeatureLevel);
        if (cluster.EtcdVersion == before.EtcdVersion)
            return;
        if (before.EtcdVersion.Length == 0)
            LoopLog.ClusterVersionSet(logger, id, cluster.EtcdVersion);
        LoopLog.ClusterVersionUpdated(logger, cluster.EtcdVersion);
    }

    static string NameOf(AlarmMember alarm) => alarm.Alarm.ToString().ToUpperInvariant();
}
