using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.Raft.Tests;

/// <summary>
/// A simulated disk that queues writes and makes them durable in order. A crash loses the queued writes.
/// </summary>
sealed class TestDisk
{
    readonly Queue<PersistRequest> queue = new();
    readonly List<Entry> entries = [];

    public TestDisk(MembershipConfig config) => Snapshot = new(LogIndex.Zero, Term.Zero, config);

    public HardState HardState { get; private set; }

    /// <summary>The snapshot that precedes the first log entry.</summary>
    public SnapshotMetadata Snapshot { get; private set; }

    public IReadOnlyList<Entry> Entries => entries;

    public LogIndex LastIndex => Snapshot.Index + (ulong)entries.Count;

    public int Queued => queue.Count;

    public void Enqueue(PersistRequest request) => queue.Enqueue(request);

    /// <summary>
    /// Makes up to <paramref name="count"/> queued writes durable. Returns the sequence number of the last completed
    /// write, or zero if no write was completed.
    /// </summary>
    public ulong Sync(int count = int.MaxValue)
    {
        var last = 0UL;
        while (count-- > 0 && queue.TryDequeue(out var request))
        {
            Write(request);
            last = request.Sequence;
        }
        return last;
    }

    /// <summary>
    /// Simulates a power loss. The number of queued writes given by <paramref name="written"/> reach the disk, but
    /// their completion is never reported.
    /// </summary>
    public void Crash(int written)
    {
        while (written-- > 0 && queue.TryDequeue(out var request))
            Write(request);
        queue.Clear();
    }

    /// <summary>Discards the log and the vote, leaving an empty log that starts after the applied index.</summary>
    public void Lose(SnapshotMetadata applied, bool isDetected)
    {
        queue.Clear();
        entries.Clear();
        (Snapshot, HardState) = (applied, new(applied.Term, NodeId.None, applied.Index, isDetected));
    }

    /// <summary>
    /// Discards the entries up to the index. The state machine on the same disk already reflects them.
    /// </summary>
    public void Compact(LogIndex index, MembershipConfig config)
    {
        var at = entries.FindIndex(entry => entry.Index == index);
        if (at < 0)
            return;
        Snapshot = new(index, entries[at].Term, config);
        entries.RemoveRange(0, at + 1);
    }

    /// <summary>
    /// Resets the log so that it starts after the applied index. This is necessary if the member crashed after
    /// installing a snapshot in the state machine but before recording the snapshot in the log.
    /// </summary>
    public void AlignWithApplied(SnapshotMetadata applied)
    {
        var term =
            applied.Index == Snapshot.Index ? Snapshot.Term : entries.Find(entry => entry.Index == applied.Index)?.Term;
        if (term == applied.Term)
            return;
        Snapshot = applied;
        HardState = HardState with { Commit = applied.Index };
        entries.Clear();
    }

    void Write(PersistRequest request)
    {
        HardState = request.HardState ?? HardState;
        if (request.Snapshot is { } snapshot)
        {
            Snapshot = snapshot;
            entries.Clear();
        }
        if (request.Entries.Count == 0)
            return;
        var first = request.Entries[0].Index;
        entries.RemoveAll(entry => entry.Index >= first);
        Invariant.Require(first == LastIndex.Next, "the log on disk must have no gaps");
        entries.AddRange(request.Entries);
    }
}
