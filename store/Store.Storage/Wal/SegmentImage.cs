using System.Runtime.InteropServices;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// A WAL segment loaded into native memory, so that startup leaves no garbage on the managed heap. The newest segment
/// consists mostly of zeros. The zeroed regions are scanned but not copied, because copying them would take longer than
/// the rest of a member's startup.
/// </summary>
sealed unsafe class SegmentImage : IDisposable
{
    const int ChunkBytes = 64 << 10;

    readonly byte* memory;
    readonly int length;

    SegmentImage(string path, SegmentHeader header)
    {
        Path = path;
        Header = header;
        length = checked((int)header.SegmentBytes);
        memory = (byte*)NativeMemory.AllocZeroed((nuint)length);
    }

    internal string Path { get; }

    internal SegmentHeader Header { get; }

    ReadOnlySpan<byte> Bytes => new(memory, length);

    /// <summary>The part of the segment that can contain records.</summary>
    internal ReadOnlySpan<byte> Records => Bytes[..(int)Segment.SealOffset(length)];

    internal bool IsSealed => Segment.IsSealed(Bytes[(int)Segment.SealOffset(length)..], Header);

    /// <summary>The offset after the last nonzero byte, rounded up to a sector boundary.</summary>
    internal long UsedBytes { get; private set; }

    internal static SegmentImage Read(string path, SegmentHeader header)
    {
        var image = new SegmentImage(path, header);
        try
        {
            return Disk.TryRead(path, image.Fill);
        }
        catch
        {
            image.Dispose();
            throw;
        }
    }

    SegmentImage Fill()
    {
        using var file = File.OpenHandle(Path);
        var chunk = new byte[ChunkBytes];
        for (var at = 0; at < length; )
        {
            var read = RandomAccess.Read(file, chunk.AsSpan(0, Math.Min(chunk.Length, length - at)), at);
            if (read == 0)
                throw WalCorruption.At(
                    Path,
                    at,
                    $"the segment is truncated: its size is {at} bytes, expected {length}"
                );
            var used = chunk.AsSpan(0, read).LastIndexOfAnyExcept((byte)0) + 1;
            if (used > 0)
            {
                chunk.AsSpan(0, used).CopyTo(new(memory + at, used));
                UsedBytes = Frame.RoundUp(at + used);
            }
            at += read;
        }
        return this;
    }

    internal static SegmentHeader ReadHeader(string path)
    {
        var sector = new byte[Frame.Sector];
        var (read, size) = Disk.TryRead(path, () =>
        {
            using var file = File.OpenHandle(path);
            return (RandomAccess.Read(file, sector, 0), RandomAccess.GetLength(file));
        });
        var header = SegmentHeader.Read(sector.AsSpan(0, read), path);
        // A segment never grows, so any bytes appended to the file are not part of the WAL.
        if (size < header.SegmentBytes)
            throw WalCorruption.At(
                path,
                size,
                $"the segment is truncated: its size is {size} bytes, expected {header.SegmentBytes}"
            );
        return header;
    }

    public void Dispose() => NativeMemory.Free(memory);
}
