using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Store.Fuzz;

/// <summary>Builds protobuf messages from their descriptors, so that new fields are fuzzed automatically.</summary>
static class SampleMessages
{
    const int MaxDepth = 3;

    /// <summary>
    /// Returns two sample messages. The first message has every field set. The second message omits the request
    /// options, because options often conflict with each other.
    /// </summary>
    public static IEnumerable<IMessage> Of(MessageDescriptor type) =>
        [Build(type, withOptions: true, depth: 0), Build(type, withOptions: false, depth: 0)];

    static IMessage Build(MessageDescriptor type, bool withOptions, int depth)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder().Where(field => !field.IsMap))
        {
            // For a oneof field, the message without options sets the first case, which is the most commonly used. The
            // fully populated message sets the last case.
            if (!withOptions && field.RealContainingOneof?.Accessor.GetCaseFieldDescriptor(message) is not null)
                continue;
            if (Value(field, withOptions, depth) is not { } value)
                continue;
            if (field.IsRepeated)
                ((IList)field.Accessor.GetValue(message)).Add(value);
            else
                field.Accessor.SetValue(message, value);
        }
        return message;
    }

    static object? Value(FieldDescriptor field, bool withOptions, int depth) =>
        field.FieldType switch
        {
            FieldType.Message => depth < MaxDepth ? Build(field.MessageType, withOptions, depth + 1) : null,
            FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, withOptions ? 1 : 0),
            FieldType.Bool => withOptions,
            FieldType.Bytes => ByteString.CopyFromUtf8(field.Name == "range_end" ? "z" : "a"),
            FieldType.String => "root",
            FieldType.Int64 => 2L,
            FieldType.UInt64 or FieldType.Fixed64 => 2UL,
            FieldType.Int32 => 2,
            FieldType.UInt32 or FieldType.Fixed32 => 2U,
            var other => throw new NotSupportedException($"{field.FullName} has the unsupported type {other}"),
        };
}
