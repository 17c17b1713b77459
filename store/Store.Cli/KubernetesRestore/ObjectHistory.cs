using Google.Protobuf;
using Store.Cli.Connections;
using Store.History.Kubernetes;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;

namespace Store.Cli.KubernetesRestore;

/// <summary>The stored values of an object at the restored revision and now.</summary>
/// <param name="Current">The current value, or <c>null</c> if the object is deleted.</param>
sealed record ObjectVersions(KubernetesKey Key, ByteString Restored, ByteString? Current);

/// <summary>Reads the stored versions of individual Kubernetes objects.</summary>
sealed class ObjectHistory(MemberConnection connection, CancellationToken cancellation)
{
    public async Task<KeyValue?> CurrentAsync(KubernetesKey key) =>
        (await connection.RangeAsync(new RangeRequest { Key = BytesOf(key) }, cancellation)).Kvs.FirstOrDefault();

    public async Task<ByteString?> AtAsync(KubernetesKey key, long revision)
    {
        var request = new ContentRequest
        {
            Key = BytesOf(key),
            At = new() { Revision = revision },
        };
        var found = connection.ContentAsync(request).SelectMany(response => response.Kvs);
        return (await found.LastOrDefaultAsync(cancellation))?.Value;
    }

    /// <summary>Returns all objects of a cluster-scoped built-in type at a revision.</summary>
    public IAsyncEnumerable<KeyValue> AllAtAsync(string prefix, string directory, long revision)
    {
        var start = ByteString.CopyFromUtf8($"{prefix}{directory}/");
        var request = new ContentRequest
        {
            Key = start,
            RangeEnd = KeySelection.PrefixEnd(start),
            At = new() { Revision = revision },
        };
        return connection.ContentAsync(request).SelectMany(response => response.Kvs);
    }

    /// <summary>Returns the versions that were written after a revision, newest first.</summary>
    public IAsyncEnumerable<KeyValue> SinceAsync(KubernetesKey key, long revision)
    {
        var request = new ChangesRequest
        {
            Key = BytesOf(key),
            Since = new() { Revision = revision },
            WithBackups = true,
        };
        return connection
            .ChangesAsync(request)
            .SelectMany(response => response.Changes)
            .Where(change => change.After is not null)
            .Select(change => change.After);
    }

    /// <summary>
    /// Finds the write that began an object's latest deletion, either by removing the key or by setting the
    /// deletionTimestamp. Its <c>Before</c> is the last live version. Returns <c>null</c> if the history has none.
    /// </summary>
    /// <param name="until">The last revision to search, or <c>null</c> for the current revision.</param>
    public async Task<Change?> DeletionAsync(KubernetesKey key, long? until = null)
    {
        var request = new ChangesRequest
        {
            Key = BytesOf(key),
            Before = until is { } last ? new() { Revision = last + 1 } : null,
            WithBackups = true,
        };
        return await connection
            .ChangesAsync(request)
            .SelectMany(response => response.Changes)
            .FirstOrDefaultAsync(
                change =>
                    change.Before is { } before
                    && !IsTerminating(before.Value)
                    && (change.After is null || IsTerminating(change.After.Value)),
                cancellation
            );
    }

    public static bool IsTerminating(ByteString? value) =>
        value is not null && KubernetesObject.Read(value).IsTerminating();

    public static ByteString BytesOf(KubernetesKey key) => ByteString.CopyFromUtf8(key.ToString());

    /// <summary>Returns the key of a cluster-scoped built-in object under the same prefix as another key.</summary>
    public static KubernetesKey ClusterKey(KubernetesKey sibling, string directory, string name) =>
        new(sibling.Prefix, KubernetesResource.BuiltIn[directory], Namespace: null, name);
}
