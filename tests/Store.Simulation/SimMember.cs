using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Tests;

namespace Store.Simulation;

/// <summary>One member: what the server's shell does around a <see cref="Replica"/>, in virtual time.</summary>
sealed class SimMember(World world, NodeId id)
{
    public const int TickMicroseconds = 100_000;

    readonly SortedDictionary<LogIndex, Entry> issued = [];
    readonly List<Action> whilePaused = [];
    readonly Dictionary<LogIndex, MemoryEngine> received = [];
    int flushes;

    /// <summary>To whom a snapshot is on its way, and whether the member has been heard all the time since.</summary>
    readonly Dictionary<NodeId, bool> takingSnapshots = [];

    /// <summary>What these stand for, once they are made.</summary>
    readonly Dictionary<NodeId, LogIndex> madeSnapshots = [];
    Replica? replica;
    int incarnation;
    bool paused;
    bool showsLife;
    bool installing;
    LogIndex checkedApplied;

    public NodeId Id => id;

    public SimDisk Disk { get; } = new(world);

    public WatchHub? Hub { get; private set; }

    /// <summary>The one snapshot that this member is receiving.</summary>
    public SimTransfer? Incoming { get; set; }

    public bool IsUp => replica is not null;

    public bool IsPaused => paused;

    /// <summary>Removed from the cluster: never starts again.</summary>
    public bool IsGone { get; private set; }

    public Replica Replica => replica ?? throw new InvalidOperationException($"{id} is down");

    public void Start()
    {
        if (IsUp || IsGone)
            return;
        incarnation++;
        var state = Disk.BitRot.Open(Disk.Engine, world.StateOptions);
        var start = Disk.Boot(state);
        foreach (var entry in start.Entries)
            issued[entry.Index] = entry;
        checkedApplied = start.Applied;
        Hub = new(state.View.Revision);
        replica = new(
            MemoryCheck.Limit(world.ReplicaOptions(id), world.Options),
            start,
            state,
            new Random(world.Random.Next())
        );
        Later(world.Random.Next(TickMicroseconds), Tick);
        Later(world.Random.Next(1_000_000), Flush);
        Pump();
    }

    public void Crash()
    {
        if (!IsUp)
            return;
        (replica, Hub, paused, installing) = (null, null, false, false);
        incarnation++;
        whilePaused.Clear();
        Incoming = null;
        received.Clear();
        takingSnapshots.Clear();
        madeSnapshots.Clear();
        issued.Clear();
        Disk.Crash(world.Random);
    }

    /// <param name="busy">With one long apply: it takes nothing in, but others are told that it is there.</param>
    public void Pause(bool busy) => (paused, showsLife) = (IsUp, busy);

    public void Resume()
    {
        if (!paused)
            return;
        paused = false;
        var waiting = whilePaused.ToArray();
        whilePaused.Clear();
        foreach (var action in waiting)
            Do(action);
    }

    public void Receive(Message message) =>
        Do(() =>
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
        Do(() =>
        {
            received[message.Snapshot.Index] = content;
            Replica.Receive(message);
        });

    public void ReportUnreachable(NodeId other) =>
        Do(() =>
        {
            if (takingSnapshots.ContainsKey(other))
                takingSnapshots[other] = false;
            Replica.ReportUnreachable(other);
        });

    /// <summary>Gives the replica an input, then carries out all that follows. A member that is paused does so when it
    /// goes on.</summary>
    public void Do(Action input)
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

    /// <summary>Runs later unless this life of the member has ended by then.</summary>
    public void Later(long microseconds, Action action)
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
        // A stopped process hears of the ticks it missed as one.
        if (!paused)
        {
            foreach (var other in world.Members.Where(other => other.IsUp && other.Id != id))
                Replica.ReportConnected(other.Id);
            for (var i = world.TicksAtOnce(); i > 0 && IsUp; i--)
                Do(() =>
                {
                    Replica.Clock = world.WallClocks.Read(id);
                    Replica.Tick();
                    foreach (var other in Replica.Status.Followers)
                        if (other.Away && takingSnapshots.ContainsKey(other.Id))
                            takingSnapshots[other.Id] = false;
                });
        }
        else if (showsLife)
        {
            foreach (var message in Replica.Status.KeepAlives())
                world.Network.Send(message);
        }
        if (IsUp)
            Later(world.TickDelay(id), Tick);
    }

