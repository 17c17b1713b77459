using System.Buffers.Binary;

namespace Store.Node.Peers;

/// <summary>
/// Reads a frame payload that <see cref="FrameBuffer"/> wrote. Reading past the end throws
/// <see cref="InvalidDataException"/>, which closes the connection.
/// </summary>
struct PayloadReader(ReadOnlyMemory<byte> payload)
{
    int position;

    public readonly int Remaining => payload.Length - position;

    public byte ReadByte() => ReadSlice(1).Span[0];

    public bool ReadBool() => ReadByte() != 0;

    public int ReadInt32() => BinaryPrimitives.ReadInt32LittleEndian(ReadSlice(4).Span);

    public ulong ReadUInt64() => BinaryPrimitives.ReadUInt64LittleEndian(ReadSlice(8).Span);

    /// <summary>
    /// Reads an element count and verifies that the rest of the frame is large enough for that many elements. Each
    /// element requires at least <paramref name="bytesEach"/> bytes.
    /// </summary>
    public int ReadCount(int bytesEach)
    {
        var count = ReadInt32();
        if (count < 0 || (long)count * bytesEach > Remaining)
            throw new InvalidDataException("element count exceeds the frame size");
        return count;
    }

    public ReadOnlyMemory<byte> ReadBytes() => ReadSlice(ReadInt32());

    public string ReadText() => System.Text.Encoding.UTF8.GetString(ReadBytes().Span);

    ReadOnlyMemory<byte> ReadSlice(int count)
    {
        if (count < 0 || count > Remaining)
            throw new InvalidDataException("frame is truncated");
        var bytes = payload.Slice(position, count);
        position += count;
        return bytes;
    }
}
