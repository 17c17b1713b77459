using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Links;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;
using Store.State.Slicing;
using Store.State.Tenants;
using Store.State.Time;
using Store.State.Writes;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>
/// Applies one log entry to the writer's state and builds its response. The result must be the same on every member.
/// </summary>
sealed class CommandApplier
{
    readonly MvccStore store;
    readonly LeaseTable leases;
    readonly ClusterTable cluster;
    readonly ReplicationTable links;
    readonly Quota quota;
    readonly RevisionTimeWriter times;
    readonly ResponseMemoryLimit responseLimit;
    readonly AuthRunner auth;
    readonly TenantQuota tenantQuota;
    readonly KeyValueWriter keys;

    readonly CompactionRunner compactions;
    readonly TenantCommands tenants;

    public CommandApplier(
        AppliedBatch batch,
        StateTables tables,
        Quota quota,
        RevisionTimeWriter times,
        ResponseMemoryLimit responseLimit
    )
    {
        (store, leases, cluster, var users, var usage, links) = tables;
        (this.quota, this.times, this.responseLimit) = (quota, times, responseLimit);
        auth = new(users, leases);
        tenantQuota = new(store, users, usage);
        keys = new(store, leases, usage, tenantQuota, responseLimit);
        Slices = new(batch, store, leases, keys, new(store, auth, quota, tenantQuota), responseLimit);
        compactions = new(store, users, usage, times);
        tenants = new(tables, keys);
        Replication = new(tables, keys, tenants, compactions, quota);
    }

    public ReplicationRunner Replication { get; }

    public SliceRunner Slices { get; }

    /// <summary>The bit mask of applied operation types. See <see cref="AppliedEntries"/>.</summary>
    public ulong Operations { get; set; }

    /// <summary>Whether a slice has been applied, which must end the batch.</summary>
    public bool HasSliced { get; set; }

    /// <summary>
    /// The index of the last entry that was skipped because it is invalid in every software version, or zero if no
    /// entry was skipped.
    /// </summary>
    public LogIndex LastSkippedIndex { get; private set; }

    /// <summary>Applies a log entry and returns its result.</summary>
    /// <param name="isAwaited">Returns whether a local request with the given ID is waiting for the response.</param>
    public ApplyResult Run(Entry entry, Func<ulong, bool> isAwaited)
    {
        if (entry.Kind == EntryKind.ConfigChange)
            return ApplyConfigChange(entry);
        if (entry.Data.IsEmpty)
            return WithoutResponse(entry.Index, 0, StoreError.None);
        if (PutCommand.TryRead(entry.Data.Span, out var requestId, out var quotaBytes, out var put))
        {
            Operations |= 1UL << (int)Operation.Put;
            if (Slices.Locks?.Blocks(store.Reader.Root, new KeyRange(put.Key, [])) == true)
                return WithoutResponse(entry.Index, requestId, StoreError.KeysLocked);
            responseLimit.Reset(isAwaited(requestId));
            return Complete(entry.Index, requestId, quotaBytes, Put(put, quotaBytes, out var putResponse), putResponse);
        }
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return Skip(entry.Index, requestId: 0);
        if (!ProposalCheck.IsApplicable(command))
            return Skip(entry.Index, command.RequestId);
        Operations |= 1UL << (int)command.OperationCase;
        if (command.NextSlice is not null)
            return Slices.IsRunning
                ? NextSlice(entry.Index, isAwaited)
                : WithoutResponse(entry.Index, 0, StoreError.None);
        return Slices.Blocks(command)
            ? WithoutResponse(entry.Index, command.RequestId, StoreError.KeysLocked)
            : Apply(command, entry.Index, isAwaited);
    }

    ApplyResult Apply(Command command, LogIndex index, Func<ulong, bool> isAwaited)
    {
        responseLimit.Reset(isAwaited(command.RequestId));
        var wasSlicing = Slices.IsRunning;
        var error = Run(command, index, out var response);
        var result = Complete(index, command.RequestId, command.QuotaBytes, error, response);
        if (Slices.IsRunning && !wasSlicing)
            result = NextSlice(index, isAwaited);
        return (error, command.OperationCase) switch
        {
            (StoreError.None, Operation.TokenGrant) => result with { Token = auth.GrantOf(command, index) },
            (StoreError.None, Operation.Tenant) when command.Tenant.Batch is { } batch => result with
            {
                Started = [.. batch.Leases.Select(grant => leases.Find(new(grant.ID))).OfType<LeaseInfo>()],
            },
            (StoreError.None, Operation.Replication) => result with { Started = Replication.Released },
            (StoreError.None, Operation.LeaseRevoke) => result with { Revoked = new(command.LeaseRevoke.ID) },
            _ => result,
        };
    }

    /// <summary>
    /// Skips an entry that is invalid in every software version. Failing instead would crash every member at each
    /// startup, because the Raft log is replayed. The decision depends only on the entry's bytes, so all members skip
    /// the same entries.
    /// </summary>
    ApplyResult Skip(LogIndex index, ulong requestId)
    {
        LastSkippedIndex = index;
        return WithoutResponse(index, requestId, StoreError.UnknownMethod);
    }

