using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>The result of reading one Kubernetes object from the store.</summary>
/// <param name="Resource">The object, or <c>null</c> if the key does not exist or its value cannot be decoded.</param>
readonly record struct ObjectLookup(bool Exists, JsonObject? Resource)
{
    /// <summary>Reads the object at a key.</summary>
    /// <param name="at">The point in time, or <c>null</c> for the current revision.</param>
    public static async Task<ObjectLookup> ReadAsync(HistoryConnection connection, string key, PointInTime? at)
    {
        var responses = connection.ContentAsync(new() { Key = ByteString.CopyFromUtf8(key), At = at });
        return await responses.SelectMany(response => response.Kvs).LastOrDefaultAsync() is { } keyValue
            ? new(Exists: true, KubernetesObject.Read(keyValue.Value))
            : default;
    }
}
