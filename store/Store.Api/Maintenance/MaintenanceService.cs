using System.Diagnostics;
using Store.Node.Maintenance;
using Store.Node.Replication;
using Store.Node.Versioning;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Maintenance;

/// <summary>etcdserverpb.Maintenance.</summary>
/// <param name="size">What the state takes.</param>
/// <param name="lastWrite">When something was last written to the log.</param>
/// <param name="giveBack">Has the engine give back what deleted rows take.</param>
public sealed class MaintenanceService(
    ApiOptions options,
    MemberIdentity identity,
    INode loop,
    Func<StoreSize> size,
    Func<DateTime> lastWrite,
    Action giveBack,
    CompactionHashes hashes,
    FlowController flow
)
{
    /// <summary>Answers without a quorum, and on learners.</summary>
    public ValueTask<RpcResult> StatusAsync(StatusRequest request, RpcCall call)
    {
        var (view, raft, bytes) = (loop.View, loop.Status, size());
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
            IsLearner = loop.IsLearner,
            IsRecovering = raft.Recovery is RecoveryPhase.WaitingForQuorum or RecoveryPhase.CatchingUp,
            IsRebuilding = loop.IsRebuilding,
            IsMemoryFull = view.ResidentBytes >= StatePressure.EntriesBytesMax(options.Memory.State),
            StorageVersion = ServerVersion.StorageOf(view.Cluster),
            DowngradeInfo = new()
            {
                Enabled = view.Cluster.DowngradeTarget.Length > 0,
                TargetVersion = view.Cluster.DowngradeTarget,
            },
        };
        if (raft.Leader.IsNone)
        {
            response.Errors.Add(StatusMapping.ToStatus(StoreError.NoLeader).Detail);
            (response.LastLogTerm, response.LastLogIndex) = (raft.LastTerm.Value, raft.LastIndex.Value);
            response.LastWriteMs = new DateTimeOffset(lastWrite()).ToUnixTimeMilliseconds();
        }
        if (raft.RecoveryText is { } recovery)
            response.Errors.Add(recovery);
        if (response.IsMemoryFull)
            response.Errors.Add(StatusMapping.ToStatus(StoreError.StateMemoryFull).Detail);
        response.Alarms.AddRange(loop.Alarms);
        response.Errors.AddRange(response.Alarms.Select(TextOf));
        return new(RpcResult.Of(response));
    }

    /// <summary>As Go prints the message: without what is zero, and with a blank behind each field.</summary>
    internal static string TextOf(AlarmMember alarm) =>
        $"{(alarm.MemberID == 0 ? "" : $"memberID:{alarm.MemberID} ")}alarm:{alarm.Alarm.ToString().ToUpperInvariant()}"
        + " ";

    public async ValueTask<RpcResult> AlarmAsync(AlarmRequest request, RpcCall call)
    {
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            if (await loop.ReadIndexAsync(call) is not StoreError.None and var notReady)
                return notReady;
            var view = loop.View;
            var response = new AlarmResponse { Header = Header(view, loop.Status) };
            // As etcd: of all members, whichever is asked for.
            response.Alarms.Add(
                view.Cluster.Alarms.Where(a => request.Alarm == AlarmType.None || a.Alarm == request.Alarm)
            );
            return RpcResult.Of(response);
        }

        return await loop.ProposeAsync(new() { Alarm = request }, call, identity);
    }

    /// <summary>
    /// The engine gives space back by itself, some time after a compaction. This asks for it now, and stops nobody
    /// meanwhile.
    /// </summary>
    public async ValueTask<RpcResult> DefragmentAsync(DefragmentRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        MaintenanceMetrics.DefragsRunning.Set(1);
        try
        {
            await Task.Run(giveBack);
        }
        finally
        {
            MaintenanceMetrics.DefragsRunning.Set(0);
        }
        MaintenanceMetrics.DefragSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return RpcResult.Of(new DefragmentResponse { Header = Header(loop.View, loop.Status) });
    }

    public async ValueTask<RpcResult> HashAsync(HashRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        var (view, raft) = (loop.View, loop.Status);
        var hash = await SumAsync(view, default, call);
        MaintenanceMetrics.HashSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return hash.Error != StoreError.None
            ? hash.Error
            : RpcResult.Of(new HashResponse { Header = Header(view, raft), Hash = hash.Hash });
    }

    public async ValueTask<RpcResult> HashKvAsync(HashKVRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        var (view, raft) = (loop.View, loop.Status);
        var hash = await (hashes.Find(new(request.Revision)) ?? SumAsync(view, new(request.Revision), call));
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

    /// <summary>It walks every row: not on the connection's turn, and only while the caller waits.</summary>
    async Task<HashResult> SumAsync(StateView view, Revision revision, RpcCall call)
    {
        using var turn = await call.AcquireAsync(flow.Work.Hashes, 1);
        var gone = call.Aborted;
        return await Task.Run(() => view.HashKvUnlessGone(revision, () => gone.IsCancellationRequested), gone);
    }

    public async ValueTask<RpcResult> MoveLeaderAsync(MoveLeaderRequest request, RpcCall call)
    {
        var raft = loop.Status;
        if (raft.Role != RaftRole.Leader)
            return StoreError.NotLeader;
        var target = new NodeId(request.TargetID);
        if (!raft.Config.Voters.Contains(target))
            return StoreError.BadLeaderTransferee;
        var error =
            target == identity.MemberId ? StoreError.None : await loop.TransferLeadershipAsync(target, call.Aborted);
        if (error != StoreError.None)
            return error;
        return RpcResult.Of(new MoveLeaderResponse { Header = Header(loop.View, loop.Status) });
    }

    /// <summary>The response tells the cluster version as it was when the request was taken: "3.7", without the last
    /// number.</summary>
    public async ValueTask<RpcResult> DowngradeAsync(DowngradeRequest request, RpcCall call)
    {
        if (!Enum.IsDefined(request.Action))
            return StoreError.UnknownMethod;
        var cancel = request.Action == DowngradeRequest.Types.DowngradeAction.Cancel;
        var target = cancel ? "" : Downgrades.Normalize(request.Version);
        if (target is null)
            return StoreError.WrongDowngradeVersionFormat;
        if (await loop.ReadIndexAsync(call) is not StoreError.None and var notReady)
            return notReady;
        var cluster = loop.View.Cluster;
        var refused = cancel ? Downgrades.CheckCancel(cluster) : Downgrades.Check(cluster, target);
        if (refused != StoreError.None)
            return refused;
        if (request.Action != DowngradeRequest.Types.DowngradeAction.Validate)
        {
            var command = new Command { Downgrade = new() { Version = target } };
            var reply = await loop.ProposeAsync(command, call);
            if (reply.Error != StoreError.None)
                return reply.Error;
            if (reply.Result!.Error != StoreError.None)
                return reply.Result.Error;
        }

        var version = string.Join('.', cluster.Version.Split('.').Take(2));
        return RpcResult.Of(new DowngradeResponse { Header = Header(loop.View, loop.Status), Version = version });
    }

    ResponseHeader Header(StateView view, RaftStatus raft) => identity.Header(view.Revision, raft);
}
