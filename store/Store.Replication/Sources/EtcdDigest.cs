using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.State.Links;
using Store.Telemetry.Throttling;

namespace Store.Replication.Sources;

/// <summary>Computes the <see cref="ContentHash"/> of etcd's keys from range requests.</summary>
/// <param name="withModRevision">Whether the target keeps etcd's revisions.</param>
sealed class EtcdDigest(EtcdClient etcd, bool withModRevision)
{
    const long PageBytes = 16 << 20,
        FirstPageKeys = 100,
        MaxPageKeys = 10_000;

    /// <summary>
    /// The ends of the pages of the last complete digest. For a request with <c>min_mod_revision</c>, etcd ignores the
    /// limit and loads the whole range before it filters the keys. Such requests are bounded by these keys instead.
    /// </summary>
    List<ByteString> pageEnds = [EtcdClient.Zero];

    /// <param name="throttle">Limits the rate in bytes at which all keys are read.</param>
    public Task<ContentDigest> ComputeAsync(
        DigestRequest request,
        TokenBucket throttle,
        CancellationToken cancellationToken
    ) =>
        request.AfterRevision == 0
            ? OfAllAsync(request.Revision, throttle, cancellationToken)
            : OfModifiedAsync(request, cancellationToken);

    async Task<ContentDigest> OfAllAsync(long revision, TokenBucket throttle, CancellationToken cancellationToken)
    {
        var digest = new ContentDigest();
        var ends = new List<ByteString>();
        var range = new RangeRequest
        {
            Key = EtcdClient.Zero,
            RangeEnd = EtcdClient.Zero,
            Revision = revision,
            Limit = FirstPageKeys,
        };
        while (true)
        {
            var page = await etcd.RangeAsync(range, cancellationToken);
            Add(digest, page, page.Kvs.Count);
            if (!page.More)
                break;
            var bytes = page.CalculateSize();
            await throttle.WaitAsync(bytes, cancellationToken);
            ends.Add(range.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]));
            range.Limit = Math.Clamp(range.Limit * PageBytes / bytes, 1, Math.Min(2 * range.Limit, MaxPageKeys));
        }
        pageEnds = [.. ends, EtcdClient.Zero];
        return digest;
    }

    async Task<ContentDigest> OfModifiedAsync(DigestRequest request, CancellationToken cancellationToken)
    {
        var digest = new ContentDigest();
        var range = new RangeRequest
        {
            RangeEnd = EtcdClient.Zero,
            Revision = request.Revision,
            MinModRevision = request.AfterRevision + 1,
        };
        foreach (var end in pageEnds)
        {
            range.Key = range.RangeEnd;
            range.RangeEnd = end;
            var page = await etcd.RangeAsync(range, cancellationToken);
            // The count includes the keys that were filtered out.
            Add(digest, page, page.Count);
        }
        return digest;
    }

    void Add(ContentDigest digest, RangeResponse page, long keys)
    {
        digest.Keys += keys;
        foreach (var pair in page.Kvs)
            digest.Hash += ContentHash.Of(pair, withModRevision);
    }
}
