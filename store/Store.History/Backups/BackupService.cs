using Google.Protobuf;
using Store.Api.Maintenance;
using Store.Node.Replication;
using Store.Node.Versioning;
using Store.Protocol.Backup;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.Storage;
using Store.Telemetry.Throttling;

namespace Store.History.Backups;

/// <summary>The service that the backup agent calls (storecluster.backup.Backup).</summary>
public sealed class BackupService(INode node, MemberIdentity identity, FlowController flow, TimeProvider time)
{
    /// <summary>Streams a linearizable snapshot, without the rows that the agent already has.</summary>
    public async Task CopyAsync(CopyRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        using var permit = await call.AcquireAsync(flow.Work.Snapshots);
        using var view = flow.PinnedViews.Pin(node, call.Http);
        call.Stream!.ThrowIfRevoked();
        var now = TimedRevision.After(view.Times.Last(view.View.Revision), view.View.Revision, node.Clock);
        var after = new Revision(request.AfterRevision);
        var error = CheckBase(view.View, after);
        if (error != StoreError.None && !request.Whole)
            throw StatusMapping.ToException(error);
        var buckets = EtcdBackend.Of(view, request.Whole ? Revision.None : after);
        using var layout = await MeasureAsync(buckets, request.BytesPerSecond, call.Aborted);
        var head = Head(view, layout, now);
        if (request.WithHash)
            head.KvHash = await Task.Run(view.HashKv, call.Aborted);
        if (error == StoreError.None)
            head.AfterMark = view.MarkOf(after);
        await call.Stream.WriteAsync(new CopyResponse { Head = head }, call.Aborted);
        await SnapshotService.SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, _) =>
            flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(Response(blob), call.Aborted))
        );
    }

    public static ValueTask<RpcResult> RoleAsync(RoleRequest request, RpcCall call) =>
        new(RpcResult.Of(new RoleResponse { Name = AuthView.Backup }));

    public ValueTask<RpcResult> ClusterAsync(ClusterRequest request, RpcCall call) =>
        new(
            RpcResult.Of(
                new ClusterResponse { ClusterId = identity.ClusterId, Incarnation = node.View.Cluster.Incarnation }
            )
        );

    /// <summary>Scans all rows. A throttled scan sleeps, so it gets its own thread.</summary>
    Task<BoltLayout> MeasureAsync(IReadOnlyList<BackendBucket> buckets, long bytesPerSecond, CancellationToken ended) =>
        bytesPerSecond <= 0
            ? Task.Run(() => BoltImage.Measure(buckets, ended, flow.SnapshotBufferBytes), ended)
            : Task.Factory.StartNew(
                () => BoltImage.Measure(Throttle(buckets, bytesPerSecond, ended), ended, flow.SnapshotBufferBytes),
                ended,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );

    /// <summary>A scan at full speed would occupy a CPU and cause a garbage collection every few
    /// milliseconds.</summary>
    BackendBucket[] Throttle(IReadOnlyList<BackendBucket> buckets, long bytesPerSecond, CancellationToken ended)
    {
        var throttle = TokenBucket.ForBytes(bytesPerSecond, burst: TimeSpan.FromMilliseconds(20), time);
        return [.. buckets.Select(bucket => bucket with { Pairs = bucket.Pairs.Select(Pass) })];

        BackendPair Pass(BackendPair pair)
        {
            throttle.Wait(pair.Key.Length + pair.Value.Length, ended);
            return pair;
        }
    }

    static StoreError CheckBase(StateView view, Revision after) =>
        after > view.Revision ? StoreError.FutureRevision
        : after.Value > 0 && after < view.Compacted ? StoreError.Compacted
        : StoreError.None;

    CopyHead Head(PinnedView pinned, BoltLayout layout, TimedRevision now)
    {
        var view = pinned.View;
        return new()
        {
            ClusterId = identity.ClusterId,
            MemberId = identity.MemberId.Value,
            AppliedIndex = view.Applied.Value,
            Revision = view.Revision.Value,
            CompactRevision = view.Compacted.Value,
            Mark = pinned.MarkOf(view.Revision),
            SizeBytes = layout.SizeBytes + SnapshotService.HashBytes,
            TimeMs = now.TimeMs,
            ClockEpoch = now.Epoch,
            ClockOffsetMs = now.OffsetMs,
            Version = ServerVersion.Own,
            Incarnation = view.Cluster.Incarnation,
        };
    }

    /// <summary>The blob is on its way when the write returns, and its memory may be used again.</summary>
    static CopyResponse Response(ReadOnlyMemory<byte> blob) => new() { Blob = UnsafeByteOperations.UnsafeWrap(blob) };
}
