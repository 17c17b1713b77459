using System.Buffers.Binary;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Engine;

/// <summary>
/// Reads and atomically replaces a file of chunks. Each chunk is prefixed with its length and CRC-32C (4 bytes each,
/// little-endian). Each CRC is salted with the CRC of the previous chunk, so a misplaced or stale chunk is rejected.
/// </summary>
static class ChunkFile
{
    internal const string FileName = "index";
    internal const int HeaderBytes = 8;

    /// <summary>
    /// The number of bytes written between syncs. Frequent syncs are needed because the WAL is on the same disk, and a
    /// WAL sync would have to wait for all dirty pages of this file.
    /// </summary>
    const int SyncIntervalBytes = 1 << 20;

    /// <summary>
    /// The file may use at most the free disk space divided by this value. The remaining space is left for the WAL.
    /// </summary>
    const int FreeSpaceDivisor = 4;

    internal static void Write(string directory, IEnumerable<ReadOnlyMemory<byte>> chunks, DeletionHold? hold = null)
    {
        var path = Path.Combine(directory, FileName);
        var tempPath = path + ".tmp";
        try
        {
            Disk.Try(path, "cannot be written", () => WriteTempFile(tempPath, chunks));
            ObsoleteFile.Remove(path, () => Disk.Rename(tempPath, path, hold));
        }
        catch (StorageException)
        {
            // Delete the temporary file because it may have filled the disk.
            File.Delete(tempPath);
            throw;
        }
    }

    static void WriteTempFile(string tempPath, IEnumerable<ReadOnlyMemory<byte>> chunks)
    {
        using var file = new FileStream(tempPath, FileMode.Create, FileAccess.Write, FileShare.Read, Disk.MaxCallBytes);
        Span<byte> header = stackalloc byte[HeaderBytes];
        var unsynced = 0L;
        var crc = 0U;
        var free = Volume.ForPath(tempPath).FreeBytes;
        foreach (var chunk in chunks)
        {
            BinaryPrimitives.WriteInt32LittleEndian(header, chunk.Length);
            crc = Crc32C.Compute(salt: crc, chunk.Span);
            BinaryPrimitives.WriteUInt32LittleEndian(header[4..], crc);
            file.Write(header);
            file.Write(chunk.Span);
            unsynced += HeaderBytes + chunk.Length;
            if (file.Position > free / FreeSpaceDivisor)
                throw new IOException($"the file would use more than a quarter of the {free >> 20} MiB of free space");
            if (unsynced < SyncIntervalBytes)
                continue;
            file.Flush();
            Disk.DataSync(file.SafeFileHandle, tempPath);
            // The file is read only at startup, so it should not displace table files from the page cache.
            _ = LibC.Advise(file.SafeFileHandle, 0, 0, LibC.DontNeed);
            unsynced = 0;
        }
        file.Flush();
        Disk.DataSync(file.SafeFileHandle, tempPath);
    }

    internal static IEnumerable<byte[]> Read(string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
            yield break;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, Disk.MaxCallBytes);
        var header = new byte[HeaderBytes];
        var crc = 0U;
        while (TryFill(file, header))
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(header);
            if (length < 0 || length > file.Length - file.Position)
                yield break;
            var chunk = GC.AllocateUninitializedArray<byte>(length);
            if (!TryFill(file, chunk))
                yield break;
            crc = Crc32C.Compute(salt: crc, chunk);
            if (crc != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(4)))
                yield break;
            yield return chunk;
        }
    }

    /// <summary>
    /// Tries to fill the buffer. An unreadable sector ends the chunk sequence, just like a checksum mismatch.
    /// </summary>
    static bool TryFill(FileStream file, byte[] buffer)
    {
        try
        {
            return file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) == buffer.Length;
        }
        catch (IOException e) when (StorageFaults.IsUnreadable(e))
        {
            return false;
        }
    }
}
