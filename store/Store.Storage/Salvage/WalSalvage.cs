using System.Buffers.Binary;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>
/// Reads every intact record of a damaged log. Where <see cref="WalRecovery"/> stops, this resumes at the next sector
/// that has a valid record header.
/// </summary>
sealed class WalSalvage(List<FileDamage> damage)
{
    const int StrayBytesMax = 64;

    readonly List<Entry> entries = [];
    readonly List<Entry> unverified = [];
    readonly HashSet<LogIndex> possiblyOverwritten = [];
    LogIndex last;
    LogIndex commit;
    ulong? nextSequence;
    bool isAfterLostRecord;
    bool isEndKnown;
    bool isRecovering;

    /// <summary>From the first intact segment header; null if there is none.</summary>
    internal WalIdentity? Identity { get; private set; }

    /// <exception cref="StorageException">A file cannot be opened, or a newer version wrote it.</exception>
    internal SalvagedLog Read(string directory)
    {
        var files = Disk.Exists(directory) ? Disk.Try(directory, "cannot be read", () => Segment.List(directory)) : [];
        if (files.Count == 0)
            damage.Add(new(directory, "the log is missing; if the member used --wal-dir, pass that flag"));
        foreach (var (_, path) in files)
            ReadSegment(path, isNewest: path == files[^1].Path);
        // A member that was still recovering has lost an earlier log, which may have been longer.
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
        // Only whole sectors are examined, and nothing that was appended to the file.
        Array.Resize(ref bytes, Frame.RoundUp((int)Math.Min(length, header?.SegmentBytes ?? length)));
        var salt = header?.Salt ?? FindSalt(bytes);
        var end = 0;
        isEndKnown = false;
        for (var at = Frame.Sector; at < bytes.Length; at = Math.Max(at + Frame.Sector, end))
        {
            if (Frame.TryReadHeader(bytes.AsSpan(at), salt, out var sequence, out var payloadBytes))
                end = at + ReadRecord(path, at, Refilled(bytes.AsSpan(at), payloadBytes), sequence, salt);
        }
        var isFollowedByBlank = end + Frame.Sector <= length && IsUnused(bytes.AsSpan(end));
        // A seal, which says that the log continues in the next segment, also counts as use.
        isEndKnown &= isFollowedByBlank && !hasReadErrors;
        if (isNewest && !isEndKnown)
            damage.Add(new(path, $"offset {Math.Min(end, length)}: the end of the log is corrupt or missing"));
    }

    /// <summary>A few changed bytes in the unused part of a segment are not the remains of a record.</summary>
    static bool IsUnused(ReadOnlySpan<byte> rest) =>
        Frame.IsBlank(rest[..Frame.Sector]) && rest.Length - rest.Count((byte)0) <= StrayBytesMax;

    SegmentHeader? ReadHeader(string path, byte[] bytes)
    {
        try
        {
            var header = SegmentHeader.Read(bytes.AsSpan(0, Math.Min(bytes.Length, Frame.Sector)), path);
            Identity ??= header.Identity;
            if (bytes.Length != header.SegmentBytes)
                damage.Add(new(path, $"the file has {bytes.Length} bytes instead of {header.SegmentBytes}"));
            return header;
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            damage.Add(new(path, "the segment header is corrupt"));
            return null;
        }
    }

    /// <summary>A copy of a record with its filler restored: damage to the filler loses nothing.</summary>
    static byte[] Refilled(ReadOnlySpan<byte> rest, int payloadBytes)
    {
        var record = new byte[Frame.RoundUp(Frame.HeaderBytes + payloadBytes)];
        rest[..Math.Min(rest.Length, record.Length)].CopyTo(record);
        record.AsSpan(Frame.HeaderBytes + payloadBytes).Fill(Frame.Filler);
        return record;
    }

    /// <returns>The size of the record.</returns>
    int ReadRecord(string path, int offset, byte[] record, ulong sequence, ulong salt)
    {
        if (sequence > nextSequence)
        {
            damage.Add(new(path, $"offset {offset}: records {nextSequence} to {sequence - 1} before it are lost"));
            isAfterLostRecord = true;
        }
        nextSequence = sequence + 1;
        _ = Frame.TryReadHeader(record, salt, out _, out var payloadBytes);
        var payload = record.AsMemory(Frame.HeaderBytes, payloadBytes);
        if (Frame.Read(record, sequence, salt).State == FrameState.Whole)
        {
            Take(payload);
            isEndKnown = true;
            return record.Length;
        }
        damage.Add(new(path, $"offset {offset}: record {sequence} fails its checksum"));
        isAfterLostRecord = true;
        isEndKnown = TakeUnverified(payload);
        return record.Length;
    }

    void Take(ReadOnlyMemory<byte> payload)
    {
        List<object> items = [];
        Parse(payload, items);
        foreach (var item in items)
        {
            switch (item)
            {
                case HardState state:
                    (commit, isRecovering) = (state.Commit, false);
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
        (last, isAfterLostRecord) = (entry.Index, false);
    }

    /// <returns>Whether the record still parses and continues the log, so that its last index is credible.</returns>
    bool TakeUnverified(ReadOnlyMemory<byte> payload)
    {
        List<object> items = [];
        var isCredible = true;
        try
        {
            Parse(payload, items);
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException or StorageException)
        {
            isCredible = false;
        }
        var found = items.OfType<Entry>().ToList();
        unverified.AddRange(found);
        isCredible &= found.Count == 0 || found[0].Index == last.Next;
        if (isCredible && found.Count > 0)
            last = found[^1].Index;
        return isCredible;
    }

    /// <param name="items">Receives hard states, entries, marks, and the kind and index of each log position.</param>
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
                        $"the log contains the unknown item {(int)kind}; use the version of the program that wrote it"
                    );
            }
        }
    }

    /// <summary>
    /// Replaces the salt of a lost segment header. A CRC can be run backwards, so each record header yields an
    /// equivalent salt. The checksum of the record's body confirms it.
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
            if (Frame.Read(rest, BinaryPrimitives.ReadUInt64LittleEndian(rest[8..]), salt).State == FrameState.Whole)
                return salt;
        }
        return 0;
    }
}
