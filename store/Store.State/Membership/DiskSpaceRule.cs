using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;

namespace Store.State.Membership;

/// <summary>
/// Decides which disk space reports a member proposes. A full disk blocks writes that add data only if the affected
/// member is needed for quorum. The failure of a minority of members must not stop writes.
/// </summary>
/// <remarks>
/// A member reports only when its own disk becomes low on space or recovers. While the disk is low, the leader decides
/// whether the member is needed for quorum. The decision is left to the leader, because the affected member may be
/// down, and two members with different connectivity would never agree.
/// </remarks>
public static class DiskSpaceRule
{
    /// <summary>Returns the next report to propose, or <c>null</c> if the state is up to date.</summary>
    /// <param name="isLow">Whether this member is low on disk space.</param>
    /// <param name="isReachable">Returns whether this member is connected to the given member.</param>
    public static DiskSpace? NextReport(
        NodeId self,
        bool isLow,
        bool isLeader,
        ClusterView cluster,
        Func<NodeId, bool> isReachable
    )
    {
        DiskLevel LevelOf(NodeId low) =>
            cluster.Members[low].IsLearner || HasQuorumWithout(low, cluster, id => id == self || isReachable(id))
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

    static bool HasQuorumWithout(NodeId excluded, ClusterView cluster, Func<NodeId, bool> isReachable)
    {
        var voters = cluster.Members.Values.Where(member => !member.IsLearner).Select(member => member.Id).ToList();
        var healthy = voters.Count(id => id != excluded && !cluster.Disks.ContainsKey(id) && isReachable(id));
        return healthy >= Quorum.Size(voters.Count);
    }
}
