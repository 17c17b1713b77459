using System.Text;
using Google.Protobuf;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>
/// Checks the encrypted values of a restore plan. Their header names the API server's key, as in
/// k8s:enc:aescbc:v1:key1:. After a key rotation the API server may be unable to decrypt an old value, and a single
/// such Secret makes every list of Secrets fail.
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

    /// <exception cref="ConfigurationException">The API server now encrypts with another key.</exception>
    public async Task RequireCurrentKeyAsync(HistoryConnection connection)
    {
        foreach (var (prefix, header) in headers)
            if (await CurrentHeaderAsync(connection, prefix) is { } current && current != header)
                throw new ConfigurationException(
                    $"what was below {ControlCharacters.Escape(prefix)} is encrypted with {header}, and what is"
                        + $" there now with {current}: "
                        + "the API server may not be able to read it, nor anything beside it. Nothing was written"
                );
    }

    /// <summary>Returns /registry/secrets/ for /registry/secrets/default/name.</summary>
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

    /// <summary>Reads the newest value, because older ones can predate a rotation. Null if there is none.</summary>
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
        var response = await connection.Member.AskAsync(
            (channel, headers) => new KV.KVClient(channel).RangeAsync(request, headers).ResponseAsync,
            CancellationToken.None
        );
        return response.Kvs is [var newest] ? HeaderOf(newest.Value) ?? "no key" : null;
    }
}
