using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Links;
using Store.State.Replicas;
using Store.State.StateMachines;
using Store.State.Time;
using Store.State.Views;
using Store.Telemetry.Throttling;

namespace Store.Node.Loop;

/// <summary>
/// Drives the <see cref="Replica"/> on a single thread. The loop passes inputs from a bounded queue to the replica, and
/// executes the resulting effects: log writes, peer messages, replies and watch events. All code that serves clients
/// accesses the replica through this class.
/// <para>Each iteration passes all pending inputs to the replica. It then executes effects until none remain or the
/// time slice is used up. The loop never waits for a disk or a socket. I/O runs on other threads, which report their
/// results to the loop as inputs.</para>
/// </summary>
public sealed class ReplicaLoop : INode, IDisposable
{
    const int MaxQueuedRequests = 10_000;

    /// <summary>
    /// The maximum time that one iteration spends executing effects. Remaining effects are deferred until newly arrived
    /// inputs have been processed. Otherwise, a member that is catching up would ignore its inputs until it had applied
    /// its whole backlog.
    /// </summary>
    static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The minimum interval between log messages that report a withheld snapshot. The limit is needed because a member
    /// that needs a snapshot requests it ten times per second.
    /// </summary>
    static readonly TimeSpan WithheldLogInterval = TimeSpan.FromMinutes(1);

    readonly Replica replica;
    readonly LogWriter writer;
    readonly PeerNetwork network;
    readonly NodeOptions options;
    readonly TimeProvider time;
    readonly ILogger logger;
    readonly LoopInbox inbox;
    readonly PublishedView view;
    readonly PublishedStatus status;
    readonly PublishedCondition condition;
    readonly ReplicaTicker ticker;
    readonly ProposalRequests proposals;
    readonly LeaseRenewals renewals;
    readonly ReadRequests reads;
    readonly ApplyReporter applyReporter;
    readonly RaftStatusLogger raftLog;
    readonly CorruptAlarmLogger alarmLog;
    readonly TokenBucket withheldLogLimiter;
    readonly ThreadCpuClock cpu = new();
    readonly LoopWatchdog watchdog;
    readonly HeartbeatProxy heartbeatProxy;
    readonly PauseDetector pauses;
    readonly Thread thread;
    volatile bool isReplaying;

    /// <summary>The leader for which <see cref="LeadershipChanged"/> was last raised.</summary>
    NodeId announcedLeader;

    bool isRestoring;

    internal ReplicaLoop(
        Replica replica,
        LogWriter writer,
        PeerNetwork network,
        NodeOptions options,
        TimeProvider time,
        ILogger logger
    )
    {
        this.replica = replica;
        this.writer = writer;
        this.network = network;
        this.options = options;
        this.time = time;
        this.logger = logger;
        inbox = new LoopInbox(MaxQueuedRequests, options.Memory.Work.Proposals + options.MaxRequestBytes);
        view = new PublishedView(replica.State.View, options.RequestTimeout, time);
        status = new PublishedStatus(replica.Status, options.ElectionTimeout, time);
        condition = new PublishedCondition(logger);
        isReplaying = IsNotReady();

        var slowLeaderLog = new SlowLeaderLogger(time, options, logger);
        ticker = new ReplicaTicker(replica, slowLeaderLog, options, time, logger);
        proposals = new ProposalRequests(replica, inbox, view, options);
        renewals = new LeaseRenewals(replica);
        reads = new ReadRequests(replica, renewals, slowLeaderLog);
        Compaction = new CompactionDriver(replica, TimeSlice, time);
        Membership = new MembershipRequests(proposals, inbox, status, network, options, time);
        Content = new ContentComparer(inbox, status, view, network, logger);
        Confirmations = new PeerConfirmations(network, status, options);
        PeerRpc = new PeerRpcRouter(inbox, status, Membership, Content, Confirmations, network, options, time);

        Timings = new LogTimings(time);
        applyReporter = new ApplyReporter(options.SlowApplyThreshold, time, logger);
        raftLog = new RaftStatusLogger(logger);
        alarmLog = new CorruptAlarmLogger(Status.Id, logger);
        withheldLogLimiter = TokenBucket.OncePer(WithheldLogInterval, time);
        watchdog = new LoopWatchdog(options.HeartbeatInterval, cpu.Read);
        heartbeatProxy = new HeartbeatProxy(time, options.HeartbeatInterval, () => Status, SendUnlessBlocked);
        pauses = new PauseDetector(time, options.HeartbeatInterval);
        thread = new Thread(Run) { Name = "replica", IsBackground = true };
    }

