using System.Buffers.Binary;
using Store.State.Engine;

namespace Store.Storage.Snapshots;

/// <summary>
/// The kinds of chunks in a snapshot transfer, listed in the order in which they are sent. Each chunk is a separate
/// transport message, so its boundaries are preserved.
/// </summary>
enum SnapshotChunkKind : byte
{
    /// <summary>
    /// Starts a transfer round. The content is text that lists the snapshot metadata and the name and size of each file
    /// (see <see cref="SnapshotManifest"/>). After the last file, another round may start and supersede the current
    /// round.
    /// </summary>
    Begin = 1,

    /// <summary>Carries the next bytes of the current file.</summary>
    Data = 2,

    /// <summary>Ends the current file. The content is the file's CRC-32C (u32).</summary>
    PartEnd = 3,

    /// <summary>Ends the transfer after all files have been sent. This chunk has no content.</summary>
    End = 4,

    /// <summary>
    /// Indicates that a file is unchanged since the previous round. This chunk is sent instead of the file's Data and
    /// PartEnd chunks. The content is the file's CRC-32C (u32).
    /// </summary>
    PartUnchanged = 5,
}

/// <summary>
/// Encodes and validates snapshot chunks. A corrupt, lost, duplicated or reordered chunk is detected immediately. The
/// layout is little-endian:
/// <code>
///   0  kind             u8
///   1  sequence number  u32, incremented for each chunk
///   5  checksum         u32, the CRC-32C of the kind, sequence number and content
///   9  content
/// </code>
/// </summary>
static class SnapshotChunk
{
    internal const int HeaderBytes = 9;

    internal static byte[] Create(SnapshotChunkKind kind, uint number, ReadOnlySpan<byte> content)
    {
        var chunk = new byte[HeaderBytes + content.Length];
        content.CopyTo(chunk.AsSpan(HeaderBytes));
        WriteHeader(chunk, kind, number);
        return chunk;
    }

    /// <summary>Writes the header of a chunk whose content is already in the buffer.</summary>
    internal static void WriteHeader(Span<byte> chunk, SnapshotChunkKind kind, uint number)
    {
        chunk[0] = (byte)kind;
        BinaryPrimitives.WriteUInt32LittleEndian(chunk[1..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(chunk[5..], Crc(chunk));
    }

    /// <summary>
    /// Returns the kind of the chunk, or <c>null</c> if the chunk is corrupt or has an unexpected sequence number.
    /// </summary>
    internal static SnapshotChunkKind? Validate(ReadOnlySpan<byte> chunk, uint number)
    {
        if (chunk.Length < HeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(chunk[1..]) != number)
            return null;
        return BinaryPrimitives.ReadUInt32LittleEndian(chunk[5..]) == Crc(chunk) ? (SnapshotChunkKind)chunk[0] : null;
    }

    static uint Crc(ReadOnlySpan<byte> chunk) =>
        Crc32C.Compute(
            ((ulong)chunk[0] << 32) | BinaryPrimitives.ReadUInt32LittleEndian(chunk[1..]),
            chunk[HeaderBytes..]
        );
}
