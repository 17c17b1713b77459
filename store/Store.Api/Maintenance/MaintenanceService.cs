using System.Diagnostics;
using Store.Api.Kv;
using Store.Node.Loop;
using Store.Node.Maintenance;
using Store.Node.Memory;
using Store.Node.Versioning;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Recovery;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Replicas;
using Store.State.Views;

namespace Store.Api.Maintenance;

/// <summary>Implements <c>etcdserverpb.Maintenance</c>.</summary>
/// <param name="size">Returns the size of the state.</param>
/// <param name="lastWrite">Returns the time of the last write to the Raft log.</param>
/// <param name="reclaimSpace">Instructs the storage engine to reclaim the space of deleted rows.</param>
public sealed class MaintenanceService(
    ApiOptions options,
    MemberIdentity identity,
    INode node,
    Func<StoreSize> size,
    Func<DateTime> lastWrite,
    Action reclaimSpace,
    CompactionHashes hashes,
    FlowController flow
)
{
    /// <summary>Returns the status of this member. The method works without a quorum and on learners.</summary>
    public ValueTask<RpcResult> StatusAsync(StatusRequest request, RpcCall call)
    {
        var stateError = node.StateError;
        var view = node.View;
        var raft = node.Status;
        var bytes = size();
        var response = new StatusResponse
        {
            Header = Header(view, raft),
            Version = ServerVersion.Etcd,
            DbSize = bytes.AllocatedBytes,
            DbSizeInUse = bytes.InUseBytes,
            DbSizeQuota = options.QuotaBytes,
            Leader = raft.Leader.Value,
            RaftIndex = raft.Commit.Value,
            RaftTerm = raft.Term.Value,
            RaftAppliedIndex = view.Applied.Value,
            IsLearner = node.IsLearner,
            IsRecovering = raft.Recovery is RecoveryPhase.WaitingForQuorum or RecoveryPhase.CatchingUp,
            IsRebuilding = node.IsRebuilding,
            IsMemoryFull = StatePressure.IsFull(view),
            StorageVersion = ServerVersion.EtcdStorage,
            DowngradeInfo = new(),
        };
        if (call.Tenant is { } tenant)
            ReportTenant(response, view, tenant);
        if (raft.Leader.IsNone)
        {
            response.Errors.Add(StatusMapping.ToStatus(StoreError.NoLeader).Detail);
            response.LastLogTerm = raft.LastTerm.Value;
            response.LastLogIndex = raft.LastIndex.Value;
            response.LastWriteMs = new DateTimeOffset(lastWrite()).ToUnixTimeMilliseconds();
        }
        if (raft.RecoveryText is { } recovery)
            response.Errors.Add(recovery);
        else if (stateError == StoreError.MemberReplaying)
            response.Errors.Add(StatusMapping.ToStatus(stateError).Detail);
        if (response.IsMemoryFull && call.Tenant is null)
            response.NeededMemoryBudget = MemoryBudget.For(view).Bytes;
        if (response.IsMemoryFull)
            response.Errors.Add(StatusMapping.ToStatus(StoreError.StateMemoryFull).Detail);
        response.Alarms.AddRange(node.Alarms);
        response.Errors.AddRange(response.Alarms.Select(FormatAlarm));
        return new(RpcResult.Of(response));
    }

    /// <summary>Replaces the cluster's size and quota with those of the tenant.</summary>
    void ReportTenant(StatusResponse response, StateView view, Tenant tenant)
    {
        var quota = view.Auth.Tenants.LimitsOf(tenant).QuotaBytes;
        response.DbSize = response.DbSizeInUse = view.UsageOf(tenant.Id).Bytes;
        response.DbSizeQuota = quota == EffectiveLimits.None ? options.QuotaBytes : quota;
    }

    /// <summary>
    /// Formats an alarm as Go prints the protobuf message: zero values are omitted, and each field is followed by a
    /// space.
    /// </summary>
    internal static string FormatAlarm(AlarmMember alarm) =>
        $"{(alarm.MemberID == 0 ? "" : $"memberID:{alarm.MemberID} ")}alarm:{alarm.Alarm.ToString().ToUpperInvariant()}"
        + " ";

    public async ValueTask<RpcResult> AlarmAsync(AlarmRequest request, RpcCall call)
    {
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            if (await node.ReadIndexAsync(call) is not StoreError.None and var notReady)
                return notReady;
            var view = node.View;
            var response = new AlarmResponse { Header = Header(view, node.Status) };
            // As in etcd, return the alarms of all members regardless of the requested member ID.
            response.Alarms.Add(
                view.Cluster.Alarms.Where(a => request.Alarm == AlarmType.None || a.Alarm == request.Alarm)
            );
            return RpcResult.Of(response);
        }

        return await node.ProposeAsync(new() { Alarm = request }, call, identity);
    }

    /// <summary>
    /// Reclaims unused space immediately, without blocking other requests. Retained history is kept, because scheduled
    /// jobs and etcd's alerts call this method. The storage engine also reclaims space automatically.
    /// </summary>
    public async ValueTask<RpcResult> DefragmentAsync(DefragmentRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        MaintenanceMetrics.DefragsRunning.Set(1);
        try
        {
            await WaitForDeletionAsync(call);
            await Task.Run(reclaimSpace);
        }
        finally
        {
            MaintenanceMetrics.DefragsRunning.Set(0);
        }
        MaintenanceMetrics.DefragSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return RpcResult.Of(new DefragmentResponse { Header = Header(node.View, node.Status) });
    }

    /// <summary>
    /// Waits until this member has deleted the history that was removed before the call, even through another member. A
    /// failed read index is ignored, because defragmentation must work without a quorum.
    /// </summary>
    async Task WaitForDeletionAsync(RpcCall call)
    {
        if (node.HasLeader)
            await node.ReadIndexAsync(call);
        var floors = node.View.HistoryFloors;
        while (
            node.Condition == StateCondition.Healthy
            && node.View.HistoryFloors == floors
            && await node.IsCompactingAsync()
        )
            await Task.Delay(KvService.CompactionPollInterval, call.Aborted);
    }

    public async ValueTask<RpcResult> HashAsync(HashRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        if (await CompleteViewAsync(call) is not { } view)
            return StoreError.Timeout;
        var raft = node.Status;
        var hash = await ComputeHashAsync(view, default, call);
        MaintenanceMetrics.HashSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return hash.Error != StoreError.None
            ? hash.Error
            : RpcResult.Of(new HashResponse { Header = Header(view, raft), Hash = hash.Hash });
    }

    public async ValueTask<RpcResult> HashKvAsync(HashKVRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        if (await CompleteViewAsync(call) is not { } view)
            return StoreError.Timeout;
        var raft = node.Status;
        var hash = await (hashes.Find(new(request.Revision)) ?? ComputeHashAsync(view, new(request.Revision), call));
        MaintenanceMetrics.HashRevisionSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return hash.Error != StoreError.None
            ? hash.Error
            : RpcResult.Of(
                new HashKVResponse
                {
                    Header = Header(view, raft),
                    Hash = hash.Hash,
                    CompactRevision = hash.Compacted.Value,
                    HashRevision = hash.HashRevision.Value,
                }
            );
    }

    ValueTask<StateView?> CompleteViewAsync(RpcCall call) =>
        node.UnlockedViewAsync(static view => view.Incomplete is not null, call.Aborted);

    /// <summary>
    /// Computes the hash of the keyspace. This scans every row, so it runs on the thread pool instead of the
    /// connection's thread and stops if the call is canceled.
    /// </summary>
    async Task<HashResult> ComputeHashAsync(StateView view, Revision revision, RpcCall call)
    {
        using var permit = await call.AcquireAsync(flow.Snapshots, 1);
        var aborted = call.Aborted;
        return await Task.Run(() => view.HashKvCancelable(revision, () => aborted.IsCancellationRequested), aborted);
    }

    public async ValueTask<RpcResult> MoveLeaderAsync(MoveLeaderRequest request, RpcCall call)
    {
        var raft = node.Status;
        if (raft.Role != RaftRole.Leader)
            return StoreError.NotLeader;
        var target = new NodeId(request.TargetID);
        if (!raft.Config.Voters.Contains(target))
            return StoreError.BadLeaderTransferee;
        var error =
            target == identity.MemberId ? StoreError.None : await node.TransferLeadershipAsync(target, call.Aborted);
        if (error != StoreError.None)
            return error;
        return RpcResult.Of(new MoveLeaderResponse { Header = Header(node.View, node.Status) });
    }

    /// <summary>
    /// Rejects every downgrade with etcd's error. The feature level, not etcd's version, decides about a rollback.
    /// </summary>
    public static ValueTask<RpcResult> DowngradeAsync(DowngradeRequest request, RpcCall call) =>
        new(
            !Enum.IsDefined(request.Action) ? StoreError.UnknownMethod
            : request.Action == DowngradeRequest.Types.DowngradeAction.Cancel ? StoreError.NoInflightDowngrade
            : Version.TryParse(request.Version, out var target) && target.Revision < 0
                ? StoreError.InvalidDowngradeTargetVersion
            : StoreError.WrongDowngradeVersionFormat
        );

    ResponseHeader Header(StateView view, RaftStatus raft) => identity.Header(view.Revision, raft);
}
