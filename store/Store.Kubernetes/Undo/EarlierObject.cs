using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>An earlier version of an object, converted to an API version that the server serves.</summary>
/// <param name="NeedsProtobuf">Whether it contains fields that the schema lacks, which JSON cannot express.</param>
sealed record EarlierObject(KubernetesKey Key, ApiType Type, JsonObject Resource, bool NeedsProtobuf = false)
{
    public string CollectionPath => Type.CollectionPath(Key.Namespace);

    public string Path => Type.ObjectPath(Key.Namespace, Key.Name);

    /// <summary>
    /// Returns why a value must not be sent to the URL of its key, or <c>null</c>. The URL fixes the type and the
    /// namespace, but the API server takes the name of a new object from the body.
    /// </summary>
    public static string? Mismatch(KubernetesKey key, JsonObject resource) =>
        resource.Text("metadata", "name") != key.Name
        || (resource.Text("metadata", "namespace") ?? "") != (key.Namespace ?? "")
        || !ApiType.IsApiVersion(resource.Text("apiVersion"))
        || (key.Resource.Group is { } group && group != ApiType.GroupOf(resource.Text("apiVersion")!))
            ? "the stored value describes another object than its key"
            : null;

    /// <summary>Decodes a well-formed value. Returns <c>null</c> if only the API server could convert it.</summary>
    public static EarlierObject? Read(KubernetesKey key, ApiType type, ByteString value)
    {
        var (resource, unknown) = KubernetesObject.ReadLossless(value);
        if (resource is null)
            return null;
        if (resource.Text("apiVersion") == type.ApiVersion)
            return new(key, type, resource, NeedsProtobuf: unknown != UnknownFields.None);
        // Field numbers differ between API versions, so unknown fields cannot be carried over.
        resource = KubernetesObject.Read(value)!;
        return unknown != UnknownFields.Set && ServedVersions.TryConvert(key, resource, type.ApiVersion)
            ? new(key, type, resource)
            : null;
    }

    /// <summary>
    /// Builds the request that creates or replaces the object. The API server must report every field that it does not
    /// know. That is only a warning for custom resources, whose old versions it prunes in the same way when it reads.
    /// </summary>
    public ApiRequest Request(HttpMethod method, JsonObject body, string? user) =>
        new(
            method,
            $"{(method == HttpMethod.Post ? CollectionPath : Path)}?fieldManager={Ownership.Manager}"
                + $"&fieldValidation={(Key.Resource.IsCustom ? "Warn" : "Strict")}",
            NeedsProtobuf ? KubernetesEncoder.Encode(body) : KubernetesObject.ToUtf8(body),
            NeedsProtobuf ? KubernetesEncoder.ContentType : ApiServer.Json,
            Key.Namespace is null ? null : user
        );
}
