using System.Buffers.Binary;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Engine;
using Store.State.Salvage;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Salvage;

/// <summary>
/// Reads every intact record of a damaged WAL. Unlike <see cref="WalRecovery"/>, which stops at the first damaged
/// record, it resumes at the next sector that has a valid record header.
/// </summary>
sealed class WalSalvage(List<FileDamage> damage)
{
    const int MaxStrayBytes = 64;

    readonly List<Entry> entries = [];
    readonly List<Entry> unverified = [];
    readonly HashSet<LogIndex> possiblyOverwritten = [];
    LogIndex last;
    LogIndex commit;
    ulong? nextSequence;
    bool isAfterLostRecord;
    bool isEndKnown;
    bool isRecovering;

    /// <summary>The identity from the first intact segment header, or <c>null</c> if no header is intact.</summary>
    internal WalIdentity? Identity { get; private set; }

    /// <summary>Reads all segments in a WAL directory.</summary>
    /// <exception cref="StorageException">A file cannot be opened or was written by a newer version.</exception>
    internal SalvagedLog Read(string directory)
    {
        var files = Disk.Exists(directory) ? Disk.Try(directory, "cannot be read", () => Segment.List(directory)) : [];
        if (files.Count == 0)
            damage.Add(
                new(directory, "the WAL is missing; if the member was started with --wal-dir, specify the same flag")
            );
        foreach (var (_, path) in files)
            ReadSegment(path, isNewest: path == files[^1].Path);
        // If the member was still recovering from the loss of an earlier log, the true end of the log is unknown,
        // because the earlier log may have been longer.
        return new(entries, last, isEndKnown && !isRecovering)
        {
            Unverified = unverified,
            PossiblyOverwritten = possiblyOverwritten,
        };
    }

    void ReadSegment(string path, bool isNewest)
    {
        var (bytes, hasReadErrors) = DamagedFile.Read(path);
        var length = bytes.Length;
        var header = ReadHeader(path, bytes);
        // Examine only whole sectors, and ignore any bytes that were appended beyond the segment size.
        Array.Resize(ref bytes, Frame.RoundUp((int)Math.Min(length, header?.SegmentBytes ?? length)));
        var salt = header?.Salt ?? FindSalt(bytes);
        var end = 0;
        isEndKnown = false;
        for (var at = Frame.Sector; at < bytes.Length; at = Math.Max(at + Frame.Sector, end))
        {
            if (Frame.TryReadHeader(bytes.AsSpan(at), salt, out var sequence, out var payloadBytes))
                end = at + ReadRecord(path, at, WithRestoredPadding(bytes.AsSpan(at), payloadBytes), sequence, salt);
        }
        var isFollowedByBlank = end + Frame.Sector <= length && IsUnused(bytes.AsSpan(end));
        // A sealed segment does not count as blank, because the seal means that the WAL continues in the next segment.
        isEndKnown &= isFollowedByBlank && !hasReadErrors;
        if (isNewest && !isEndKnown)
            damage.Add(new(path, $"offset {Math.Min(end, length)}: the end of the WAL is corrupt or missing"));
    }

    /// <summary>
    /// Returns whether the rest of a segment is unused. A few stray nonzero bytes are not treated as the remains of a
    /// record.
    /// </summary>
    static bool IsUnused(ReadOnlySpan<byte> rest) =>
        Frame.IsBlank(rest[..Frame.Sector]) && rest.Length - rest.Count((byte)0) <= MaxStrayBytes;

    SegmentHeader? ReadHeader(string path, byte[] bytes)
    {
        try
        {
            var header = SegmentHeader.Read(bytes.AsSpan(0, Math.Min(bytes.Length, Frame.Sector)), path);
            Identity ??= header.Identity;
            if (bytes.Length != header.SegmentBytes)
                damage.Add(new(path, $"the file size is {bytes.Length} bytes, expected {header.SegmentBytes}"));
            return header;
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            damage.Add(new(path, "the segment header is corrupt"));
            return null;
        }
    }

    /// <summary>
    /// Returns a copy of a record with its padding restored, so that damage to the padding alone does not invalidate
    /// the record.
    /// </summary>
    static byte[] WithRestoredPadding(ReadOnlySpan<byte> rest, int payloadBytes)
    {
        var record = new byte[Frame.RoundUp(Frame.HeaderBytes + payloadBytes)];
        rest[..Math.Min(rest.Length, record.Length)].CopyTo(record);
        record.AsSpan(Frame.HeaderBytes + payloadBytes).Fill(Frame.Padding);
        return record;
    }

