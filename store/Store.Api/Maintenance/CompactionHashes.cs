using Store.Node.Loop;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Api.Maintenance;

/// <summary>
/// Caches the HashKV result for each recent compaction revision. The hash is computed on the state just before the
/// compaction. Monitoring tools request the hash of one revision from all members. Without this cache, they would
/// report corruption if that revision were compacted between two responses. Hashing reads the whole keyspace, so unlike
/// etcd, the member computes these hashes only if a client has requested a hash recently.
/// </summary>
public sealed class CompactionHashes(TimeProvider time)
{
    /// <summary>The number of hashes to retain, which is the same as in etcd.</summary>
    const int MaxCachedHashes = 10;

    /// <summary>
    /// The maximum number of concurrent hash computations. Each computation uses a thread and disk bandwidth, and a
    /// client can request a thousand compactions per second. No hash is computed for a compaction that occurs while the
    /// limit is reached.
    /// </summary>
    internal const int MaxConcurrentHashes = 2;

    static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);

    readonly Lock gate = new();
    readonly Queue<(Revision At, Task<HashResult> Hash)> cache = [];
    long? lastRequestTimestamp;
    int running;

    public static CompactionHashes Create(INode node, TimeProvider time)
    {
        var hashes = new CompactionHashes(time);
        node.Published += hashes.OnViewPublished;
        return hashes;
    }

    /// <summary>
    /// Returns the cached hash for a revision, or <c>null</c> if no recent compaction had that revision.
    /// </summary>
    public Task<HashResult>? Find(Revision revision)
    {
        lock (gate)
        {
            lastRequestTimestamp = time.GetTimestamp();
            return cache.FirstOrDefault(hash => hash.At == revision).Hash;
        }
    }

    /// <summary>
    /// Starts a hash computation for each compaction in a newly published view, before the compacted revisions are
    /// deleted.
    /// </summary>
    internal void OnViewPublished(StateView view)
    {
        if (view.Compactions is [])
            return;
        lock (gate)
        {
            if (lastRequestTimestamp is not { } lastRequest || time.GetElapsedTime(lastRequest) > IdleTimeout)
                return;
            foreach (var compaction in view.Compactions)
                if (
                    running < MaxConcurrentHashes
                    && compaction.At > Revision.None
                    && !cache.Any(hash => hash.At == compaction.At)
                )
                    StartHash(view.Pin(), compaction);
        }
    }

    void StartHash(PinnedView view, Compaction compaction)
    {
        if (cache.Count == MaxCachedHashes)
            cache.Dequeue();
        running++;
        cache.Enqueue((compaction.At, Task.Run(ComputeHash)));

        HashResult ComputeHash()
        {
            try
            {
                using (view)
                    return view.HashKvBefore(compaction);
            }
            finally
            {
                lock (gate)
                    running--;
            }
        }
    }
}
