using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Store.History.Kubernetes;

/// <summary>Decodes a value that Kubernetes stored, as protobuf or JSON, to the object that its API server
/// serves.</summary>
static class KubernetesObject
{
    /// <summary>The prefix for fields that <see cref="KubernetesSchema"/> does not know. No Kubernetes field has a
    /// space in its name.</summary>
    public const string UnknownField = "field ";

    /// <summary>The limit for commands. A real object of 1.5 MiB has more than five bytes for each node.</summary>
    public const int NodesMax = 300_000;

    static ReadOnlySpan<byte> BinaryMark => "k8s\0"u8;

    static ReadOnlySpan<byte> EncryptedMark => "k8s:enc:"u8;

    /// <summary>Whether the API server encrypted the value. Only the API server has the key.</summary>
    public static bool IsEncrypted(ByteString value) => value.Span.StartsWith(EncryptedMark);

    /// <inheritdoc cref="Read(ByteString, int, out bool)"/>
    public static JsonObject? Read(ByteString value) => Read(value, NodesMax, out _);

    /// <summary>
    /// Returns null if the value is not a well-formed object or is too large. In the result, apiVersion and kind are
    /// strings; any other field can have any type (see <see cref="Field"/>).
    /// </summary>
    /// <param name="nodesMax">The limit for fields and list items. Two bytes of input can create one.</param>
    public static JsonObject? Read(ByteString value, int nodesMax, out bool isTooLarge)
    {
        var decoder = new KubernetesDecoder(nodesMax);
        JsonObject? read = null;
        try
        {
            if (value.Span.StartsWith(BinaryMark))
                read = decoder.Envelope(value.Memory[BinaryMark.Length..]);
            else if (value.Span.StartsWith("{"u8))
                read = decoder.Json(value.Span) as JsonObject;
        }
        catch (Exception exception) when (exception is JsonException or InvalidDataException)
        {
            // Any client can write any bytes.
        }
        isTooLarge = decoder.IsExhausted;
        return IsText(read.Field("apiVersion")) && IsText(read.Field("kind")) ? read : null;
    }

    /// <summary>Returns null if the field is missing or the node is not an object, where the indexer throws.</summary>
    public static JsonNode? Field(this JsonNode? node, string name) => (node as JsonObject)?[name];

    public static string Kind(this JsonObject resource) => resource["kind"]!.ToString();

    /// <summary>Whether the kind is from a newer Kubernetes, so that only its metadata was decoded.</summary>
    public static bool IsOfUnknownKind(JsonObject read) =>
        KubernetesSchema.MessageOf(read["apiVersion"]!.ToString(), read.Kind()) is null
        && read.Any(field => field.Key.StartsWith(UnknownField, StringComparison.Ordinal));

    static bool IsText(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String;
}
