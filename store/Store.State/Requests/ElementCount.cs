using System.Buffers;
using System.Collections.Concurrent;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.State.Engine;

namespace Store.State.Requests;

/// <summary>
/// Counts the list elements of an encoded request without parsing it, such as the comparisons and operations of nested
/// transactions. An element can be as small as two bytes on the wire but needs about 100 bytes once it is parsed.
/// </summary>
public ref struct ElementCount
{
    /// <summary>The maximum nesting depth to follow. Protobuf rejects messages nested deeper than 100 levels.</summary>
    const int MaxNestingDepth = 128;

    static readonly ConcurrentDictionary<MessageDescriptor, bool> TypesWithLists = new();

    SequenceReader<byte> reader;
    long remaining;

    /// <summary>
    /// Returns the limit on the total number of comparisons and operations. The total limit is higher than the limit
    /// for a single list, because each nested transaction has its own lists.
    /// </summary>
    public static long MaxCount(int maxOperations) => 64L * maxOperations;

    /// <summary>
    /// Counts the fields of all messages that contain lists, stopping as soon as the count exceeds
    /// <paramref name="limit"/>.
    /// </summary>
    public static long Count(MessageDescriptor type, in ReadOnlySequence<byte> message, long limit)
    {
        var parts = new ElementCount { reader = new(message), remaining = limit };
        parts.CountFields(type, message.Length, nesting: 0);
        return limit - parts.remaining;
    }

    /// <summary>
    /// Returns <c>false</c> if the limit is exceeded or the message is malformed, which the parser reports later.
    /// </summary>
    bool CountFields(MessageDescriptor type, long end, int nesting)
    {
        while (reader.Consumed < end)
        {
            if (!TryReadField(end, out var number, out var fieldEnd))
                return false;
            var field = type.FindFieldByNumber(number);
            if (
                field is { IsRepeated: true, FieldType: not (FieldType.Message or FieldType.String or FieldType.Bytes) }
            )
                remaining -= fieldEnd - reader.Consumed;
            if (field is null || !ContainsLists(field))
                reader.Advance(fieldEnd - reader.Consumed);
            else if (nesting > MaxNestingDepth || !CountFields(field.MessageType, fieldEnd, nesting + 1))
                return false;
        }
        return true;
    }

    static bool ContainsLists(FieldDescriptor field) =>
        field.FieldType == FieldType.Message
        && TypesWithLists.GetOrAdd(field.MessageType, static type =>
            type.Fields.InDeclarationOrder().Any(each => each.IsRepeated || ContainsLists(each))
        );

    /// <summary>Reads a field header.</summary>
    /// <param name="field">The field number, or zero if the field is not length-delimited.</param>
    bool TryReadField(long end, out int field, out long fieldEnd)
    {
        field = 0;
        fieldEnd = 0;
        if (--remaining < 0 || !ProtobufReader.TryReadHeader(ref reader, out var header))
            return false;
        // Stop at a protobuf group, which cannot be skipped because it has no length prefix. Clients do not send
        // groups.
        if (header.WireType == WireFormat.WireType.StartGroup)
            remaining = -1;
        if (!header.HasKnownSize)
            return false;
        field = header.HasContent ? header.Number : 0;
        // The parser discards the bits of a length above 32, so they must not hide the fields that follow.
        fieldEnd = reader.Consumed + (uint)header.ContentBytes;
        return fieldEnd <= end;
    }
}
