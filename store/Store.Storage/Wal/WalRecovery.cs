using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.Storage.Wal;

/// <summary>
/// Describes where the newest segment ends. Contains the end offset of the intact records and the end offset of any
/// torn record that follows them.
/// </summary>
readonly record struct WalTail(long Offset, long DirtyUntil);

/// <summary>
/// Reads and validates the WAL at startup. A record is written only after the previous record has been synced. A crash
/// can therefore leave only the very last record incomplete, although any of that record's sectors may be missing. The
/// WAL is rejected as corrupt if it has any other inconsistency:
/// <list type="bullet">
/// <item>A record has all of its sectors but fails the CRC check, which means that it changed after it was
/// written.</item>
/// <item>An invalid or missing record is followed by an intact record, which proves that the earlier record had been
/// synced.</item>
/// <item>A segment is missing, is truncated or belongs to another WAL.</item>
/// <item>A segment ends early although a later segment exists.</item>
/// </list>
/// If the disk loses the last synced records entirely, the WAL still appears valid. That case is detected by comparing
/// the log with the storage engine's applied index.
/// </summary>
sealed class WalRecovery
{
    readonly List<Entry> entries = [];
    readonly List<(LogIndex PreviousIndex, bool Valid)> openings = [];
    SnapshotMetadata start = new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);
    MembershipConfig lastConfig = MembershipConfig.Empty;
    HardState hardState;
    string? notice;

    /// <summary>The lowest index among the entries that the current record leaves in the log.</summary>
    LogIndex? firstAdded;

    /// <summary>
    /// Whether earlier segments have been deleted. If so, the log starts at the position in the opening record of the
    /// first remaining segment.
    /// </summary>
    bool isCompacted;

    /// <summary>
    /// The error to throw if no later segment provides a valid starting point for the log. While this field is set,
    /// records are skipped until the next segment begins. For example:
    /// <list type="number">
    /// <item>Segment 2 starts after entry 100, and a new leader then overwrites the log from entry 91.</item>
    /// <item><see cref="WriteAheadLog.Compact"/> deletes segment 1, but the process crashes before it deletes segment
    /// 2.</item>
    /// <item>The log cannot start in segment 2, because the entries before 91 are gone. The log therefore starts with
    /// segment 3.</item>
    /// </list>
    /// </summary>
    StorageException? discontinuity;

    internal IReadOnlyList<(ulong Number, string Path)> Files { get; private set; } = [];
    internal IReadOnlyList<SegmentHeader> Headers { get; private set; } = [];
    internal RecordRuns Runs { get; } = new();
    internal WalTail Tail { get; private set; }

    /// <summary>The bytes of the last intact record, which immediately precedes <see cref="Tail"/>.</summary>
    internal byte[] LastRecord { get; private set; } = [];

    internal ulong NextSequence { get; private set; }

    /// <summary>
    /// The last log index at the time each segment was created. An element is marked invalid if the entry at that index
    /// was later overwritten.
    /// </summary>
    internal IReadOnlyList<(LogIndex PreviousIndex, bool Valid)> Openings => openings;

    internal MembershipConfig LastConfig => lastConfig;

    LogIndex LastIndex => entries.Count > 0 ? entries[^1].Index : start.Index;

    Term LastTerm => entries.Count > 0 ? entries[^1].Term : start.Term;

    internal WalContent Content => new(hardState, start, entries, notice);

    /// <summary>Reads the WAL in the directory. Returns <c>null</c> if the directory contains no WAL.</summary>
    internal static WalRecovery? Read(string directory, WalIdentity identity)
    {
        var files = Segment.List(directory);
        if (files.Count == 0)
            return null;
        var recovery = new WalRecovery { Files = files };
        var headers = recovery.ReadHeaders(identity);
        for (var i = 0; i < files.Count; i++)
        {
            using var image = SegmentImage.Read(files[i].Path, headers[i]);
            recovery.ReadSegment(image, i + 1 < headers.Count ? headers[i + 1].FirstSequence : null);
        }
        if (recovery.discontinuity is { } damage)
            throw damage;
        recovery.Headers = headers;
        // A large write syncs its hard state before its last entries, so after a crash the commit index can be past the
        // end of the log. Lowering the commit index is safe, because the stored value is only a hint and advances again
        // later.
        recovery.hardState = recovery.hardState with
        {
            Commit = LogIndex.Min(recovery.hardState.Commit, recovery.LastIndex),
        };
        return recovery;
    }

    List<SegmentHeader> ReadHeaders(WalIdentity identity)
    {
        var headers = new List<SegmentHeader>();
        foreach (var (number, path) in Files)
        {
            var header = SegmentImage.ReadHeader(path);
            if (header.Number != number)
                throw WalCorruption.At(
                    path,
                    16,
                    $"the header identifies this file as segment {header.Number:x16}; the file has been renamed"
                );
            if (headers.Count > 0 && number != headers[^1].Number + 1)
            {
                throw WalCorruption.At(
                    Segment.PathOf(Path.GetDirectoryName(path)!, headers[^1].Number + 1),
                    0,
                    "this segment is missing, but later segments exist"
                );
            }
            if (identity != default && header.Identity != identity)
            {
                throw new StorageException(
                    ExitCode.DataIncompatible,
                    $"{path}: offset 48: the WAL belongs to member {header.Identity.MemberId:x} of cluster"
                        + $" {header.Identity.ClusterId:x}, but this is member {identity.MemberId:x} of cluster"
                        + $" {identity.ClusterId:x}; use this member's own data directory"
                );
            }
            headers.Add(header);
        }
        return headers;
    }

    /// <summary>Reads the records of one segment.</summary>
    /// <param name="nextFirst">
    /// The first sequence number of the next segment, or <c>null</c> for the newest segment.
    /// </param>
    void ReadSegment(SegmentImage image, ulong? nextFirst)
    {
        var records = image.Records;
        var offset = Frame.Sector;
        var last = offset;
        var sequence = image.Header.FirstSequence;
        if (openings.Count > 0 && sequence != NextSequence)
            throw WalCorruption.At(
                image.Path,
                40,
                $"the segment starts with record {sequence}, but the previous segment ends with record"
                    + $" {NextSequence - 1}"
            );

        while (sequence != nextFirst)
        {
            var reading = Frame.Read(records[offset..], sequence, image.Header.Salt);
            if (reading.State != FrameState.Intact)
            {
                ValidateEnd(image, offset, sequence, reading, isNewest: nextFirst is null);
                break;
            }
            ApplyItems(image, offset, reading.Payload, isFirst: offset == Frame.Sector);
            last = offset;
            offset = offset + reading.Size;
            if (firstAdded is { } first && discontinuity is null)
                Runs.Add(new(image.Header.Number, image.Header.Salt, last, offset, sequence, first, LastIndex));
            firstAdded = null;
            sequence++;
        }
        NextSequence = sequence;
        if (nextFirst is null)
            LastRecord = records[last..offset].ToArray();
    }

    /// <summary>
    /// Determines whether the records end cleanly or with a torn write. Throws an exception if they end because of
    /// corruption.
    /// </summary>
    void ValidateEnd(SegmentImage image, int offset, ulong sequence, FrameReadResult reading, bool isNewest)
    {
        StorageException Corrupt(string problem) => WalCorruption.At(image.Path, offset, problem);
        switch (reading.State)
        {
            case FrameState.HeaderCorrupt:
                throw Corrupt($"the header of record {sequence} is corrupt (CRC mismatch)");
            case FrameState.BodyCorrupt:
                throw Corrupt(
                    $"record {sequence} is corrupt (CRC mismatch): it was written completely but has changed since"
                );
            case FrameState.OutOfSequence:
                throw Corrupt($"expected record {sequence}, but found a record with a different sequence number");
        }
        if (!isNewest || offset == Frame.Sector)
            throw Corrupt($"record {sequence} is missing or incomplete, although it was synced");
        if (FindLater(image, offset + Frame.Sector, sequence) is { } later)
        {
            throw Corrupt(
                $"record {sequence} is missing or incomplete, but a later record ({later.Sequence}) exists at offset"
                    + $" {later.Offset}"
            );
        }
        if (image.IsSealed)
        {
            throw WalCorruption.At(
                Segment.PathOf(Path.GetDirectoryName(image.Path)!, image.Header.Number + 1),
                0,
                "this segment is missing, but the previous segment indicates that the WAL continues in it"
            );
        }

        Tail = new(offset, Math.Max(offset, image.UsedBytes));
        if (Tail.DirtyUntil > offset)
        {
            notice =
                $"{image.Path}: offset {offset}: the last record ({sequence}) was only partially written before the"
                + $" member stopped; it was never acknowledged and has been discarded ({Tail.DirtyUntil - offset}"
                + $" bytes)";
        }
    }

    static (ulong Sequence, int Offset)? FindLater(SegmentImage image, int from, ulong sequence)
    {
        var records = image.Records;
        for (var at = from; at < Math.Min(records.Length, image.UsedBytes); at += Frame.Sector)
        {
            if (Frame.TryReadHeader(records[at..], image.Header.Salt, out var found, out _) && found > sequence)
                return (found, at);
        }
        return null;
    }

    void ApplyItems(SegmentImage image, int offset, ReadOnlySpan<byte> payload, bool isFirst)
    {
        try
        {
            var reader = new FrameReader(payload.ToArray());
            while (!reader.AtEnd)
            {
                var kind = reader.Kind();
                if (isFirst != (kind == FrameItem.Opening))
                    throw WalCorruption.At(image.Path, offset, "the segment does not start with an opening record");
                ApplyItems(ref reader, kind, image, offset);
                isFirst = false;
            }
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            throw new StorageException(
                $"{image.Path}: offset {offset}: the record's contents do not match its length, which indicates a bug"
                    + $" in the program that wrote it",
                e
            );
        }
    }

    void ApplyItems(ref FrameReader reader, FrameItem kind, SegmentImage image, int offset)
    {
        switch (kind)
        {
            case FrameItem.HardState:
                hardState = reader.HardState();
                break;
            case FrameItem.Recovering:
                hardState = hardState with { Recovering = true };
                break;
            case FrameItem.Entries:
                ApplyEntries(ref reader, image, offset);
                break;
            case FrameItem.Start:
                start = reader.Point();
                isCompacted = false;
                discontinuity = null;
                lastConfig = start.Config;
                ClearEntries();
                InvalidateOpeningsAfter(start.Index);
                break;
            case FrameItem.Opening:
                Open(reader.Point(), image, offset);
                break;
            default:
                throw new StorageException(
                    ExitCode.DataIncompatible,
                    $"{image.Path}: offset {offset}: unknown item type {(int)kind}; run the release that wrote this WAL"
                );
        }
    }

    void Open(SnapshotMetadata point, SegmentImage image, int offset)
    {
        if (openings.Count == 0 || discontinuity is not null)
        {
            start = point;
            isCompacted = point.Index > LogIndex.Zero;
            discontinuity = null;
            ClearEntries();
        }
        else if (point.Index != LastIndex || point.Term != LastTerm)
            throw WalCorruption.At(
                image.Path,
                offset,
                $"the segment continues after entry {point.Index}, but the previous segment ends with entry {LastIndex}"
            );
        lastConfig = point.Config;
        openings.Add((point.Index, true));
    }

    void ClearEntries()
    {
        entries.Clear();
        Runs.Clear();
        firstAdded = null;
    }

    void ApplyEntries(ref FrameReader reader, SegmentImage image, int offset)
    {
        var (first, count) = reader.EntriesHeader();
        firstAdded = LogIndex.Min(first, firstAdded ?? first);
        if (discontinuity is null)
            TruncateAt(first, image, offset);
        for (var i = 0; i < count; i++)
        {
            var entry = reader.Entry(first + (ulong)i);
            if (discontinuity is null)
                entries.Add(entry);
        }
    }

    /// <summary>
    /// Truncates the log at <paramref name="first"/>, because a record's entries replace any existing entries from that
    /// index onward.
    /// </summary>
    void TruncateAt(LogIndex first, SegmentImage image, int offset)
    {
        if (first == LastIndex.Next)
            return;
        if (first <= start.Index || first > LastIndex)
        {
            var damage = WalCorruption.At(
                image.Path,
                offset,
                $"the record starts with entry {first}, but the log contains entries {start.Index.Next} to {LastIndex}"
            );
            discontinuity = isCompacted && first <= start.Index ? damage : throw damage;
        }
        else
        {
            var keep = (int)(first.Value - start.Index.Value - 1);
            entries.RemoveRange(keep, entries.Count - keep);
        }
        InvalidateOpeningsAfter(first - 1);
    }

    /// <summary>
    /// Invalidates the opening records that refer to truncated entries, because the terms in those records are no
    /// longer correct.
    /// </summary>
    void InvalidateOpeningsAfter(LogIndex keptUpTo)
    {
        for (var i = 0; i < openings.Count; i++)
        {
            if (openings[i].PreviousIndex > keptUpTo)
                openings[i] = openings[i] with { Valid = false };
        }
    }
}
