using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Replicas;
using Store.State.Views;
using Store.State.Watch;

namespace Store.Simulation;

/// <summary>Simulates the server that hosts a <see cref="Replica"/>, in virtual time.</summary>
sealed class SimMember(World world, NodeId id)
{
    public const int TickMicroseconds = 100_000;

    readonly SortedDictionary<LogIndex, Entry> issued = [];
    readonly List<Action> whilePaused = [];
    readonly Dictionary<LogIndex, MemoryEngine> received = [];

    /// <summary>The callbacks of the proposals and reads that are not part of the clients' history.</summary>
    readonly Dictionary<ulong, Action<StoreError>> callbacks = [];
    ReplicationView replication = ReplicationView.Empty;
    int flushes;

    /// <summary>
    /// The members that are receiving a snapshot. The value is <c>true</c> if the member has been reachable throughout
    /// the transfer.
    /// </summary>
    readonly Dictionary<NodeId, bool> snapshotReceivers = [];

    /// <summary>The receivers whose entries were compacted since their latest snapshot, as the limit allows.</summary>
    readonly HashSet<NodeId> receiversBeyondLimit = [];

    /// <summary>The log index of each outgoing snapshot that has been created.</summary>
    readonly Dictionary<NodeId, LogIndex> snapshotIndexes = [];
    Replica? replica;
    int incarnation;
    bool paused;
    bool sendsKeepAlives;
    bool installing;
    LogIndex checkedApplied;
    LogIndex servedIndex;

    public NodeId Id => id;

    public SimDisk Disk { get; } = new(world);

    public WatchHub? Hub { get; private set; }

    /// <summary>
    /// The snapshot transfer that this member is receiving, if any. A member receives at most one snapshot at a time.
    /// </summary>
    public SimTransfer? Incoming { get; set; }

    /// <summary>Changes whenever the server would end its clients' streams.</summary>
    public int StreamGeneration { get; private set; }

    /// <summary>The number of times that a snapshot has lowered the revision, which cancels all watches.</summary>
    public int Rollbacks { get; private set; }

    /// <summary>The model that describes this member's keys.</summary>
    public ClusterModel Model => world.Committed.PositionOf(Replica.State.Applied).Model;

    public bool IsUp => replica is not null;

    public bool IsPaused => paused;

    /// <summary>Whether the member has been removed from the cluster. A removed member never restarts.</summary>
    public bool IsRemoved { get; private set; }

    public Replica Replica => replica ?? throw new InvalidOperationException($"{id} is down");

    public void Start()
    {
        if (IsUp || IsRemoved)
            return;
        incarnation++;
        var state = Disk.BitRot.Open(Disk.Engine, world.StateOptions);
        var start = Disk.Boot(state);
        world.Slices.Restarts += state.IsSlicing ? 1 : 0;
        foreach (var entry in start.Entries)
            issued[entry.Index] = entry;
        checkedApplied = start.Applied;
        (Hub, replication) = (new(state.View.Revision), state.View.Replication);
        replica = new(
            MemoryCheck.Limit(world.ReplicaOptions(id), world.Options),
            start,
            state,
            new Random(world.Random.Next())
        );
        RunAfter(world.Random.Next(TickMicroseconds), Tick);
        RunAfter(world.Random.Next(1_000_000), Flush);
        world.TenantCheck.Check(this);
        world.Pair?.OnStarted(world, this);
        Pump();
    }

    public void Crash()
    {
        if (!IsUp)
            return;
        (replica, Hub, paused, installing) = (null, null, false, false);
        incarnation++;
        whilePaused.Clear();
        callbacks.Clear();
        Incoming = null;
        received.Clear();
        snapshotReceivers.Clear();
        snapshotIndexes.Clear();
        issued.Clear();
        Disk.Crash(world.Random);
    }

    /// <summary>Pauses the member.</summary>
    /// <param name="busy">
    /// Whether to simulate a long-running apply operation, during which the member processes no input but still sends
    /// keepalives.
    /// </param>
    public void Pause(bool busy) => (paused, sendsKeepAlives) = (IsUp, busy);

    public void Resume()
    {
        if (!paused)
            return;
        paused = false;
        var waiting = whilePaused.ToArray();
        whilePaused.Clear();
        foreach (var action in waiting)
            Process(action);
    }

    public void Receive(Message message) =>
        Process(() =>
            Replica.Receive(
                world.Options.Bug == Bug.ProposeInLaterTerm && message is Message.Propose
                    ? message with
                    {
                        Term = Replica.Status.Term,
                    }
                    : message
            )
        );

