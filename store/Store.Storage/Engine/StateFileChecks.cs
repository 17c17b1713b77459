using System.Buffers.Binary;
using System.Numerics;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Engine;

/// <summary>
/// Verifies state files against the checksums that were computed when they were written. Each method throws
/// <see cref="InvalidDataException"/> or <see cref="EndOfStreamException"/> for a corrupt file.
/// </summary>
static class StateFileChecks
{
    const int ManifestBlockBytes = 32 << 10;
    const int ManifestHeaderBytes = 7;

    /// <summary>Verifies an SST file against the size and whole-file checksum recorded in the MANIFEST.</summary>
    internal static void Table(Stream content, StateFile file)
    {
        var size = content.Length;
        Table(size, size == file.SizeBytes ? Crc32C.Finish(StreamChecks.AddCrc(Crc32C.Start, content, size)) : 0, file);
    }

    internal static void Table(long size, uint crc, StateFile file)
    {
        if (size != file.SizeBytes)
            throw new InvalidDataException($"the file has {size} bytes, but {file.SizeBytes} were written");
        if (file.Crc is { } written && crc != written)
            throw new InvalidDataException($"checksum mismatch: read {crc:x8}, but {written:x8} was written");
    }

    /// <summary>
    /// Verifies that the first <paramref name="sizeBytes"/> bytes of a MANIFEST are complete records in RocksDB's log
    /// format. Opening the database is not enough, because RocksDB treats a corrupt last record as an interrupted write
    /// and silently falls back to an older state.
    /// </summary>
    internal static void Manifest(Stream content, long sizeBytes)
    {
        Span<byte> header = stackalloc byte[ManifestHeaderBytes];
        for (var offset = 0L; offset < sizeBytes; offset = content.Position)
        {
            var leftInBlock = ManifestBlockBytes - (int)(offset % ManifestBlockBytes);
            content.ReadExactly(header[..Math.Min(leftInBlock, header.Length)]);
            if (leftInBlock < header.Length)
                continue;
            // The checksum covers the record type (the last byte of the header) and the payload.
            var length = BinaryPrimitives.ReadUInt16LittleEndian(header[4..]);
            var crc = Crc32C.Finish(StreamChecks.AddCrc(Crc32C.Add(Crc32C.Start, header[6..]), content, length));
            if (BitOperations.RotateRight(crc, 15) + 0xa282ead8 != BinaryPrimitives.ReadUInt32LittleEndian(header))
                throw new InvalidDataException($"offset {offset}: checksum mismatch");
        }
    }

    /// <summary>Verifies a saved key index in the <see cref="ChunkFile"/> format.</summary>
    internal static void SavedIndex(Stream content)
    {
        Span<byte> header = stackalloc byte[ChunkFile.HeaderBytes];
        for (var (offset, size, crc) = (0L, content.Length, 0U); offset < size; offset = content.Position)
        {
            content.ReadExactly(header);
            var length = BinaryPrimitives.ReadUInt32LittleEndian(header);
            var salted = Crc32C.Add(Crc32C.Start, BitConverter.GetBytes((ulong)crc));
            crc = Crc32C.Finish(StreamChecks.AddCrc(salted, content, length));
            if (crc != BinaryPrimitives.ReadUInt32LittleEndian(header[4..]))
                throw new InvalidDataException($"offset {offset}: checksum mismatch");
        }
    }
}
