using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Cli.Connections;
using Store.Cli.KubernetesApi;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

/// <summary>
/// Handles values that the API server encrypted. The header of each value identifies the encryption key, as in
/// k8s:enc:aescbc:v1:key1:. After a key rotation, the API server may be unable to decrypt an old value. A single Secret
/// that cannot be decrypted causes every request that lists Secrets to fail.
/// </summary>
sealed class EncryptedValues(MemberConnection connection, CancellationToken cancellation = default)
{
    const int HeaderParts = 5;

    readonly Dictionary<string, string?> currentHeaders = new(StringComparer.Ordinal);

    /// <summary>Checks that the values of a raw restore use the API server's current key.</summary>
    /// <exception cref="ConfigurationException">The API server now encrypts with a different key.</exception>
    public async Task RequireCurrentKeyAsync(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
            if (
                change is { After: { } after }
                && change.ObjectKey() is { } key
                && await KeyMismatchAsync(key, after.Value) is { } problem
            )
                throw new ConfigurationException($"cannot restore {ChangeKey(key)}: {problem}. Nothing was written");

        static string ChangeKey(KubernetesKey key) => ControlCharacters.Escape(key.ToString());
    }

    /// <summary>Returns why the API server may be unable to decrypt a value, or <c>null</c>.</summary>
    public async Task<string?> KeyMismatchAsync(KubernetesKey key, ByteString value)
    {
        if (HeaderOf(value) is not { } header)
            return null;
        var directory = $"{key.Prefix}{key.Resource.Directory}/";
        if (!currentHeaders.TryGetValue(directory, out var current))
            current = currentHeaders[directory] = await CurrentHeaderAsync(directory);
        return current is null || current == header
            ? null
            : $"it is encrypted with {header}, but the current values use {current}, so the API server might be unable"
                + " to decrypt it or to list that resource type";
    }

    public static async Task<ApiType?> TypeOfAsync(
        ApiDiscovery discovery,
        KubernetesKey key,
        CancellationToken token
    ) =>
        key.Resource.Group is { } group
            ? await discovery.FindAsync(group, apiVersion: null, type => type.Plural == key.Resource.Plural, token)
            : null;

    /// <summary>
    /// Has the API server decrypt a value. The ciphertext is bound to its key, so it is read at a revision at which
    /// it was stored there. The caller can then write the object through authorization and admission as usual.
    /// </summary>
    /// <exception cref="ConfigurationException">The API server did not return the object.</exception>
    public async Task<JsonObject> DecryptAsync(ApiServer server, ApiType type, KubernetesKey key, ByteString value)
    {
        var revision = await new TemporaryWrites(connection).WriteAsync(key, value);
        var name = string.Concat(key.Name.Select(each => each is '\\' or ',' or '=' ? $"\\{each}" : $"{each}"));
        var list = await server.GetAsync(
            $"{type.CollectionPath(key.Namespace)}?fieldSelector=metadata.name%3D{Uri.EscapeDataString(name)}"
                + $"&resourceVersion={revision}&resourceVersionMatch=Exact",
            cancellation
        );
        if (list.Body.Items("items").FirstOrDefault()?.DeepClone() is not JsonObject resource)
            throw new ConfigurationException($"the API server did not decrypt it: {list.Message}");
        (resource["apiVersion"], resource["kind"]) = (type.ApiVersion, type.Kind);
        return resource;
    }

    static string? HeaderOf(ByteString value)
    {
        if (!KubernetesObject.IsEncrypted(value))
            return null;
        var end = 0;
        for (var parts = 0; parts < HeaderParts && end < value.Length; end++)
            parts += value[end] == ':' ? 1 : 0;
        return ControlCharacters.Escape(Encoding.UTF8.GetString(value.Span[..end]));
    }

    /// <summary>
    /// Returns the header of the most recently written value, because older values can predate a key rotation. Returns
    /// <c>null</c> if the prefix has no values.
    /// </summary>
    async Task<string?> CurrentHeaderAsync(string prefix)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = KeySelection.PrefixEnd(ByteString.CopyFromUtf8(prefix)),
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var response = await connection.RangeAsync(request, cancellation);
        return response.Kvs is [var newest] ? HeaderOf(newest.Value) ?? "no encryption" : null;
    }
}
