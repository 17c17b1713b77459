using System.Diagnostics;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Files;

namespace Store.Storage.Wal;

public sealed record WalOptions
{
    /// <summary>
    /// The size of a segment in bytes. A smaller size is used on small file systems; see <see cref="DiskLayout"/>.
    /// </summary>
    public int SegmentBytes { get; init; } = 64 << 20;

    /// <summary>The disk reserve from which space is released, if necessary, before a segment is created.</summary>
    public DiskReserve? Reserve { get; init; }

    /// <summary>The hold that delays the removal of segments. It must be released before the WAL is closed.</summary>
    public DeletionHold? Hold { get; init; }

    /// <summary>
    /// The number of segments that a hold can keep. After a crash they are loaded into memory with the rest of the log.
    /// </summary>
    public int MaxHeldSegments { get; init; } = 4;

    /// <summary>Whether writes are synced. Disabled only by <c>--unsafe-no-fsync</c>.</summary>
    public bool Sync { get; init; } = true;

    /// <summary>
    /// The expected owner of the WAL. A WAL that belongs to another member is rejected. If both IDs are zero, ownership
    /// is not checked.
    /// </summary>
    public WalIdentity Identity { get; init; }

    /// <summary>A callback that receives the duration of each sync. It runs on the caller's thread.</summary>
    public Action<TimeSpan>? Synced { get; init; }

    /// <summary>
    /// A callback that receives the size in bytes and the duration of each write, excluding the sync. It runs on the
    /// caller's thread.
    /// </summary>
    public Action<long, TimeSpan>? Written { get; init; }
}

/// <summary>The content of the WAL at the time it was opened.</summary>
/// <param name="Start">
/// The position after which the log starts. Its membership configuration comes from the last installed snapshot and is
/// empty if no snapshot was installed. Once segments have been deleted, this configuration may be older than the state
/// machine's.
/// </param>
/// <param name="Notice">
/// A message that identifies the file and offset of a discarded torn record, or <c>null</c> if the WAL ended cleanly.
/// </param>
public sealed record WalContent(
    HardState HardState,
    SnapshotMetadata Start,
    IReadOnlyList<Entry> Entries,
    string? Notice
);

/// <summary>
/// The write-ahead log (WAL), which stores the Raft log on disk. This class is not thread-safe, and all methods block.
/// Each call to <see cref="Persist"/> writes one record and syncs once. A large write is split into several records,
/// each of which is synced before the next is written. See <see cref="WalRecovery"/> for how records are read back.
/// </summary>
/// <remarks>
/// The WAL makes only the following assumptions about the disk:
/// <list type="number">
/// <item>When fdatasync succeeds, all earlier writes to the file are durable. Until then, any subset of the written
/// sectors may be durable.</item>
/// <item>A 512-byte sector is written atomically. Each record starts at a sector boundary, so synced bytes are never
/// modified.</item>
/// <item>Renaming a file within a directory is atomic, and is durable after the directory is synced. The same applies
/// to each individual file creation and deletion.</item>
/// <item>Data can be corrupted at rest, so no data is used before its CRC has been verified.</item>
/// <item>After a failed write or sync, the state of the file is unknown. The WAL rejects all further writes, and the
/// process must exit.</item>
/// </list>
/// </remarks>
public sealed class WriteAheadLog : IDisposable
{
    /// <summary>
    /// The maximum size of a record in bytes. Larger writes are split to limit memory use, and each part is synced
    /// separately.
    /// </summary>
    const int MaxFrameBytes = 8 << 20;

    static readonly LogPosition Empty = new(default, LogIndex.Zero, Term.Zero, MembershipConfig.Empty);

    readonly string directory;
    readonly WalOptions options;
    readonly SegmentPreparer preparer;
    readonly SegmentRemover remover;
    readonly FrameWriter frame = new();
    readonly FrameWriter opening = new();
    readonly List<SegmentOpening> segments = [];
    Segment active;
    ulong nextSequence;
    LogPosition durable;
    LogPosition written;
    LogIndex? truncatedAfter;

    /// <summary>Whether the current record resets the log to a snapshot.</summary>
    bool isRestart;

    /// <summary>The lowest index among the entries that the current record leaves in the log.</summary>
    LogIndex? firstAdded;
    StorageException? failure;