    void Flush()
    {
        if (!paused)
        {
            if (world.Options.Bug != Bug.CutUnflushedLog)
                FlushEngine();
            Do(() => Replica.EngineFlushed(Replica.State.View.Applied));
            CompactSome(1 + world.Random.Next(20));
            if (flushes % 4 == 0 && world.Options.Bug != Bug.NeverScrub)
                Disk.BitRot.Verify();
        }
        Later(world.Random.Next(200_000, 3_000_000), Flush);
    }

    void FlushAsRequested()
    {
        MemoryCheck.CheckCount(Replica, issued.Values);
        FlushEngine();
        Replica.EngineFlushed(Replica.State.Applied);
    }

    void CompactSome(int rows)
    {
        if (installing)
            return;
        var before = Replica.State.CompactedRows;
        Replica.CompactSome(rows);
        if (world.Options.Bug == Bug.CompactTooFar && Replica.State.CompactedRows > before)
            Disk.DeleteRow(Replica.State.View.Compacted.Next);
    }

    /// <summary>The index is not saved each time: some starts then find one from before other flushes and
    /// compactions.</summary>
    void FlushEngine()
    {
        Disk.Engine.Flush();
        if (flushes++ % 3 == 0)
            Disk.SaveIndex(Replica.State.View);
    }

    void Pump()
    {
        for (var turns = 0; IsUp && Replica.HasEffects; turns++)
        {
            Invariant.Require(turns < 10_000, "a replica comes to rest without inputs");
            Carry(Replica.TakeEffects());
            if (IsUp)
                CheckProgress();
        }
    }

    void Carry(Effects effects)
    {
        if (effects.Restore is { } restore)
            Install(restore);
        if (effects.Persist is { } persist)
        {
            foreach (var entry in persist.Entries)
                issued[entry.Index] = entry;
            Disk.Write(persist, sequence => Do(() => Replica.Persisted(sequence)));
        }
        foreach (var message in effects.Send)
            world.Network.Send(message);
        foreach (var to in effects.SnapshotsNeeded)
            SendSnapshot(to);
        if (effects.CutLog is { } upTo)
            Disk.Cut(upTo);
        if (effects.FlushEngine)
            Later(world.DiskDelay(), () => Do(FlushAsRequested));
        if (effects.Published is { } view)
            Publish(view);
        foreach (var reply in effects.Replies)
            world.Answered(this, reply);
        foreach (var read in effects.Reads)
            world.ReadReady(this, read);
        if (!effects.Removed)
            return;
        IsGone = true;
        Crash();
    }

    void Publish(StateView view)
    {
        if (world.Options.Bug == Bug.WatchSkips && view.Revision > Hub!.Published.Next)
            Hub.Publish(view.Revision, new LastRevisionOnly(view));
        else
            Hub!.Publish(view.Revision, view.Events);
    }

    /// <summary>One at a time for each member, as the server does it.</summary>
    void SendSnapshot(NodeId to)
    {
        if (!takingSnapshots.TryAdd(to, true))
        {
            if (madeSnapshots.TryGetValue(to, out var made))
                Replica.ReportSnapshotMade(to, made);
            return;
        }
        new SimTransfer(world, this, world.Member(to)!).Start();
    }

