using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Maintenance;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Node.Snapshots;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Replicas;
using Store.State.StateMachines;
using Store.State.Views;
using Store.Storage;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Snapshots;
using Store.Storage.Wal;
using Store.Telemetry.Logging;

namespace Store.Node;

/// <summary>
/// Runs one member without its client-facing layer. It starts and stops the data directory, Raft log, state machine,
/// consensus and peer transport together. The caller uses <see cref="Loop"/> to serve clients. The caller must also
/// wait for the <see cref="Ended"/> task, and exit with the exit code that the task reports.
/// </summary>
public sealed class StoreNode : IAsyncDisposable
{
    static readonly TimeSpan PublishRetryDelay = TimeSpan.FromSeconds(1);

    readonly NodeOptions options;
    readonly TimeProvider time;
    readonly ILogger logger;
    readonly DataDirectory data;
    readonly WriteAheadLog log;
    readonly LogWriter writer;
    readonly CatchUpReader catchUp;
    readonly EngineFlusher flusher;
    readonly HttpDialer dialer;
    readonly PeerNetwork network;
    readonly PeerServer server;
    readonly SnapshotOutbox snapshotOutbox;
    readonly SnapshotInbox snapshotInbox;
    readonly ClusterChangeLogger clusterLog;
    readonly AuthChangeLogger authLog;
    readonly MemoryLogger memoryLog;
    readonly RebuildMaintenance rebuild;
    readonly ListingWatcher listings;
    readonly CancellationTokenSource stopping = new();
    readonly TaskCompletionSource<NodeExit> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    IAsyncDisposable? port;
    Task background = Task.CompletedTask;

    /// <summary>A task that completes when all replaced engines have been closed.</summary>
    readonly MemberLimits limits;
    Task retired = Task.CompletedTask;
    RocksEngine engine;
    int disposed;
    DiskMonitor? disks;

    /// <summary>Creates and connects the components of the member.</summary>
    /// <param name="storage">
    /// The opened storage. It is not stored in a field, so that its state can be garbage collected after a snapshot
    /// replaces it.
    /// </param>
    StoreNode(NodeOptions options, BootedStorage storage, HttpDialer tls, TimeProvider time, ILogger logger)
    {
        this.options = options;
        this.time = time;
        this.logger = logger;
        data = storage.Data;
        log = storage.Log;
        dialer = tls;
        Identity = new(storage.ClusterId, storage.Self, options.Name);
        clusterLog = new(storage.ClusterId, storage.Self, logger);
        authLog = new(storage.State.View.Auth, logger);
        limits = options.Limits;
        memoryLog = new(limits, time, logger);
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
            Limits = options.Limits,
            MaxOutboxBytes = options.Memory.Work.PeerOutbox,
            Validator = new(time, logger) { MaxTxnOperations = options.MaxTxnOperations },
        };
        var replicaOptions = options.ToReplicaOptions(storage.Self);
        var replica = new Replica(replicaOptions, storage.Start, storage.State, new Random());
        if (storage.IsStateLost)
            replica.ReportStateLost();
        Loop = new(replica, writer, network, options, time, logger);
        catchUp = new(log.CatchUp, Loop, options.SnapshotCatchUpBytes, logger, Fail);
        rebuild = new(data, Loop, time, logger);
        listings = new(data, log, () => Engine, time, logger);
        server = new(network, logger);
        snapshotOutbox = new(network, Loop, CreateSnapshot, replicaOptions.LaggingFollowerLogBytes / 2, logger);
        snapshotInbox = new(storage.Data.Snapshots, Loop, storage.Self, time, logger);

