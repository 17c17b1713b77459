using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Store.Storage;

/// <summary>
/// Reads a file sequentially from the device (O_DIRECT). The page cache would hide corruption on the disk until the
/// next reboot, and filling it would evict what requests need. File systems without direct I/O are read normally.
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

    /// <summary>A buffer with the alignment that direct I/O requires.</summary>
    internal static Memory<byte> NewBuffer()
    {
        var pinned = GC.AllocateUninitializedArray<byte>(Disk.CallBytesMax + Alignment, pinned: true);
        var offset = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(pinned, 0) & (Alignment - 1));
        return pinned.AsMemory(offset, Disk.CallBytesMax);
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => RandomAccess.GetLength(file);

    public override long Position
    {
        get => fetched - buffered.Length;
        set => throw new NotSupportedException();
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
        // Only the end of the file is unaligned.
        (buffered, fetched, ended) = (reader.Buffer[..count], fetched + count, count == 0 || count % Alignment != 0);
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