    /// <summary>Processes one record and returns its size in bytes.</summary>
    int ReadRecord(string path, int offset, byte[] record, ulong sequence, ulong salt)
    {
        if (sequence > nextSequence)
        {
            damage.Add(
                new(path, $"offset {offset}: the preceding records {nextSequence} to {sequence - 1} are missing")
            );
            isAfterLostRecord = true;
        }
        nextSequence = sequence + 1;
        _ = Frame.TryReadHeader(record, salt, out _, out var payloadBytes);
        var payload = record.AsMemory(Frame.HeaderBytes, payloadBytes);
        if (Frame.Read(record, sequence, salt).State == FrameState.Intact)
        {
            ApplyRecord(payload);
            isEndKnown = true;
            return record.Length;
        }
        damage.Add(new(path, $"offset {offset}: checksum mismatch in record {sequence}"));
        isAfterLostRecord = true;
        isEndKnown = CollectUnverified(payload);
        return record.Length;
    }

    void ApplyRecord(ReadOnlyMemory<byte> payload)
    {
        List<object> items = [];
        Parse(payload, items);
        foreach (var item in items)
        {
            switch (item)
            {
                case HardState state:
                    commit = state.Commit;
                    isRecovering = false;
                    break;
                case FrameItem.Recovering:
                    isRecovering = true;
                    break;
                case Entry entry:
                    Append(entry);
                    break;
                case (FrameItem kind, LogIndex point):
                    if (kind == FrameItem.Start)
                        entries.Clear();
                    last = point;
                    break;
            }
        }
    }

    void Append(Entry entry)
    {
        while (entries is [.., var overwritten] && overwritten.Index >= entry.Index)
            entries.RemoveAt(entries.Count - 1);
        if (isAfterLostRecord && entries is [.., var previous] && previous.Term < entry.Term)
            possiblyOverwritten.UnionWith(entries.Select(each => each.Index).Where(index => index > commit));
        possiblyOverwritten.Remove(entry.Index);
        entries.Add(entry);
        last = entry.Index;
        isAfterLostRecord = false;
    }

    /// <summary>
    /// Collects the entries of a record that failed its checksum. Returns <c>true</c> if the record can still be parsed
    /// and its entries directly follow the previous entry. In that case, the record's last index is accepted as the end
    /// of the log.
    /// </summary>
    bool CollectUnverified(ReadOnlyMemory<byte> payload)
    {
        List<object> items = [];
        var isPlausible = true;
        try
        {
            Parse(payload, items);
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException or StorageException)
        {
            isPlausible = false;
        }
        var found = items.OfType<Entry>().ToList();
        unverified.AddRange(found);
        isPlausible &= found.Count == 0 || found[0].Index == last.Next;
        if (isPlausible && found.Count > 0)
            last = found[^1].Index;
        return isPlausible;
    }

    /// <summary>Parses the items in a record's payload.</summary>
    /// <param name="items">
    /// The list that receives the parsed hard states, entries, recovery markers and log positions. A log position is
    /// added as a tuple of its item kind and index.
    /// </param>
    static void Parse(ReadOnlyMemory<byte> payload, List<object> items)
    {
        for (var reader = new FrameReader(payload); !reader.AtEnd; )
        {
            switch (reader.Kind())
            {
                case FrameItem.HardState:
                    items.Add(reader.HardState());
                    break;
                case FrameItem.Entries:
                    var (first, count) = reader.EntriesHeader();
                    for (var i = 0; i < count; i++)
                        items.Add(reader.Entry(first + (ulong)i));
                    break;
                case (FrameItem.Start or FrameItem.Opening) and var kind:
                    items.Add((kind, reader.Point().Index));
                    break;
                case FrameItem.Recovering:
                    items.Add(FrameItem.Recovering);
                    break;
                case var kind:
                    throw new StorageException(
                        ExitCode.DataIncompatible,
                        $"the WAL contains unknown item type {(int)kind}; use the version that wrote this WAL"
                    );
            }
        }
    }

    /// <summary>
    /// Recovers the salt of a segment whose header is lost. Running the CRC of a record header in reverse yields a
    /// value that is equivalent to the salt. That value is then verified against the checksum of the record's body.
    /// </summary>
    static ulong FindSalt(byte[] segment)
    {
        const uint polynomial = 0x82F63B78;
        for (var at = Frame.Sector; at < segment.Length; at += Frame.Sector)
        {
            var rest = segment.AsSpan(at);
            if (BinaryPrimitives.ReadUInt32LittleEndian(rest) != Frame.Magic)
                continue;
            var crc = ~BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]);
            for (var i = Frame.HeaderBytes - 1; i >= 0; i--)
            {
                for (var bit = 0; bit < 8; bit++)
                    crc = crc >> 31 == 1 ? ((crc ^ polynomial) << 1) | 1 : crc << 1;
                crc ^= i >= sizeof(ulong) ? rest[i] : 0u;
            }
            ulong salt = crc ^ Crc32C.Start;
            if (Frame.Read(rest, BinaryPrimitives.ReadUInt64LittleEndian(rest[8..]), salt).State == FrameState.Intact)
                return salt;
        }
        return 0;
    }
}
