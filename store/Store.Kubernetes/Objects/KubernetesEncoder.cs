using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.State.History;

namespace Store.Kubernetes.Objects;

/// <summary>
/// Encodes the result of <see cref="KubernetesObject.ReadLossless"/> as protobuf again. JSON cannot express a field
/// whose name is unknown, so this is the only way to send an object from a newer Kubernetes version without loss.
/// </summary>
public static class KubernetesEncoder
{
    public const string ContentType = "application/vnd.kubernetes.protobuf";

    public static byte[] Encode(JsonObject resource)
    {
        var version = resource.Text("apiVersion")!;
        var kind = resource.Kind();
        var message = KubernetesSchema.MessageOf(version, kind) ?? KubernetesSchema.UnknownKind;
        return
        [
            .. KubernetesKey.ProtobufMagic,
            .. Bytes(1, [.. Text(1, version), .. Text(2, kind)]),
            .. Bytes(2, Message(message, resource)),
        ];
    }

    static byte[] Message(string type, JsonNode? node)
    {
        // The decoder unwraps named list types.
        if (node is JsonArray items && KubernetesSchema.FieldsOf(type) is [var only])
            return [.. items.SelectMany(item => Value(only.Number, only.Type, item))];
        var known = KubernetesSchema.FieldsOf(type).SelectMany(field => Field(field, node));
        var unknown = node.Items(KubernetesObject.UnknownField + type);
        return [.. known, .. unknown.SelectMany(field => Convert.FromBase64String(field.ToString()))];
    }

    static IEnumerable<byte> Field(KubernetesField field, JsonNode? parent) =>
        field.Shape switch
        {
            FieldShape.Inline => Bytes(field.Number, Message(field.Type, parent)),
            FieldShape.List => parent.Items(field.Name).SelectMany(item => Value(field.Number, field.Type, item)),
            FieldShape.Map => (parent.Field(field.Name) as JsonObject ?? []).SelectMany(entry =>
                Bytes(field.Number, [.. Text(1, entry.Key), .. Value(2, field.Type, entry.Value)])
            ),
            _ => Value(field.Number, field.Type, parent.Field(field.Name)),
        };

    static byte[] Value(int number, string type, JsonNode? node) =>
        node is null
            ? []
            : type switch
            {
                "s" => Text(number, node.ToString()),
                "b" => Integer(number, node.GetValueKind() == JsonValueKind.True ? 1 : 0),
                "i" => Integer(number, node.GetValue<long>()),
                "d" => Write(number, WireFormat.WireType.Fixed64, output => output.WriteDouble((double)node)),
                "y" => Bytes(number, Convert.FromBase64String(node.ToString())),
                "resource.Quantity" => Bytes(number, Text(1, node.ToString())),
                "meta.v1.Time" or "meta.v1.MicroTime" => Bytes(number, Seconds(node.ToString())),
                "intstr.IntOrString" => Bytes(
                    number,
                    node.GetValueKind() == JsonValueKind.String
                        ? [.. Integer(1, 1), .. Text(3, node.ToString())]
                        : Integer(2, node.GetValue<long>())
                ),
                "meta.v1.FieldsV1" or "runtime.RawExtension" => Bytes(number, Text(1, node.ToJsonString())),
                _ => Bytes(number, Message(type, node)),
            };

    static byte[] Seconds(string time) =>
        time.Length == 0
            ? []
            : Integer(1, DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeSeconds());

    static byte[] Integer(int number, long value) =>
        Write(number, WireFormat.WireType.Varint, output => output.WriteInt64(value));

    static byte[] Text(int number, string text) => Bytes(number, System.Text.Encoding.UTF8.GetBytes(text));

    static byte[] Bytes(int number, byte[] content) =>
        Write(number, WireFormat.WireType.LengthDelimited, output =>
            output.WriteBytes(UnsafeByteOperations.UnsafeWrap(content))
        );

    static byte[] Write(int number, WireFormat.WireType wireType, Action<CodedOutputStream> write)
    {
        const int BufferBytes = 64;
        using var buffer = new MemoryStream();
        using (var output = new CodedOutputStream(buffer, BufferBytes))
        {
            output.WriteTag(number, wireType);
            write(output);
        }
        return buffer.ToArray();
    }
}