    public void ReceiveSnapshot(Message.InstallSnapshot message, MemoryEngine content) =>
        Process(() =>
        {
            received[message.Snapshot.Index] = content;
            Replica.Receive(message);
        });

    public void ReportUnreachable(NodeId other) =>
        Process(() =>
        {
            if (snapshotReceivers.ContainsKey(other))
                snapshotReceivers[other] = false;
            Replica.ReportUnreachable(other);
        });

    /// <summary>
    /// Passes an input to the replica and executes the resulting effects. A paused member defers the input until it
    /// resumes.
    /// </summary>
    public void Process(Action input)
    {
        if (!IsUp)
            return;
        if (paused)
        {
            whilePaused.Add(input);
            return;
        }
        input();
        Pump();
    }

    /// <summary>Schedules an action that is skipped if the member crashes first.</summary>
    public void RunAfter(long microseconds, Action action)
    {
        var current = incarnation;
        world.Schedule.After(microseconds, () =>
        {
            if (incarnation == current && IsUp)
                action();
        });
    }

    void Tick()
    {
        // When a paused process resumes, it receives a single tick in place of all the ticks that it missed.
        if (!paused)
        {
            foreach (var other in world.Members.Where(other => other.IsUp && other.Id != id))
                Replica.ReportConnected(other.Id);
            for (var i = world.NextTickCount(); i > 0 && IsUp; i--)
                Process(() =>
                {
                    Replica.Clock = world.WallClocks.Read(id);
                    Replica.Tick();
                    foreach (var other in Replica.Status.Followers)
                        if (other.Unreachable && snapshotReceivers.ContainsKey(other.Id))
                            snapshotReceivers[other.Id] = false;
                });
            if (world.Options.Tenants && IsUp && Replica.State.IsCompacting && world.Random.Next(3) == 0)
                CompactBatch(1 + world.Random.Next(20));
        }
        else if (sendsKeepAlives)
        {
            foreach (var message in Replica.Status.KeepAlives())
                world.Network.Send(message);
        }
        if (IsUp)
            RunAfter(world.TickDelay(id), Tick);
    }

    void Flush()
    {
        if (!paused)
        {
            if (world.Options.Bug != Bug.CutUnflushedLog)
                FlushEngine();
            Process(() => Replica.EngineFlushed(Replica.State.View.Applied));
            CompactBatch(1 + world.Random.Next(20));
            if (flushes % 4 == 0 && world.Options.Bug != Bug.NeverScrub)
                Disk.BitRot.Verify();
        }
        RunAfter(world.Random.Next(200_000, 3_000_000), Flush);
    }

    void FlushAsRequested()
    {
        MemoryCheck.CheckAccounting(Replica, issued.Values);
        FlushEngine();
        Replica.EngineFlushed(Replica.State.Applied);
    }

    void CompactBatch(int rows)
    {
        if (installing)
            return;
        var before = Replica.State.CompactedRows;
        Replica.CompactBatch(rows);
        if (world.Options.Bug == Bug.CompactTooFar && Replica.State.CompactedRows > before)
            Disk.DeleteRow(Replica.State.View.Compacted.Next);
        world.TenantCheck.Check(this);
    }

    /// <summary>
    /// Flushes the engine. The index is saved only on every third flush, so that some restarts load an index that
    /// predates later flushes and compactions. As in the server, it is not saved in the middle of a revision.
    /// </summary>
    void FlushEngine()
    {
        Disk.Engine.Flush();
        if (flushes++ % 3 == 0 && Replica.State.View.Incomplete is null)
            Disk.SaveIndex(Replica.State.View);
    }

    void Pump()
    {
        for (var iterations = 0; IsUp && Replica.HasEffects; iterations++)
        {
            Invariant.Require(iterations < 10_000, "a replica without input must stop producing effects");
            var effects = Replica.TakeEffects();
            CheckServedIndex();
            ExecuteEffects(effects);
            if (IsUp)
                CheckProgress();
            if (IsUp && effects.Published is not null && !installing && Replica.State.IsSlicing)
                world.BetweenSlices(this);
        }
    }

    /// <summary>Checks that the state that this member may serve never goes back, even across restarts.</summary>
    void CheckServedIndex()
    {
        if (Replica.IsReplaying || Replica.Condition == StateCondition.Rebuilding)
            return;
        if (Replica.State.Applied < servedIndex)
            throw new SimulationFailureException($"{id} serves entry {Replica.State.Applied} after {servedIndex}");
        servedIndex = Replica.State.Applied;
    }

