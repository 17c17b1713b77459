using Google.Protobuf;
using Store.Api.Maintenance;
using Store.Node.Loop;
using Store.Node.Versioning;
using Store.Protocol.Backup;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.EtcdFormat;
using Store.State.Links;
using Store.State.Mvcc;
using Store.State.Time;
using Store.State.Views;
using Store.Storage.Bolt;
using Store.Telemetry.Throttling;

namespace Store.Api.Backups;

/// <summary>Implements the gRPC service that the backup agent calls (storecluster.backup.Backup).</summary>
public sealed class BackupService(INode node, MemberIdentity identity, FlowController flow, TimeProvider time)
{
    /// <summary>
    /// Streams a linearizable snapshot to the backup agent, omitting the rows that the agent already has.
    /// </summary>
    public async Task CopyAsync(CopyRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        // Checksums include the epoch's ID, which the first leader of a restored cluster assigns with the incarnation.
        while (node.View is { Cluster.Incarnation: 0, Replication.Epochs: [.., { Id: 0 }] })
            await Task.Delay(TimeSpan.FromMilliseconds(20), time, call.Aborted);
        if (request.HeaderOnly)
        {
            await call.Stream!.WriteAsync(
                new CopyResponse { Header = await ChecksumAsync(request, call) },
                call.Aborted
            );
            return;
        }
        using var permit = await call.AcquireAsync(flow.Snapshots);
        using var view = await flow.PinnedViews.PinAsync(node, call.Http);
        call.Stream!.ThrowIfRevoked();
        var now = Now(view);
        var after = new Revision(request.AfterRevision);
        var error = CheckBase(view.View, after);
        if (error != StoreError.None && !request.Full)
            throw StatusMapping.ToException(error);
        var buckets = EtcdBackend.Buckets(view, request.Full ? Revision.None : after);
        using var layout = await MeasureAsync(buckets, request.BytesPerSecond, call.Aborted);
        var head = CreateHeader(view, now);
        head.SizeBytes = layout.SizeBytes + SnapshotService.HashBytes;
        if (view.View.Replication.Cluster is { Link.Stage: Protocol.Replication.LinkStage.Following } link)
            head.LagMs = link.LagMs(now.TimeMs);
        if (request.WithHash)
            head.KvHash = await Task.Run(view.HashKv, call.Aborted);
        if (error == StoreError.None)
            head.AfterChecksum = ChecksumOf(view, after);
        // A full snapshot omits the compacted revisions.
        var oldest = request.Full ? new Revision(Math.Max(after.Value, head.CompactRevision)) : after;
        if (error == StoreError.None && after.Value > 0)
            head.EarlierPoints.Add(EarlierPoints.Select(view.TimedRevisions(oldest), now).Select(PointOf));
        await call.Stream.WriteAsync(new CopyResponse { Header = head }, call.Aborted);
        await SnapshotService.SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, _) =>
            flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(Response(blob), call.Aborted))
        );
    }

    async Task<CopyHeader> ChecksumAsync(CopyRequest request, RpcCall call)
    {
        using var view = await flow.PinnedViews.PinAsync(node, call.Http);
        call.Stream!.ThrowIfRevoked();
        var after = new Revision(request.AfterRevision);
        if (CheckBase(view.View, after) is not StoreError.None and var error)
            throw StatusMapping.ToException(error);
        var head = CreateHeader(view, Now(view));
        head.AfterChecksum = ChecksumOf(view, after);
        return head;
    }

    TimedRevision Now(PinnedView view) =>
        TimedRevision.After(view.RevisionTimes.Last(view.View.Revision), view.View.Revision, node.Clock);

    public static ValueTask<RpcResult> RoleAsync(RoleRequest request, RpcCall call) =>
        new(RpcResult.Of(new RoleResponse { Name = AuthView.Backup }));

    public ValueTask<RpcResult> ClusterAsync(ClusterRequest request, RpcCall call) =>
        new(
            RpcResult.Of(
                new ClusterResponse
                {
                    ClusterId = identity.ClusterId,
                    Incarnation = node.View.Cluster.Incarnation,
                    Origin = OriginOf(node.View),
                    Recoveries = RecoveriesOf(node.View),
                }
            )
        );

    static Recoveries RecoveriesOf(StateView view) =>
        new()
        {
            Items =
            {
                view
                    .Replication.Epochs.Where(epoch => epoch.Cause == Protocol.Replication.EpochCause.Recovery)
                    .Select(epoch => new Recovery { Id = epoch.Id, StartRevision = epoch.StartRevision }),
            },
            IsStandby = view.Replication.Cluster is { Link.Stage: Protocol.Replication.LinkStage.Following },
        };

    /// <summary>A standby has the epochs of its primary, so the epoch must be this cluster's own.</summary>
    static RestoreOrigin? OriginOf(StateView view) =>
        view.Cluster.FormerIncarnations is [var former, ..]
        && view.Replication.Epochs.FirstOrDefault(epoch => epoch.Id == view.Cluster.Incarnation)
            is { Cause: Protocol.Replication.EpochCause.Restore } restore
            ? new()
            {
                Incarnation = former,
                SharedRevision = restore.StartRevision,
                FirstRevision = RevisionJump.FirstRevision(view.Replication, restore),
                TimeMs = restore.PromotedTimeMs,
            }
            : null;

    /// <summary>
    /// Scans all rows to compute the snapshot layout. A throttled scan sleeps, so it runs on a dedicated thread.
    /// </summary>
    Task<BoltLayout> MeasureAsync(
        IReadOnlyList<BackendBucket> buckets,
        long bytesPerSecond,
        CancellationToken cancellationToken
    ) =>
        bytesPerSecond <= 0
            ? Task.Run(() => BoltImage.Measure(buckets, cancellationToken, flow.SnapshotBufferBytes), cancellationToken)
            : Task.Factory.StartNew(
                () =>
                    BoltImage.Measure(
                        Throttle(buckets, bytesPerSecond, cancellationToken),
                        cancellationToken,
                        flow.SnapshotBufferBytes
                    ),
                cancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );

    /// <summary>
    /// Applies a rate limit to a scan. At full speed, a scan would occupy a CPU and trigger a garbage collection every
    /// few milliseconds.
    /// </summary>
    BackendBucket[] Throttle(
        IReadOnlyList<BackendBucket> buckets,
        long bytesPerSecond,
        CancellationToken cancellationToken
    )
    {
        var throttle = TokenBucket.ForBytes(bytesPerSecond, burst: TimeSpan.FromMilliseconds(20), time);
        return [.. buckets.Select(bucket => bucket with { Pairs = bucket.Pairs.Select(ThrottlePair) })];

        BackendPair ThrottlePair(BackendPair pair)
        {
            throttle.Wait(pair.Key.Length + pair.Value.Length, cancellationToken);
            return pair;
        }
    }

    /// <summary>Checks that the member still has every row after the revision, whether compacted or not.</summary>
    static StoreError CheckBase(StateView view, Revision after) =>
        after > view.Revision ? StoreError.FutureRevision
        : after.Value > 0 && after.Value < view.HistoryFloors.Highest ? StoreError.Compacted
        : StoreError.None;

    /// <summary>
    /// Identifies the history up to a revision. A standby that rejoins keeps its incarnation, and the revision at which
    /// an epoch begins has no changes, so only the epoch distinguishes its histories.
    /// </summary>
    static uint ChecksumOf(PinnedView pinned, Revision revision)
    {
        var epoch = pinned.View.Replication.Epochs.LastOrDefault(each => each.StartRevision < revision.Value);
        return pinned.RevisionChecksum(revision) ^ (uint)(epoch?.Id ?? 0);
    }

    static CopyPoint PointOf(TimedRevision timestamp) =>
        new()
        {
            Revision = timestamp.Revision.Value,
            TimeMs = timestamp.TimeMs,
            ClockEra = timestamp.Era,
            ClockOffsetMs = timestamp.OffsetMs,
        };

    CopyHeader CreateHeader(PinnedView pinned, TimedRevision now)
    {
        var view = pinned.View;
        return new()
        {
            ClusterId = identity.ClusterId,
            MemberId = identity.MemberId.Value,
            AppliedIndex = view.Applied.Value,
            Revision = view.Revision.Value,
            CompactRevision = view.CompactionPoints.Highest,
            Checksum = ChecksumOf(pinned, view.Revision),
            TimeMs = now.TimeMs,
            ClockEra = now.Era,
            ClockOffsetMs = now.OffsetMs,
            Version = ServerVersion.Product,
            Incarnation = view.Cluster.Incarnation,
            FeatureLevel = view.Cluster.FeatureLevel,
        };
    }

    /// <summary>
    /// Wraps a blob in a response without copying it. This is safe because the blob's memory is reused only after the
    /// response has been sent.
    /// </summary>
    static CopyResponse Response(ReadOnlyMemory<byte> blob) => new() { Blob = UnsafeByteOperations.UnsafeWrap(blob) };
}
