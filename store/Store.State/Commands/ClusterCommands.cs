using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Time;
using static Store.State.Commands.Columns;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>The commands that record the state of the cluster itself: members, versions, alarms and time.</summary>
static class ClusterCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            Local(Operation.Alarm, isLeaderOnly: false, RootOrMember, Alarm),
            Local(Operation.Finalize, isLeaderOnly: false, RootOrMember, FinalizeUpgrade) with
            {
                Validate = (command, _) =>
                    command.Finalize.FeatureLevel > FeatureLevels.Newest
                        ? StoreError.FeatureLevelUnsupported
                        : StoreError.None,
            },
            Report(Operation.MemberAttributes, isLeaderOnly: false, SetAttributes),
            Report(Operation.DiskSpace, isLeaderOnly: false, SetDiskSpace),
            Report(Operation.Incarnation, isLeaderOnly: true, SetIncarnation),
            Report(Operation.Recovery, isLeaderOnly: true, (state, command) =>
                state.Epochs.Repair(command.Recovery, Protocol.Replication.EpochCause.Recovery)
            ),
            Report(Operation.Divergence, isLeaderOnly: true, SetDivergence),
            Report(Operation.RevisionTime, isLeaderOnly: true, AddRevisionTime),
        ];

    /// <summary>
    /// Returns the row of a command that changes no keys and is not replicated to standbys. A cluster needs such
    /// commands to operate and to recover, so they are applied in every state.
    /// </summary>
    public static CommandType Local(
        Operation operation,
        bool isLeaderOnly,
        Func<Command, RequiredAccess> permission,
        Func<AppliedState, Command, LogIndex, Outcome> handler
    ) =>
        new()
        {
            Operation = operation,
            FeatureLevel = FeatureLevels.First,
            Prepare = NothingToPrepare,
            Growth = NoGrowth,
            IsLeaderOnly = isLeaderOnly,
            Validate = AlwaysValid,
            IsWellFormed = AlwaysWellFormed,
            Footprint = NoKeys,
            IsAllowedWhenCorrupt = true,
            Keyspace = KeyspaceRules.AnyState,
            Permission = permission,
            Cost = BoundedCost,
            TenantLimit = NoTenantLimit,
            QuotaCost = NoQuotaCost,
            IsAllowedOverQuota = Never,
            Handler = handler,
        };

    /// <summary>Returns the row of a command that only members propose. It cannot fail and has no response.</summary>
    static CommandType Report(Operation operation, bool isLeaderOnly, Action<AppliedState, Command> record) =>
        Local(operation, isLeaderOnly, Anyone, (state, command, _) =>
        {
            record(state, command);
            return StoreError.None;
        });

    static void SetAttributes(AppliedState state, Command command) =>
        state.Cluster.SetAttributes(command.MemberAttributes);

    static void SetIncarnation(AppliedState state, Command command)
    {
        // The proposal may have been repeated by a leader that runs another version.
        if (state.Cluster.View.Incarnation == 0)
            state.Cluster.RaiseFeatureLevel(command.Incarnation.FeatureLevel);
        state.Cluster.SetIncarnation(command.Incarnation.Value);
        state.Epochs.Identify(command.Incarnation);
    }

    static void SetDivergence(AppliedState state, Command command) => state.Cluster.SetCondition(command.Divergence);

    static void AddRevisionTime(AppliedState state, Command command) =>
        state.Times.Add(new Revision(state.Store.Revision), ClockReading.FromCommand(command.RevisionTime));

    static void SetDiskSpace(AppliedState state, Command command)
    {
        state.Cluster.SetDisk(new NodeId(command.DiskSpace.MemberId), command.DiskSpace.Level);
        state.Quota.OnAlarmsChanged();
    }

    static Outcome Alarm(AppliedState state, Command command, LogIndex index)
    {
        var response = new AlarmResponse { Header = state.Header() };
        response.Alarms.Add(ChangeAlarm(state.Cluster, command.Alarm));
        state.Quota.OnAlarmsChanged();
        return Outcome.Success(response);
    }

    /// <summary>Lists, raises or clears alarms, and returns the alarms that the response contains.</summary>
    static IEnumerable<AlarmMember> ChangeAlarm(ClusterTable cluster, AlarmRequest request)
    {
        var member = new NodeId(request.MemberID);
        var type = request.Alarm;
        switch (request.Action)
        {
            case AlarmRequest.Types.AlarmAction.Get:
                return cluster.View.Alarms.Where(alarm => type == AlarmType.None || alarm.Alarm == type);
            // Other alarm types are ignored because a later version might assign a meaning to them.
            case AlarmRequest.Types.AlarmAction.Activate when type is AlarmType.Nospace or AlarmType.Corrupt:
                // As in etcd, the response lists the alarm even if it was already active.
                cluster.Raise(member, type);
                return [new AlarmMember { MemberID = member.Value, Alarm = type }];
            case AlarmRequest.Types.AlarmAction.Deactivate when cluster.Clear(member, type):
                // Clearing the alarm also resets the disk level, because writes must never be rejected without an
                // active alarm. The leader raises the alarm again if the disk is still full.
                if (type == AlarmType.Nospace && cluster.View.Disks.GetValueOrDefault(member) == DiskLevel.Full)
                    cluster.SetDisk(member, DiskLevel.Low);
                return [new AlarmMember { MemberID = member.Value, Alarm = type }];
            default:
                return [];
        }
    }

    /// <summary>A member may have been added or rolled back since the request was checked.</summary>
    static Outcome FinalizeUpgrade(AppliedState state, Command command, LogIndex index)
    {
        if (command.Finalize.FeatureLevel > state.Cluster.View.AvailableLevel)
            return StoreError.FeatureLevelUnsupported;
        state.Cluster.RaiseFeatureLevel(command.Finalize.FeatureLevel);
        return StoreError.None;
    }
}
