using Store.Raft;

namespace Store.Storage.Wal;

/// <summary>Consecutive records of one segment, and the entries whose latest version they contain.</summary>
/// <param name="Offset">The offset of the first record in bytes.</param>
/// <param name="End">The offset after the last record in bytes.</param>
/// <param name="Sequence">The sequence number of the first record.</param>
readonly record struct RecordRun(
    ulong Segment,
    ulong Salt,
    long Offset,
    long End,
    ulong Sequence,
    LogIndex First,
    LogIndex Last
);

/// <summary>Maps log indexes to the WAL records that contain them. This class is not thread-safe.</summary>
sealed class RecordRuns
{
    /// <summary>The size at which a run ends. A run is read as a whole, and fills about one append message.</summary>
    const int RunBytes = 1 << 20;

    readonly List<RecordRun> runs = [];

    /// <summary>Adds one record, whose entries replace all existing ones from its first index onward.</summary>
    public void Add(RecordRun record)
    {
        if (
            runs is [.., var last]
            && last.Segment == record.Segment
            && last.Last.Next == record.First
            && record.End - last.Offset <= RunBytes
        )
        {
            runs[^1] = last with { End = record.End, Last = record.Last };
            return;
        }
        while (runs.Count > 0 && runs[^1].First >= record.First)
            runs.RemoveAt(runs.Count - 1);
        if (runs is [.., var overwritten] && overwritten.Last >= record.First)
            runs[^1] = overwritten with { Last = record.First - 1 };
        runs.Add(record);
    }

    /// <summary>Forgets all entries, because a snapshot has replaced the log.</summary>
    public void Clear() => runs.Clear();

    public void RemoveThrough(ulong segment) => runs.RemoveAll(run => run.Segment <= segment);

    public RecordRun? Find(LogIndex index) =>
        runs.FindLastIndex(run => run.First <= index) is var at and >= 0 && index <= runs[at].Last ? runs[at] : null;

    /// <summary>Returns whether a segment or an older one contains an entry after the index.</summary>
    public bool HasEntriesAfter(LogIndex index, ulong segment) =>
        runs.FindLastIndex(run => run.Segment <= segment) is var at and >= 0 && runs[at].Last > index;
}
