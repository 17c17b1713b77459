using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Configuration;
using Store.Node.Memory;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State;
using Store.State.Auth;
using Store.State.Commands;
using Store.State.Replicas;
using Store.State.Requests;
using Store.State.StateMachines;
using Store.State.Tenants;
using Store.State.Time;
using Store.State.Views;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Node.Replication;

/// <summary>
/// Drives the <see cref="Replica"/> on a single thread. The loop passes inputs from a bounded queue to the replica, and
/// executes the resulting effects: log writes, peer messages, replies and watch events. All code that serves clients
/// accesses the replica through this class.
/// <para>Each iteration passes all pending inputs to the replica. It then executes effects until none remain or the
/// time slice is used up. The loop never waits for a disk or a socket. I/O runs on other threads, which report their
/// results to the loop as inputs.</para>
/// </summary>
public sealed partial class ReplicaLoop : INode, IDisposable
{
    /// <summary>
    /// The maximum time that one iteration spends executing effects. Remaining effects are deferred until newly arrived
    /// inputs have been processed. Otherwise, a member that is catching up would ignore its inputs until it had applied
    /// its whole backlog.
    /// </summary>
    static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(10);

    const int MaxQueuedRequests = 10_000;

    readonly Replica replica;
    readonly LogWriter writer;
    readonly PeerNetwork network;
    readonly NodeOptions options;
    readonly TimeProvider time;
    readonly ILogger logger;
    readonly LoopInbox inbox;
    readonly TickSource ticks;
    readonly MemberClock clock;
    readonly TokenBucket slowApplies;
    readonly TokenBucket withheldLogLimiter;
    readonly RaftStatusLogger raftLog;
    readonly SlowLeaderLogger slowLeaderLog;
    readonly HeartbeatProxy heartbeatProxy;
    readonly ThreadCpuClock cpu = new();
    readonly LoopWatchdog watchdog;
    readonly PauseDetector pauses;
    readonly Thread thread;
    readonly Dictionary<ulong, Proposal> pendingProposals = [];
    readonly Dictionary<ulong, TaskCompletionSource<StoreError>> reads = [];
    ulong lastRequestId;
    ulong lastReadId;
    volatile StateView view;
    volatile RaftStatus status;
    volatile bool isReplaying;
    NodeId knownLeader;
    LogIndex lastSkipped;
    bool restoring;
    bool isDiskStalled;
    volatile bool stopping;

    internal ReplicaLoop(
        Replica replica,
        LogWriter writer,
        PeerNetwork network,
        NodeOptions options,
        TimeProvider time,
        ILogger logger
    )
    {
        (this.replica, this.writer, this.network, this.options, this.time, this.logger) = (
            replica,
            writer,
            network,
            options,
            time,
            logger
        );
        inbox = new(MaxQueuedRequests, options.Memory.Proposals + options.MaxRequestBytes);
        ticks = new(time, options.HeartbeatInterval);
        Timings = new(time);
        clock = new(time, KernelClocks.SinceBoot, logger);
        slowApplies = TokenBucket.ForLogLines(time);
        withheldLogLimiter = TokenBucket.OncePer(WithheldLogInterval, time);
        slowLeaderLog = new(time, options, logger);
        raftLog = new(logger);
        view = replica.State.View;
        status = replica.Status;
        isReplaying = replica.IsReplaying;
        lastRequestId = FirstRequestId(status.Id);
        leadership = new(status.Term, status.Leader);
        watchdog = new(options.HeartbeatInterval, cpu.Read);
        heartbeatProxy = new(time, options.HeartbeatInterval, () => status, SendUnlessBlocked);
        pauses = new(time, options.HeartbeatInterval);
        thread = new(Run) { Name = "replica", IsBackground = true };
    }

    public StateView View => view;

    public ClockReading Clock => clock.Read() with { Estimate = replica.ClockEstimate };

    public LogTimings Timings { get; }

    public TimeInterval LongestPauseSince(long timestamp) => pauses.LongestSince(timestamp);

    public TimeSpan Stalled => watchdog.Stalled;

    public bool IsStuck => Stalled >= options.RequestTimeout;

    public RaftStatus Status => status;

    public bool IsReplaying => isReplaying;

    public event Action<StateView>? Published;

    /// <summary>
    /// Raised on the replica thread when the leader changes. <see cref="RaftStatus.Leader"/> is zero if there is no
    /// leader. Handlers must not block.
    /// </summary>
    internal event Action<RaftStatus>? LeadershipChanged;

    public event Action<GrantedToken>? TokenGranted;