        ConnectComponents(storage.IsNew, storage.IsRestored);
    }

    public MemberIdentity Identity { get; }

    public ReplicaLoop Loop { get; }

    public IEnumerable<NodeId> UnreachablePeers =>
        network.Cluster.Members.Keys.Where(id => id != network.Self && !network.IsConnected(id));

    public DateTimeOffset? PeerCertificateExpiry => dialer.CertificateExpiry;

    RocksEngine Engine => Volatile.Read(ref engine);

    internal bool IsHoldingDeletions => listings.IsHolding;

    public StoreSize Size => StoreSize.Of(Loop.View, Engine.AllocatedBytes);

    /// <inheritdoc cref="WriteAheadLog.LastWriteIn"/>
    public DateTime LastWrite => log.LastWrite;

    /// <summary>Defragments the storage engine. See <see cref="RocksEngine.Compact"/>.</summary>
    public void Defragment()
    {
        var path = data.Path;
        var before = Size;
        var started = time.GetTimestamp();
        NodeLog.DefragmentStarting(logger);
        NodeLog.Defragmenting(
            logger,
            path,
            before.AllocatedBytes,
            ByteSize.Format(before.AllocatedBytes),
            before.InUseBytes,
            ByteSize.Format(before.InUseBytes)
        );
        Engine.Compact();
        // Erased values must be gone from the disk when the call returns.
        listings.Release();
        var after = Size;
        NodeLog.Defragmented(
            logger,
            path,
            after.AllocatedBytes - before.AllocatedBytes,
            after.AllocatedBytes,
            ByteSize.Format(after.AllocatedBytes),
            after.InUseBytes - before.InUseBytes,
            after.InUseBytes,
            ByteSize.Format(after.InUseBytes),
            GoDuration.Format(time.GetElapsedTime(started))
        );
        NodeLog.DefragmentFinished(logger);
    }

    /// <summary>
    /// Releases what a burst of writes has left in memory: the memtables, the log entries that were waiting for a
    /// flush, and old events. Waits for the flush for at most a minute, because a corrupt engine never completes it.
    /// </summary>
    public async Task TrimMemoryAsync(CancellationToken cancellationToken)
    {
        var applied = Loop.View.Applied;
        var started = time.GetTimestamp();
        flusher.Request();
        Loop.Post(static replica => replica.State.TrimEvents());
        while (flusher.Durable < applied && time.GetElapsedTime(started) < TimeSpan.FromMinutes(1))
            await Task.Delay(options.HeartbeatInterval, time, cancellationToken);
        // The replica compacts its log when it next handles a heartbeat.
        await Task.Delay(2 * options.HeartbeatInterval, time, cancellationToken);
    }

    /// <inheritdoc cref="StateMachine.ReleaseMemory"/>
    public void ReleaseMemory(long cacheBytes) => Loop.Post(replica => replica.State.ReleaseMemory(cacheBytes));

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
            ByteSize.Format(size.AllocatedBytes),
            size.InUseBytes,
            ByteSize.Format(size.InUseBytes)
        );
    }

    /// <summary>
    /// A task that completes only if the member must stop because it was removed from the cluster or encountered a
    /// fatal error.
    /// </summary>
    public Task<NodeExit> Ended => ended.Task;

    /// <summary>
    /// Starts the member from its data directory, or from the flags if the directory is empty. When this method
    /// returns, the member is serving peers, but there may not be a leader yet.
    /// </summary>
    /// <param name="listen">Opens the peer port and routes upgrade requests to <see cref="ServePeerAsync"/>.</param>
    /// <exception cref="BootException">The member cannot bootstrap, join or restart.</exception>
    /// <exception cref="StorageException">The storage cannot be opened.</exception>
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

    /// <summary>Serves a request for <see cref="PeerHandshake.Path"/> until the connection closes.</summary>
    public Task ServePeerAsync(HttpContext http) => server.ServeAsync(http);

    /// <summary>The free space on this member's disk, excluding its reserve.</summary>
    public long FreeDiskBytes => disks?.FreeBytes ?? 0;

    void ConnectComponents(bool isNew, bool isRestored)
    {
        network.Reachable = id => Loop.Post(replica => replica.ReportConnected(id));
        network.Unreachable = id => Loop.Post(replica => replica.ReportUnreachable(id));
        network.LimitsAnnounced = (id, limits) => Loop.Post(replica => replica.ReportLimits(id, limits));
        network.Received = Loop.Receive;
        var requests = new PeerRpcHandler(Loop.PeerRpc, Fail);
        network.ServeChannel = (from, channel, input, output, closed) =>
            channel == PeerChannel.Snapshot
                ? snapshotInbox.ReceiveAsync(from, input, output, closed)
                : requests.ServeAsync(input, output, closed);
        if (isNew)
        {
            var guard = new BootstrapGuard(options, isRestored, network, Loop, Fail, stopping.Token);
            network.Received = guard.Receive;
            Loop.LeadershipChanged += _ => guard.Disable();
        }
        network.RemovalReported = () => RequestExit(RemovedExit);
        // Subscribe first, so that this handler runs before the handlers that serve clients.
        Loop.Published += OnViewPublished;
        Loop.FlushEngine = flusher.Request;
        Loop.Compaction.DeletableUpTo = flusher.DeletableUpTo;
        // Log on the thread pool, because logging queries the engine for its size, which must not happen on the replica
        // thread.
        Loop.Compaction.Completed = (revision, took) =>
            _ = Task.Run(() => LogCompaction(revision, took), CancellationToken.None);
        Loop.ReadLog = catchUp.Start;
        Loop.SendSnapshot = id => snapshotOutbox.Send(id, stopping.Token);
        Loop.InstallSnapshot = accepted =>
        {
            // Claim the received snapshot on the replica thread, because the inbox deletes any snapshot that is not
            // claimed before the next iteration.
            var received = snapshotInbox.TakeAccepted(accepted);
            _ = Task.Run(() => Install(received), CancellationToken.None);
        };
        Loop.Removed = () => RequestExit(RemovedExit);
        Loop.Failed = Fail;
    }

    async Task RunAsync(BootedStorage storage, Func<StoreNode, Task<IAsyncDisposable>> listen)
    {
        // A member that is joining for the first time has an empty log, so it must be given the addresses of its peers.
        foreach (var member in storage.KnownMembers.Where(member => member.Id != storage.Self))
            network.AddPeer(member.Id, member.PeerUrls);
        // With --force-new-cluster, all other members are about to be removed, so no connections to or from them are
        // allowed.
        var known = storage.State.View.Cluster;
        var others = known.Members.Keys.Where(id => id != storage.Self);
        network.UpdateMembership(
            options.ForceNewCluster ? known with { Members = known.Members.RemoveRange(others) } : known
        );
        port = await listen(this);
        NodeLog.MemberStarting(logger, storage.Self.ToString(), storage.ClusterId.ToString("x"));
        clusterLog.LogChanges(storage.State.View.Cluster);
        writer.Start();
        flusher.Start();
        Loop.Start();
        listings.Start();
        disks = CreateDiskMonitor();
        var jump = new RevisionJumpRunner(options, Loop, time, logger);
        background = Task.WhenAll(
            StopOnFailureAsync(Loop.MonitorAsync(stopping.Token)),
            StopOnFailureAsync(jump.RunAsync(stopping.Token)),
            StopOnFailureAsync(PublishAttributesAsync(jump)),
            StopOnFailureAsync(CreateScrubber().RunAsync()),
            StopOnFailureAsync(
                Task.Run(() => rebuild.RunAsync(storage.KnownMembers, stopping.Token), CancellationToken.None)
            ),
            StopOnFailureAsync(disks.RunAsync(stopping.Token)),
            StopOnFailureAsync(CreateTrimmer().RunAsync(stopping.Token)),
            StopOnFailureAsync(new CorruptionChecker(options.Integrity, Loop, time).RunAsync(stopping.Token))
        );
    }

    Scrubber CreateScrubber() =>
        new(options.Integrity, data, () => Engine, flusher, writer, listings, Loop, time, logger, stopping.Token);

    // A closure in RunAsync would also capture the initial state, and keep it in memory after a snapshot replaces it.
    HistoryTrimmer CreateTrimmer() => new(options, Loop, () => FreeDiskBytes, time, logger);

    DiskMonitor CreateDiskMonitor() =>
        new(
            data.Reserves,
            Loop,
            network.IsConnected,
            () => Engine.IsBusy,
            () => Size,
            Defragment,
            catchUp.Limit,
            listings,
            logger
        );

    /// <summary>Stops the member if a background task fails. Cancellation during shutdown is not a failure.</summary>
    async Task StopOnFailureAsync(Task work)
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

    void OnViewPublished(StateView view)
    {
        // The others have admitted more than this member can hold, because they did not know its limit.
        if (view.UsedBytes > limits.CeilingBytes)
            throw MemoryShortage.OfState(options.Memory, view.ResidentBytes, view.MemoryLevel);
        flusher.OnApplied(view);
        memoryLog.LogChanges(view);
        rebuild.OnApplied(view);
        clusterLog.LogChanges(view.Cluster);
        authLog.LogChanges(view.Auth);
    }

    /// <summary>
    /// Publishes this member's name, client URLs and version to the cluster, and retries until they are applied.
    /// It does so at every start, because the stored state may precede the attributes of the previous process.
    /// </summary>
    async Task PublishAttributesAsync(RevisionJumpRunner jump)
    {
        await jump.WaitUntilDoneAsync(stopping.Token);
        while (true)
        {
            var attributes = new MemberAttributes
            {
                MemberId = Identity.MemberId.Value,
                Name = options.Name,
                Version = ServerVersion.Product,
                EtcdVersion = ServerVersion.Etcd,
                MaxFeatureLevel = FeatureLevels.Newest,
            };
            attributes.ClientUrls.AddRange(options.AdvertiseClientUrls);
            // Stop waiting on shutdown, because the proposal takes seconds to fail if there is no leader.
            var reply = await Loop.ProposeAsync(new() { MemberAttributes = attributes }).WaitAsync(stopping.Token);
            // Stopped is retried too. A new member gets it until it has applied the entry that adds it.
            if (reply.Error == StoreError.None && IsPublished())
                break;
            await Task.Delay(PublishRetryDelay, time, stopping.Token);
        }
        NodeLog.AttributesPublished(
            logger,
            Identity.MemberId.ToString(),
            $"{{Name:{options.Name} ClientURLs:[{string.Join(' ', options.AdvertiseClientUrls)}]}}",
            Identity.ClusterId.ToString("x"),
            GoDuration.Format(options.RequestTimeout)
        );
    }

    bool IsPublished() =>
        Loop.View.Cluster.Members.TryGetValue(Identity.MemberId, out var self)
        && string.Equals(self.Name, options.Name, StringComparison.Ordinal)
        && string.Equals(self.Version, ServerVersion.Product, StringComparison.Ordinal)
        && self is { EtcdVersion: ServerVersion.Etcd, MaxFeatureLevel: FeatureLevels.Newest }
        && self.ClientUrls.SequenceEqual(options.AdvertiseClientUrls, StringComparer.Ordinal);

    OutgoingSnapshot CreateSnapshot() => data.Snapshots.Create(Engine, StoredMetadata.Read);

    /// <summary>
    /// Installs a snapshot after the core has reset its log to the snapshot's index. No entries are applied until the
    /// installation completes.
    /// </summary>
    void Install(ReceivedSnapshot received)
    {
        try
        {
            using var installing = received;
            SnapshotMetrics.Applying.Set(1);
            var started = time.GetTimestamp();
            var metadata = received.Metadata;
            var installed = data.Snapshots.Install(received, StorageOptions.Rocks(options, logger));
            var replaced = Interlocked.Exchange(ref engine, installed);
            flusher.Replace(installed, metadata.Index);
            Loop.Restored(Load(installed));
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

    StateMachine Load(RocksEngine installed)
    {
        try
        {
            return StateMachine.Open(installed, options.ToStateOptions());
        }
        catch (Exception e) when (MemoryShortage.IsCauseOf(e))
        {
            var size = StateSize.Of(installed);
            throw MemoryShortage.OfState(options.Memory, size.MemoryBytes, size.FeatureLevel);
        }
    }

    /// <summary>
    /// Closes the replaced engine one request timeout after the replica has switched to the new state. Most readers
    /// finish within that time. The remaining readers restart on the new state (see
    /// <see cref="StateMachine.ReplaceWith"/>).
    /// </summary>
    async Task RetireAsync(RocksEngine replaced, Task former)
    {
        await former;
        try
        {
            await Loop.QueryAsync(static _ => true).WaitAsync(stopping.Token);
            await Task.Delay(options.RequestTimeout, time, stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The member is stopping, so there are no more readers.
        }
        replaced.Discard();
    }

    /// <summary>
    /// The exit status of a removed member. As in etcd, the status indicates success, so that a process supervisor does
    /// not restart the member.
    /// </summary>
    static NodeExit RemovedExit =>
        new(
            ExitCode.Success,
            "the member has been permanently removed from the cluster and its data directory is no longer usable; to"
                + " rejoin, delete the directory and add the member again"
        );

    /// <summary>
    /// Stops the member after an invariant violation or a disk failure, because continuing could spread the corruption.
    /// </summary>
    void Fail(Exception exception)
    {
        if (stopping.IsCancellationRequested)
            return;
        if (exception is OutOfMemoryException)
            exception = MemoryShortage.OfProcess(options.Memory, Loop.View);
        var hasUserMessage =
            exception is StorageException or StateFormatException or InvariantException or BootException;
        RequestExit(new(NodeExit.CodeOf(exception), hasUserMessage ? exception.Message : exception.ToString()));
    }

    void RequestExit(NodeExit end)
    {
        if (ended.TrySetResult(end))
            NodeLog.Fatal(logger, end.Message);
    }

    /// <summary>Stops the components in dependency order. All queued log writes are completed first.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) != 0)
            return;
        await stopping.CancelAsync();
        await background;
        listings.Dispose();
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
