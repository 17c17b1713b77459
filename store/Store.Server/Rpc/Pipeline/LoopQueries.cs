using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <summary>Small questions that services and health checks ask of the loop's newest state.</summary>
static class LoopQueries
{
    extension(ReplicaLoop loop)
    {
        public bool HasLeader => !loop.Status.Leader.IsNone;

        public bool IsLeader => loop.Status.Role == RaftRole.Leader;

        public bool IsLearner
        {
            get
            {
                var status = loop.Status;
                return status.Config.Learners.Contains(status.Id);
            }
        }

        /// <summary>The member serves no client requests until its state is replaced.</summary>
        public bool IsRebuilding => loop.Condition == StateCondition.Rebuilding;

        /// <summary>The active alarms. A member that does not apply entries never sees its own in the log.</summary>
        public ImmutableArray<AlarmMember> Alarms
        {
            get
            {
                var (cluster, self) = (loop.View.Cluster, loop.Status.Id);
                return loop.Condition == StateCondition.Healthy || cluster.HasCorruptAlarm(self)
                    ? cluster.Alarms
                    : cluster.Alarms.Add(new() { MemberID = self.Value, Alarm = AlarmType.Corrupt });
            }
        }

        /// <summary>This member's state is not healthy, or a CORRUPT alarm stops the whole cluster.</summary>
        public bool IsCorrupt => loop.Condition != StateCondition.Healthy || loop.View.Cluster.IsCorrupt;

        /// <summary>The same for a caller, whose request tells what it waits for.</summary>
        public async ValueTask<StoreError> ReadIndexAsync(RpcCall call)
        {
            call.Request?.Enter(RequestSteps.Leader);
            var error = await loop.ReadIndexAsync(call.Aborted);
            call.Request?.Enter(RequestSteps.Working);
            return error;
        }
    }
}
