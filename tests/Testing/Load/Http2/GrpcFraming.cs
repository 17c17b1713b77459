using System.Buffers.Binary;
using Google.Protobuf;

namespace Testing.Load;

/// <summary>
/// Reads and writes gRPC message framing: a one-byte compression flag and a four-byte length, followed by the message.
/// </summary>
public static class GrpcFraming
{
    public const int PrefixSize = 5;

    public static void WritePrefix(Span<byte> to, int messageLength)
    {
        to[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(to[1..], messageLength);
    }

    /// <summary>Writes a message with its prefix, and returns the part of the buffer that they take.</summary>
    public static ReadOnlySpan<byte> Write(IMessage message, Span<byte> buffer)
    {
        var length = message.CalculateSize();
        WritePrefix(buffer, length);
        message.WriteTo(buffer.Slice(PrefixSize, length));
        return buffer[..(PrefixSize + length)];
    }

    public static int MessageLength(ReadOnlySpan<byte> body) => BinaryPrimitives.ReadInt32BigEndian(body[1..]);
}