    WriteAheadLog(
        string directory,
        WalOptions options,
        SegmentPreparer preparer,
        WalRecovery? recovery,
        LogPosition start
    )
    {
        this.directory = directory;
        this.options = options;
        this.preparer = preparer;
        remover = new(options.Hold, options.MaxHeldSegments);
        CatchUp = new(directory, remover, recovery?.Runs ?? new());
        nextSequence = recovery?.NextSequence ?? 1;
        if (recovery is null)
        {
            durable = written = start;
            active = StartSegment(1, 0);
            return;
        }
        var content = recovery.Content;
        durable = written = content.Entries is [.., var last]
            ? new(content.HardState, last.Index, last.Term, recovery.LastConfig)
            : new(content.HardState, content.Start.Index, content.Start.Term, recovery.LastConfig);
        for (var i = 0; i < recovery.Files.Count; i++)
        {
            var (previous, isValid) = recovery.Openings[i];
            segments.Add(new(recovery.Files[i].Path, recovery.Headers[i], previous, isValid));
        }
        active = Segment.Open(recovery.Files[^1].Path, recovery.Headers[^1], recovery.Tail.Offset);
        if (options.Sync)
        {
            // Sync the recovered content, because it is treated as durable from now on. If the previous process was
            // killed, the newest segment's directory entry and its last record may exist only in the page cache. All
            // earlier data was already synced.
            Disk.SyncDirectory(directory);
            active.RewriteLastRecord(recovery.LastRecord);
        }
        if (recovery.Tail.DirtyUntil > recovery.Tail.Offset)
            active.ZeroRange(recovery.Tail.Offset, recovery.Tail.DirtyUntil);
        if (options.Sync)
            active.StartDirectAppends();
    }

    /// <summary>The reader of old entries, which can be used from any thread.</summary>
    public CatchUpLog CatchUp { get; }

    /// <summary>The size of the segments that are waiting to be removed. It can be read from any thread.</summary>
    public long ObsoleteBytes => (long)remover.QueuedSegments * options.SegmentBytes;

    /// <summary>Opens or creates the WAL in the directory.</summary>
    /// <exception cref="StorageException">
    /// The WAL failed validation. The message identifies the file and offset.
    /// </exception>
    public static (WriteAheadLog Log, WalContent Content) Open(string directory, WalOptions options) =>
        Open(directory, options, Empty);

