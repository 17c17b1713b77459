using System.Text.Json.Nodes;
using Google.Protobuf;

namespace Store.Kubernetes.Objects;

/// <summary>
/// Replaces confidential data in Kubernetes objects with a placeholder, and keeps the names of the entries. The
/// placeholder shows only whether an entry changed. A hash or a length would help an attacker to guess the data.
/// </summary>
/// <remarks>
/// Masking protects screens, terminals and screenshots. It is not access control: a user who can read the key can also
/// reveal it.
/// </remarks>
static class SecretMask
{
    public const string Placeholder = "***";

    /// <summary>All other fields are masked, including fields that a later Kubernetes version adds.</summary>
    static readonly string[] PublicFields = ["apiVersion", "kind", "metadata", "type", "immutable"];

    /// <summary>Returns <c>false</c> for most values that need no mask, without decoding them.</summary>
    public static bool MayApply(ByteString key, ByteString value) =>
        HasSecretsPath(key) || value.Span.IndexOf("Secret"u8) >= 0 || value.Span.IndexOf("helm"u8) >= 0;

    /// <summary>Returns whether an object is a Secret, or a Helm release that is stored in a ConfigMap.</summary>
    public static bool Applies(JsonObject resource) =>
        resource.Kind() == "Secret"
        || (
            resource.Kind() == "ConfigMap"
            && resource["metadata"].Field("labels").Field("owner") is JsonValue owner
            && owner.ToString() == "helm"
        );

    /// <summary>
    /// Returns whether a value that cannot be decoded may be a Secret. Applications also have directories that are
    /// named "secrets", so outside the default prefix the value must resemble a Kubernetes object.
    /// </summary>
    public static bool AppliesToUndecodable(ByteString key, ByteString value) =>
        value.Span.StartsWith("k8s\0"u8)
        || KubernetesObject.IsEncrypted(value)
        || key.Span.IndexOf("/registry/secrets/"u8) >= 0
        || (HasSecretsPath(key) && value.Span.IndexOf("apiVersion"u8) >= 0);

    /// <summary>Masks an object in place.</summary>
    /// <param name="other">The other side of a change, or <c>null</c> if there is none.</param>
    /// <param name="side">The word that marks the entries that differ from <paramref name="other"/>.</param>
    public static void Apply(JsonObject resource, JsonObject? other, string side)
    {
        foreach (var name in resource.Select(field => field.Key).Except(PublicFields).ToList())
            MaskField(resource, other, name, side);
        // Tools copy the whole object, or a hash of its data, into annotations. Their names differ from tool to tool.
        if (resource["metadata"] is JsonObject metadata && metadata.ContainsKey("annotations"))
            MaskField(metadata, other.Field("metadata"), "annotations", side);
    }

    static void MaskField(JsonObject parent, JsonNode? other, string name, string side)
    {
        if (parent[name] is not JsonObject entries)
            parent[name] = PlaceholderOf(parent[name], other.Field(name), side);
        else
            foreach (var (entry, value) in entries.ToList())
                entries[entry] = PlaceholderOf(value, other.Field(name).Field(entry), side);
    }

    static string PlaceholderOf(JsonNode? value, JsonNode? other, string side) =>
        other is null || JsonNode.DeepEquals(value, other) ? Placeholder : $"{Placeholder} ({side})";

    static bool HasSecretsPath(ByteString key) => key.Span.IndexOf("/secrets/"u8) >= 0;
}
