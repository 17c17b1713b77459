using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Store.Replication.Sources;

/// <summary>
/// Identifies a Kubernetes pod. A pod cannot replace the etcd that stores it, because the switchover would make its own
/// Kubernetes cluster read-only.
/// </summary>
public sealed record PodIdentity(string Namespace, string Name, string Uid)
{
    const int PageKeys = 10_000;

    /// <summary>The pod of this process, or <c>null</c> if its environment names none.</summary>
    public static PodIdentity? Current =>
        (Variable("POD_NAMESPACE"), Variable("POD_NAME"), Variable("POD_UID"))
            is ({ } podNamespace, { } name, { Length: > 0 } uid)
            ? new(podNamespace, name, uid)
            : null;

    /// <summary>Searches all keys, because the API server's prefix is not known.</summary>
    public async Task<bool> IsStoredInAsync(EtcdClient etcd, CancellationToken canceled)
    {
        var suffix = ByteString.CopyFromUtf8($"/pods/{Namespace}/{Name}");
        var uid = ByteString.CopyFromUtf8(Uid);
        var range = new RangeRequest
        {
            Key = EtcdClient.Zero,
            RangeEnd = EtcdClient.Zero,
            KeysOnly = true,
            Limit = PageKeys,
        };
        while (true)
        {
            var page = await etcd.RangeAsync(range, canceled);
            foreach (var key in page.Kvs.Select(pair => pair.Key).Where(key => key.Span.EndsWith(suffix.Span)))
                if (
                    (await etcd.RangeAsync(new() { Key = key }, canceled)).Kvs.Any(pair =>
                        pair.Value.Span.IndexOf(uid.Span) >= 0
                    )
                )
                    return true;
            if (!page.More)
                return false;
            range.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }

    static string? Variable(string name) => Environment.GetEnvironmentVariable(name);
}
