using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <summary>Properties derived from a node's status and view.</summary>
public static class NodeStatusExtensions
{
    extension(INode node)
    {
        public bool HasLeader => !node.Status.Leader.IsNone;

        public bool IsLeader => node.Status.Role == RaftRole.Leader;

        public bool IsLearner => node.Status is var status && status.Config.Learners.Contains(status.Id);

        /// <summary>The member serves no client requests until its state is replaced.</summary>
        public bool IsRebuilding => node.Condition == StateCondition.Rebuilding;

        /// <summary>The active alarms. A member that does not apply entries never sees its own in the log.</summary>
        public ImmutableArray<AlarmMember> Alarms
        {
            get
            {
                var (cluster, self) = (node.View.Cluster, node.Status.Id);
                return node.Condition == StateCondition.Healthy || cluster.HasCorruptAlarm(self)
                    ? cluster.Alarms
                    : cluster.Alarms.Add(new() { MemberID = self.Value, Alarm = AlarmType.Corrupt });
            }
        }

        /// <summary>This member's state is not healthy, or a CORRUPT alarm stops the whole cluster.</summary>
        public bool IsCorrupt => node.Condition != StateCondition.Healthy || node.View.Cluster.IsCorrupt;
    }
}

public static class RaftStatusExtensions
{
    extension(RaftStatus status)
    {
        /// <summary>For logs, health checks and the status response; null unless the member is recovering.</summary>
        public string? RecoveryText =>
            status.Recovery switch
            {
                RecoveryPhase.WaitingForQuorum =>
                    "this member has lost log entries and is waiting for a quorum of intact members",
                RecoveryPhase.CatchingUp => "this member has lost log entries and is catching up with the leader",
                _ => null,
            };
    }
}
