using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Hosting;
using Store.Raft.Recovery;
using Store.State;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>Provides properties derived from a node's status and view.</summary>
public static class NodeStatusExtensions
{
    extension(INode node)
    {
        public bool HasLeader => !node.Status.Leader.IsNone;

        public bool IsLeader => node.Status.Role == RaftRole.Leader;

        public bool IsLearner => node.Status is var status && status.Config.Learners.Contains(status.Id);

        /// <summary>Whether the member is rejecting client requests until its state has been replaced.</summary>
        public bool IsRebuilding => node.Condition == StateCondition.Rebuilding;

        /// <summary>
        /// The reason why the member's state must not be served, or None. Read it before <see cref="INode.View"/>.
        /// </summary>
        public StoreError StateError =>
            node.IsRebuilding ? StoreError.MemberRebuilding
            : !node.IsReplaying ? StoreError.None
            : node.Condition == StateCondition.Halted ? node.CorruptReadError
            : StoreError.MemberReplaying;

        /// <summary>
        /// The active alarms. This member's own CORRUPT alarm is added locally, because a member that has stopped
        /// applying entries never applies the entry that raises the alarm.
        /// </summary>
        public ImmutableArray<AlarmMember> Alarms
        {
            get
            {
                var cluster = node.View.Cluster;
                var self = node.Status.Id;
                return node.Condition == StateCondition.Healthy || cluster.HasCorruptAlarm(self)
                    ? cluster.Alarms
                    : cluster.Alarms.Add(new() { MemberID = self.Value, Alarm = AlarmType.Corrupt });
            }
        }

        /// <summary>
        /// Whether this member's state is unhealthy, or a CORRUPT alarm has stopped the whole cluster.
        /// </summary>
        public bool IsCorrupt => node.Condition != StateCondition.Healthy || node.View.Cluster.IsCorrupt;
    }
}

public static class RaftStatusExtensions
{
    extension(RaftStatus status)
    {
        /// <summary>
        /// A description of the progress of Raft log recovery, or <c>null</c> if the member is not recovering. The text
        /// appears in log messages, health checks and the status response.
        /// </summary>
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