    ApplyResult WithoutResponse(LogIndex index, ulong requestId, StoreError error) =>
        new(index, requestId, error, new(store.Revision), null);

    ApplyResult NextSlice(LogIndex index, Func<ulong, bool> isAwaited)
    {
        HasSliced = true;
        var (command, isLast, error, response) = Slices.Next(isAwaited);
        return isLast
            ? Complete(index, response is null ? 0 : command.RequestId, command.QuotaBytes, error, response)
            : WithoutResponse(index, command.RequestId, StoreError.SlicesRemain);
    }

    ApplyResult Complete(LogIndex index, ulong requestId, long quotaBytes, StoreError error, IMessage? response)
    {
        store.EndCommand();
        quota.ClearAlarmIfResolved(quotaBytes);
        // If the response is too large or corrupt, the command still takes effect. Only the response is discarded.
        if (error == StoreError.None && responseLimit.IsExceeded)
            error = responseLimit.IsCorrupt ? StoreError.ResponseCorrupt : StoreError.ResponseTooLarge;
        return new(index, requestId, error, new(store.Revision), error == StoreError.None ? response : null);
    }

    StoreError Run(Command command, LogIndex index, out IMessage? response)
    {
        response = null;
        if (cluster.View.IsCorrupt && IsRejectedWhenCorrupt(command.OperationCase))
            return StoreError.CorruptCluster;
        if (CheckRole(command) is not StoreError.None and var notServed)
            return notServed;
        if (auth.Enabled && auth.Check(command) is not StoreError.None and var denied)
            return denied;
        var tenant = auth.View.TenantOf(command.Username);
        var error =
            tenant is null ? tenants.Roles.Check(command)
            : command.Put is { } put ? tenantQuota.AdmitPuts(tenant, [put])
            : command.OperationCase == Operation.LeaseGrant ? tenantQuota.AdmitLease(tenant)
            : StoreError.None;
        if (error == StoreError.None && !IsRollback(command))
            error = quota.Admit(RequestValidation.QuotaCost(command), command.QuotaBytes);
        if (error != StoreError.None)
            return error;
        return command.OperationCase switch
        {
            Operation.Put => Put(PutFields.From(command.Put), out response),
            Operation.DeleteRange or Operation.Txn when Slices.DeletesMany(command) => Slices.StartDeletion(
                command,
                tenant,
                out response
            ),
            Operation.LeaseRevoke when Slices.DeletesMany(command) => Slices.StartRevocation(command, out response),
            Operation.Txn => keys.Txn(command.Txn, tenant, out response),
            Operation.DeleteRange => DeleteRange(command.DeleteRange, out response),
            Operation.Restore => Slices.StartRestore(command, out response),
            Operation.Compaction => Compact(command, out response),
            Operation.Tenant => tenants.Run(command.Tenant, index, out response),
            Operation.Replication => Replication.Run(command, index, out response),
            Operation.LeaseGrant => Grant(command.LeaseGrant, tenant, out response),
            Operation.LeaseRevoke => Revoke(command.LeaseRevoke, out response),
            Operation.LeaseCheckpoint => Checkpoint(command.LeaseCheckpoint, out response),
            Operation.Alarm => Alarm(command.Alarm, out response),
            Operation.Downgrade => Downgrade(command.Downgrade),
            _ when TryRunInternal(command) => StoreError.None,
            _ when TryRunAuth(command, index, out error, out response) => error,
            // Skipping a command written by a newer version would make this member diverge permanently.
            _ => throw new InvariantException(
                "the Raft log contains a command from a newer version; upgrade this member to that version"
            ),
        };
    }

    /// <summary>
    /// Rejects the changes that only the cluster that serves a keyspace may make. This check is the fence: it takes
    /// effect at the same log entry on every member. Operations that are not listed are rejected, so that a new one
    /// cannot bypass it by omission.
    /// </summary>
    StoreError CheckRole(Command command) =>
        command.OperationCase switch
        {
            Operation.LeaseRevoke => Replication.Leases.HoldOf(leases.Find(new(command.LeaseRevoke.ID))),
            Operation.MemberAttributes
            or Operation.ClusterVersion
            or Operation.Downgrade
            or Operation.Incarnation
            or Operation.Divergence
            or Operation.DiskSpace
            or Operation.Alarm
            or Operation.TokenGrant
            or Operation.LeaseCheckpoint
            or Operation.RevisionTime
            or Operation.Replication
            or Operation.None => StoreError.None,
            // A fenced cluster keeps its history, from which the lost writes are listed.
            Operation.Trim => links.View.ReadError,
            // An administrator can secure a new standby before its source's users have been copied.
            >= Operation.AuthEnable
            and <= Operation.RoleRevokePermission
                when ReplicationRunner.IsEmpty(store.Revision, auth.View, links.View) && links.View.IsCopying =>
                StoreError.None,
            _ => links.View.WriteError,
        };