    void ExecuteEffects(Effects effects)
    {
        if (effects.Restore is { } restore)
            Install(restore);
        if (effects.Persist is { } persist)
        {
            foreach (var entry in persist.Entries)
                issued[entry.Index] = entry;
            Disk.Write(persist, sequence => Process(() => Replica.Persisted(sequence)));
        }
        foreach (var message in effects.Send)
            world.Network.Send(message);
        foreach (var to in effects.SnapshotsNeeded)
            SendSnapshot(to);
        foreach (var read in effects.LogReads)
            RunAfter(world.DiskDelay(), () => Process(() => Replica.ReportLogRead(read, ReadLog(read.First))));
        if (effects.CompactLog is { } upTo)
            CompactLog(upTo);
        if (effects.FlushEngine)
            RunAfter(world.DiskDelay(), () => Process(FlushAsRequested));
        if (effects.Published is { } view)
            Publish(view);
        foreach (var reply in effects.Replies)
            if (!TryComplete(reply.RequestId, reply.Error))
                world.OnResponse(this, reply);
        foreach (var read in effects.Reads)
            if (!TryComplete(read.ReadId, read.Error))
                world.ReadReady(this, read);
        if (!effects.Removed)
            return;
        IsRemoved = true;
        Crash();
    }

    /// <summary>Returns a few entries, or none. As in the WAL, they may include uncommitted ones.</summary>
    Entry[] ReadLog(LogIndex first) =>
        first > Replica.Status.Replicated && issued.ContainsKey(first)
            ? [.. issued.Values.SkipWhile(entry => entry.Index < first).Take(world.Random.Next(30))]
            : [];

    bool TryComplete(ulong request, StoreError error)
    {
        var isAwaited = callbacks.Remove(request, out var callback);
        callback?.Invoke(error);
        return isAwaited;
    }

    void Publish(StateView view)
    {
        StreamGeneration += view.Replication.EndsStreamsOf(replication) ? 1 : 0;
        replication = view.Replication;
        Rollbacks += view.Revision < Hub!.Published ? 1 : 0;
        if (world.Options.Bug == Bug.WatchSkips && view.Revision > Hub!.Published.Next)
            Hub.Publish(view.Revision, new LastRevisionOnly(view));
        else
            Hub!.Publish(view.Revision, view.Events);
    }

    /// <summary>
    /// Starts a snapshot transfer. As in the server, there is at most one transfer per member at a time.
    /// </summary>
    void SendSnapshot(NodeId to)
    {
        if (!snapshotReceivers.TryAdd(to, true))
        {
            if (snapshotIndexes.TryGetValue(to, out var createdIndex))
                Replica.ReportSnapshotCreated(to, createdIndex);
            return;
        }
        new SimTransfer(world, this, world.Member(to)!).Start();
    }

    /// <summary>
    /// Starts one round of a snapshot transfer. Log entries after the snapshot index are retained, and earlier entries
    /// may be compacted.
    /// </summary>
    public Message.InstallSnapshot Checkpoint(NodeId to)
    {
        var state = Replica.State;
        var index = world.Options.Bug == Bug.SnapshotTooOld ? state.Applied + 1 : state.Applied;
        var message = new Message.InstallSnapshot(
            id,
            to,
            Replica.Status.Term,
            new(index, state.AppliedTerm, state.Config)
        );
        snapshotIndexes[to] = index;
        receiversBeyondLimit.Remove(to);
        Process(() => Replica.ReportSnapshotCreated(to, index));
        return message;
    }

    /// <summary>Reports the end of a snapshot transfer to the replica.</summary>
    /// <param name="to">The receiving member.</param>
    /// <param name="message">The message of the latest round, or <c>null</c> if no round was started.</param>
    /// <param name="delivered">Whether the receiver accepted the snapshot.</param>
    public void EndSnapshot(NodeId to, Message.InstallSnapshot? message, bool delivered) =>
        Process(() =>
        {
            snapshotReceivers.Remove(to, out var wasReachable);
            snapshotIndexes.Remove(to);
            Replica.ReportSnapshot(to, message?.Snapshot.Index ?? LogIndex.Zero, delivered);
            if (delivered && wasReachable && Replica.Status.Term == message!.Term)
                CheckLogRetained(to);
        });

    /// <summary>Requests a leadership transfer to a random voter.</summary>
    public void TransferLeadership()
    {
        var (request, voters) = (world.History.NewRequestId(), Replica.Status.Config.Voters);
        world.Scenarios.TransferRequests.Add(request);
        if (!voters.IsEmpty && voters[world.Random.Next(voters.Count)] is var target)
            Process(() => Replica.TransferLeadership(request, target));
    }

