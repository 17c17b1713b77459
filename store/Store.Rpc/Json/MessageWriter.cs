using System.Collections;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;

namespace Store.Rpc.Json;

/// <summary>
/// Writes protobuf messages as JSON in the format of etcd's gateway. Field names match the .proto files, default values
/// are omitted, 64-bit integers and enums are strings, and bytes are base64-encoded. <see cref="JsonFormatter"/> is not
/// used, because it adds whitespace that would break scripts that compare the output as text.
/// </summary>
public static class MessageWriter
{
    /// <summary>
    /// The JSON writer options. As with Go's encoder, characters that are valid in a JSON string are not escaped.
    /// </summary>
    public static JsonWriterOptions Options { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void Write(Utf8JsonWriter json, IMessage message)
    {
        json.WriteStartObject();
        WriteFields(json, message);
        json.WriteEndObject();
    }

    public static void WriteFields(Utf8JsonWriter json, IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (IsOmittedHeader(field))
                continue;
            var value = field.Accessor.GetValue(message);
            if (field.IsRepeated)
                WriteAll(json, field, (IList)value);
            else if (IsSet(message, field, value))
            {
                json.WritePropertyName(field.Name);
                WriteValue(json, field, value);
            }
        }
    }

    /// <summary>
    /// Returns whether a field is a response header that was added in etcd 3.8. The gateway omits these headers,
    /// because scripts expect the Defragment and MoveLeader responses to be exactly "{}". gRPC clients are not
    /// affected, because they ignore unknown fields.
    /// </summary>
    static bool IsOmittedHeader(FieldDescriptor field) =>
        field.FieldNumber == 1
        && (
            field.ContainingType == DefragmentResponse.Descriptor
            || field.ContainingType == MoveLeaderResponse.Descriptor
            || field.ContainingType == SnapshotResponse.Descriptor
        );

    static void WriteAll(Utf8JsonWriter json, FieldDescriptor field, IList values)
    {
        if (values.Count == 0)
            return;
        json.WriteStartArray(field.Name);
        foreach (var value in values)
            WriteValue(json, field, value!);
        json.WriteEndArray();
    }

    static bool IsSet(IMessage message, FieldDescriptor field, object? value) =>
        field.RealContainingOneof is { } oneof
            ? oneof.Accessor.GetCaseFieldDescriptor(message) == field
            : value switch
            {
                null => false,
                ByteString bytes => !bytes.IsEmpty,
                string text => text.Length > 0,
                bool flag => flag,
                IMessage => true,
                _ => Convert.ToDecimal(value, CultureInfo.InvariantCulture) != 0,
            };

    static void WriteValue(Utf8JsonWriter json, FieldDescriptor field, object value)
    {
        switch (value)
        {
            case IMessage message:
                Write(json, message);
                break;
            case ByteString bytes:
                json.WriteBase64StringValue(bytes.Span);
                break;
            case string text:
                json.WriteStringValue(text);
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case long or ulong:
                json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
            case int or uint:
                json.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case Enum name:
                WriteEnum(json, field.EnumType, Convert.ToInt32(name, CultureInfo.InvariantCulture));
                break;
            default:
                throw new InvalidOperationException($"{field.FullName}: unsupported field type {field.FieldType}");
        }
    }

    /// <summary>
    /// Writes the name of an enum value, or its number if this version does not define a name for it.
    /// </summary>
    static void WriteEnum(Utf8JsonWriter json, EnumDescriptor type, int number)
    {
        if (type.FindValueByNumber(number) is { } named)
            json.WriteStringValue(named.Name);
        else
            json.WriteNumberValue(number);
    }
}