    /// <summary>
    /// The callback that sends a snapshot to a member. Like the callbacks below, it performs work outside the loop and
    /// must be set before <see cref="Start"/> is called.
    /// </summary>
    internal Action<NodeId> SendSnapshot { get; set; } = _ => { };

    internal Action<SnapshotMetadata> InstallSnapshot { get; set; } = _ => { };

    internal Action FlushEngine { get; set; } = () => { };

    internal Action Removed { get; set; } = () => { };

    internal Action<Exception> Failed { get; set; } = _ => { };

    internal void Start()
    {
        PublishCondition();
        thread.Start();
    }

    /// <summary>Watches the replica thread from another thread until the token is canceled.</summary>
    internal Task MonitorAsync(CancellationToken cancellationToken) =>
        PollingThread.RunAsync("replica monitor", Monitor, cancellationToken);

    /// <summary>Checks the replica thread once and returns the time until the next check.</summary>
    internal TimeSpan Monitor()
    {
        pauses.Check();
        watchdog.Check();
        heartbeatProxy.Check();
        return options.HeartbeatInterval;
    }

    public Task<Reply> ProposeAsync(Command command, IProposalTimings? timings = null)
    {
        var id = NextRequestId();
        // Reject the write before it reaches the Raft log. A write that is rejected only when it is applied would still
        // use space from the disk reserve.
        if (view.Cluster.IsDiskFull && RequestValidation.QuotaCost(command) > 0)
            return Task.FromResult(new Reply(id, StoreError.NoSpace, null));
        command.RequestId = id;
        replica.State.PrepareProposal(command, new(Random.Shared.NextInt64(1, long.MaxValue)));
        // Encode on the caller's thread, because the replica thread is the throughput bottleneck.
        var size = command.CalculateSize();
        if (size > options.MaxRequestBytes + (command.Tenant?.Batch is null ? 0 : TenantBatcher.OverheadBytes))
            return Task.FromResult(new Reply(id, StoreError.RequestTooLarge, null));
        var bytes = EntryMemory.Allocate(size);
        command.WriteTo(bytes.Span);
        var completion = new Proposal(timings);
        return inbox.TryPropose(id, bytes, completion)
            ? completion.Task
            : Task.FromResult(new Reply(id, stopping ? StoreError.Stopped : StoreError.TooManyRequests, null));
    }