    /// <summary>
    /// Compares each receiver's lag with the limit at the time of the compaction. By the end of the transfer, delayed
    /// acknowledgments may have reduced the lag, and new entries may have increased it.
    /// </summary>
    void CompactLog(LogIndex upTo)
    {
        Disk.CompactLog(upTo);
        foreach (var follower in Replica.Status.Followers.Where(other => snapshotIndexes.ContainsKey(other.Id)))
        {
            var held = LogIndex.Max(snapshotIndexes[follower.Id], follower.Match);
            var bytes = issued.Values.Where(entry => entry.Index > held).Sum(entry => (long)entry.SizeBytes);
            if (upTo > held && bytes > world.LaggingFollowerLogBytes)
                receiversBeyondLimit.Add(follower.Id);
        }
    }

    /// <summary>
    /// Checks that the log still contains the entries written since the snapshot. Otherwise the follower would need
    /// another snapshot and, under load, might never catch up.
    /// </summary>
    void CheckLogRetained(NodeId to)
    {
        var status = Replica.Status;
        if (status.Followers.FirstOrDefault(other => other.Id == to) is not { } follower)
            return;
        if (follower.Next < status.FirstIndex && !receiversBeyondLimit.Contains(to))
            throw new SimulationFailureException(
                $"{id} compacted its log up to index {status.FirstIndex} while {to}, which needs index {follower.Next},"
                    + $" was receiving a snapshot"
            );
    }

    /// <summary>
    /// Installs a snapshot by replacing the engine and then resetting the log. A crash between the two steps leaves the
    /// engine ahead of the log. The old engine is closed shortly after the replica switches to the new state.
    /// </summary>
    void Install(SnapshotMetadata snapshot)
    {
        (Disk.IsSuspended, installing) = (true, true);
        var replaced = Disk.Engine;
        world.SlowReaders.Begin(this);
        if (world.Options.Bug == Bug.CloseBeforeInstalled)
            replaced.Close();
        RunAfter(world.Random.Next(1_000, 30_000), () =>
        {
            Disk.Engine = received[snapshot.Index].Fork();
            received.Clear();
            checkedApplied = snapshot.Index;
            Disk.BitRot = new();
            var state = Disk.BitRot.Open(Disk.Engine, world.StateOptions);
            world.Slices.Snapshots += state.IsSlicing ? 1 : 0;
            Process(() =>
            {
                installing = false;
                Replica.Restored(state);
                RunAfter(world.SlowReaders.GraceMicroseconds(), replaced.Close);
            });
            if (IsUp)
                Disk.Release(sequence => Process(() => Replica.Persisted(sequence)));
        });
    }

    void CheckProgress()
    {
        var status = Replica.Status;
        if (MemoryCheck.IsLowMemory(world.Options))
            MemoryCheck.Check(Replica);
        if (world.Leaders.ObserveLeader(status))
        {
            world.Nemesis.OnLeaderElected(id);
            world.Scenarios.OnLeaderElected();
        }
        while (checkedApplied < status.Applied)
        {
            checkedApplied = checkedApplied.Next;
            world.Committed.RecordApplied(id, issued[checkedApplied]);
        }
        world.Committed.Pair?.CheckHash(world.Committed, this);
    }

    public ClusterView Cluster => Replica.State.View.Cluster;

    public RangeResult Range(RangeRequest request) => Replica.State.View.Range(request);

    /// <summary>Obtains a read index. The callback runs in the same loop iteration in which it is applied.</summary>
    public void ReadIndex(Action<StoreError> done) => Process(() => Replica.Read(Await(done)));

    public void Propose(ReplicationCommand command, Action<StoreError> done) =>
        Propose(new() { RequestId = Await(done), Replication = command });

    ulong Await(Action<StoreError> done)
    {
        var request = world.History.NewRequestId();
        callbacks.Add(request, done);
        return request;
    }

    public void Propose(Command command) =>
        Process(() =>
        {
            if (world.Options.Tenants)
                TenantWorkload.Authenticate(command);
            Replica.State.PrepareProposal(command, LeaseId.None);
            if (command.RequestId % 4 == 0)
                command.Turn = new() { Tenant = (uint)(command.RequestId % 3), Cost = 200_000 };
            Replica.Propose(command);
        });
}

/// <summary>
/// Implements <see cref="Bug.WatchSkips"/> by exposing only the last revision of each batch to the watch hub.
/// </summary>
sealed class LastRevisionOnly(StateView view) : IEventHistory
{
    public Revision Compacted => view.Events.Compacted;

    public IEnumerable<RevisionEvents>? Read(Revision from, Revision to) => view.Events.Read(to, to);

    public bool InMemory(Revision from) => true;

    public ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent) => view.Events.Previous(storedEvent);
}
