using System.Buffers.Binary;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Engine;

namespace Store.Storage.Wal;

/// <summary>
/// Defines the format of a WAL record, the atomic unit that one sync makes durable. Each record starts at a sector
/// boundary, so writing it never modifies previously synced bytes. All integers are little-endian.
/// <code>
///    0 magic       u32
///    4 header CRC  u32   CRC-32C of the segment's salt and bytes 8..32
///    8 sequence    u64   increases by one per record, across segments
///   16 length      u32   payload length in bytes
///   20 blank       u32   number of all-zero sectors in the record
///   24 body CRC    u32   CRC-32C of the segment's salt, the payload and the padding
///   28 reserved    u32   zero
///   32 payload: items (see <see cref="FrameWriter"/>), padded to the end of the sector
/// </code>
/// Each segment has a random salt, so bytes that merely resemble a record, such as a client's value or stale file
/// content, fail the checksum. The blank count distinguishes a torn write (more zero sectors than were written) from
/// corruption (all sectors are present but the CRC does not match).
/// </summary>
static class Frame
{
    internal const uint Magic = 0x31_46_57_53; // "SWF1"
    internal const int Sector = 512;
    internal const int HeaderBytes = 32;

    /// <summary>The padding byte. It is nonzero so that the last sector of a record is never all zeros.</summary>
    internal const byte Padding = 0xA5;

    internal static int RoundUp(int bytes) => (bytes + Sector - 1) & ~(Sector - 1);

    internal static bool IsBlank(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);

    internal static int CountBlankSectors(ReadOnlySpan<byte> sectors)
    {
        var blank = 0;
        for (var at = 0; at < sectors.Length; at += Sector)
        {
            if (IsBlank(sectors.Slice(at, Sector)))
                blank++;
        }
        return blank;
    }

    /// <summary>
    /// Writes the header and padding. <paramref name="frame"/> must consist of whole sectors and already contain the
    /// payload.
    /// </summary>
    internal static void Seal(Span<byte> frame, int payloadBytes, ulong sequence, ulong salt)
    {
        frame[(HeaderBytes + payloadBytes)..].Fill(Padding);
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[8..], sequence);
        BinaryPrimitives.WriteInt32LittleEndian(frame[16..], payloadBytes);
        BinaryPrimitives.WriteInt32LittleEndian(frame[20..], CountBlankSectors(frame));
        BinaryPrimitives.WriteUInt32LittleEndian(frame[24..], Crc32C.Compute(salt, frame[HeaderBytes..]));
        BinaryPrimitives.WriteUInt32LittleEndian(frame[28..], 0);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], Crc32C.Compute(salt, frame[8..HeaderBytes]));
    }

    /// <summary>Reads and validates the record that is expected at a position.</summary>
    /// <param name="rest">The segment's bytes from that position up to the seal.</param>
    internal static FrameReadResult Read(ReadOnlySpan<byte> rest, ulong sequence, ulong salt)
    {
        if (rest.IsEmpty || IsBlank(rest[..Sector]))
            return new(FrameState.Absent, default, 0);
        if (!TryReadHeader(rest, salt, out var found, out var payloadBytes))
            return new(FrameState.HeaderCorrupt, default, 0);
        if (found != sequence)
            return new(FrameState.OutOfSequence, default, 0);

        var size = RoundUp(HeaderBytes + payloadBytes);
        if (size > rest.Length)
            return new(FrameState.BodyCorrupt, default, 0);
        var body = rest[HeaderBytes..size];
        if (Crc32C.Compute(salt, body) == BinaryPrimitives.ReadUInt32LittleEndian(rest[24..]))
            return new(FrameState.Intact, body[..payloadBytes], size);

        var blankWhenWritten = BinaryPrimitives.ReadInt32LittleEndian(rest[20..]);
        return new(
            CountBlankSectors(rest[..size]) > blankWhenWritten ? FrameState.Torn : FrameState.BodyCorrupt,
            default,
            size
        );
    }

    internal static bool TryReadHeader(ReadOnlySpan<byte> sector, ulong salt, out ulong sequence, out int payloadBytes)
    {
        sequence = BinaryPrimitives.ReadUInt64LittleEndian(sector[8..]);
        payloadBytes = BinaryPrimitives.ReadInt32LittleEndian(sector[16..]);
        return BinaryPrimitives.ReadUInt32LittleEndian(sector) == Magic
            && BinaryPrimitives.ReadUInt32LittleEndian(sector[4..]) == Crc32C.Compute(salt, sector[8..HeaderBytes])
            && payloadBytes >= 0;
    }
}

enum FrameState
{
    Intact,

