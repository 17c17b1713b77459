using System.Text;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.Raft.Tests;

/// <summary>
/// A minimal host for a <see cref="RaftNode"/>, with a disk and a state machine that records the applied entries.
/// </summary>
sealed class TestMember
{
    readonly RaftOptions options;
    readonly Func<LogIndex, IReadOnlyList<Entry>> snapshotState;
    List<Entry> applied = [];
    SnapshotMetadata appliedPoint;

    public TestMember(
        RaftOptions options,
        MembershipConfig config,
        Random random,
        Func<LogIndex, IReadOnlyList<Entry>> snapshotState
    )
    {
        (this.options, this.snapshotState) = (options, snapshotState);
        Disk = new(config);
        appliedPoint = Disk.Snapshot;
        Node = Start(random);
    }

    public NodeId Id => options.Id;

    public RaftNode Node { get; private set; }

    public TestDisk Disk { get; }

    /// <summary>All entries applied since the beginning of the log, including those restored from snapshots.</summary>
    public IReadOnlyList<Entry> Applied => applied;

    public LogIndex AppliedIndex => appliedPoint.Index;

    public SnapshotMetadata AppliedPoint => appliedPoint;

    public IReadOnlyList<string> AppliedCommands =>
        [
            .. applied
                .Where(e => e.Kind == EntryKind.Normal && e.Data.Length > 0)
                .Select(e => Encoding.UTF8.GetString(e.Data.Span)),
        ];

    public List<ReadState> Reads { get; } = [];

    public List<NodeId> SnapshotsNeeded { get; } = [];

    public List<LogRead> LogReads { get; } = [];

    /// <summary>The index after which compacted entries can be read.</summary>
    public LogIndex RetainedAfter { get; set; }

    public void ServeLogReads(int maxEntries)
    {
        foreach (var read in LogReads)
        {
            var entries = applied.Where(entry => entry.Index >= read.First && read.First > RetainedAfter);
            Node.ReportLogRead(read, [.. entries.Take(maxEntries)]);
        }
        LogReads.Clear();
    }

    /// <summary>
    /// Processes one Ready batch by queuing its disk write and applying its committed entries. The caller must send the
    /// messages in the returned batch.
    /// </summary>
    public Ready ProcessReady()
    {
        var ready = Node.TakeReady();
        if (ready.Persist is { } persist)
            Disk.Enqueue(persist);
        if (ready.Restore is { } snapshot)
            Restore(snapshot);
        foreach (var entry in ready.Committed)
            Apply(entry);
        Reads.AddRange(ready.Reads);
        SnapshotsNeeded.AddRange(ready.SnapshotsNeeded);
        LogReads.AddRange(ready.LogReads);
        return ready;
    }

    public void Sync(int count = int.MaxValue)
    {
        var sequence = Disk.Sync(count);
        if (sequence > 0)
            Node.Persisted(sequence);
    }

    /// <summary>
    /// Crashes the member and restarts it from disk. The state machine keeps the applied entries, because its engine
    /// persists them independently of the log.
    /// </summary>
    public void Restart(Random random, int written = 0)
    {
        Disk.Crash(written);
        Reads.Clear();
        SnapshotsNeeded.Clear();
        LogReads.Clear();
        Node = Start(random);
    }

    public void Compact(LogIndex index)
    {
        Node.CompactLog(index);
        var config = ConfigAt(index);
        Disk.Compact(index, config);
    }

    RaftNode Start(Random random)
    {
        Disk.AlignWithApplied(appliedPoint);
        return new(options, new(Disk.HardState, Disk.Snapshot, [.. Disk.Entries], appliedPoint.Index), random);
    }

    void Apply(Entry entry)
    {
        Invariant.Require(entry.Index == appliedPoint.Index.Next);
        applied.Add(entry);
        var config = appliedPoint.Config;
        if (entry.Kind == EntryKind.ConfigChange)
            config = Node.ApplyConfigChange(ConfigChange.Decode(entry.Data));
        appliedPoint = new(entry.Index, entry.Term, config);
        Node.Applied(entry.Index);
    }

    void Restore(SnapshotMetadata snapshot)
    {
        LoadSnapshot(snapshot);
        Node.Applied(snapshot.Index);
    }

    void LoadSnapshot(SnapshotMetadata snapshot)
    {
        applied = [.. snapshotState(snapshot.Index)];
        appliedPoint = snapshot;
    }

    MembershipConfig ConfigAt(LogIndex index)
    {
        var config = Disk.Snapshot.Config;
        foreach (
            var entry in applied.Where(e =>
                e.Index > Disk.Snapshot.Index && e.Index <= index && e.Kind == EntryKind.ConfigChange
            )
        )
        {
            config = config.With(ConfigChange.Decode(entry.Data));
        }
        return config;
    }
}
