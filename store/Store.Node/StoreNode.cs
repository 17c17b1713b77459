using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Maintenance;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Node.Replication;
using Store.Node.Snapshots;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Storage;
using Store.Telemetry.Logging;

namespace Store.Node;

/// <summary>
/// One member without its client side: data directory, log, state, consensus and peers, started and stopped together.
/// The caller serves clients in front of <see cref="Loop"/>, awaits <see cref="Ended"/> beside its own signals, and
/// exits with what it says.
/// </summary>
public sealed class StoreNode : IAsyncDisposable
{
    static readonly TimeSpan PublishPause = TimeSpan.FromSeconds(1);

    readonly NodeOptions options;
    readonly TimeProvider time;
    readonly ILogger logger;
    readonly DataDirectory data;
    readonly WriteAheadLog log;
    readonly LogWriter writer;
    readonly EngineFlusher flusher;
    readonly PeerNetwork network;
    readonly PeerServer server;
    readonly SnapshotOutbox snapshotOutbox;
    readonly SnapshotInbox snapshotInbox;
    readonly ClusterChangeLogger clusterLog;
    readonly AuthChangeLogger authLog;
    readonly RebuildMaintenance rebuild;
    readonly CancellationTokenSource stopping = new();
    readonly TaskCompletionSource<NodeExit> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    IAsyncDisposable? port;
    Task background = Task.CompletedTask;

    /// <summary>Ends when no replaced engine is open any more.</summary>
    Task retired = Task.CompletedTask;
    RocksEngine engine;
    int disposed;

    /// <param name="storage">Not kept: its state must leave the memory when a snapshot replaces it.</param>
    StoreNode(NodeOptions options, BootedStorage storage, HttpDialer tls, TimeProvider time, ILogger logger)
    {
        (this.options, this.time, this.logger) = (options, time, logger);
        (data, log) = (storage.Data, storage.Log);
        Identity = new(storage.ClusterId, storage.Self, options.Name);
        clusterLog = new(storage.ClusterId, storage.Self, logger);
        authLog = new(storage.State.View.Auth, logger);
        engine = storage.Engine;
        writer = new(storage.Log, sequence => Loop!.Persisted(sequence), Fail);
        flusher = new(
            engine,
            storage.State.View,
            time,
            index => Loop!.Post(replica => replica.EngineFlushed(index)),
            failure => NodeLog.IndexNotSaved(logger, failure.Message),
            Fail
        );
        network = new(storage.ClusterId, storage.Self, options.InitialAdvertisePeerUrls, tls, time, logger)
        {
            Namespace = options.PeerNamespace,
            OutboxBytesMax = options.Memory.PeerOutbox,
            Validator = new(time, logger) { TxnOperationsMax = options.TxnOperationsMax },
        };
        var replicaOptions = options.ToReplicaOptions(storage.Self);
        var replica = new Replica(replicaOptions, storage.Start, storage.State, new Random());
        if (storage.IsStateLost)
            replica.ReportStateLost();
        Loop = new(replica, writer, network, options, time, logger);
        rebuild = new(data, Loop, time, logger);
        server = new(network, logger);
        snapshotOutbox = new(network, Loop, CreateSnapshot, replicaOptions.AwaitedLogBytes / 2, logger);
        snapshotInbox = new(storage.Data.Snapshots, Loop, storage.Self, time, logger);

        Wire(storage.IsNew);
    }

    public MemberIdentity Identity { get; }

    public ReplicaLoop Loop { get; }

    RocksEngine Engine => Volatile.Read(ref engine);

    /// <summary>In use is what counts for the quota: people compare the two. On disk it is compressed, so the files may
    /// be smaller.</summary>
    public StoreSize Size
    {
        get
        {
            // Never zero, as in etcd, whose empty database has pages in use: tools divide by this.
            const long PageBytes = 4096;
            var live = Math.Max(Loop.View.LiveBytes, PageBytes);
            return new(Math.Max(Engine.AllocatedBytes, live), live);
        }
    }

    /// <inheritdoc cref="WriteAheadLog.LastWriteIn"/>
    public DateTime LastWrite => log.LastWrite;

    /// <summary>See <see cref="RocksEngine.Compact"/>.</summary>
    public void Defragment()
    {
        var (path, before, started) = (data.Path, Size, time.GetTimestamp());
        NodeLog.DefragmentStarting(logger);
        NodeLog.Defragmenting(
            logger,
            path,
            before.AllocatedBytes,
            ByteSize.Of(before.AllocatedBytes),
            before.InUseBytes,
            ByteSize.Of(before.InUseBytes)
        );
        Engine.Compact();
        var after = Size;
        NodeLog.Defragmented(
            logger,
            path,
            after.AllocatedBytes - before.AllocatedBytes,
            after.AllocatedBytes,
            ByteSize.Of(after.AllocatedBytes),
            after.InUseBytes - before.InUseBytes,
            after.InUseBytes,
            ByteSize.Of(after.InUseBytes),
            GoDuration.Format(time.GetElapsedTime(started))
        );
        NodeLog.DefragmentFinished(logger);
    }