    /// <summary>
    /// The first sector is still zeroed. Either the WAL ends here, or the record's first sector was never written.
    /// </summary>
    Absent,

    /// <summary>Some sectors of the record were not written, because a crash occurred before the sync.</summary>
    Torn,
    HeaderCorrupt,
    BodyCorrupt,
    OutOfSequence,
}

readonly ref struct FrameReadResult(FrameState state, ReadOnlySpan<byte> payload, int size)
{
    internal readonly FrameState State = state;
    internal readonly ReadOnlySpan<byte> Payload = payload;

    /// <summary>The size of the record in bytes, which is a multiple of the sector size.</summary>
    internal readonly int Size = size;
}

/// <summary>The types of item in a record's payload. Each item starts with one byte that identifies its type.</summary>
enum FrameItem : byte
{
    /// <summary>A hard state, encoded as term u64, vote u64 and commit u64.</summary>
    HardState = 1,

    /// <summary>
    /// Log entries, encoded as first index u64 and count u32, followed by term u64, kind u8, length u32 and data for
    /// each entry. Existing entries at or after the first index are truncated.
    /// </summary>
    Entries = 2,

    /// <summary>
    /// Resets the log so that it starts after the given position. The position is encoded as index u64, term u64 and
    /// the membership configuration.
    /// </summary>
    Start = 3,

    /// <summary>
    /// Records the current log position, encoded like <see cref="Start"/>. It is the first item in each segment, which
    /// allows earlier segments to be deleted.
    /// </summary>
    Opening = 4,

    /// <summary>
    /// A marker that sets <see cref="HardState.Recovering"/> in the preceding hard state. It has no content.
    /// </summary>
    Recovering = 5,
}

/// <summary>Builds one record at a time in a reusable buffer.</summary>
sealed class FrameWriter
{
    const int MaxRetainedBufferBytes = 2 << 20;

    byte[] buffer = new byte[64 << 10];
    int length = Frame.HeaderBytes;

    internal int PayloadBytes => length - Frame.HeaderBytes;

    internal int SizeBytes => Frame.RoundUp(length);

    internal static int SizeOf(Entry entry) => 13 + entry.Data.Length;

    internal void Clear()
    {
        length = Frame.HeaderBytes;
        if (buffer.Length > MaxRetainedBufferBytes)
            buffer = new byte[64 << 10];
    }

    internal void Add(HardState state)
    {
        Byte((byte)FrameItem.HardState);
        UInt64(state.Term.Value);
        UInt64(state.VotedFor.Value);
        UInt64(state.Commit.Value);
        if (state.Recovering)
            Byte((byte)FrameItem.Recovering);
    }

    internal void Add(FrameItem kind, SnapshotMetadata point)
    {
        Byte((byte)kind);
        UInt64(point.Index.Value);
        UInt64(point.Term.Value);
        UInt32(point.Config.Voters.Count);
        foreach (var voter in point.Config.Voters)
            UInt64(voter.Value);
        UInt32(point.Config.Learners.Count);
        foreach (var learner in point.Config.Learners)
            UInt64(learner.Value);
    }

    /// <summary>Adds the entries in the range [from, to) of the list.</summary>
    internal void Add(IReadOnlyList<Entry> entries, int from, int to)
    {
        Byte((byte)FrameItem.Entries);
        UInt64(entries[from].Index.Value);
        UInt32(to - from);
        for (var i = from; i < to; i++)
        {
            var entry = entries[i];
            Invariant.Require(entry.Index == entries[from].Index + (ulong)(i - from));
            UInt64(entry.Term.Value);
            Byte((byte)entry.Kind);
            UInt32(entry.Data.Length);
            entry.Data.Span.CopyTo(Allocate(entry.Data.Length));
        }
    }

    /// <summary>Completes the record and returns it, padded to whole sectors.</summary>
    internal ReadOnlySpan<byte> Finish(ulong sequence, ulong salt)
    {
        Reserve(SizeBytes - length);
        var frame = buffer.AsSpan(0, SizeBytes);
        Frame.Seal(frame, PayloadBytes, sequence, salt);
        return frame;
    }

    void Byte(byte value) => Allocate(1)[0] = value;

    void UInt32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Allocate(4), value);

    void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Allocate(8), value);

    Span<byte> Allocate(int bytes)
    {
        Reserve(bytes);
        var span = buffer.AsSpan(length, bytes);
        length += bytes;
        return span;
    }

    void Reserve(int bytes)
    {
        if (buffer.Length - length >= bytes)
            return;
        Array.Resize(ref buffer, Frame.RoundUp(Math.Max(buffer.Length * 2, length + bytes)));
    }
}
