using System.Buffers.Binary;
using Store.State;

namespace Store.Storage;

/// <summary>
/// A file of chunks, each prefixed with its length and CRC-32C (4 bytes each, little-endian), which is replaced
/// atomically. Each CRC is salted with the previous one, so a misplaced or stale chunk is rejected.
/// </summary>
static class ChunkFile
{
    internal const string FileName = "index";
    internal const int HeaderBytes = 8;

    /// <summary>So much is made durable at a time: the log shares the disk, and its next write would wait for all that
    /// the kernel holds back.</summary>
    const int SyncedBytes = 8 << 20;

    /// <summary>The file may take this share of what is free, and no more: the log needs the rest.</summary>
    const int ShareOfFree = 4;

    internal static void Write(string folder, IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var path = Path.Combine(folder, FileName);
        var draft = path + ".tmp";
        try
        {
            Disk.Try(path, "cannot be written", () => WriteDraft(draft, pieces));
            Disk.Rename(draft, path);
        }
        catch (StorageException)
        {
            // On a full disk the draft has taken what others need.
            File.Delete(draft);
            throw;
        }
    }

    static void WriteDraft(string draft, IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        using var file = new FileStream(draft, FileMode.Create, FileAccess.Write, FileShare.Read, Disk.CallBytesMax);
        Span<byte> header = stackalloc byte[HeaderBytes];
        var (unsynced, crc) = (0L, 0U);
        var free = Volume.Of(draft).FreeBytes;
        foreach (var piece in pieces)
        {
            BinaryPrimitives.WriteInt32LittleEndian(header, piece.Length);
            crc = Crc32C.Compute(salt: crc, piece.Span);
            BinaryPrimitives.WriteUInt32LittleEndian(header[4..], crc);
            file.Write(header);
            file.Write(piece.Span);
            unsynced += HeaderBytes + piece.Length;
            if (file.Position > free / ShareOfFree)
                throw new IOException($"it would take more than a quarter of the {free >> 20} MiB that are free");
            if (unsynced < SyncedBytes)
                continue;
            file.Flush();
            Disk.DataSync(file.SafeFileHandle, draft);
            unsynced = 0;
        }
        file.Flush();
        Disk.DataSync(file.SafeFileHandle, draft);
    }

    internal static IEnumerable<byte[]> Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path))
            yield break;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, Disk.CallBytesMax);
        var (header, crc) = (new byte[HeaderBytes], 0U);
        while (TryFill(file, header))
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(header);
            if (length < 0 || length > file.Length - file.Position)
                yield break;
            var piece = GC.AllocateUninitializedArray<byte>(length);
            if (!TryFill(file, piece))
                yield break;
            crc = Crc32C.Compute(salt: crc, piece);
            if (crc != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(4)))
                yield break;
            yield return piece;
        }
    }

    /// <summary>A bad sector ends the pieces, as a checksum mismatch does.</summary>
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