    public ValueTask<StoreError> ReadIndexAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(inbox.Read());
    }

    /// <summary>Runs a query on the replica thread. Use this method only for infrequent queries.</summary>
    internal Task<T> QueryAsync<T>(Func<Replica, T> query)
    {
        var completion = NewCompletionSource<T>();
        var posted = inbox.Post(replica =>
        {
            try
            {
                completion.SetResult(query(replica));
            }
            catch (Exception e)
            {
                completion.SetException(e);
                throw;
            }
        });
        if (!posted)
            completion.SetException(new OperationCanceledException("the member has stopped"));
        return completion.Task;
    }

    internal void Receive(IReadOnlyList<Message> messages) => inbox.Receive(messages);

    internal void Persisted(ulong sequence) => inbox.Persisted(new(sequence, time.GetTimestamp()));

    internal bool Post(Action<Replica> action) => inbox.Post(action);

    /// <summary>Switches the replica to the state that was restored from a snapshot.</summary>
    internal void Restored(StateMachine state) =>
        inbox.Post(replica =>
        {
            restoring = false;
            replica.Restored(state);
        });

    /// <summary>Stops the thread and fails all pending requests with <see cref="StoreError.Stopped"/>.</summary>
    public void Dispose()
    {
        stopping = true;
        inbox.Post(_ => { });
        if (thread.IsAlive && Environment.CurrentManagedThreadId != thread.ManagedThreadId)
            thread.Join();
        FailPendingRequests();
    }

    void Run()
    {
        try
        {
            cpu.Attach();
            while (!stopping)
            {
                RunIteration();
                watchdog.IterationCompleted();
            }
        }
        catch (Exception e)
        {
            Failed(e);
        }
    }

    void RunIteration()
    {
        var idle = hasCompactionWork || replica.HasEffects ? TimeSpan.Zero : ticks.UntilNext;
        // A leader starts the next ReadIndex round only after the current round completes. While a round is in
        // progress, new reads therefore do not need to wake the loop. They are picked up with the next response or
        // tick.
        var batch = inbox.Take(idle, deferReads: reads.Count > 0 && replica.IsLeader);
        var (busy, rowsBefore) = (!batch.IsEmpty, view.RowsIndexed);
        ProcessBatch(batch);
        DeliverTicks();
        var started = time.GetTimestamp();
        // Always execute the effects of new inputs in this iteration, even if that exceeds the time slice.
        // SnapshotInbox relies on this guarantee.
        if (replica.HasEffects)
            RunEffects();
        while (replica.HasEffects && time.GetElapsedTime(started) < TimeSlice)
            RunEffects();
        PublishStatus();
        PublishCondition();
        raftLog.LogChanges(status, isDiskStalled);
        if (status.Leader != knownLeader)
            OnLeaderChanged();
        if (hasCompactionWork && !restoring)
            Compact(busy, written: view.RowsIndexed - rowsBefore);
    }

    void RunEffects()
    {
        var started = time.GetTimestamp();
        heartbeatProxy.Begin();
        var effects = replica.TakeEffects();
        heartbeatProxy.End();
        RunEffects(effects, started, effects.Published is null ? 0 : RecordApply(started));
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
        foreach (var (id, command, completion) in batch.Proposals)
        {
            // The ID may be in use if a peer guessed it and used it for a membership change.
            if (pendingProposals.TryAdd(id, completion))
                replica.Propose(id, command);
            else
                completion.TrySetResult(new(id, StoreError.TooManyRequests, null));
        }
        foreach (var action in batch.Actions)
            action(replica);
        if (batch.Renewals.Count > 0)
            StartRenewals(batch.Renewals);
        if (batch.Read is not { } read)
            return;
        reads.Add(++lastReadId, read);
        replica.Read(lastReadId);
    }

    void DeliverTicks()
    {
        var due = ticks.ConsumeDueTicks(out var skipped);
        if (due == 0)
            return;
        replica.Clock = clock.ReadForTick();
        for (var i = 0; i < due; i++)
            replica.Tick();
        hasCompactionWork |= replica.State.IsCompacting;
        ReplicationMetrics.SlowReadIndexes.Set(replica.ReadIndexRetries);
        slowLeaderLog.LogSlowReads(replica.ReadIndexRetries, lastReadId);
        ReplicationMetrics.LeasesExpired.Set(replica.LeasesExpired);
        if (replica.IsDiskStalled != isDiskStalled)
        {
            isDiskStalled = !isDiskStalled;
            if (isDiskStalled)
                ReplicationLog.DiskStalled(logger);
            else
                ReplicationLog.DiskRecovered(logger);
        }
        if (skipped > TimeSpan.Zero && replica.IsLeader)
        {
            ReplicationMetrics.HeartbeatSendFailures.Add();
            slowLeaderLog.LogLateHeartbeat(skipped);
        }
        if (skipped > options.HeartbeatInterval * 10)
            ReplicationLog.LoopStalled(logger, (long)skipped.TotalMilliseconds);
    }

    /// <summary>
    /// Records how long it took to apply a batch of entries. The replica's whole processing step is measured, because
    /// its other work happens in memory and is negligible.
    /// </summary>
    /// <returns>The timestamp at which applying the entries finished.</returns>
    long RecordApply(long started)
    {
        var ended = time.GetTimestamp();
        var apply = time.GetElapsedTime(started, ended);
        ApplyDurations.Record(replica.State.LastApplied.Operations, apply.TotalSeconds);
        if (apply > options.SlowApplyThreshold)
        {
            ReplicationMetrics.SlowApplies.Add();
            if (slowApplies.TryAcquire(out var suppressed))
                ReplicationLog.ApplySlow(
                    logger,
                    GoDuration.Format(apply),
                    GoDuration.Format(options.SlowApplyThreshold),
                    "",
                    AppliedBatchFormatter.Format(replica.State.LastApplied),
                    "",
                    suppressed
                );
        }
        return ended;
    }

    /// <summary>
    /// Executes the effects, starting with those that take longest to complete. Messages to peers are sent first, then
    /// the local log write is started, and finally replies are returned to callers.
    /// </summary>
    /// <param name="applying">
    /// The timestamp at which the replica started applying the entries that produced the effects, if it applied any.
    /// </param>
    void RunEffects(Effects effects, long applying, long applied)
    {
        if (effects.Send.Count > 0)
            network.Send(effects.Send);
        if (effects.Persist is { } request)
        {
            var write = Timings.RecordWrite(request);
            writer.Persist(request);
            if (write is not null && pendingProposals.Count > 0)
                RecordWrite(request.Entries, write);
        }
        foreach (var token in effects.Tokens)
            TokenGranted?.Invoke(token);
        // Count the lease responses before they are handed to the callers, which then own them.
        CountLeases(effects.Leases);
        if (effects.Published is { } published)
            Publish(published);
        isReplaying = replica.IsReplaying;
        // A client whose leadership transfer has completed must see the new leader.
        if (replica.Leader != status.Leader)
            PublishStatus();
        Complete(effects.Replies, applying, applied);
        Complete(effects.Reads);
        foreach (var id in effects.SnapshotsNeeded)
            SendState(id);
        if (effects.Restore is { } snapshot)
        {
            restoring = true;
            InstallSnapshot(snapshot);
        }
        if (effects.CompactLog is { } upTo)
            writer.Compact(upTo);
        if (effects.FlushEngine)
            FlushEngine();
        if (effects.Removed)
            Removed();
    }

    void Publish(StateView published)
    {
        (var previous, view) = (view, published);
        ReleaseLockedReads(previous, published);
        hasCompactionWork = true;
        if (replica.State.LastSkippedIndex > lastSkipped)
        {
            lastSkipped = replica.State.LastSkippedIndex;
            ReplicationLog.EntrySkipped(logger, lastSkipped.Value);
        }
        network.UpdateMembership(published.Cluster);
        LogCorruptionChanges(published);
        Published?.Invoke(published);
        RetryRenewals();
    }

    /// <summary>Associates pending proposals with the log write that contains their entries.</summary>
    void RecordWrite(IReadOnlyList<Entry> entries, LogWrite write)
    {
        for (var i = 0; i < entries.Count; i++)
        {
            if (pendingProposals.TryGetValue(PutCommand.RequestIdOf(entries[i]), out var completion))
                completion.Timings?.Write = write;
        }
    }

    void Complete(IReadOnlyList<Reply> replies, long applying, long applied)
    {
        for (var i = 0; i < replies.Count; i++)
        {
            if (
                replies[i].Error
                is StoreError.Timeout
                    or StoreError.TimeoutDueToLeaderFail
                    or StoreError.TimeoutDueToConnectionLost
                    or StoreError.NoLeader
            )
            {
                ReplicationMetrics.ProposalsFailed.Add();
            }
            if (!pendingProposals.Remove(replies[i].RequestId, out var completion))
                continue;
            if (completion.Timings is { } request && replies[i].Result is not null)
                (request.Applying, request.Applied) = (applying, applied);
            completion.TrySetResult(replies[i]);
        }
        ReplicationMetrics.ProposalsPending.Set(replica.PendingCount);
    }

    void Complete(IReadOnlyList<ReadReply> replies)
    {
        for (var i = 0; i < replies.Count; i++)
        {
            if (replies[i].Error != StoreError.None)
            {
                ReplicationMetrics.ReadIndexesFailed.Add();
                slowLeaderLog.LogFailedRead(replies[i].Error);
            }
            if (reads.Remove(replies[i].ReadId, out var read))
                read.TrySetResult(replies[i].Error);
            else
                CompleteRenewals(replies[i]);
        }
    }

    void OnLeaderChanged()
    {
        knownLeader = status.Leader;
        Timings.LeaderChanged(hasLeader: !knownLeader.IsNone);
        if (!knownLeader.IsNone)
            ReplicationMetrics.LeaderChanges.Add();
        LeadershipChanged?.Invoke(status);
        RetryRenewals();
    }

    void FailPendingRequests()
    {
        var rest = inbox.Stop();
        // Run the queries that arrived after the last iteration. This is safe because no other thread accesses the
        // replica anymore.
        foreach (var action in rest.Actions)
            action(replica);
        foreach (var (id, _, completion) in rest.Proposals)
            completion.TrySetResult(new(id, StoreError.Stopped, null));
        foreach (var (id, completion) in pendingProposals)
            completion.TrySetResult(new(id, StoreError.Stopped, null));
        rest.Read?.TrySetResult(StoreError.Stopped);
        foreach (var read in reads.Values)
            read.TrySetResult(StoreError.Stopped);
        Fail([.. rest.Renewals, .. pendingRenewals, .. renewing.Values.SelectMany(each => each)], StoreError.Stopped);
    }

    ulong NextRequestId() => Interlocked.Increment(ref lastRequestId);

    /// <summary>
    /// Returns the first request ID, which combines the member ID with a random value. A value derived from the wall
    /// clock could repeat after a restart, and an old log entry would then complete a new request.
    /// </summary>
    static ulong FirstRequestId(NodeId id) => (id.Value << 48) | (ulong)Random.Shared.NextInt64(1L << 47);

    /// <summary>Creates a completion source whose continuations never run on the replica thread.</summary>
    static TaskCompletionSource<T> NewCompletionSource<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
