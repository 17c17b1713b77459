using System.Buffers.Binary;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Simulates one member's disk, which contains the Raft log, the pending log writes and the storage engine. Writes
/// become durable in order after a delay. After a crash, only the oldest pending writes survive. The first incomplete
/// write may keep some of its records, which are written in order: the hard state first, and then each entry.
/// </summary>
sealed class SimDisk(World world)
{
    readonly Queue<PersistRequest> pendingWrites = new();
    List<Entry> entries = [];
    HardState hardState;
    SnapshotMetadata start = new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);
    bool writing;
    int incarnation;

    public MemoryEngine Engine { get; set; } = new();

    public BitRot BitRot { get; set; } = new();

    /// <summary>
    /// Whether log writes are suspended for a snapshot installation. The log must not be reset to the snapshot index
    /// until the snapshot is installed.
    /// </summary>
    public bool IsSuspended { get; set; }

    public LogIndex LastIndex => entries.Count > 0 ? entries[^1].Index : start.Index;

    public HardState HardState => hardState;

    /// <summary>
    /// Bootstraps the log of an initial member. As in etcd, the initial members are recorded as entries of term 1.
    /// </summary>
    public void Bootstrap(IReadOnlyList<Entry> bootstrap)
    {
        entries = [.. bootstrap];
        hardState = new(new(1), NodeId.None, bootstrap[^1].Index);
    }

    public void Write(PersistRequest request, Action<ulong> persisted)
    {
        pendingWrites.Enqueue(request);
        if (world.Options.Bug == Bug.ResponseBeforePersist)
            world.Schedule.After(1, UnlessCrashed(() => persisted(request.Sequence)));
        WriteNext(persisted);
    }

    public void Release(Action<ulong> persisted)
    {
        IsSuspended = false;
        WriteNext(persisted);
    }

    void WriteNext(Action<ulong> persisted)
    {
        if (writing || IsSuspended || pendingWrites.Count == 0)
            return;
        writing = true;
        world.Schedule.After(
            world.DiskDelay(),
            UnlessCrashed(() =>
            {
                writing = false;
                var done = pendingWrites.Dequeue();
                Put(done, int.MaxValue);
                if (world.Options.Bug != Bug.ResponseBeforePersist)
                    persisted(done.Sequence);
                WriteNext(persisted);
            })
        );
    }

    Action UnlessCrashed(Action action)
    {
        var current = incarnation;
        return () =>
        {
            if (incarnation == current)
                action();
        };
    }

    /// <summary>Simulates a crash, which persists only part of the pending writes.</summary>
    public void Crash(Random random)
    {
        incarnation++;
        writing = false;
        while (!IsSuspended && pendingWrites.TryDequeue(out var request))
        {
            if (random.Next(2) == 0)
            {
                Put(request, int.MaxValue);
                continue;
            }
            if (request.Snapshot is null)
                Put(request, random.Next(request.Entries.Count + 2));
            break;
        }
        pendingWrites.Clear();
        IsSuspended = false;
        CrashEngine(random);
        if (BitRot.IsDetected && random.Next(4) == 0)
            BitRot.LoseMarker();
    }

    void CrashEngine(Random random)
    {
        var before = Engine.Fork();
        Engine.Crash(random.Next(Engine.UnflushedBatches + 1));
        if (world.Options.Bug == Bug.ApplyTwice)
            ForgetApplied(before);
        if (world.Options.Bug == Bug.TornBatch)
            CombineTables(meta: before, revisions: Engine);
        if (world.Options.Bug == Bug.ForgetTrimmedSpans)
            ForgetTrimmedSpans();
        if (world.Options.Bug == Bug.ForgetSlicedCommand)
            ForgetSlicedCommand();
    }

    void ForgetSlicedCommand()
    {
        var edited = new EngineBatch();
        edited.Delete(Table.Meta, MetaKeys.SlicedCommand);
        Engine.Write(edited);
    }

    /// <summary>Clears the last field of the compaction progress, which is the highest trimmed floor.</summary>
    void ForgetTrimmedSpans()
    {
        if (Engine.Get(Table.Meta, MetaKeys.CompactionProgress) is not { } progress)
            return;
        var edited = new EngineBatch();
        edited.Put(Table.Meta, MetaKeys.CompactionProgress, (byte[])[.. progress[..^8], .. new byte[8]]);
        Engine.Write(edited);
    }

    /// <summary>
    /// Makes the state diverge silently by adding a lease that was never granted and changing the state hash. Clients
    /// cannot see the lease, so their responses remain correct until the divergence is detected.
    /// </summary>
    public void Diverge()
    {
        if (Engine.Get(Table.Meta, MetaKeys.Applied) is not { } applied)
            return;
        var edited = new EngineBatch();
        byte[] lease = [1, .. Enumerable.Repeat((byte)0, 4), 0x7f, 0, 0, 0, .. Enumerable.Repeat((byte)0, 12)];
        edited.Put(Table.Meta, MetaKeys.Lease(long.MaxValue), lease);
        // The last field of the row is the state hash.
        applied = [.. applied[..^1], (byte)(applied[^1] ^ 1)];
        edited.Put(Table.Meta, MetaKeys.Applied, applied);
        Engine.Write(edited);
        Engine.Flush();
    }

    /// <summary>
    /// Replaces the log with an empty one that starts after the applied index, as the server does with a corrupt log.
    /// </summary>
    public void LoseLog(bool withState)
    {
        if (withState)
            Engine = new();
        var state = StateMachine.Open(Engine, world.StateOptions);
        entries = [];
        start = new(state.Applied, state.AppliedTerm, state.Config);
        hardState = new(state.AppliedTerm, NodeId.None, state.Applied, world.Options.Bug != Bug.VoteAfterLogLoss);
    }

    public void SaveIndex(StateView view)
    {
        var before = Engine.ReadSaved().ToList();
        Engine.Save(view.SerializeIndex());
        if (world.Options.Bug != Bug.SavedIndexAhead || before.Count == 0)
            return;
        // The first chunk stores the revision after the format number.
        Engine.ReadSaved().First().AsSpan(8, 8).CopyTo(before[0].AsSpan(8));
        Engine.Save(before.Select(chunk => new ReadOnlyMemory<byte>(chunk)));
    }

    /// <summary>
    /// Deletes the first row of the given revision. If that revision has no rows, the first row of a later revision is
    /// deleted instead.
    /// </summary>
    public void DeleteRow(Revision revision)
    {
        var from = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(from, revision.Value);
        var edited = new EngineBatch();
        foreach (var row in Engine.Scan(Table.Revisions, from, null).Take(1).ToList())
            edited.Delete(Table.Revisions, row.Key);
        if (edited.Operations.Count > 0)
            Engine.Write(edited);
    }

    /// <summary>
    /// Keeps all applied changes but rolls the applied index back to the value that survived the crash.
    /// </summary>
    void ForgetApplied(MemoryEngine before)
    {
        var applied = Engine.Get(Table.Meta, MetaKeys.Applied);
        CombineTables(meta: before, revisions: before);
        var edited = new EngineBatch();
        if (applied is null)
            edited.Delete(Table.Meta, MetaKeys.Applied);
        else
            edited.Put(Table.Meta, MetaKeys.Applied, applied);
        Engine.Write(edited);
        Engine.Flush();
    }

    /// <summary>
    /// Simulates an engine without atomic flushes, in which one table can be older than the other after a crash.
    /// </summary>
    void CombineTables(MemoryEngine meta, MemoryEngine revisions)
    {
        var mixed = new EngineBatch();
        foreach (var row in meta.Scan(Table.Meta, ReadOnlyMemory<byte>.Empty, null))
            mixed.Put(Table.Meta, row.Key, row.Value);
        foreach (var row in revisions.Scan(Table.Revisions, ReadOnlyMemory<byte>.Empty, null))
            mixed.Put(Table.Revisions, row.Key, row.Value);
        Engine = new();
        if (mixed.Operations.Count > 0)
            Engine.Write(mixed);
        Engine.Flush();
    }

    void Put(PersistRequest request, int records)
    {
        if (request.Snapshot is { } snapshot)
        {
            entries = [];
            start = snapshot;
        }
        if (request.HardState is { } changed && records-- > 0)
        {
            hardState = world.Options.Bug == Bug.ForgetVote ? changed with { VotedFor = NodeId.None } : changed;
        }
        foreach (var entry in request.Entries)
        {
            if (records-- <= 0)
                return;
            Append(entry);
        }
    }

    void Append(Entry entry)
    {
        var position = (int)(entry.Index.Value - start.Index.Value) - 1;
        Invariant.Require(position >= 0 && position <= entries.Count, "the log on disk must have no gaps");
        if (world.Options.Bug == Bug.KeepOverwritten && position < entries.Count)
            return;
        entries.RemoveRange(position, entries.Count - position);
        entries.Add(entry);
    }

    public void CompactLog(LogIndex upTo)
    {
        var count = (int)(upTo.Value - start.Index.Value);
        if (upTo <= start.Index)
            return;
        Invariant.Require(count <= entries.Count);
        start = new(upTo, entries[count - 1].Term, MembershipConfig.Empty);
        entries.RemoveRange(0, count);
    }

    /// <summary>
    /// Returns the member's initial Raft state. If the engine is ahead of the log, the member crashed just after
    /// installing a snapshot, and the log is reset to start after that snapshot.
    /// </summary>
    public RaftStart Boot(StateMachine state)
    {
        Invariant.Require(
            state.Applied >= start.Index,
            "the engine must contain every entry that was compacted from the log"
        );
        if (state.Applied > LastIndex || TermAt(state.Applied) != state.AppliedTerm)
        {
            entries = [];
            start = new(state.Applied, state.AppliedTerm, state.Config);
            var known = hardState.Term >= state.AppliedTerm;
            hardState = new(
                known ? hardState.Term : state.AppliedTerm,
                known ? hardState.VotedFor : NodeId.None,
                state.Applied,
                hardState.Recovering
            );
        }
        var commit = LogIndex.Min(LogIndex.Max(hardState.Commit, state.Applied), LastIndex);
        return new(
            hardState with
            {
                Commit = commit,
            },
            start,
            [.. entries],
            state.Applied,
            state.Applied == LogIndex.Zero ? null : state.Config
        );
    }

    Term TermAt(LogIndex index) =>
        index == start.Index ? start.Term : entries[(int)(index.Value - start.Index.Value) - 1].Term;
}
