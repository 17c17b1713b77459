using System.Buffers.Binary;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>Describes one segment of an open WAL.</summary>
/// <param name="WrittenBytes">
/// The end offset of the records in the active segment, or <c>null</c> for older segments.
/// </param>
public readonly record struct SegmentExtent(string Path, long? WrittenBytes);

/// <summary>Verifies the segments of an open WAL sector by sector, concurrently with the WAL writer.</summary>
/// <param name="segments">Returns the current segments, oldest first.</param>
public sealed class SegmentScrub(ScrubReader reader, Func<IReadOnlyList<SegmentExtent>> segments)
{
    readonly byte[] sector = new byte[Frame.Sector];

    /// <summary>The expected sequence number of the next record, or <c>null</c> before the first segment.</summary>
    ulong? sequence;

    /// <summary>
    /// Returns a description of the first corrupt segment, or <c>null</c> if all segments are intact. Blocks on disk
    /// I/O.
    /// </summary>
    /// <exception cref="StorageException">A segment could not be checked.</exception>
    public string? FindCorruption()
    {
        sequence = null;
        foreach (var segment in segments())
        {
            if (reader.FindCorruption(segment.Path, content => Verify(content, segment)) is not { } problem)
                continue;
            if (segments().Any(current => current.Path == segment.Path))
                return problem;
            // The segment was removed by a concurrent WAL truncation.
            sequence = null;
        }
        return null;
    }

    void Verify(Stream content, SegmentExtent segment)
    {
        var header = ReadHeader(content, segment.Path);
        if (content.Length != header.SegmentBytes)
            throw Corrupt(content, $"the file has {content.Length} bytes instead of {header.SegmentBytes}");
        if ((sequence ??= header.FirstSequence) != header.FirstSequence)
            throw Corrupt(content, "records are missing at the end of the previous segment");
        var sealOffset = Segment.SealOffset(header.SegmentBytes);
        while (content.Position < (segment.WrittenBytes ?? sealOffset))
        {
            content.ReadExactly(sector);
            if (segment.WrittenBytes is null && Frame.IsBlank(sector))
                break;
            VerifyRecord(content, header.Salt);
        }
        if (!VerifyBlank(content, sealOffset, segment))
            return;
        content.ReadExactly(sector);
        if (!Frame.IsBlank(sector) && !Segment.IsSealed(sector, header) && !HasGrown(segment, sealOffset))
            throw Corrupt(content, "the end-of-segment marker is corrupt");
    }

    SegmentHeader ReadHeader(Stream content, string path)
    {
        content.ReadExactly(sector);
        try
        {
            return SegmentHeader.Read(sector, path);
        }
        catch (StorageException)
        {
            throw Corrupt(content, "the segment header is corrupt");
        }
    }

    /// <summary>Verifies the record whose first sector was just read.</summary>
    void VerifyRecord(Stream content, ulong salt)
    {
        if (!Frame.TryReadHeader(sector, salt, out var found, out var payloadBytes) || found != sequence)
            throw Corrupt(content, "a record header is corrupt");
        var crc = Crc32C.Add(Crc32C.Add(Crc32C.Start, BitConverter.GetBytes(salt)), sector.AsSpan(Frame.HeaderBytes));
        crc = StreamChecks.AddCrc(crc, content, Frame.RoundUp(Frame.HeaderBytes + payloadBytes) - Frame.Sector);
        if (Crc32C.Finish(crc) != BinaryPrimitives.ReadUInt32LittleEndian(sector.AsSpan(24)))
            throw Corrupt(content, "checksum mismatch in a record");
        sequence++;
    }

    /// <summary>
    /// Verifies that the unused part of a segment contains only zeros. WAL recovery would treat any other bytes as a
    /// corrupt record.
    /// </summary>
    /// <returns>
    /// <c>false</c> if the WAL writer has appended records to this part in the meantime. The next scrub verifies those
    /// records.
    /// </returns>
    bool VerifyBlank(Stream content, long end, SegmentExtent segment)
    {
        while (content.Position < end)
        {
            content.ReadExactly(sector);
            if (Frame.IsBlank(sector))
                continue;
            if (HasGrown(segment, content.Position - Frame.Sector))
                return false;
            throw Corrupt(content, "the unused part of the segment is not blank");
        }
        return true;
    }

    bool HasGrown(SegmentExtent segment, long offset) =>
        segment.WrittenBytes is not null
        && segments()[^1] is var active
        && (active.Path != segment.Path || active.WrittenBytes > offset);

    static InvalidDataException Corrupt(Stream content, string problem) =>
        new($"offset {content.Position - Frame.Sector}: {problem}");
}