    /// <summary>Begins a round of a snapshot. The log is kept from here on, and released up to here.</summary>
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
        madeSnapshots[to] = index;
        Do(() => Replica.ReportSnapshotMade(to, index));
        return message;
    }

    /// <param name="message">Of the latest round; null if none was begun.</param>
    public void EndSnapshot(NodeId to, Message.InstallSnapshot? message, bool delivered) =>
        Do(() =>
        {
            takingSnapshots.Remove(to, out var wasHeard);
            madeSnapshots.Remove(to);
            Replica.ReportSnapshot(to, message?.Snapshot.Index ?? LogIndex.Zero, delivered);
            if (delivered && wasHeard && Replica.Status.Term == message!.Term)
                CheckKept(to);
        });

    /// <summary>Requests a transfer to a random voter.</summary>
    public void TransferLeadership()
    {
        var (request, voters) = (world.History.NewRequestId(), Replica.Status.Config.Voters);
        world.Scenarios.TransferRequests.Add(request);
        if (!voters.IsEmpty && voters[world.Random.Next(voters.Count)] is var target)
            Do(() => Replica.TransferLeadership(request, target));
    }

    /// <summary>Whoever has taken a snapshot finds in the log what was written since; else he would need another, and
    /// under load again and again.</summary>
    void CheckKept(NodeId to)
    {
        var status = Replica.Status;
        if (status.Followers.FirstOrDefault(other => other.Id == to) is not { } follower)
            return;
        var bytes = issued.Values.Where(entry => entry.Index >= follower.Next).Sum(entry => (long)entry.SizeBytes);
        if (follower.Next < status.FirstIndex && bytes <= world.AwaitedLogBytes)
            throw new SimulationFailureException(
                $"{id} has cut its log up to {status.FirstIndex} while {to}, which needs {follower.Next}, took"
                    + " a snapshot"
            );
    }

    /// <summary>First the engine is replaced, then the log restarts after it; a crash between finds an engine ahead of
    /// its log. The replaced engine is closed a while after the replica has the new state.</summary>
    void Install(SnapshotMetadata snapshot)
    {
        (Disk.Held, installing) = (true, true);
        var replaced = Disk.Engine;
        world.SlowReaders.Begin(this);
        if (world.Options.Bug == Bug.CloseBeforeInstalled)
            replaced.Close();
        Later(world.Random.Next(1_000, 30_000), () =>
        {
            Disk.Engine = received[snapshot.Index].Fork();
            received.Clear();
            checkedApplied = snapshot.Index;
            Disk.BitRot = new();
            var state = Disk.BitRot.Open(Disk.Engine, world.StateOptions);
            Do(() =>
            {
                installing = false;
                Replica.Restored(state);
                Later(world.SlowReaders.GraceMicroseconds(), replaced.Close);
            });
            if (IsUp)
                Disk.Release(sequence => Do(() => Replica.Persisted(sequence)));
        });
    }

    void CheckProgress()
    {
        var status = Replica.Status;
        if (MemoryCheck.IsTight(world.Options))
            MemoryCheck.Check(Replica);
        if (world.Leaders.SawNew(status))
        {
            world.Nemesis.Elected(id);
            world.Scenarios.Elected();
        }
        while (checkedApplied < status.Applied)
        {
            checkedApplied = checkedApplied.Next;
            world.Committed.Applied(id, issued[checkedApplied]);
        }
    }

    public ClusterView Cluster => Replica.State.View.Cluster;

    public RangeResult Range(RangeRequest request) => Replica.State.View.Range(request);

    public void Propose(Command command) =>
        Do(() =>
        {
            Replica.State.Seal(command, LeaseId.None);
            Replica.Propose(command);
        });
}

/// <summary>The deliberate mistake of <see cref="Bug.WatchSkips"/>: of a batch of revisions only the last is shown to
/// the hub.</summary>
sealed class LastRevisionOnly(StateView view) : IEventHistory
{
    public Revision Compacted => view.Events.Compacted;

    public IEnumerable<RevisionEvents>? Read(Revision from, Revision to) => view.Events.Read(to, to);

    public bool InMemory(Revision from) => true;

    public ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent) => view.Events.Previous(storedEvent);
}
