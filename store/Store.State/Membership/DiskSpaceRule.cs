using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// Decides what a member reports about its disk. A full disk stops the cluster from growing only if there is no quorum
/// without that member: the failure of a minority must not stop writes.
/// </summary>
public static class DiskSpaceRule
{
    /// <summary>The report to propose, or null if the state already says the same.</summary>
    /// <param name="isReachable">Whether this member is connected to another one.</param>
    public static DiskSpace? ReportOf(NodeId self, bool isLow, ClusterView cluster, Func<NodeId, bool> isReachable)
    {
        if (!cluster.Members.TryGetValue(self, out var member))
            return null;
        var level =
            !isLow ? DiskLevel.Sufficient
            : member.IsLearner || HaveQuorum(self, cluster, isReachable) ? DiskLevel.Low
            : DiskLevel.Full;
        // An alarm that was disarmed by hand is raised again.
        var lacksAlarm =
            level == DiskLevel.Full
            && !cluster.Alarms.Any(alarm => alarm.MemberID == self.Value && alarm.Alarm == AlarmType.Nospace);
        return level != cluster.Disks.GetValueOrDefault(self) || lacksAlarm
            ? new() { MemberId = self.Value, Level = level }
            : null;
    }

    static bool HaveQuorum(NodeId without, ClusterView cluster, Func<NodeId, bool> isReachable)
    {
        var voters = cluster.Members.Values.Where(member => !member.IsLearner).Select(member => member.Id).ToList();
        var healthy = voters.Count(id => id != without && !cluster.Disks.ContainsKey(id) && isReachable(id));
        return healthy >= Quorum.Size(voters.Count);
    }
}
