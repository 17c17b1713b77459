using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Store.State.Engine;

namespace Store.Node.Peers;

/// <summary>
/// Writes peer protocol frames sequentially into a growable buffer. A frame consists of the body length (4 bytes), the
/// CRC-32C of the body (4 bytes) and the body. The body consists of the frame type (1 byte) and the payload. All
/// numbers are little-endian. This class is not thread-safe.
/// </summary>
public sealed class FrameBuffer : IBufferWriter<byte>
{
    internal const int HeaderBytes = 8;

    /// <summary>
    /// The maximum frame size that a reader accepts. Raft limits an append to 1 MiB plus one entry, and requests are
    /// limited to a few MiB.
    /// </summary>
    public const int MaxFrameBytes = 64 << 20;

    /// <summary>The largest buffer that is retained after it has been emptied.</summary>
    const int MaxRetainedBytes = 1 << 20;

    byte[] bytes = new byte[16 << 10];
    int start;
    int end;
    int frame = -1;

    public int Count => end - start;

    public ReadOnlySpan<byte> Written => bytes.AsSpan(start, end - start);

    public ReadOnlyMemory<byte> WrittenMemory => bytes.AsMemory(start, end - start);

    public void BeginFrame(FrameType type)
    {
        frame = end;
        GetSpan(HeaderBytes + 1);
        end += HeaderBytes;
        WriteByte((byte)type);
    }

    public void EndFrame()
    {
        var body = bytes.AsSpan(frame + HeaderBytes, end - frame - HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(frame), body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(frame + 4), Crc32C.Compute(body));
        frame = -1;
    }

    public void WriteByte(byte value)
    {
        GetSpan(1)[0] = value;
        end++;
    }

    public void WriteBool(bool value) => WriteByte(value ? (byte)1 : (byte)0);

    public void WriteInt32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(GetSpan(4), value);
        end += 4;
    }

    public void WriteUInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(GetSpan(8), value);
        end += 8;
    }

    public void WriteBytes(ReadOnlySpan<byte> value)
    {
        WriteInt32(value.Length);
        value.CopyTo(GetSpan(value.Length));
        end += value.Length;
    }

    public void WriteText(string text) => WriteBytes(Encoding.UTF8.GetBytes(text));

    public void Consume(int count)
    {
        start += count;
        if (start >= end)
            Clear();
    }

    public void Clear()
    {
        start = end = 0;
        if (bytes.Length > MaxRetainedBytes)
            bytes = new byte[16 << 10];
    }

    public void Advance(int count) => end += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return bytes.AsMemory(end);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return bytes.AsSpan(end);
    }

    void Reserve(int count)
    {
        if (bytes.Length - end >= Math.Max(count, 1))
            return;
        var used = end - start;
        var target = used + count > bytes.Length / 2 ? new byte[Math.Max(bytes.Length * 2, used + count)] : bytes;
        bytes.AsSpan(start, used).CopyTo(target);
        if (frame >= 0)
            frame -= start;
        bytes = target;
        start = 0;
        end = used;
    }
}
