using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Store.State.Engine;

namespace Store.Kubernetes.Objects;

/// <summary>One field of a message. Malformed input causes an <see cref="InvalidDataException"/>.</summary>
readonly record struct ProtobufField(int Field, long Number, ReadOnlyMemory<byte> Bytes = default)
{
    public bool IsEmpty => Number == 0 && Bytes.IsEmpty;

    public string Text => Encoding.UTF8.GetString(Bytes.Span);

    public string Base64 => Convert.ToBase64String(Bytes.Span);

    /// <summary>
    /// Returns the last occurrence of a field, or an empty value with field number zero if it is absent.
    /// </summary>
    public static ProtobufField Last(ReadOnlyMemory<byte> message, int field)
    {
        var last = default(ProtobufField);
        while (!message.IsEmpty)
            if (Next(ref message) is var value && value.Field == field)
                last = value;
        return last;
    }

    /// <summary>
    /// Reads the next field of a message without copying it, which the protobuf library's reader cannot do.
    /// </summary>
    public static ProtobufField Next(ref ReadOnlyMemory<byte> message)
    {
        var rest = message.Span;
        if (!Varint.TryRead(ref rest, out var tag) || tag is < 8 or > uint.MaxValue)
            throw new InvalidDataException("invalid tag");
        var field = WireFormat.GetTagFieldNumber((uint)tag);
        var value = WireFormat.GetTagWireType((uint)tag) switch
        {
            WireFormat.WireType.Varint when Varint.TryRead(ref rest, out var number) => new ProtobufField(
                field,
                (long)number
            ),
            WireFormat.WireType.Fixed64 when Varint.TryReadBytes(ref rest, 8, out var bytes) => new(
                field,
                BinaryPrimitives.ReadInt64LittleEndian(bytes)
            ),
            WireFormat.WireType.Fixed32 when Varint.TryReadBytes(ref rest, 4, out var bytes) => new(
                field,
                BinaryPrimitives.ReadUInt32LittleEndian(bytes)
            ),
            WireFormat.WireType.LengthDelimited
                when Varint.TryRead(ref rest, out var length) && Varint.TryReadBytes(ref rest, length, out var bytes) =>
                new(field, 0, message[^(rest.Length + bytes.Length)..^rest.Length]),
            _ => throw new InvalidDataException("invalid field"),
        };
        message = message[^rest.Length..];
        return value;
    }
}
