using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Reads entries back from the WAL for followers that are behind the in-memory log, and retains the compacted segments
/// that they still need. While all members keep up, a segment is retained only until a heartbeat confirms that they
/// have it. This class is thread-safe.
/// </summary>
/// <remarks>
/// A retained segment is renamed, so it is no longer part of the WAL: startup and scrubs take no longer, and losing it
/// costs only a snapshot. For the same reason, startup deletes such segments instead of reading them.
/// </remarks>
public sealed class CatchUpLog
{
    const string Extension = ".retained";

    readonly Lock gate = new();
    readonly string directory;
    readonly SegmentRemover remover;
    readonly RecordRuns runs;
    readonly Queue<(ulong Number, long Bytes)> retained = new();
    long retainedBytes;
    Func<LogIndex> replicated = () => LogIndex.Zero;
    long maxBytes;

    internal CatchUpLog(string directory, SegmentRemover remover, RecordRuns runs)
    {
        (this.directory, this.remover, this.runs) = (directory, remover, runs);
        foreach (var path in RetainedIn(directory))
            remover.Remove(path);
    }

    /// <summary>The size of the retained segments in bytes.</summary>
    public long RetainedBytes => Volatile.Read(ref retainedBytes);

    /// <summary>Sets the limits, and deletes the oldest segments that exceed them.</summary>
    /// <param name="replicated">Returns the index up to which all members currently have the log.</param>
    /// <param name="maxBytes">The maximum size of the retained segments. It is zero until the first call.</param>
    /// <exception cref="StorageException">An earlier deletion has failed.</exception>
    public void Limit(Func<LogIndex> replicated, long maxBytes)
    {
        lock (gate)
        {
            (this.replicated, this.maxBytes) = (replicated, maxBytes);
            Trim();
        }
    }

    /// <summary>
    /// Returns about 1 MiB of entries from the index onward, or none if that entry is not on disk. Blocks on disk I/O.
    /// The entries must be committed and durable, so that no later write can replace them.
    /// </summary>
    /// <exception cref="StorageException">The segment is corrupt or cannot be read.</exception>
    public IReadOnlyList<Entry> Read(LogIndex first)
    {
        if (Find(first) is not { } run)
            return [];
        try
        {
            var path = Segment.PathOf(directory, run.Segment);
            // The order of the attempts follows that of a concurrent rename.
            var records = TryRead(path, run)
                ?? TryRead(RetainedPathOf(run.Segment), run)
                ?? throw new StorageException(ExitCode.DataCorrupt, $"{path}: the segment is missing");
            return Decode(records, run, path).FindAll(entry => entry.Index >= first && entry.Index <= run.Last);
        }
        catch (StorageException) when (Find(first) is null)
        {
            // The segment was deleted during the read.
            return [];
        }
    }

    internal static string[] RetainedIn(string directory) => Directory.GetFiles(directory, "*" + Extension);

    /// <summary>Notes a record that has been synced.</summary>
    /// <param name="isRestart">Whether the record resets the log to a snapshot.</param>
    /// <param name="record">The record, or <c>null</c> if it leaves no new entries in the log.</param>
    internal void OnWritten(bool isRestart, RecordRun? record)
    {
        lock (gate)
        {
            if (isRestart)
                runs.Clear();
            if (record is { } added)
                runs.Add(added);
        }
    }

    /// <summary>Removes the oldest segment from the WAL, and retains it if a member needs it.</summary>
    internal void Retire(ulong number, long bytes)
    {
        var path = Segment.PathOf(directory, number);
        lock (gate)
        {
            if (retained.Count == 0 && !IsRetained(number, bytes))
            {
                runs.RemoveThrough(number);
                remover.Remove(path);
                return;
            }
            remover.Rename(path, RetainedPathOf(number));
            retained.Enqueue((number, bytes));
            retainedBytes += bytes;
            Trim();
        }
    }

    void Trim()
    {
        while (retained.TryPeek(out var oldest) && !IsRetained(oldest.Number, retainedBytes))
        {
            retainedBytes -= retained.Dequeue().Bytes;
            runs.RemoveThrough(oldest.Number);
            remover.Remove(RetainedPathOf(oldest.Number));
        }
    }

    bool IsRetained(ulong oldest, long totalBytes) =>
        totalBytes <= maxBytes && runs.HasEntriesAfter(replicated(), oldest);

    RecordRun? Find(LogIndex index)
    {
        lock (gate)
            return runs.Find(index);
    }

    string RetainedPathOf(ulong number) => Path.ChangeExtension(Segment.PathOf(directory, number), Extension);

    /// <summary>Bypasses the page cache, where pages of a directly written segment could become stale.</summary>
    static byte[]? TryRead(string path, RecordRun run) => Disk.TryRead(path, () =>
        {
            try
            {
                using var file = new UncachedFileStream(path, new ScrubReader(_ => { })) { Position = run.Offset };
                var records = GC.AllocateUninitializedArray<byte>((int)(run.End - run.Offset));
                file.ReadExactly(records);
                return records;
            }
            catch (IOException e) when (e.HResult == LibC.NoSuchFile)
            {
                return null;
            }
        });

    static List<Entry> Decode(byte[] records, RecordRun run, string path)
    {
        List<Entry> entries = [];
        for (var (offset, sequence) = (0, run.Sequence); offset < records.Length; sequence++)
        {
            var record = Frame.Read(records.AsSpan(offset), sequence, run.Salt);
            if (record.State != FrameState.Intact)
                throw WalCorruption.At(path, run.Offset + offset, $"record {sequence} is corrupt");
            var reader = new FrameReader(records.AsMemory(offset + Frame.HeaderBytes, record.Payload.Length));
            while (!reader.AtEnd)
                ReadItem(ref reader, entries);
            offset += record.Size;
        }
        return entries;
    }

    static void ReadItem(ref FrameReader reader, List<Entry> entries)
    {
        switch (reader.Kind())
        {
            case FrameItem.Entries:
                var (first, count) = reader.EntriesHeader();
                while (entries.Count > 0 && entries[^1].Index >= first)
                    entries.RemoveAt(entries.Count - 1);
                for (var i = 0; i < count; i++)
                    entries.Add(reader.Entry(first + (ulong)i));
                break;
            case FrameItem.HardState:
                reader.HardState();
                break;
            case FrameItem.Start or FrameItem.Opening:
                reader.Point();
                entries.Clear();
                break;
        }
    }
}