    public event Action<StateView>? Published;

    public event Action<GrantedToken>? TokenGranted;

    /// <summary>
    /// Raised on the replica thread when the leader changes. <see cref="RaftStatus.Leader"/> is zero if there is no
    /// leader. Handlers must not block.
    /// </summary>
    internal event Action<RaftStatus>? LeadershipChanged;

    public StateView View => view.Current;

    public RaftStatus Status => status.Current;

    public bool ExpectsLeader => status.ExpectsLeader;

    public bool IsReplaying => isReplaying;

    public StateCondition Condition => condition.Current;

    public StoreError CorruptReadError =>
        condition.IsUnrepairable || View.Cluster.Members.Count == 1
            ? StoreError.StateCorrupt
            : StoreError.MemberRebuilding;

    public CancellationToken StateInvalidated => condition.Invalidated;

    public ClockReading Clock => ticker.Clock;

    public LogTimings Timings { get; }

    public TimeSpan Stalled => watchdog.Stalled;

    public bool IsStuck => Stalled >= options.RequestTimeout;

    public PeerConfirmations Confirmations { get; }

    internal Leadership Leadership => status.Leadership;

    internal CompactionDriver Compaction { get; }

    internal MembershipRequests Membership { get; }

    internal ContentComparer Content { get; }

    internal PeerRpcRouter PeerRpc { get; }

    /// <summary>
    /// The callback that sends a snapshot to a member. Like the callbacks below, it performs work outside the loop and
    /// must be set before <see cref="Start"/> is called.
    /// </summary>
    internal Action<NodeId> SendSnapshot { get; set; } = _ => { };

    internal Action<LogRead> ReadLog { get; set; } = _ => { };

    internal Action<SnapshotMetadata> InstallSnapshot { get; set; } = _ => { };

    internal Action FlushEngine { get; set; } = () => { };

    internal Action Removed { get; set; } = () => { };

    internal Action<Exception> Failed { get; set; } = _ => { };

    public TimeInterval LongestPauseSince(long timestamp) => pauses.LongestSince(timestamp);

    public Task<Reply> ProposeAsync(Command command, IProposalTimings? timings = null) =>
        proposals.ProposeAsync(command, timings);

