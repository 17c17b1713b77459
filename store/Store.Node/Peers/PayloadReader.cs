using System.Buffers.Binary;

namespace Store.Node.Peers;

/// <summary>Reads what <see cref="FrameBuffer"/> wrote. Running over the end throws <see cref="InvalidDataException"/>:
/// the connection is then closed.</summary>
struct PayloadReader(ReadOnlyMemory<byte> payload)
{
    int position;

    public readonly int Remaining => payload.Length - position;

    public byte Byte() => Take(1).Span[0];

    public bool Bool() => Byte() != 0;

    public int Int() => BinaryPrimitives.ReadInt32LittleEndian(Take(4).Span);

    public ulong Long() => BinaryPrimitives.ReadUInt64LittleEndian(Take(8).Span);

    /// <summary>A number of things that take at least so many bytes each: never more than the frame can hold.</summary>
    public int Count(int bytesEach)
    {
        var count = Int();
        if (count < 0 || (long)count * bytesEach > Remaining)
            throw new InvalidDataException("frame announces more than it holds");
        return count;
    }

    public ReadOnlyMemory<byte> Bytes() => Take(Int());

    public string Text() => System.Text.Encoding.UTF8.GetString(Bytes().Span);

    ReadOnlyMemory<byte> Take(int count)
    {
        if (count < 0 || count > Remaining)
            throw new InvalidDataException("frame ends too early");
        var bytes = payload.Slice(position, count);
        position += count;
        return bytes;
    }
}
