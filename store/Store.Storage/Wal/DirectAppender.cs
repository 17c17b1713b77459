using Microsoft.Win32.SafeHandles;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Appends to a preallocated file with direct I/O (O_DIRECT). The WAL is synced after every write and read only at
/// startup, so the page cache only adds cost. A buffered append even waits for a disk read if the kernel has evicted
/// the page in which it ends. The data is not durable until the file is synced.
/// </summary>
/// <remarks>
/// The appender writes whole blocks, as the page cache does, because many disks reject or emulate smaller writes. It
/// repeats the existing bytes of the first block and fills the last block with zeros.
/// </remarks>
sealed class DirectAppender : IDisposable
{
    const int BlockBytes = 4096;

    readonly SafeFileHandle file;

    /// <summary>Starts with the content of the block in which the next append begins.</summary>
    readonly Memory<byte> buffer = UncachedFileStream.NewBuffer();
    long end;

    DirectAppender(SafeFileHandle file, long end) => (this.file, this.end) = (file, end);

    /// <summary>Opens a file whose content is zero after <paramref name="end"/>.</summary>
    /// <returns>The appender, or <c>null</c> if direct I/O does not work for this file.</returns>
    internal static DirectAppender? TryOpen(string path, long end)
    {
        var descriptor = LibC.Open(path, LibC.OpenForUpdating | LibC.OpenUncached);
        if (descriptor < 0)
            return null;
        var appender = new DirectAppender(new(descriptor, ownsHandle: true), end);
        if (appender.TryReadLastBlock())
            return appender;
        appender.Dispose();
        return null;
    }

    /// <summary>Returns the offset up to which an append that ends at the given offset writes.</summary>
    internal static long RoundUp(long offset) => (offset + BlockBytes - 1) & -BlockBytes;

    internal void Append(ReadOnlySpan<byte> bytes)
    {
        var blocks = buffer.Span;
        while (!bytes.IsEmpty)
        {
            var kept = (int)(end % BlockBytes);
            var count = Math.Min(bytes.Length, blocks.Length - kept);
            var used = kept + count;
            var padded = (int)RoundUp(kept + count);
            bytes[..count].CopyTo(blocks[kept..]);
            blocks[used..padded].Clear();
            RandomAccess.Write(file, blocks[..padded], end - kept);
            blocks[(used & -BlockBytes)..used].CopyTo(blocks);
            end += count;
            bytes = bytes[count..];
        }
    }

    /// <summary>Reads the block that contains the end. This also tests whether the alignment is sufficient.</summary>
    bool TryReadLastBlock()
    {
        try
        {
            return RandomAccess.Read(file, buffer.Span[..BlockBytes], end & -BlockBytes) == BlockBytes;
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            return false;
        }
    }

    public void Dispose() => file.Dispose();
}
