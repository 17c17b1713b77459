using System.Text;
using Google.Protobuf;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Checks the encrypted values of a restore plan. The header of each value identifies the API server's encryption key,
/// as in k8s:enc:aescbc:v1:key1:. After a key rotation, the API server may be unable to decrypt an old value. A single
/// Secret that cannot be decrypted causes every request that lists Secrets to fail.
/// </summary>
sealed class EncryptedValues
{
    const int HeaderParts = 5;

    readonly HashSet<(string Prefix, string Header)> headers = [];

    public void Add(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
            if (change.After is { } after && HeaderOf(after.Value) is { } header)
                headers.Add((ResourcePrefix(change.Key), header));
    }

    /// <summary>Checks that the planned values use the API server's current key.</summary>
    /// <exception cref="ConfigurationException">The API server now encrypts with a different key.</exception>
    public async Task RequireCurrentKeyAsync(HistoryConnection connection)
    {
        foreach (var (prefix, header) in headers)
            if (await CurrentHeaderAsync(connection, prefix) is { } current && current != header)
                throw new ConfigurationException(
                    $"the values to restore under {ControlCharacters.Escape(prefix)} are encrypted with {header}, but"
                        + $" the current values use {current}; the API server might be unable to decrypt the restored"
                        + $" values or to list that resource type. Nothing was written"
                );
    }

    /// <summary>
    /// Returns the resource prefix of a key, such as /registry/secrets/ for /registry/secrets/default/name.
    /// </summary>
    static string ResourcePrefix(ByteString key) => string.Join('/', key.ToStringUtf8().Split('/').Take(3)) + "/";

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
    static async Task<string?> CurrentHeaderAsync(HistoryConnection connection, string prefix)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = KeySelection.PrefixEnd(ByteString.CopyFromUtf8(prefix)),
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var response = await connection.Member.InvokeAsync(
            (channel, headers) => new KV.KVClient(channel).RangeAsync(request, headers).ResponseAsync,
            CancellationToken.None
        );
        return response.Kvs is [var newest] ? HeaderOf(newest.Value) ?? "no encryption" : null;
    }
}
