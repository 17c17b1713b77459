using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Kubernetes.Objects;

/// <summary>
/// Decodes a value that Kubernetes stored as protobuf or JSON into the object that the API server would serve.
/// </summary>
public static class KubernetesObject
{
    /// <summary>
    /// The name prefix for fields that are not in <see cref="KubernetesSchema"/>. The resulting names cannot collide
    /// with real fields, because Kubernetes field names contain no spaces.
    /// </summary>
    public const string UnknownField = "field ";

    /// <summary>
    /// The maximum number of JSON nodes that a CLI command decodes per object. Real objects use more than five bytes
    /// per node, so even an object of 1.5 MiB stays below this limit.
    /// </summary>
    public const int MaxNodes = 300_000;

    /// <summary>
    /// Identifies the object that a change with values affects, or returns <c>null</c> for other keys.
    /// </summary>
    public static KubernetesKey? ObjectKey(this Change change) =>
        (change.After ?? change.Before) is { } version ? KubernetesKey.Of(change.Key.Span, version.Value.Span) : null;

    /// <summary>Returns whether the API server encrypted the value. Only the API server has the key.</summary>
    public static bool IsEncrypted(ByteString value) => value.Span.StartsWith(KubernetesKey.EncryptedMagic);

    /// <inheritdoc cref="Read(ByteString, int, out bool)"/>
    public static JsonObject? Read(ByteString value) => Read(value, MaxNodes, out _);

    /// <summary>
    /// Decodes a value, or returns <c>null</c> if it is not a well-formed object or is too large. In the result,
    /// apiVersion and kind are strings. All other fields can have any type (see <see cref="Field"/>).
    /// </summary>
    /// <param name="maxNodes">
    /// The maximum number of fields and list items. The limit is needed because as little as two bytes of input can
    /// produce a node.
    /// </param>
    public static JsonObject? Read(ByteString value, int maxNodes, out bool isTooLarge)
    {
        var decoder = new KubernetesDecoder(maxNodes);
        var read = Read(value, decoder);
        isTooLarge = decoder.IsExhausted;
        return read;
    }

    /// <summary>Decodes a value, and keeps the encoded unknown fields for <see cref="KubernetesEncoder"/>.</summary>
    public static (JsonObject? Resource, UnknownFields Unknown) ReadLossless(ByteString value)
    {
        var decoder = new KubernetesDecoder(MaxNodes) { IsLossless = true };
        return (Read(value, decoder), decoder.Unknown);
    }

    static JsonObject? Read(ByteString value, KubernetesDecoder decoder)
    {
        JsonObject? read = null;
        try
        {
            if (value.Span.StartsWith(KubernetesKey.ProtobufMagic))
                read = decoder.Envelope(value.Memory[KubernetesKey.ProtobufMagic.Length..]);
            else if (value.Span.StartsWith("{"u8))
                read = decoder.Json(value.Span) as JsonObject;
        }
        catch (Exception exception) when (exception is JsonException or InvalidDataException)
        {
            // Malformed values are expected, because clients can write arbitrary bytes.
        }
        return IsText(read.Field("apiVersion")) && IsText(read.Field("kind")) ? read : null;
    }

    /// <summary>
    /// Returns a field of a node, or <c>null</c> if the field is missing. Unlike the indexer, it also returns
    /// <c>null</c> if the node is not an object.
    /// </summary>
    public static JsonNode? Field(this JsonNode? node, string name) => (node as JsonObject)?[name];

    public static string Kind(this JsonObject resource) => resource["kind"]!.ToString();

    /// <summary>
    /// Returns the kind of a built-in type, which is needed if its objects are encrypted, or <c>null</c>.
    /// </summary>
    public static string? BuiltInKind(this KubernetesResource resource) => KubernetesSchema.KindOf(resource);

    /// <summary>Returns the node at a path of field names, or <c>null</c> if a field is missing.</summary>
    public static JsonNode? At(this JsonNode? node, params ReadOnlySpan<string> path)
    {
        foreach (var name in path)
            node = node.Field(name);
        return node;
    }

    /// <summary>Returns the scalar at a path as text, or <c>null</c> if there is none.</summary>
    public static string? Text(this JsonNode? node, params ReadOnlySpan<string> path) =>
        (node.At(path) as JsonValue)?.ToString();

    /// <summary>Returns the items of the list at a path, or nothing if there is no list.</summary>
    public static IEnumerable<JsonNode> Items(this JsonNode? node, params ReadOnlySpan<string> path) =>
        (node.At(path) as JsonArray ?? []).OfType<JsonNode>();

    public static bool IsTerminating(this JsonNode? resource) =>
        resource.At("metadata", "deletionTimestamp") is not null;

    /// <summary>
    /// Encodes JSON without optional escapes, which could inflate a large object beyond the size limit.
    /// </summary>
    public static byte[] ToUtf8(JsonNode node)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            node.WriteTo(writer);
        return buffer.ToArray();
    }

    static bool IsText(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String;
}
