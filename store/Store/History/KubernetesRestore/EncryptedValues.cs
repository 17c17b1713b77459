using System.Text;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>
/// Values that an API server has encrypted begin with the name of its key: k8s:enc:aescbc:v1:key1:. One that names
/// another key than its neighbours of today may be unreadable, and an API server that cannot read one Secret lists
/// none of them.
/// </summary>
static class EncryptedValues
{
    const int PartsOfHeader = 5;

    /// <summary>Before they are put back as they were.</summary>
    /// <exception cref="ConfigurationException">The API server has another key by now.</exception>
    public static async Task CheckAsync(HistoryQuestion asked, IReadOnlySet<(string Folder, string Header)> headers)
    {
        foreach (var (folder, header) in headers)
            if (await HeaderOfNeighboursAsync(asked, folder) is { } today && today != header)
                throw new ConfigurationException(
                    $"what was below {ControlCharacters.Escape(folder)} is encrypted with {header}, and what is"
                        + $" there now with {today}: "
                        + "the API server may not be able to read it, nor anything beside it. Nothing was written"
                );
    }

    /// <summary>Notes with what the values of a folder are encrypted.</summary>
    public static void Note(ISet<(string Folder, string Header)> headers, IEnumerable<Change> changes)
    {
        foreach (var change in changes)
            if (change.After is { } after && HeaderOf(after.Value) is { } header)
                headers.Add((FolderOf(change.Key), header));
    }

    /// <summary>All that is needed of it to tell about it.</summary>
    public static Change WithoutValues(Change change) => new() { Key = change.Key, Kind = change.Kind };

    /// <summary>How to put back what only the API server can read: a command for each folder.</summary>
    public static IEnumerable<string> WaysBack(HistoryQuestion asked, IReadOnlyCollection<Change> changes, long then)
    {
        if (changes.Count == 0)
            yield break;
        yield return $"{changes.Count} left out that the API server has encrypted. If it still has the key, this puts"
            + " them back:";
        foreach (var folder in changes.GroupBy(change => ParentOf(change.Key.ToStringUtf8())))
        {
            var isWhole = folder.Key.StartsWith(asked.Name, StringComparison.Ordinal);
            var place = ShellQuoting.Of(isWhole ? folder.Key : asked.Name);
            var prefix = !isWhole && asked.Given.Has("prefix") ? " --prefix" : "";
            var deleted = folder.All(change => change.Kind == ChangeKind.Created) ? " --only-deleted" : "";
            yield return $"store restore {place}{prefix} --to {then}{deleted} --raw";
        }
    }

    static string ParentOf(string key) => key[..(key.LastIndexOf('/') + 1)];

    /// <summary>/registry/secrets/ of /registry/secrets/default/name.</summary>
    static string FolderOf(ByteString key) => string.Join('/', key.ToStringUtf8().Split('/').Take(3)) + "/";

    static string? HeaderOf(ByteString value)
    {
        if (!KubernetesObject.IsEncrypted(value))
            return null;
        var end = 0;
        for (var parts = 0; parts < PartsOfHeader && end < value.Length; end++)
            parts += value[end] == ':' ? 1 : 0;
        return ControlCharacters.Escape(Encoding.UTF8.GetString(value.Span[..end]));
    }

    /// <summary>Null where there are none that tell.</summary>
    static async Task<string?> HeaderOfNeighboursAsync(HistoryQuestion asked, string folder)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(folder),
            RangeEnd = HistoryQuestion.EndOf(ByteString.CopyFromUtf8(folder)),
            // The newest: after a change of keys older ones may still stand there as they were.
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var found = await asked.Client.AskAsync(
            (channel, headers) => new KV.KVClient(channel).RangeAsync(request, headers).ResponseAsync,
            CancellationToken.None
        );
        return found.Kvs is [var newest] ? HeaderOf(newest.Value) ?? "no key" : null;
    }
}
