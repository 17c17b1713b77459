using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using static Store.Kubernetes.Objects.ProtobufField;

namespace Store.Kubernetes.Objects;

/// <summary>Whether an object contains protobuf fields that are not in the schema.</summary>
public enum UnknownFields
{
    None,

    /// <summary>All of them are empty. Go also encodes the fields that are not set.</summary>
    Empty,
    Set,
}

/// <summary>
/// Decodes one Kubernetes object into a JSON tree, counting each node before it is allocated. Throws
/// <see cref="InvalidDataException"/> or <see cref="JsonException"/> if the input is malformed or exceeds the node
/// limit.
/// </summary>
sealed class KubernetesDecoder(int maxNodes)
{
    static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    int nodes;

    public bool IsExhausted => nodes > maxNodes;

    /// <summary>Whether the unknown fields of each message are kept in encoded form instead of for display.</summary>
    public bool IsLossless { get; init; }

    /// <summary>The unknown fields that a lossless decoder has found.</summary>
    public UnknownFields Unknown { get; private set; }

    /// <summary>
    /// Decodes a runtime.Unknown message. Field 1 contains the type, which consists of the API version (field 1) and
    /// the kind (field 2). Field 2 contains the object.
    /// </summary>
    public JsonObject? Envelope(ReadOnlyMemory<byte> envelope)
    {
        var type = Last(envelope, 1).Bytes;
        var version = Last(type, 1).Text;
        var kind = Last(type, 2).Text;
        if (kind.Length == 0)
            return null;
        var read = new JsonObject { ["apiVersion"] = version, ["kind"] = kind };
        var message = KubernetesSchema.MessageOf(version, kind) ?? KubernetesSchema.UnknownKind;
        ReadInto(read, message, Last(envelope, 2).Bytes);
        return read;
    }

    public JsonNode? Json(ReadOnlySpan<byte> json)
    {
        if (!JsonText.IsValid(json))
            throw new InvalidDataException("invalid JSON");
        for (var reader = new Utf8JsonReader(json); reader.Read(); )
        {
            if (
                reader.TokenType
                is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray)
            )
                CountNode();
        }
        return JsonNode.Parse(json, documentOptions: Strict);
    }

    void CountNode()
    {
        if (++nodes > maxNodes)
            throw new InvalidDataException("too many nodes");
    }

    void ReadInto(JsonObject target, string message, ReadOnlyMemory<byte> bytes)
    {
        var fields = KubernetesSchema.FieldsOf(message);
        while (!bytes.IsEmpty)
        {
            var rest = bytes;
            var value = Next(ref bytes);
            var field = fields.FirstOrDefault(field => field.Number == value.Field);
            if (field is null && IsLossless)
            {
                Keep(target, message, rest[..^bytes.Length], value.IsEmpty);
                continue;
            }
            // Go's protobuf encoding includes empty fields that its JSON encoding omits.
            if (value.IsEmpty && field is null or { Shape: FieldShape.One, EmitWhenEmpty: false })
                continue;
            CountNode();
            if (field is null)
                target[$"{KubernetesObject.UnknownField}{value.Field}"] = value.Bytes.IsEmpty
                    ? value.Number
                    : value.Base64;
            else if (field.Shape == FieldShape.Inline)
                ReadInto(target, field.Type, value.Bytes);
            else if (field.Shape == FieldShape.Map)
                AddEntry(Child<JsonObject>(target, field.Name, () => []), field.Type, value.Bytes);
            else if (field.Shape == FieldShape.List)
                Child<JsonArray>(target, field.Name, () => []).Add(Convert(field.Type, value));
            else if (Convert(field.Type, value) is { } node)
                target[field.Name] = node;
        }
    }

    void Keep(JsonObject target, string message, ReadOnlyMemory<byte> encoded, bool isEmpty)
    {
        CountNode();
        Unknown = isEmpty && Unknown != UnknownFields.Set ? UnknownFields.Empty : UnknownFields.Set;
        JsonNode text = System.Convert.ToBase64String(encoded.Span);
        Child<JsonArray>(target, KubernetesObject.UnknownField + message, () => []).Add(text);
    }

    T Child<T>(JsonObject parent, string name, Func<T> create)
        where T : JsonNode
    {
        if (parent[name] is T child)
            return child;
        CountNode();
        return (T)(parent[name] = create());
    }

    void AddEntry(JsonObject map, string type, ReadOnlyMemory<byte> entry) =>
        map[Last(entry, 1).Text] = (Last(entry, 2) is { Field: not 0 } value ? Convert(type, value) : null) ?? "";

    JsonNode? Convert(string type, ProtobufField value) =>
        type switch
        {
            "s" => value.Text,
            "b" => value.Number != 0,
            "i" => value.Number,
            "d" => BitConverter.Int64BitsToDouble(value.Number) is var number && double.IsFinite(number)
                ? number
                : throw new InvalidDataException("the number cannot be represented in JSON"),
            "y" => value.Base64,
            "resource.Quantity" => Last(value.Bytes, 1) is { Field: not 0 } quantity ? quantity.Text : "0",
            "meta.v1.Time" or "meta.v1.MicroTime" => Time(Last(value.Bytes, 1).Number),
            "intstr.IntOrString" => Last(value.Bytes, 1).Number == 1
                ? Last(value.Bytes, 3).Text
                : Last(value.Bytes, 2).Number,
            "meta.v1.FieldsV1" or "runtime.RawExtension" => Last(value.Bytes, 1) is { Field: not 0 } raw
                ? Json(raw.Bytes.Span)
                : null,
            _ => Message(type, value.Bytes),
        };

    /// <summary>
    /// Decodes a message. A named Go list type, such as authentication.v1.ExtraValue, is encoded as a message with an
    /// items field and is unwrapped.
    /// </summary>
    JsonNode? Message(string type, ReadOnlyMemory<byte> bytes)
    {
        var read = new JsonObject();
        ReadInto(read, type, bytes);
        if (KubernetesSchema.FieldsOf(type) is not [{ Name: "items", Type: "s" }])
            return read;
        return read.Remove("items", out var items) ? items : null;
    }

    static string? Time(long seconds)
    {
        if (
            seconds < DateTimeOffset.MinValue.ToUnixTimeSeconds()
            || seconds > DateTimeOffset.MaxValue.ToUnixTimeSeconds()
        )
            throw new InvalidDataException("time out of range");
        var time = DateTimeOffset.FromUnixTimeSeconds(seconds);
        return seconds == 0 ? null : time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
    }
}