    /// <summary>
    /// Returns whether a command undoes a failed restore. It is exempt from the quota, because the restore may have
    /// raised the NOSPACE alarm, which only the rollback can resolve.
    /// </summary>
    bool IsRollback(Command command) =>
        command.Tenant?.Batch is { } batch
        && auth.View.Tenants.Find(batch.Tenant)
            is { State: TenantState.Restoring, Record.Operation.Failure.Length: > 0 };

    bool TryRunAuth(Command command, LogIndex index, out StoreError error, out IMessage? response)
    {
        var before = auth.View;
        if (!auth.TryRun(command, index, store.Revision, out error, out response))
            return false;
        if (error == StoreError.None)
            tenants.Roles.OnApplied(command, before);
        return true;
    }

    StoreError Put(in PutFields request, long quotaBytes, out IMessage? response)
    {
        response = null;
        if (cluster.View.IsCorrupt)
            return StoreError.CorruptCluster;
        if (links.View.WriteError is not StoreError.None and var notServed)
            return notServed;
        // A put in this encoding has no user name, because it was proposed while authentication was disabled. Reject it
        // if authentication has been enabled since then.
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

    StoreError Compact(Command command, out IMessage? response)
    {
        response = new CompactionResponse { Header = Header() };
        return compactions.Compact(command);
    }

    StoreError Grant(LeaseGrantRequest request, Tenant? tenant, out IMessage? response)
    {
        response = new LeaseGrantResponse
        {
            Header = Header(),
            ID = request.ID,
            TTL = request.TTL,
        };
        return keys.Grant(request, tenant?.Id ?? 0);
    }

    StoreError Revoke(LeaseRevokeRequest request, out IMessage? response)
    {
        var error = keys.Revoke(new(request.ID));
        response = new LeaseRevokeResponse { Header = Responses.Header(store.Reader.Current) };
        return error;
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
        var alarmResponse = new AlarmResponse { Header = Header() };
        response = alarmResponse;
        var (member, type) = (new NodeId(request.MemberID), request.Alarm);
        switch (request.Action)
        {
            case AlarmRequest.Types.AlarmAction.Get:
                alarmResponse.Alarms.AddRange(
                    cluster.View.Alarms.Where(alarm => type == AlarmType.None || alarm.Alarm == type)
                );
                break;
            // Other alarm types are ignored because a later version might assign a meaning to them.
            case AlarmRequest.Types.AlarmAction.Activate when type is AlarmType.Nospace or AlarmType.Corrupt:
                // As in etcd, the response lists the alarm even if it was already active.
                cluster.Raise(member, type);
                alarmResponse.Alarms.Add(new AlarmMember { MemberID = member.Value, Alarm = type });
                break;
            case AlarmRequest.Types.AlarmAction.Deactivate when cluster.Clear(member, type):
                // Clearing the alarm also resets the disk level, because writes must never be rejected without an
                // active alarm. The leader raises the alarm again if the disk is still full.
                if (type == AlarmType.Nospace && cluster.View.Disks.GetValueOrDefault(member) == DiskLevel.Full)
                    cluster.SetDisk(member, DiskLevel.Low);
                alarmResponse.Alarms.Add(new AlarmMember { MemberID = member.Value, Alarm = type });
                break;
        }
        if (!cluster.View.IsFull)
            quota.RejectedCost = 0;
        return StoreError.None;
    }

    /// <summary>
    /// Runs an internal command, which is proposed by a member and never by a client. Internal commands cannot fail and
    /// have no response.
    /// </summary>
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
                times.Add(new(store.Revision), ClockReading.FromCommand(command.RevisionTime));
                return true;
            case Operation.Trim:
                compactions.Trim(command.Trim);
                return true;
            case Operation.Divergence:
                cluster.SetCondition(command.Divergence);
                return true;
            case Operation.DiskSpace:
                cluster.SetDisk(new(command.DiskSpace.MemberId), command.DiskSpace.Level);
                if (!cluster.View.IsFull)
                    quota.RejectedCost = 0;
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Sets or cancels the downgrade target. The request is validated again here, because two clients may have sent
    /// downgrade requests concurrently.
    /// </summary>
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

    /// <summary>Applies a membership change. As in etcd, the response header has no revision.</summary>
    ApplyResult ApplyConfigChange(Entry entry)
    {
        if (
            ConfigChange.TryDecode(entry.Data) is not { } change
            || ProposalCheck.TryReadContext(change) is not { } context
            || !cluster.KeepsVoter(change.Kind, change.Node)
        )
            return Skip(entry.Index, requestId: 0);
        cluster.Apply(change.Kind, change.Node, context.Member);
        var response = MemberResponses.For(change.Kind, change.Node, cluster.View);
        return new(entry.Index, context.RequestId, StoreError.None, new(store.Revision), response);
    }

    ResponseHeader Header() => Responses.Header(store.Revision);

    static bool IsRejectedWhenCorrupt(Operation operation) =>
        operation
            is Operation.Put
                or Operation.Txn
                or Operation.DeleteRange
                or Operation.Restore
                or Operation.Compaction
                or Operation.Tenant
                or Operation.Replication
                or Operation.LeaseGrant
                or Operation.LeaseRevoke;
}
