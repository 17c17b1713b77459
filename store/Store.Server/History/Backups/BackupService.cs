using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Backup;
using Store.State;
using Store.Storage;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// The snapshot stream for the backup agent: linearizable, with what the agent has to know of the moment, and without
/// the rows that it has already. Like <see cref="SnapshotService"/> it holds little in memory, and no writer waits for
/// it.
/// </summary>
sealed class BackupService(
    INode loop,
    MemberIdentity identity,
    AgentPool agents,
    FlowController flow,
    TimeProvider time
)
{
    public async Task CopyAsync(CopyRequest request, IServerStreamWriter<CopyResponse> responseStream, RpcCall call)
    {
        if (await loop.ReadIndexAsync(call.Aborted) is not StoreError.None and var notReady)
            throw StatusMapping.ToException(notReady);
        using var turn = await call.AcquireAsync(flow.Work.Snapshots);
        using var view = flow.PinnedViews.Pin(loop, call.Http);
        call.Stream!.ThrowIfRevoked();
        var now = TimedRevision.After(view.Times.Last(view.View.Revision), view.View.Revision, loop.Clock);
        var after = new Revision(request.AfterRevision);
        var refused = Refusal(view.View, after);
        if (refused != StoreError.None && !request.Whole)
            throw StatusMapping.ToException(refused);
        var buckets = EtcdBackend.Of(view, request.Whole ? Revision.None : after);
        using var layout = await MeasureAsync(buckets, request.BytesPerSecond, call.Aborted);
        var hash = request.WithHash ? await Task.Run(view.HashKv, call.Aborted) : default(uint?);
        var head = Head(view, layout, now);
        if (hash is { } known)
            head.KvHash = known;
        if (refused == StoreError.None)
            head.AfterMark = view.MarkOf(after);
        await responseStream.WriteAsync(new() { Head = head }, call.Aborted);
        await SnapshotService.SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, _) =>
            flow.SnapshotSendTimeout.SendAsync(responseStream.WriteAsync(Response(blob), call.Aborted))
        );
    }

    public ValueTask<RpcResult> RoleAsync(RoleRequest request, RpcCall call) =>
        new(RpcResult.Of(new RoleResponse { Name = AuthView.Backup }));

    public ValueTask<RpcResult> ClusterAsync(ClusterRequest request, RpcCall call) =>
        new(
            RpcResult.Of(
                new ClusterResponse { ClusterId = identity.ClusterId, Incarnation = loop.View.Cluster.Incarnation }
            )
        );

    public async Task ServeQueriesAsync(
        IAsyncStreamReader<AgentResponse> requestStream,
        IServerStreamWriter<AgentQuery> responseStream,
        RpcCall call
    )
    {
        await agents.HoldAsync(requestStream, responseStream, () => call.Stream!.IsAuthorized, call.Aborted);
    }

    /// <summary>Goes through everything: not on the connection's turn, and, where it is to take its time, on a thread
    /// that may sleep.</summary>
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

    static StoreError Refusal(StateView view, Revision after) =>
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
