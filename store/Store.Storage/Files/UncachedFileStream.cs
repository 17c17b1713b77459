using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Store.Storage.Files;

/// <summary>
/// Reads a file sequentially with direct I/O (O_DIRECT). Reading through the page cache would hide on-disk corruption
/// until the next reboot, and would evict cached data that client requests need. Falls back to buffered reads on file
/// systems without direct I/O.
/// </summary>
sealed class UncachedFileStream : Stream
{
    const int Alignment = 4096;

    readonly SafeFileHandle file;
    readonly ScrubReader reader;
    ReadOnlyMemory<byte> buffered;
    long fetched;
    bool ended;

    internal UncachedFileStream(string path, ScrubReader reader)
    {
        this.reader = reader;
        var descriptor = LibC.Open(path, LibC.OpenForReading | LibC.OpenUncached);
        if (descriptor < 0)
            descriptor = LibC.Open(path, LibC.OpenForReading);
        if (descriptor < 0 && Marshal.GetLastPInvokeError() is var errno)
            throw new IOException(Marshal.GetPInvokeErrorMessage(errno), errno);
        file = new(descriptor, ownsHandle: true);
    }

    /// <summary>Allocates a buffer with the alignment that direct I/O requires.</summary>
    internal static Memory<byte> NewBuffer()
    {
        var pinned = GC.AllocateUninitializedArray<byte>(Disk.MaxCallBytes + Alignment, pinned: true);
        var offset = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0) & (Alignment - 1));
        return pinned.AsMemory(offset, Disk.MaxCallBytes);
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => RandomAccess.GetLength(file);

    public override long Position
    {
        get => fetched - buffered.Length;
        set
        {
            fetched = value - value % Alignment;
            Fetch();
            buffered = buffered[Math.Min((int)(value % Alignment), buffered.Length)..];
        }
    }

    public override int Read(Span<byte> buffer)
    {
        if (buffered.IsEmpty && !ended)
            Fetch();
        var count = Math.Min(buffer.Length, buffered.Length);
        buffered.Span[..count].CopyTo(buffer);
        buffered = buffered[count..];
        return count;
    }

    void Fetch()
    {
        var count = RandomAccess.Read(file, reader.Buffer.Span, fetched);
        // A read returns an unaligned number of bytes only at the end of the file.
        buffered = reader.Buffer[..count];
        fetched = fetched + count;
        ended = count == 0 || count % Alignment != 0;
        reader.Pace(count);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        file.Dispose();
        base.Dispose(disposing);
    }
}
