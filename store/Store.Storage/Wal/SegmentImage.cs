using System.Runtime.InteropServices;

namespace Store.Storage;

/// <summary>
/// A segment read into memory outside of the managed heap, so that starting leaves nothing behind. Of the newest
/// segment most is blank: that part is looked at and never written to memory, which took more time than the rest of a
/// member's start.
/// </summary>
sealed unsafe class SegmentImage : IDisposable
{
    const int PieceBytes = 64 << 10;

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

    /// <summary>The part that records may use.</summary>
    internal ReadOnlySpan<byte> Records => Bytes[..(int)Segment.SealOffset(length)];

    internal bool IsSealed => Segment.IsSealed(Bytes[(int)Segment.SealOffset(length)..], Header);

    /// <summary>The offset after the last byte that is not zero, rounded up to a sector.</summary>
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
        var piece = new byte[PieceBytes];
        for (var at = 0; at < length; )
        {
            var read = RandomAccess.Read(file, piece.AsSpan(0, Math.Min(piece.Length, length - at)), at);
            if (read == 0)
                throw WalDamage.At(Path, at, $"the segment was cut short: it has {at} bytes, {length} were prepared");
            var used = piece.AsSpan(0, read).LastIndexOfAnyExcept((byte)0) + 1;
            if (used > 0)
            {
                piece.AsSpan(0, used).CopyTo(new(memory + at, used));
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
        // A segment never grows, so bytes that were appended to the file are not part of the log.
        if (size < header.SegmentBytes)
            throw WalDamage.At(path, size, $"the segment has {size} bytes, {header.SegmentBytes} were prepared");
        return header;
    }

    public void Dispose() => NativeMemory.Free(memory);
}
