using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>The result of decrypting a value. Both parts are <c>null</c> if the API server could not read it.</summary>
/// <param name="Value">The object as JSON.</param>
/// <param name="Rejection">The API server's reason for not decrypting the value that it has read.</param>
sealed record Decryption(ByteString? Value = null, string? Rejection = null);

/// <summary>
/// Has the API server decrypt values. Only it has the keys, so only it knows what it can decrypt. A ciphertext is bound
/// to its storage key, and must therefore be read at a revision at which it was stored there.
/// </summary>
sealed class EncryptedValues(IObjectStorage connection, ApiServer server, CancellationToken cancellation)
{
    readonly ApiDiscovery discovery = new(server);
    readonly Dictionary<KubernetesKey, Decryption> known = [];
    bool isCompacted;

    /// <summary>The current objects of the type and namespace that were listed last.</summary>
    (string Path, Dictionary<string, JsonNode> Objects) listed = ("", []);

    /// <summary>
    /// Decrypts the restored value without writing. That is possible until its revision is compacted.
    /// </summary>
    public async Task<Decryption> ReadAsync(ObjectVersions versions, long revision)
    {
        var key = versions.Key;
        if (versions.IsUnchanged)
            return await UnchangedAsync(key);
        if (known.TryGetValue(key, out var decryption))
            return decryption;
        if (isCompacted || await TypeOfAsync(key) is not { } type)
            return new();
        var (resource, response) = await ListAsync(type, key, revision);
        isCompacted = response.Status == HttpStatusCode.Gone;
        var isRejected = response.Status == HttpStatusCode.InternalServerError;
        return known[key] = new(Encode(resource), isRejected ? Rejection(response) : null);
    }

    /// <summary>Returns the API server's view of an existing object, or <c>null</c>.</summary>
    public async Task<JsonObject?> CurrentAsync(KubernetesKey key) =>
        await TypeOfAsync(key) is { } type
        && await server.GetAsync(type.ObjectPath(key.Namespace, key.Name), cancellation) is { IsSuccess: true } found
            ? found.Body as JsonObject
            : null;

    /// <summary>
    /// Reveals the deletion of an existing encrypted object, which only the API server can see. If the object is
    /// terminating, its current value is replaced with JSON. The API server is queried after the store, so the
    /// garbage collector may also have removed the object by now.
    /// </summary>
    public async Task<ObjectVersions> RevealDeletionAsync(ObjectVersions versions)
    {
        var key = versions.Key;
        if (versions.Current is null || !KubernetesObject.IsEncrypted(versions.Current))
            return versions;
        if (versions.IsUnchanged && await UnchangedAsync(key) is { Value: not null })
            return versions;
        if (!versions.IsUnchanged && await CurrentAsync(key) is { } live)
            return live.IsTerminating() ? versions with { Current = Encode(live) } : versions;
        if (await new ObjectHistory(connection, cancellation).CurrentAsync(key) is not null)
            return versions;
        known.Remove(key);
        return versions with { Current = null, IsUnchanged = false };
    }

    /// <summary>Decrypts a version, or returns <c>null</c>.</summary>
    /// <param name="revision">A revision at which the key had the value.</param>
    /// <param name="mayWrite">Whether to store the value briefly if that revision is compacted.</param>
    public async Task<JsonObject?> VersionAsync(KubernetesKey key, ByteString value, long revision, bool mayWrite)
    {
        if (await TypeOfAsync(key) is not { } type)
            return null;
        var (resource, response) = await ListAsync(type, key, revision);
        if (response.Status == HttpStatusCode.Gone && mayWrite)
            (resource, _) = await ListAsync(type, key, await StoreBrieflyAsync(key, value));
        return resource;
    }

    /// <summary>Decrypts a value of any age, by storing it briefly.</summary>
    /// <exception cref="ConfigurationException">The API server did not return the object.</exception>
    public async Task<EarlierObject> DecryptAsync(KubernetesKey key, ByteString value)
    {
        var type = await TypeOfAsync(key) ?? throw new ConfigurationException("the API server does not serve its type");
        var (resource, response) = await ListAsync(type, key, await StoreBrieflyAsync(key, value));
        return resource is null ? throw new ConfigurationException(Rejection(response))
            : EarlierObject.Mismatch(key, resource) is { } mismatch ? throw new ConfigurationException(mismatch)
            : new(key, type, resource);
    }

    async Task<long> StoreBrieflyAsync(KubernetesKey key, ByteString value) =>
        await new TemporaryWrites(await connection.ForWritesAsync()).WriteAsync(key, value);

    async Task<(JsonObject? Resource, ApiResponse Response)> ListAsync(ApiType type, KubernetesKey key, long revision)
    {
        var name = string.Concat(key.Name.Select(each => each is '\\' or ',' or '=' ? $"\\{each}" : $"{each}"));
        var list = await server.GetAsync(
            $"{type.CollectionPath(key.Namespace)}?fieldSelector=metadata.name%3D{Uri.EscapeDataString(name)}"
                + $"&resourceVersion={revision}&resourceVersionMatch=Exact",
            cancellation
        );
        return (WithType(list.Body.Items("items").FirstOrDefault(), type), list);
    }

    async Task<Decryption> UnchangedAsync(KubernetesKey key) =>
        known.GetValueOrDefault(key) ?? (known[key] = new(await ListedAsync(key)));

    /// <summary>Reads a current object. Keys arrive in order, so one request serves a whole namespace.</summary>
    async Task<ByteString?> ListedAsync(KubernetesKey key)
    {
        if (await TypeOfAsync(key) is not { } type)
            return null;
        if (type.CollectionPath(key.Namespace) is var path && path != listed.Path)
        {
            var items = (await server.GetAsync(path, cancellation)).Body.Items("items");
            listed = (path, items.ToDictionary(item => item.Text("metadata", "name")!, StringComparer.Ordinal));
        }
        return Encode(WithType(listed.Objects.GetValueOrDefault(key.Name), type));
    }

    /// <summary>The items of a list lack their type.</summary>
    static JsonObject? WithType(JsonNode? item, ApiType type)
    {
        if (item?.DeepClone() is not JsonObject resource)
            return null;
        (resource["apiVersion"], resource["kind"]) = (type.ApiVersion, type.Kind);
        return resource;
    }

    async Task<ApiType?> TypeOfAsync(KubernetesKey key) =>
        key.Resource.Group is { } group
        && ApiType.IsPathSegment(key.Name)
        && ApiType.IsPathSegment(key.Namespace ?? "-")
            ? await discovery.FindAsync(
                group,
                apiVersion: null,
                type => type.Plural == key.Resource.Plural,
                cancellation
            )
            : null;

    static string Rejection(ApiResponse response) =>
        $"the API server did not decrypt it ({response.Message}); if its encryption key was retired, add that key to"
        + " the encryption configuration again, after the current one";

    static ByteString? Encode(JsonObject? resource) =>
        resource is null ? null : UnsafeByteOperations.UnsafeWrap(KubernetesObject.ToUtf8(resource));
}
