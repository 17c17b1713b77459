using Google.Protobuf;
using Store.Api.Maintenance;
using Store.Node.Loop;
using Store.Node.Versioning;
using Store.Protocol;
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
    /// The time that the agent has for each chunk, in client timeouts. It allows it to retry an upload.
    /// </summary>
    const int StallTimeouts = 3;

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
        var priority = new ClientPriority(request.Full ? Activity : static () => 0, time);
        using var layout =
            !request.PrefersPairs || view.View.Cluster.FeatureLevel < FeatureLevels.StreamedBackups
                ? await MeasureAsync(buckets, request.BytesPerSecond, priority, call.Aborted)
                : null;
        var head = CreateHeader(view, now);
        head.SizeBytes = layout?.SizeBytes + SnapshotService.HashBytes ?? 0;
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
        // The scan must not start on the thread of the connection or of the replica.
        await Task.Yield();
        if (layout is not null)
            await SnapshotService.SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, _) =>
                SendAsync(new("", blob), priority, call)
            );
        else
            foreach (var chunk in BucketChunk.Encode(buckets))
                await SendAsync(chunk, priority, call);
    }

    /// <summary>
    /// Sends a chunk without copying it. The agent reads only as fast as its target accepts the data, so the timeout
    /// bounds how long a stalled target keeps the view pinned.
    /// </summary>
    async Task SendAsync(BucketChunk chunk, ClientPriority priority, RpcCall call)
    {
        var response = new CopyResponse { Bucket = chunk.Bucket, Blob = UnsafeByteOperations.UnsafeWrap(chunk.Bytes) };
        var timeout = flow.SendTimeout with { Time = flow.SendTimeout.Time * StallTimeouts };
        await timeout.SendAsync(call.Stream!.WriteAsync(response, call.Aborted));
        await Task.Delay(priority.NextPause(), time, call.Aborted);
    }

    long Activity() => (long)node.View.Applied.Value + flow.Scheduler.Seats.Released;

    async Task<CopyHeader> ChecksumAsync(CopyRequest request, RpcCall call)
    {
        using var view = await flow.PinnedViews.PinAsync(node, call.Http);
        call.Stream!.ThrowIfRevoked();
        var after = new Revision(request.AfterRevision);
        if (CheckBase(view.View, after) is not StoreError.None and var error)
            throw StatusMapping.ToException(error);
        var head = CreateHeader(view, Now(view));
        head.AfterChecksum = ChecksumOf(view, after);
        if (request.WithHash)
        {
            using var permit = await call.AcquireAsync(flow.Snapshots);
            head.KvHash = await Task.Run(view.HashKv, call.Aborted);
        }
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
                    FormerIncarnations = { node.View.Cluster.FormerIncarnations },
                    Recoveries = RecoveriesOf(node.View),
                    FeatureLevel = node.View.Cluster.FeatureLevel,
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
    /// Scans all rows to compute the layout of a file in etcd's format. The scan sleeps, so it has its own thread.
    /// </summary>
    Task<BoltLayout> MeasureAsync(
        IReadOnlyList<BackendBucket> buckets,
        long bytesPerSecond,
        ClientPriority priority,
        CancellationToken cancellationToken
    )
    {
        var throttle = TokenBucket.ForBytes(Math.Max(0, bytesPerSecond), burst: TimeSpan.FromMilliseconds(20), time);
        BackendBucket[] paced = [.. buckets.Select(bucket => bucket with { Pairs = bucket.Pairs.Select(Pace) })];
        return Task.Factory.StartNew(
            () => BoltImage.Measure(paced, cancellationToken, flow.SnapshotBufferBytes),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

        BackendPair Pace(BackendPair pair)
        {
            var pause = throttle.Reserve(pair.Key.Length + pair.Value.Length) + priority.NextPause();
            Task.Delay(pause, time, cancellationToken).GetAwaiter().GetResult();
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
}
