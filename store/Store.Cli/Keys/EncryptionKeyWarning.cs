using System.Text;
using Google.Protobuf;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>
/// Warns about a raw restore of values whose encryption key may have been retired. The header of each value names its
/// key, as in k8s:enc:aescbc:v1:key1:. Only the API server knows which keys it has, so this never blocks a restore.
/// </summary>
sealed class EncryptionKeyWarning(HistoryInvocation run)
{
    const int HeaderParts = 5;

    readonly HashSet<(string Directory, string Header)> seen = [];

    public async Task PrintAsync(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
        {
            if (
                change.After is null
                || change.ObjectKey() is not { } key
                || HeaderOf(change.After.Value) is not { } header
            )
                continue;
            var directory = $"{key.Prefix}{key.Resource.Directory}/";
            if (seen.Add((directory, header)) && await NewestHeaderAsync(directory) is { } newest && newest != header)
                await run.Error.WriteLineAsync(
                    $"Warning: {ControlCharacters.Escape($"{key}")} is encrypted with {header}, but the newest value"
                        + $" uses {newest}. If the API server lacks the old key, it can no longer list objects of this"
                        + " type. Without --raw, the API server checks each value."
                );
        }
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

    /// <summary>Returns <c>null</c> if the directory has no values.</summary>
    async Task<string?> NewestHeaderAsync(string directory)
    {
        var range = new KeySelection(directory, HasPrefixFlag: true);
        var request = new RangeRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var response = await run.Connection.RangeAsync(request, CancellationToken.None);
        return response.Kvs is [var newest] ? HeaderOf(newest.Value) ?? "no encryption" : null;
    }
}
