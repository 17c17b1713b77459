using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// Decides what a member reports about disks. A full disk stops the cluster from growing only if there is no quorum
/// without that member: the failure of a minority must not stop writes.
/// </summary>
/// <remarks>
/// A member reports only that its own shortage has begun or ended. In between, the leader decides whether a quorum
/// depends on it: the member may be down by then, and two members with different connections would never agree.
/// </remarks>
public static class DiskSpaceRule
{
    /// <summary>The next report to propose, or null if the state is up to date.</summary>
    /// <param name="isLow">Whether this member is short of space.</param>
    /// <param name="isReachable">Whether this member is connected to another one.</param>
    public static DiskSpace? ReportOf(
        NodeId self,
        bool isLow,
        bool isLeader,
        ClusterView cluster,
        Func<NodeId, bool> isReachable
    )
    {
        DiskLevel LevelOf(NodeId low) =>
            cluster.Members[low].IsLearner || HaveQuorum(low, cluster, id => id == self || isReachable(id))
                ? DiskLevel.Low
                : DiskLevel.Full;
        if (!cluster.Members.ContainsKey(self))
            return null;
        if (isLow != cluster.Disks.ContainsKey(self))
            return new() { MemberId = self.Value, Level = isLow ? LevelOf(self) : DiskLevel.Sufficient };
        if (!isLeader)
            return null;
        foreach (var (member, recorded) in cluster.Disks)
            if (LevelOf(member) is var level && level != recorded)
                return new() { MemberId = member.Value, Level = level };
        return null;
    }

    static bool HaveQuorum(NodeId without, ClusterView cluster, Func<NodeId, bool> isReachable)
    {
        var voters = cluster.Members.Values.Where(member => !member.IsLearner).Select(member => member.Id).ToList();
        var healthy = voters.Count(id => id != without && !cluster.Disks.ContainsKey(id) && isReachable(id));
        return healthy >= Quorum.Size(voters.Count);
    }
}