    public ValueTask<StoreError> ReadIndexAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new ValueTask<StoreError>(inbox.Read());
    }

    public ValueTask<StateView?> UnlockedViewAsync(
        Func<StateView, bool> isLocked,
        CancellationToken cancellationToken
    ) => view.UnlockedAsync(isLocked, cancellationToken);

    public Task<Reply> ChangeMembershipAsync(
        ConfigChangeKind kind,
        MemberChange change,
        CancellationToken cancellationToken
    ) => Membership.ChangeAsync(kind, change, cancellationToken);

    public async Task<StoreError> TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken)
    {
        var id = proposals.NextRequestId();
        var reply = await proposals.RequestAsync(
            id,
            replica => replica.TransferLeadership(id, target),
            cancellationToken
        );
        return reply.Error;
    }

    public async Task<LeaseRenewal> RenewLeaseAsync(LeaseId id, CancellationToken cancellationToken)
    {
        var request = new PeerRpcRequest(PeerRpcMethod.RenewLease, id.Value);
        var response = await PeerRpc.CallLeaderAsync(request, cancellationToken);
        return new LeaseRenewal(response.Error, TtlSeconds: response.First);
    }

    public async Task<LeaseRemaining> LeaseTimeToLiveAsync(LeaseId id, CancellationToken cancellationToken)
    {
        var request = new PeerRpcRequest(PeerRpcMethod.LeaseTimeToLive, id.Value);
        var response = await PeerRpc.CallLeaderAsync(request, cancellationToken);
        return new LeaseRemaining(response.Error, GrantedSeconds: response.First, RemainingSeconds: response.Second);
    }

    public Task<T> ReadLeasesAsync<T>(Func<LeaseReader, T> query) =>
        QueryAsync(replica => query(new LeaseReader(replica)));

    public Task<bool> IsCompactingAsync() => QueryAsync(static replica => replica.State.IsCompacting);

    /// <summary>Requests that the leader compare the data of all members.</summary>
    /// <returns><c>false</c> if there is no leader or the leader did not complete the comparison.</returns>
    public async Task<bool> CompareContentAtLeaderAsync(CancellationToken cancellationToken)
    {
        var current = Leadership;
        return !current.Leader.IsNone && await current.RunUntilEndAsync(CompareAsync, cancellationToken);

        async Task<bool> CompareAsync(CancellationToken ended)
        {
            var request = new PeerRpcRequest(PeerRpcMethod.CompareContent);
            var response = await PeerRpc.CallAsync(current.Leader, request, ContentComparer.Timeout, ended);
            return response is { Error: StoreError.None };
        }
    }

    /// <summary>Stops the thread and fails all pending requests with <see cref="StoreError.Stopped"/>.</summary>
    public void Dispose()
    {
        inbox.BeginStop();
        if (thread.IsAlive && Environment.CurrentManagedThreadId != thread.ManagedThreadId)
            thread.Join();
        var unprocessed = inbox.Stop();
        // Run the queries that arrived after the last iteration. This is safe because no other thread accesses the
        // replica anymore.
        foreach (var action in unprocessed.Actions)
            action(replica);
        proposals.Stop(unprocessed);
        reads.Stop(unprocessed);
    }

    internal void Start()
    {
        condition.Publish(replica.Condition, replica.IsUnrepairable);
        thread.Start();
    }

    /// <summary>Watches the replica thread from another thread until the token is canceled.</summary>
    internal Task MonitorAsync(CancellationToken cancellationToken) =>
        PollingThread.RunAsync("replica monitor", Monitor, cancellationToken);

    /// <summary>Checks the replica thread once and returns the time until the next check.</summary>
    internal TimeSpan Monitor()
    {
        pauses.Check();
        var wasStuck = IsStuck;
        watchdog.Check();
        if (IsStuck && !wasStuck)
            ReportUnappliedEntry();
        heartbeatProxy.Check();
        return options.HeartbeatInterval;
    }

    /// <inheritdoc cref="LoopInbox.QueryAsync"/>
    internal Task<T> QueryAsync<T>(Func<Replica, T> query) => inbox.QueryAsync(query);

    /// <inheritdoc cref="LoopInbox.Post"/>
    internal bool Post(Action<Replica> action) => inbox.Post(action);

    internal void Receive(IReadOnlyList<Message> messages) => inbox.Receive(messages);

    internal void Persisted(ulong sequence) => inbox.Persisted(new(sequence, time.GetTimestamp()));

    /// <summary>Switches the replica to the state that was restored from a snapshot.</summary>
    internal void Restored(StateMachine state) =>
        inbox.Post(replica =>
        {
            isRestoring = false;
            replica.Restored(state);
        });

    void Run()
    {
        try
        {
            cpu.Attach();
            while (!inbox.IsStopping)
            {
                RunIteration();
                watchdog.IterationCompleted();
            }
        }
        catch (Exception e)
        {
            if (e is not (EngineException or OutOfMemoryException))
                ReportUnappliedEntry();
            Failed(e);
        }
    }

    void ReportUnappliedEntry()
    {
        if (replica.State is { Applying: { } entry, IsCorrupt: false })
            LoopLog.CannotApply(logger, EntryFingerprint.Of(entry).ToString());
    }

    void RunIteration()
    {
        var idle = Compaction.HasWork || replica.HasEffects ? TimeSpan.Zero : ticker.UntilNext;
        // A leader starts the next ReadIndex round only after the current round completes. While a round is in
        // progress, new reads therefore do not need to wake the loop. They are picked up with the next response or
        // tick.
        var batch = inbox.Take(idle, deferReads: reads.HasWaitingReads && replica.IsLeader);
        var rowsBefore = View.RowsIndexed;
        replica.HoldLeases(View.Replication.Cluster is not null && Confirmations.Own == false);
        ProcessBatch(batch);
        if (ticker.TryDeliver(reads.LastReadId))
            Compaction.OnTick();
        var started = time.GetTimestamp();
        // Always execute the effects of new inputs in this iteration, even if that exceeds the time slice.
        // SnapshotInbox relies on this guarantee.
        if (replica.HasEffects)
            RunEffects();
        while (replica.HasEffects && time.GetElapsedTime(started) < TimeSlice)
            RunEffects();
        status.Publish(replica.Status);
        condition.Publish(replica.Condition, replica.IsUnrepairable);
        raftLog.LogChanges(Status, ticker.IsDiskStalled);
        if (Status.Leader != announcedLeader)
            AnnounceLeader();
        if (Compaction.HasWork && !isRestoring)
            Compaction.Run(busy: !batch.IsEmpty, rowsWritten: View.RowsIndexed - rowsBefore);
    }

    void ProcessBatch(LoopInbox.Batch batch)
    {
        if (batch.Syncs is [.., var last])
            replica.Persisted(last.Sequence);
        foreach (var message in batch.Messages)
        {
            if (replica.ValidateMessage(message) is { } problem)
                network.Validator.Reject(message.From, $"{message.GetType().Name}: {problem}");
            else
                replica.Receive(message);
        }
        Timings.Advance(replica.CommitIndex, batch.Syncs);
        proposals.Start(batch);
        foreach (var action in batch.Actions)
            action(replica);
        reads.Start(batch);
    }

    void RunEffects()
    {
        var started = time.GetTimestamp();
        heartbeatProxy.Begin();
        var effects = replica.TakeEffects();
        heartbeatProxy.End();
        var applied = 0L;
        if (effects.Published is not null)
        {
            // The whole step counts as applying, because the replica's other work happens in memory and is negligible.
            applied = time.GetTimestamp();
            applyReporter.RecordBatch(replica.State, time.GetElapsedTime(started, applied));
        }
        // Start with the effects that take longest to complete.
        SendAndPersist(effects);
        PublishResults(effects);
        proposals.Complete(effects.Replies, applying: started, applied);
        reads.Complete(effects.Reads);
        StartBackgroundWork(effects);
    }

    void SendAndPersist(Effects effects)
    {
        if (effects.Send.Count > 0)
            network.Send(effects.Send);
        if (effects.Persist is not { } request)
            return;
        var write = Timings.RecordWrite(request);
        writer.Persist(request);
        if (write is not null)
            proposals.RecordWrite(request.Entries, write);
    }

    /// <summary>Publishes everything that a caller must be able to observe once it has its reply.</summary>
    void PublishResults(Effects effects)
    {
        foreach (var token in effects.Tokens)
            TokenGranted?.Invoke(token);
        // Count the lease responses before they are handed to the callers, which then own them.
        ApplyReporter.CountLeases(effects.Leases);
        if (effects.Published is { } published)
            PublishView(published);
        isReplaying = IsNotReady();
        // A client whose leadership transfer has completed must see the new leader.
        if (replica.Leader != Status.Leader)
            status.Publish(replica.Status);
    }

    bool IsNotReady() =>
        replica.IsReplaying || RevisionJump.IsPending(replica.State.View, options.HasSites, options.RevisionFloor);

    void PublishView(StateView published)
    {
        view.Publish(published);
        Compaction.OnApplied();
        applyReporter.LogSkippedEntry(replica.State);
        network.UpdateMembership(published.Cluster);
        alarmLog.LogChanges(published);
        Published?.Invoke(published);
        renewals.Retry();
    }

    void StartBackgroundWork(Effects effects)
    {
        foreach (var read in effects.LogReads)
            ReadLog(read);
        foreach (var id in effects.SnapshotsNeeded)
            SendSnapshotUnlessSuspect(id);
        if (effects.Restore is { } snapshot)
        {
            isRestoring = true;
            InstallSnapshot(snapshot);
        }
        if (effects.CompactLog is { } upTo)
            writer.Compact(upTo);
        if (effects.FlushEngine)
            FlushEngine();
        if (effects.Removed)
            Removed();
    }

    void SendSnapshotUnlessSuspect(NodeId to)
    {
        if (!replica.IsStateSuspect)
        {
            SendSnapshot(to);
            return;
        }
        replica.ReportSnapshot(to, LogIndex.Zero, delivered: false);
        if (replica.Condition == StateCondition.Healthy && !replica.State.IsCorrupt && withheldLogLimiter.TryAcquire())
            LoopLog.SnapshotWithheld(logger, to.ToString());
    }

    /// <summary>
    /// Sends keepalive messages if the replica thread is busy, but not if it is blocked. A blocked leader must stop
    /// sending heartbeats so that the other members can replace it. A short write stall in the storage engine is
    /// tolerated.
    /// </summary>
    void SendUnlessBlocked(IReadOnlyList<Message> keepAlives)
    {
        if (Stalled < 2 * options.ElectionTimeout)
            network.Send(keepAlives);
    }

    void AnnounceLeader()
    {
        announcedLeader = Status.Leader;
        Timings.LeaderChanged(hasLeader: !announcedLeader.IsNone);
        if (!announcedLeader.IsNone)
            LoopMetrics.LeaderChanges.Add();
        LeadershipChanged?.Invoke(Status);
        renewals.Retry();
    }
}
