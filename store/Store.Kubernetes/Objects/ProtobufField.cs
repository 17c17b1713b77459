using System.Text;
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

    /// <summary>Reads the next field of a message without copying it.</summary>
    public static ProtobufField Next(ref ReadOnlyMemory<byte> message)
    {
        var rest = message.Span;
        if (!ProtobufReader.TryReadField(ref rest, out var header, out var content))
            throw new InvalidDataException("invalid field");
        var bytes = message[^(rest.Length + content.Length)..^rest.Length];
        message = message[^rest.Length..];
        return new(header.Number, header.HasContent ? 0 : (long)header.Value, bytes);
    }
}
