using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State;

/// <summary>
/// Applies one log entry to the writer's state and builds its response. The result must be the same on every member.
/// </summary>
sealed class CommandApplier(
    MvccStore store,
    LeaseTable leases,
    ClusterTable cluster,
    AuthRunner auth,
    Quota quota,
    RevisionTimeWriter times,
    ResponseMemoryLimit room
)
{
    readonly KeyValueWriter keys = new(store, leases, room);
    readonly RestoreRunner restores = new(store, auth, quota);

    /// <summary>See <see cref="AppliedEntries"/>.</summary>
    public ulong Operations { get; set; }

    /// <summary>The last entry that no version could apply; zero when there was none.</summary>
    public LogIndex Refused { get; private set; }

    /// <param name="isAwaited">Whether somebody here waits for the answer to the request.</param>
    public ApplyResult Run(Entry entry, Func<ulong, bool> isAwaited)
    {
        if (entry.Kind == EntryKind.ConfigChange)
            return Change(entry);
        if (entry.Data.IsEmpty)
            return new(entry.Index, 0, StoreError.None, new(store.Revision), null);
        if (PutCommand.TryRead(entry.Data.Span, out var requestId, out var quotaBytes, out var put))
        {
            Operations |= 1UL << (int)Operation.Put;
            room.Open(isAwaited(requestId));
            return End(entry.Index, requestId, quotaBytes, Put(put, quotaBytes, out var putResponse), putResponse);
        }
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return Refuse(entry.Index, requestId: 0);
        if (!ProposalCheck.IsApplicable(command))
            return Refuse(entry.Index, command.RequestId);
        Operations |= 1UL << (int)command.OperationCase;
        room.Open(isAwaited(command.RequestId));
        var result = End(
            entry.Index,
            command.RequestId,
            command.QuotaBytes,
            Run(command, entry.Index, out var response),
            response
        );
        return (result.Error, command.OperationCase) switch
        {
            (StoreError.None, Operation.TokenGrant) => result with { Token = auth.GrantOf(command, entry.Index) },
            (StoreError.None, Operation.LeaseRevoke) => result with { Revoked = new(command.LeaseRevoke.ID) },
            _ => result,
        };
    }

    /// <summary>
    /// What stands in the log comes again at each start, on every member. An entry that no version could apply is
    /// passed over, which every member decides by the same bytes.
    /// </summary>
    ApplyResult Refuse(LogIndex index, ulong requestId)
    {
        Refused = index;
        return new(index, requestId, StoreError.UnknownMethod, new(store.Revision), null);
    }

    ApplyResult End(LogIndex index, ulong requestId, long quotaBytes, StoreError error, IMessage? response)
    {
        store.End();
        quota.Settle(quotaBytes);
        // The command is done all the same: here its answer alone can be given up.
        if (error == StoreError.None && room.IsExceeded)
            error = room.IsCorrupt ? StoreError.ResponseCorrupt : StoreError.AnswerTooLarge;
        return new(index, requestId, error, new(store.Revision), error == StoreError.None ? response : null);
    }

    StoreError Run(Command command, LogIndex index, out IMessage? response)
    {
        response = null;
        if (cluster.View.IsCorrupt && IsRefusedWhenCorrupt(command.OperationCase))
            return StoreError.CorruptCluster;
        if (auth.Enabled && auth.Check(command) is not StoreError.None and var denied)
            return denied;
        var error = quota.Admit(RequestValidation.QuotaCost(command), command.QuotaBytes);
        if (error != StoreError.None)
            return error;
        return command.OperationCase switch
        {
            Operation.Put => Put(PutFields.Of(command.Put), out response),
            Operation.Txn => keys.Txn(command.Txn, out response),
            Operation.DeleteRange => DeleteRange(command.DeleteRange, out response),
            Operation.Restore => restores.Run(command, out response),
            Operation.Compaction => Compact(command.Compaction, out response),
            Operation.LeaseGrant => Grant(command.LeaseGrant, out response),
            Operation.LeaseRevoke => Revoke(command.LeaseRevoke, out response),
            Operation.LeaseCheckpoint => Checkpoint(command.LeaseCheckpoint, out response),
            Operation.Alarm => Alarm(command.Alarm, out response),
            Operation.Downgrade => Downgrade(command.Downgrade),
            _ when TryRunInternal(command) => StoreError.None,
            _ when auth.TryRun(command, index, store.Revision, out error, out response) => error,
            // Skipping what a newer version wrote would part this member's state from the others' for good.
            _ => throw new InvariantException("the log holds a command of a newer version: start that version here"),
        };
    }

    StoreError Put(in PutFields request, long quotaBytes, out IMessage? response)
    {
        response = null;
        if (cluster.View.IsCorrupt)
            return StoreError.CorruptCluster;
        // This form of the command has no user: it was proposed when nobody had to have a name.
        if (auth.Enabled)
            return StoreError.UserEmpty;
        var error = quota.Admit(SpaceUsage.CostOf(request.Key.Length, request.Value.Length), quotaBytes);
        return error != StoreError.None ? error : Put(request, out response);
    }

    StoreError Put(in PutFields request, out IMessage? response)
    {
        var error = keys.Check(request);
        response = error == StoreError.None ? keys.Put(request) : null;
        return error;
    }

    StoreError DeleteRange(DeleteRangeRequest request, out IMessage? response)
    {
        response = keys.DeleteRange(request);
        return StoreError.None;
    }

    StoreError Compact(CompactionRequest request, out IMessage? response)
    {
        response = new CompactionResponse { Header = Header() };
        var error = store.Compact(request.Revision);
        if (error == StoreError.None)
            times.Compact(new(request.Revision));
        return error;
    }

    StoreError Grant(LeaseGrantRequest request, out IMessage? response)
    {
        response = new LeaseGrantResponse
        {
            Header = Header(),
            ID = request.ID,
            TTL = request.TTL,
        };
        var error = RequestValidation.CheckLeaseGrant(request);
        return error != StoreError.None ? error : leases.Grant(new(request.ID), request.TTL);
    }

    StoreError Revoke(LeaseRevokeRequest request, out IMessage? response)
    {
        response = null;
        var id = new LeaseId(request.ID);
        if (leases.Find(id) is not { } lease)
            return StoreError.LeaseNotFound;
        keys.DeleteAll(lease.AttachedKeys);
        leases.Remove(id);
        response = new LeaseRevokeResponse { Header = Responses.Header(store.Reader.Current) };
        return StoreError.None;
    }

    StoreError Checkpoint(LeaseCheckpointRequest request, out IMessage? response)
    {
        foreach (var checkpoint in request.Checkpoints)
            leases.Checkpoint(new(checkpoint.ID), checkpoint.RemainingTTL);

        response = new LeaseCheckpointResponse { Header = Header() };
        return StoreError.None;
    }

    StoreError Alarm(AlarmRequest request, out IMessage? response)
    {
        var answer = new AlarmResponse { Header = Header() };
        response = answer;
        var (member, type) = (new NodeId(request.MemberID), request.Alarm);
        switch (request.Action)
        {
            case AlarmRequest.Types.AlarmAction.Get:
                answer.Alarms.AddRange(
                    cluster.View.Alarms.Where(alarm => type == AlarmType.None || alarm.Alarm == type)
                );
                break;
            // Others mean nothing today, and would to a later version.
            case AlarmRequest.Types.AlarmAction.Activate when type is AlarmType.Nospace or AlarmType.Corrupt:
                // The answer names it whether it stood already or not, as etcd's does.
                cluster.Raise(member, type);
                answer.Alarms.Add(new AlarmMember { MemberID = member.Value, Alarm = type });
                break;
            case AlarmRequest.Types.AlarmAction.Deactivate when cluster.Clear(member, type):
                // Writes are never rejected without an alarm. The leader raises it again if the cause remains.
                if (type == AlarmType.Nospace && cluster.View.Disks.GetValueOrDefault(member) == DiskLevel.Full)
                    cluster.SetDisk(member, DiskLevel.Low);
                answer.Alarms.Add(new AlarmMember { MemberID = member.Value, Alarm = type });
                break;
        }
        if (!cluster.View.IsFull)
            quota.RefusedCost = 0;
        return StoreError.None;
    }

    /// <summary>Runs the commands that only members propose. They cannot fail and have no response.</summary>
    bool TryRunInternal(Command command)
    {
        switch (command.OperationCase)
        {
            case Operation.MemberAttributes:
                cluster.SetAttributes(command.MemberAttributes);
                return true;
            case Operation.ClusterVersion:
                cluster.SetVersion(command.ClusterVersion.Version);
                return true;
            case Operation.Incarnation:
                cluster.SetIncarnation(command.Incarnation.Value);
                return true;
            case Operation.RevisionTime:
                times.Add(new(store.Revision), ClockReading.Of(command.RevisionTime));
                return true;
            case Operation.Divergence:
                cluster.SetCondition(command.Divergence);
                return true;
            case Operation.DiskSpace:
                cluster.SetDisk(new(command.DiskSpace.MemberId), command.DiskSpace.Level);
                if (!cluster.View.IsFull)
                    quota.RefusedCost = 0;
                return true;
            default:
                return false;
        }
    }

    /// <summary>Checked here, too: two may have asked at once.</summary>
    StoreError Downgrade(DowngradeTarget target)
    {
        var error =
            target.Version.Length > 0
                ? Downgrades.Check(cluster.View, target.Version)
                : Downgrades.CheckCancel(cluster.View);
        if (error == StoreError.None)
            cluster.SetDowngradeTarget(target.Version);
        return error;
    }

    /// <summary>etcd's membership answers carry no revision in their header.</summary>
    ApplyResult Change(Entry entry)
    {
        if (
            ConfigChange.TryDecode(entry.Data) is not { } change
            || ProposalCheck.TryReadContext(change) is not { } context
            || !cluster.KeepsVoter(change.Kind, change.Node)
        )
            return Refuse(entry.Index, requestId: 0);
        cluster.Apply(change.Kind, change.Node, context.Member);
        var response = MemberResponses.For(change.Kind, change.Node, cluster.View);
        return new(entry.Index, context.RequestId, StoreError.None, new(store.Revision), response);
    }

    ResponseHeader Header() => Responses.Header(store.Revision);

    static bool IsRefusedWhenCorrupt(Operation operation) =>
        operation
            is Operation.Put
                or Operation.Txn
                or Operation.DeleteRange
                or Operation.Restore
                or Operation.Compaction
                or Operation.LeaseGrant
                or Operation.LeaseRevoke;
}