    static (WriteAheadLog Log, WalContent Content) Open(string directory, WalOptions options, LogPosition initial)
    {
        Disk.CreateDirectory(directory);
        var recovery = WalRecovery.Read(directory, options.Identity);
        options = options with
        {
            SegmentBytes = Math.Min(options.SegmentBytes, DiskLayout.ForPath(directory).SegmentBytes),
        };
        var preparer = new SegmentPreparer(directory, options.Reserve);
        try
        {
            Disk.Try(preparer.TemporaryPath, "cannot be removed", () => File.Delete(preparer.TemporaryPath));
            var log = new WriteAheadLog(directory, options, preparer, recovery, initial);
            var start = new SnapshotMetadata(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);
            return (log, recovery?.Content ?? new(default, start, [], null));
        }
        catch
        {
            preparer.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Creates an empty WAL that starts after the given position, in a directory without segments. A crash leaves
    /// either no WAL or the complete new WAL, including its hard state.
    /// </summary>
    internal static void Create(string directory, WalOptions options, SnapshotMetadata start, HardState hardState) =>
        Open(directory, options, new(hardState, start.Index, start.Term, start.Config)).Log.Dispose();

    /// <summary>
    /// Returns the UTC time of the last write to the WAL in the directory, or <c>null</c> if there is no WAL. The value
    /// is the file's modification time, so a copy that does not preserve timestamps reports the time of the copy.
    /// </summary>
    public static DateTime? LastWriteIn(string directory) =>
        Directory.Exists(directory) && Segment.List(directory) is [.., var (_, newest)]
            ? File.GetLastWriteTimeUtc(newest)
            : null;

    /// <inheritdoc cref="LastWriteIn"/>
    public DateTime LastWrite => LastWriteIn(directory)!.Value;

    /// <summary>
    /// Writes the requests in order and syncs them together. All of them are durable when this method returns.
    /// </summary>
    public void Persist(IReadOnlyList<PersistRequest> requests)
    {
        if (failure is not null)
            throw new StorageException(
                $"the WAL rejects further writes after a write failure; restart the member ({failure.Message})",
                failure
            );
        try
        {
            foreach (var request in requests)
                Add(request);
            if (frame.PayloadBytes > 0)
                WriteFrame();
        }
        catch (StorageException e)
        {
            failure = e;
            throw;
        }
    }

    /// <summary>
    /// Removes the segments that contain no entries after the given index, and passes them to <see cref="CatchUp"/>.
    /// The storage engine must already be durable up to that index.
    /// </summary>
    public void Compact(LogIndex upTo)
    {
        // A segment can be deleted only if the opening record of the next segment is still valid. Otherwise, the two
        // segments are deleted or kept together. If a crash occurs between the two deletions, WalRecovery skips the
        // second segment.
        var keepFrom = segments.FindLastIndex(segment => segment.Valid && segment.PreviousIndex <= upTo);
        if (keepFrom <= 0)
            return;
        foreach (var segment in segments.Take(keepFrom))
            CatchUp.Retire(segment.Header.Number, segment.Header.SegmentBytes);
        segments.RemoveRange(0, keepFrom);
    }

    /// <summary>Returns the segments in use, oldest first.</summary>
    public IReadOnlyList<SegmentExtent> Extents() =>
        [
            .. segments.Select(segment => new SegmentExtent(
                segment.Path,
                segment.Path == active.Path ? active.UsedBytes : null
            )),
        ];

    /// <summary>
    /// Switches to a new segment, which starts with the in-memory hard state. Passing the returned index to
    /// <see cref="Compact"/> deletes all older segments, unless the entry at that index has been overwritten in the
    /// meantime.
    /// </summary>
    public LogIndex StartNewSegment()
    {
        try
        {
            Rotate();
            return durable.LastIndex;
        }
        // A full disk is not fatal here, because the error occurs while the temporary file is created, before the WAL
        // is modified.
        catch (StorageException e) when (e.ExitCode != Protocol.ExitCode.DiskFull)
        {
            failure = e;
            throw;
        }
    }

    void Add(PersistRequest request)
    {
        if (request.Snapshot is { } snapshot)
        {
            frame.Add(FrameItem.Start, snapshot);
            RecordTruncation(snapshot.Index);
            (isRestart, firstAdded) = (true, null);
            written = written with { LastIndex = snapshot.Index, LastTerm = snapshot.Term, Config = snapshot.Config };
        }
        if (request.HardState is { } hardState)
        {
            frame.Add(hardState);
            written = written with { HardState = hardState };
        }
        for (var from = 0; from < request.Entries.Count; )
        {
            var to = EndOfFittingEntries(request.Entries, from);
            AddEntries(request.Entries, from, to);
            from = to;
            if (from < request.Entries.Count)
                WriteFrame();
        }
    }

    void AddEntries(IReadOnlyList<Entry> entries, int from, int to)
    {
        Invariant.Require(entries[from].Index <= written.LastIndex.Next);
        if (entries[from].Index <= written.LastIndex)
            RecordTruncation(entries[from].Index - 1);
        frame.Add(entries, from, to);
        firstAdded = LogIndex.Min(entries[from].Index, firstAdded ?? entries[from].Index);
        written = written with { LastIndex = entries[to - 1].Index, LastTerm = entries[to - 1].Term };
    }

    /// <summary>
    /// Returns the exclusive end index of the entries that fit in the current record. At least one entry is always
    /// included.
    /// </summary>
    int EndOfFittingEntries(IReadOnlyList<Entry> entries, int from)
    {
        var bytes = frame.PayloadBytes + FrameWriter.SizeOf(entries[from]);
        var to = from + 1;
        while (to < entries.Count && (bytes += FrameWriter.SizeOf(entries[to])) <= MaxFrameBytes)
            to++;
        return to;
    }

    /// <summary>Notes that the current WAL record truncates the log after the given index.</summary>
    void RecordTruncation(LogIndex kept) => truncatedAfter = LogIndex.Min(kept, truncatedAfter ?? kept);

    /// <summary>
    /// Invalidates the opening records that refer to entries overwritten by the last WAL record. This method must run
    /// after that record is written, because the write may start a new segment whose opening record is also affected.
    /// </summary>
    void InvalidateOpenings()
    {
        if (truncatedAfter is not { } kept)
            return;
        truncatedAfter = null;
        for (var i = 0; i < segments.Count; i++)
        {
            if (segments[i].PreviousIndex > kept)
                segments[i] = segments[i] with { Valid = false };
        }
    }

    void WriteFrame()
    {
        if (!active.HasSpaceFor(frame.SizeBytes))
            Rotate();
        var bytes = frame.Finish(nextSequence, active.Header.Salt);
        var started = Stopwatch.GetTimestamp();
        active.Append(bytes);
        options.Written?.Invoke(bytes.Length, Stopwatch.GetElapsedTime(started));
        Sync(active);
        ReportRecord(bytes.Length);
        nextSequence++;
        durable = written;
        InvalidateOpenings();
        frame.Clear();
        if (active.UsedBytes > active.Header.SegmentBytes / 2 && preparer.IsIdle)
            preparer.Begin(options.SegmentBytes);
    }

    void ReportRecord(int bytes)
    {
        var (header, end) = (active.Header, active.UsedBytes);
        CatchUp.OnWritten(
            isRestart,
            firstAdded is { } first
                ? new(header.Number, header.Salt, end - bytes, end, nextSequence, first, written.LastIndex)
                : null
        );
        (isRestart, firstAdded) = (false, null);
    }

    void Sync(Segment segment)
    {
        if (!options.Sync)
            return;
        var started = Stopwatch.GetTimestamp();
        segment.Sync();
        options.Synced?.Invoke(Stopwatch.GetElapsedTime(started));
    }

    /// <summary>
    /// Switches to the next segment. A crash is safe after each step:
    /// <list type="number">
    /// <item>The header and opening record are written and synced under a temporary name. The temporary file is
    /// discarded at startup.</item>
    /// <item>The file is renamed and the directory is synced. The newest segment now has no entries and records the
    /// current log position.</item>
    /// <item>The old segment is sealed. From then on, a missing newest segment is detected.</item>
    /// </list>
    /// </summary>
    void Rotate()
    {
        var old = active;
        active = StartSegment(old.Header.Number + 1, frame.SizeBytes);
        old.WriteSeal(options.Sync);
        old.Dispose();
    }

    Segment StartSegment(ulong number, int frameBytes)
    {
        opening.Clear();
        opening.Add(FrameItem.Opening, new(durable.LastIndex, durable.LastTerm, durable.Config));
        opening.Add(durable.HardState);
        var bytes = Math.Max(options.SegmentBytes, Segment.BytesFor(frameBytes, opening.SizeBytes));
        var file = preparer.Take(bytes, out bytes);

        var path = Segment.PathOf(directory, number);
        var segment = new Segment(
            path,
            file,
            SegmentHeader.New(number, bytes, nextSequence, options.Identity),
            Frame.Sector
        );
        try
        {
            segment.WriteHeader();
            segment.Append(opening.Finish(nextSequence, segment.Header.Salt));
            Sync(segment);
            Disk.Rename(preparer.TemporaryPath, path, options.Hold);
            if (options.Sync)
                segment.StartDirectAppends();
        }
        catch
        {
            segment.Dispose();
            throw;
        }
        nextSequence++;
        segments.Add(new(path, segment.Header, durable.LastIndex, Valid: true));
        return segment;
    }

    public void Dispose()
    {
        active.Dispose();
        preparer.Dispose();
        remover.Dispose();
    }

    /// <summary>The state of the log that is recorded at the start of each segment.</summary>
    /// <param name="Config">The configuration of the last snapshot.</param>
    readonly record struct LogPosition(HardState HardState, LogIndex LastIndex, Term LastTerm, MembershipConfig Config);

    /// <summary>The log position at which a segment starts.</summary>
    /// <param name="PreviousIndex">The index of the last entry before the segment.</param>
    /// <param name="Valid">
    /// <c>false</c> if the entry at that index has been overwritten. The log can then no longer start with this
    /// segment, because its initial term would be wrong.
    /// </param>
    readonly record struct SegmentOpening(string Path, SegmentHeader Header, LogIndex PreviousIndex, bool Valid);
}
