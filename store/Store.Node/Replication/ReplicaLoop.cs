using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Configuration;
using Store.Node.Memory;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Node.Replication;

/// <summary>
/// The one thread that drives the <see cref="Replica"/>: feeds it inputs from a bounded queue and carries out its
/// effects (log, peers, replies, watchers). Everything that serves clients talks to the replica through here.
/// <para>
/// A turn: take all that queued, feed it, then carry out effects until there are none, or until others have waited for
/// long enough. It never waits for a disk or a socket: those have threads of their own, and their answers come back as
/// inputs.
/// </para>
/// </summary>
public sealed partial class ReplicaLoop : INode, IDisposable
{
    /// <summary>What is left to do then waits for what has arrived meanwhile: a member that catches up has much to
    /// apply.</summary>
    static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(10);

    const int QueuedRequestsMax = 10_000;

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
    readonly TokenBucket withheld;
    readonly RaftStatusLogger raftLog;
    readonly SlowLeaderLogger slowLeaderLog;
    readonly HeartbeatProxy heartbeatProxy;
    readonly ThreadCpuClock cpu = new();
    readonly LoopWatchdog watchdog;
    readonly PauseDetector pauses;
    readonly Thread thread;
    readonly Dictionary<ulong, Proposal> answers = [];
    readonly Dictionary<ulong, TaskCompletionSource<StoreError>> reads = [];
    ulong lastRequestId;
    ulong lastReadId;
    volatile StateView view;
    volatile RaftStatus status;
    NodeId knownLeader;
    LogIndex lastSkipped;
    bool restoring;
    bool diskHangs;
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
        inbox = new(QueuedRequestsMax, options.Memory.Proposals + options.RequestBytesMax);
        ticks = new(time, options.HeartbeatInterval);
        Timings = new(time);
        clock = new(time, KernelClocks.SinceBoot, logger);
        slowApplies = TokenBucket.ForLogLines(time);
        withheld = TokenBucket.OncePer(WithheldPause, time);
        slowLeaderLog = new(time, options, logger);
        raftLog = new(logger);
        view = replica.State.View;
        status = replica.Status;
        lastRequestId = FirstRequestId(status.Id);
        leadership = new(status.Term, status.Leader);
        watchdog = new(time, options.HeartbeatInterval, cpu.Read);
        heartbeatProxy = new(time, options.HeartbeatInterval, () => status, SendUnlessBlocked);
        pauses = new(time, options.HeartbeatInterval);
        thread = new(Run) { Name = "replica", IsBackground = true };
    }

    public StateView View => view;

    public ClockReading Clock => clock.Read() with { Estimate = replica.ClockEstimate };

    public LogTimings Timings { get; }

    public TimeInterval LastPause => pauses.Last;

    public TimeSpan Stalled => watchdog.Stalled;

    public bool IsStuck => Stalled >= options.RequestTimeout;

    public RaftStatus Status => status;

    public event Action<StateView>? Published;

    /// <summary>Called on the loop's thread when another member leads, or none (<see cref="RaftStatus.Leader"/> is then
    /// zero). Must return at once.</summary>
    internal event Action<RaftStatus>? LeadershipChanged;

    public event Action<GrantedToken>? TokenGranted;

    /// <summary>Set before <see cref="Start"/>: what the loop cannot do itself.</summary>
    internal Action<NodeId> SendSnapshot { get; set; } = _ => { };

    internal Action<SnapshotMetadata> InstallSnapshot { get; set; } = _ => { };

    internal Action FlushEngine { get; set; } = () => { };

    internal Action Removed { get; set; } = () => { };

    internal Action<Exception> Failed { get; set; } = _ => { };

    internal void Start()
    {
        FollowCondition();
        thread.Start();
    }

    public Task<Reply> ProposeAsync(Command command, IProposalTimings? timings = null)
    {
        var id = NextRequestId();
        // In the log, a write that is going to be rejected would still use up the disk reserve.
        if (view.Cluster.IsDiskFull && RequestValidation.QuotaCost(command) > 0)
            return Task.FromResult(new Reply(id, StoreError.NoSpace, null));
        command.RequestId = id;
        replica.State.Seal(command, new(Random.Shared.NextInt64(1, long.MaxValue)));
        // Encoded here, on the caller's thread: the loop's time is what bounds throughput.
        var size = command.CalculateSize();
        if (size > options.RequestBytesMax)
            return Task.FromResult(new Reply(id, StoreError.RequestTooLarge, null));
        var bytes = EntryMemory.Take(size);
        command.WriteTo(bytes.Span);
        var answer = new Proposal(timings);
        return inbox.TryPropose(id, bytes, answer)
            ? answer.Task
            : Task.FromResult(new Reply(id, stopping ? StoreError.Stopped : StoreError.TooManyRequests, null));
    }

    public ValueTask<StoreError> ReadIndexAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(inbox.Read());
    }

    /// <summary>Runs on the loop's thread between turns; for rare questions only.</summary>
    internal Task<T> AskAsync<T>(Func<Replica, T> question)
    {
        var answer = NewAnswer<T>();
        var posted = inbox.Post(replica =>
        {
            try
            {
                answer.SetResult(question(replica));
            }
            catch (Exception e)
            {
                answer.SetException(e);
                throw;
            }
        });
        if (!posted)
            answer.SetException(new OperationCanceledException("the member has stopped"));
        return answer.Task;
    }

    internal void Receive(IReadOnlyList<Message> messages) => inbox.Receive(messages);

    internal void Persisted(ulong sequence) => inbox.Persisted(new(sequence, time.GetTimestamp()));

    internal bool Post(Action<Replica> action) => inbox.Post(action);

    /// <summary>The engine's content was replaced; from here on the replica works on this state.</summary>
    internal void Restored(StateMachine state) =>
        inbox.Post(replica =>
        {
            restoring = false;
            replica.Restored(state);
        });

    /// <summary>Ends the thread; whoever still waits hears that the member has stopped.</summary>
    public void Dispose()
    {
        stopping = true;
        inbox.Post(_ => { });
        if (thread.IsAlive && Environment.CurrentManagedThreadId != thread.ManagedThreadId)
            thread.Join();
        heartbeatProxy.Dispose();
        watchdog.Dispose();
        pauses.Dispose();
        FailWaiting();
    }

    void Run()
    {
        try
        {
            cpu.Attach();
            while (!stopping)
            {
                Turn();
                watchdog.TurnEnded();
            }
        }
        catch (Exception e)
        {
            Failed(e);
        }
    }

    void Turn()
    {
        var idle = compactionLeft || replica.HasEffects ? TimeSpan.Zero : ticks.UntilNext;
        // A leader opens the next round of reads when the one under way is answered: until that message, or the next
        // tick, there is nothing to do for a read.
        var batch = inbox.Take(idle, holdsReads: reads.Count > 0 && replica.IsLeader);
        var (busy, rowsBefore) = (!batch.IsEmpty, view.RowsIndexed);
        Feed(batch);
        GiveTicks();
        var began = time.GetTimestamp();
        // What has just come in is answered in this turn, however slow it is: the inbox of snapshots counts on that.
        if (replica.HasEffects)
            RunEffects();
        while (replica.HasEffects && time.GetElapsedTime(began) < TurnMax)
            RunEffects();
        var now = replica.Status;
        FollowLeadership(now);
        status = now;
        FollowCondition();
        raftLog.LogChanges(status, diskHangs);
        if (status.Leader != knownLeader)
            OnLeaderChanged();
        if (compactionLeft && !restoring)
            Compact(busy, written: view.RowsIndexed - rowsBefore);
    }

    void RunEffects()
    {
        var started = time.GetTimestamp();
        heartbeatProxy.Begin();
        var effects = replica.TakeEffects();
        heartbeatProxy.End();
        RunEffects(effects, started, effects.Published is null ? 0 : Measure(started));
    }

    /// <summary>A leader that is blocked, not just busy, falls silent so that the others can replace it. A short write
    /// stall of the engine is tolerated.</summary>
    void SendUnlessBlocked(IReadOnlyList<Message> keepAlives)
    {
        if (Stalled < 2 * options.ElectionTimeout)
            network.Send(keepAlives);
    }

    void Feed(LoopInbox.Batch batch)
    {
        if (batch.Syncs is [.., var last])
            replica.Persisted(last.Sequence);
        foreach (var message in batch.Messages)
        {
            if (replica.DoubtOf(message) is { } doubt)
                network.Validator.Reject(message.From, $"{message.GetType().Name}: {doubt}");
            else
                replica.Receive(message);
        }
        Timings.Advance(replica.CommitIndex, batch.Syncs);
        foreach (var (id, command, answer) in batch.Proposals)
        {
            // Another member may have asked for a change of membership under an id that it has guessed.
            if (answers.TryAdd(id, answer))
                replica.Propose(id, command);
            else
                answer.TrySetResult(new(id, StoreError.TooManyRequests, null));
        }
        foreach (var action in batch.Actions)
            action(replica);
        if (batch.Renewals.Count > 0)
            AskToRenew(batch.Renewals);
        if (batch.Read is not { } read)
            return;
        reads.Add(++lastReadId, read);
        replica.Read(lastReadId);
    }

    void GiveTicks()
    {
        var due = ticks.Take(out var skipped);
        if (due == 0)
            return;
        replica.Clock = clock.ReadForTick();
        for (var i = 0; i < due; i++)
            replica.Tick();
        compactionLeft |= replica.State.IsCompacting;
        ReplicationMetrics.SlowReadIndexes.Set(replica.ReadIndexRetries);
        slowLeaderLog.LogSlowReads(replica.ReadIndexRetries, lastReadId);
        ReplicationMetrics.LeasesExpired.Set(replica.LeasesExpired);
        if (replica.DiskHangs != diskHangs)
        {
            diskHangs = !diskHangs;
            if (diskHangs)
                ReplicationLog.DiskHangs(logger);
            else
                ReplicationLog.DiskWorksAgain(logger);
        }
        if (skipped > TimeSpan.Zero && replica.IsLeader)
        {
            ReplicationMetrics.HeartbeatSendFailures.Add();
            slowLeaderLog.LogLateHeartbeat(skipped);
        }
        if (skipped > options.HeartbeatInterval * 10)
            ReplicationLog.LoopStalled(logger, (long)skipped.TotalMilliseconds);
    }

    /// <summary>A turn in which something was applied is taken for the apply: the rest of it only moves what is in
    /// memory.</summary>
    /// <returns>When it ended.</returns>
    long Measure(long began)
    {
        var ended = time.GetTimestamp();
        var apply = time.GetElapsedTime(began, ended);
        ApplyTimes.Record(replica.State.LastApplied.Operations, apply.TotalSeconds);
        if (apply > options.SlowApply)
        {
            ReplicationMetrics.SlowApplies.Add();
            if (slowApplies.TryAcquire(out var suppressed))
                ReplicationLog.ApplySlow(
                    logger,
                    GoDuration.Format(apply),
                    GoDuration.Format(options.SlowApply),
                    "",
                    AppliedText.Of(replica.State.LastApplied),
                    "",
                    suppressed
                );
        }
        return ended;
    }

    /// <summary>Others first, then the own disk, then those who wait: what takes longest starts earliest.</summary>
    /// <param name="applying">When the apply began that the effects came with, if any.</param>
    void RunEffects(Effects effects, long applying, long applied)
    {
        if (effects.Send.Count > 0)
            network.Send(effects.Send);
        if (effects.Persist is { } request)
        {
            var write = Timings.Logged(request);
            writer.Persist(request);
            if (write is not null && answers.Count > 0)
                RecordWrite(request.Entries, write);
        }
        foreach (var token in effects.Tokens)
            TokenGranted?.Invoke(token);
        // Before the answers belong to whoever asked.
        CountLeases(effects.Leases);
        if (effects.Published is { } published)
            Publish(published);
        Answer(effects.Replies, applying, applied);
        Answer(effects.Reads);
        foreach (var id in effects.SnapshotsNeeded)
            SendState(id);
        if (effects.Restore is { } snapshot)
        {
            restoring = true;
            InstallSnapshot(snapshot);
        }
        if (effects.CutLog is { } upTo)
            writer.Cut(upTo);
        if (effects.FlushEngine)
            FlushEngine();
        if (effects.Removed)
            Removed();
    }

    void Publish(StateView published)
    {
        view = published;
        compactionLeft = true;
        if (replica.State.Refused > lastSkipped)
        {
            lastSkipped = replica.State.Refused;
            ReplicationLog.EntryPassedOver(logger, lastSkipped.Value);
        }
        network.Follow(published.Cluster);
        FollowVerdicts(published);
        Published?.Invoke(published);
        RetryRenewals();
    }

    /// <summary>Those who wait here for one of the entries learn in which write it went to the log.</summary>
    void RecordWrite(IReadOnlyList<Entry> entries, LogWrite write)
    {
        for (var i = 0; i < entries.Count; i++)
        {
            if (answers.TryGetValue(PutCommand.RequestIdOf(entries[i]), out var answer))
                answer.Timings?.Write = write;
        }
    }

    void Answer(IReadOnlyList<Reply> replies, long applying, long applied)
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
            if (!answers.Remove(replies[i].RequestId, out var answer))
                continue;
            if (answer.Timings is { } request && replies[i].Result is not null)
                (request.Applying, request.Applied) = (applying, applied);
            answer.TrySetResult(replies[i]);
        }
        ReplicationMetrics.ProposalsPending.Set(replica.PendingCount);
    }

    void Answer(IReadOnlyList<ReadReply> replies)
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
                AnswerRenewals(replies[i]);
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

    void FailWaiting()
    {
        var rest = inbox.Stop();
        // Questions asked too late for a turn are still answered; nobody else touches the replica any more.
        foreach (var action in rest.Actions)
            action(replica);
        foreach (var (id, _, answer) in rest.Proposals)
            answer.TrySetResult(new(id, StoreError.Stopped, null));
        foreach (var (id, answer) in answers)
            answer.TrySetResult(new(id, StoreError.Stopped, null));
        rest.Read?.TrySetResult(StoreError.Stopped);
        foreach (var read in reads.Values)
            read.TrySetResult(StoreError.Stopped);
        Fail([.. rest.Renewals, .. pendingRenewals, .. renewing.Values.SelectMany(each => each)], StoreError.Stopped);
    }

    ulong NextRequestId() => Interlocked.Increment(ref lastRequestId);

    /// <summary>The member's id, then a random start. A start taken from the wall clock could repeat after a restart,
    /// and an old entry in the log would then answer a new request.</summary>
    static ulong FirstRequestId(NodeId id) => (id.Value << 48) | (ulong)Random.Shared.NextInt64(1L << 47);

    /// <summary>Callers never run on the loop's thread.</summary>
    static TaskCompletionSource<T> NewAnswer<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
