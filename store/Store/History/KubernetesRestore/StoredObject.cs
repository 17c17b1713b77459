using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>A single object as the store has it.</summary>
/// <param name="IsThere">Under its key there is a value, whether or not anybody can read it.</param>
readonly record struct StoredObject(bool IsThere, JsonObject? Content)
{
    /// <param name="moment">Null for now.</param>
    public static async Task<StoredObject> ReadAsync(HistoryQuestion asked, string key, PointInTime? moment)
    {
        var request = new ContentRequest { Key = ByteString.CopyFromUtf8(key), At = moment };
        var found = default(StoredObject);
        await foreach (var answer in asked.AskAsync((history, headers) => history.Content(request, headers)))
            if (answer.Kvs is [var keyValue])
                found = new(true, KubernetesObject.Read(keyValue.Value));
        return found;
    }
}