    void LogCompaction(Revision revision, TimeSpan took)
    {
        if (stopping.IsCancellationRequested)
            return;
        var size = Size;
        NodeLog.CompactionFinished(
            logger,
            revision.Value,
            GoDuration.Format(took),
            size.AllocatedBytes,
            ByteSize.Of(size.AllocatedBytes),
            size.InUseBytes,
            ByteSize.Of(size.InUseBytes)
        );
    }

    /// <summary>Completes only when the member cannot go on: it was removed, or something failed that must not be
    /// survived.</summary>
    public Task<NodeExit> Ended => ended.Task;

    /// <summary>
    /// Starts from what is on disk, or as the flags say when there is nothing. Throws <see cref="BootException"/> or
    /// <see cref="StorageException"/> with one clear line. On return peers are served; a leader may not be there yet.
    /// </summary>
    /// <param name="listen">Opens the peer port and routes upgrades to <see cref="ServePeerAsync"/>.</param>
    public static async Task<StoreNode> StartAsync(
        NodeOptions options,
        HttpDialer tls,
        Func<StoreNode, Task<IAsyncDisposable>> listen,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        var storage = await BootedStorage.OpenAsync(options, tls, time, logger, cancellationToken);
        var node = new StoreNode(options, storage, tls, time, logger);
        try
        {
            await node.RunAsync(storage, listen);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Serves a request for <see cref="PeerHandshake.Path"/> until the connection ends.</summary>
    public Task ServePeerAsync(HttpContext http) => server.ServeAsync(http);

    void Wire(bool isNew)
    {
        network.Reached = id => Loop.Post(replica => replica.ReportConnected(id));
        network.Unreachable = id => Loop.Post(replica => replica.ReportUnreachable(id));
        network.Received = Loop.Receive;
        var requests = new PeerRpcHandler(Loop);
        network.ServeChannel = (from, channel, input, output, closed) =>
            channel == PeerChannel.Snapshot
                ? snapshotInbox.ReceiveAsync(from, input, output, closed)
                : requests.ServeAsync(input, output, closed);
        if (isNew)
        {
            var guard = new BootstrapGuard(options, network, Loop, Fail, stopping.Token);
            network.Received = guard.Receive;
            Loop.LeadershipChanged += _ => guard.End();
        }
        network.RemovalReported = () => End(Removal);
        // The first subscriber, so it runs before those that serve clients.
        Loop.Published += Follow;
        Loop.FlushEngine = flusher.Request;
        Loop.DeletableUpTo = flusher.DeletableUpTo;
        // The engine is asked for its size: not on the loop's thread.
        Loop.Compacted = (revision, took) => _ = Task.Run(() => LogCompaction(revision, took), CancellationToken.None);
        Loop.SendSnapshot = id => snapshotOutbox.Send(id, stopping.Token);
        Loop.InstallSnapshot = accepted =>
        {
            // Taken here, on the loop's thread: the inbox throws away what was not taken by the next turn.
            var received = snapshotInbox.Take(accepted);
            _ = Task.Run(() => Install(received), CancellationToken.None);
        };
        Loop.Removed = () => End(Removal);
        Loop.Failed = Fail;
    }

    async Task RunAsync(BootedStorage storage, Func<StoreNode, Task<IAsyncDisposable>> listen)
    {
        // Who a member that joins for the first time must reach stands in nobody's log yet but the others'.
        foreach (var member in storage.KnownMembers.Where(member => member.Id != storage.Self))
            network.AddPeer(member.Id, member.PeerUrls);
        // A member that is forced to be alone is about to remove all others: it neither calls nor hears them before.
        var known = storage.State.View.Cluster;
        var others = known.Members.Keys.Where(id => id != storage.Self);
        network.Follow(options.ForceNewCluster ? known with { Members = known.Members.RemoveRange(others) } : known);
        port = await listen(this);
        NodeLog.MemberStarting(logger, storage.Self.ToString(), storage.ClusterId.ToString("x"));
        clusterLog.LogChanges(storage.State.View.Cluster);
        writer.Start();
        flusher.Start();
        Loop.Start();
        background = Task.WhenAll(
            FailWithAsync(PublishAttributesAsync()),
            FailWithAsync(NewScrubber().RunAsync()),
            FailWithAsync(
                Task.Run(() => rebuild.RunAsync(storage.KnownMembers, stopping.Token), CancellationToken.None)
            ),
            FailWithAsync(Task.Run(() => NewDiskMonitor().RunAsync(stopping.Token), CancellationToken.None)),
            FailWithAsync(new CorruptionChecker(options.Integrity, Loop, time).RunAsync(stopping.Token))
        );
    }

    Scrubber NewScrubber() =>
        new(options.Integrity, data, () => Engine, flusher, writer, Loop, time, logger, stopping.Token);

    DiskMonitor NewDiskMonitor() =>
        new(data.Reserves, Loop, network.IsConnected, () => Engine.IsBusy, () => Size, Defragment, time, logger);

    /// <summary>Stops the member if background work fails. Its cancellation at shutdown is not a failure.</summary>
    async Task FailWithAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    void Follow(StateView view)
    {
        flusher.Applied(view);
        rebuild.Applied(view);
        clusterLog.LogChanges(view.Cluster);
        authLog.LogChanges(view.Auth);
    }

    /// <summary>Tells the cluster this member's name, addresses and version, until the log has them.</summary>
    async Task PublishAttributesAsync()
    {
        while (!IsPublished())
        {
            var attributes = new MemberAttributes
            {
                MemberId = Identity.MemberId.Value,
                Name = options.Name,
                Version = ServerVersion.Etcd,
            };
            attributes.ClientUrls.AddRange(options.AdvertiseClientUrls);
            // Without a leader the answer takes seconds, and the shutdown must not wait for it.
            var reply = await Loop.ProposeAsync(new() { MemberAttributes = attributes }).WaitAsync(stopping.Token);
            if (reply.Error == StoreError.Stopped)
                return;
            if (reply.Error == StoreError.None && IsPublished())
                NodeLog.AttributesPublished(
                    logger,
                    Identity.MemberId.ToString(),
                    $"{{Name:{options.Name} ClientURLs:[{string.Join(' ', options.AdvertiseClientUrls)}]}}",
                    Identity.ClusterId.ToString("x"),
                    GoDuration.Format(options.RequestTimeout)
                );
            else
                await Task.Delay(PublishPause, time, stopping.Token);
        }
    }

    bool IsPublished() =>
        Loop.View.Cluster.Members.TryGetValue(Identity.MemberId, out var self)
        && string.Equals(self.Name, options.Name, StringComparison.Ordinal)
        && string.Equals(self.Version, ServerVersion.Etcd, StringComparison.Ordinal)
        && self.ClientUrls.SequenceEqual(options.AdvertiseClientUrls, StringComparer.Ordinal);

    OutgoingSnapshot CreateSnapshot() => data.Snapshots.Create(Engine, StateMachine.PointOf);

    /// <summary>The core has restarted its log behind the snapshot: the state follows. Until it has, nothing is
    /// applied.</summary>
    void Install(ReceivedSnapshot received)
    {
        try
        {
            using var installing = received;
            SnapshotMetrics.Applying.Set(1);
            var (started, metadata) = (time.GetTimestamp(), received.Metadata);
            var installed = data.Snapshots.Install(received, StorageOptions.Rocks(options, logger));
            var replaced = Interlocked.Exchange(ref engine, installed);
            flusher.Replace(installed, metadata.Index);
            Loop.Restored(StateMachine.Open(installed, options.ToStateOptions()));
            retired = RetireAsync(replaced, retired);
            SnapshotMetrics.Applying.Set(0);
            var took = time.GetElapsedTime(started);
            SnapshotMetrics.SaveSeconds.Record(took.TotalSeconds);
            NodeLog.SnapshotInstalled(logger, metadata.Index.Value, (long)took.TotalMilliseconds);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    /// <summary>Closes the replaced engine once the replica uses the new state. Most readers end within the delay. The
    /// others begin again with the new state (<see cref="StateMachine.GiveWayTo"/>).</summary>
    async Task RetireAsync(RocksEngine replaced, Task former)
    {
        await former;
        try
        {
            await Loop.AskAsync(static _ => true).WaitAsync(stopping.Token);
            await Task.Delay(options.RequestTimeout, time, stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // Stopping: nobody reads any more.
        }
        replaced.Discard();
    }

    /// <summary>No error, as in etcd: whoever starts again what fails is to let it rest.</summary>
    static NodeExit Removal =>
        new(
            ExitCode.Success,
            "the member has been permanently removed from the cluster; its data directory is of no further"
                + " use: remove it, and add the member anew to bring it back"
        );

    /// <summary>A broken invariant or a disk that fails: going on would spread the damage.</summary>
    void Fail(Exception exception)
    {
        if (stopping.IsCancellationRequested)
            return;
        var isClear = exception is StorageException or InvariantException or BootException;
        End(new(NodeExit.CodeOf(exception), isClear ? exception.Message : exception.ToString()));
    }

    void End(NodeExit end)
    {
        if (ended.TrySetResult(end))
            NodeLog.Fatal(logger, end.Message);
    }

    /// <summary>Stops in the order in which things depend on each other; everything queued for the log is written
    /// first.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
            return;
        await stopping.CancelAsync();
        await background;
        Loop.Dispose();
        if (port is not null)
            await port.DisposeAsync();
        await network.DisposeAsync();
        writer.Dispose();
        flusher.Dispose();
        if (!Ended.IsCompleted)
            flusher.SaveForNextStart();
        snapshotInbox.Dispose();
        log.Dispose();
        await retired;
        Engine.Dispose();
        data.Dispose();
        stopping.Dispose();
    }
}
