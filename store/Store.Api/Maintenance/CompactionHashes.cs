using Store.Node.Replication;
using Store.State;

namespace Store.Api.Maintenance;

/// <summary>
/// HashKV of the revisions of the last compactions, as it was right before them. A monitor asks all members for the
/// hash of one revision, and would take a compaction of just that revision between two answers for damage. It reads
/// everything to sum that up, so it does while there is somebody who asks for hashes; etcd does always.
/// </summary>
public sealed class CompactionHashes(TimeProvider time)
{
    /// <summary>As many as etcd keeps.</summary>
    const int KeptMax = 10;

    /// <summary>Each keeps a thread and the disk busy, and a client may compact a thousand times a second. Of the
    /// compactions that come meanwhile there is no hash.</summary>
    internal const int RunningMax = 2;

    static readonly TimeSpan InterestMax = TimeSpan.FromHours(1);

    readonly Lock gate = new();
    readonly Queue<(Revision At, Task<HashResult> Hash)> kept = [];
    long? askedTimestamp;
    int running;

    public static CompactionHashes Of(INode loop, TimeProvider time)
    {
        var hashes = new CompactionHashes(time);
        loop.Published += hashes.Follow;
        return hashes;
    }

    /// <summary>Null for a revision at which nothing was compacted lately.</summary>
    public Task<HashResult>? Find(Revision revision)
    {
        lock (gate)
        {
            askedTimestamp = time.GetTimestamp();
            return kept.FirstOrDefault(hash => hash.At == revision).Hash;
        }
    }

    /// <summary>Before anything is deleted for the compactions of the view.</summary>
    internal void Follow(StateView view)
    {
        if (view.Compactions is [])
            return;
        lock (gate)
        {
            if (askedTimestamp is not { } asked || time.GetElapsedTime(asked) > InterestMax)
                return;
            foreach (var compaction in view.Compactions)
                if (
                    running < RunningMax
                    && compaction.At > Revision.None
                    && !kept.Any(hash => hash.At == compaction.At)
                )
                    Keep(view.Pin(), compaction);
        }
    }

    void Keep(PinnedView view, Compaction compaction)
    {
        if (kept.Count == KeptMax)
            kept.Dequeue();
        running++;
        kept.Enqueue((compaction.At, Task.Run(Sum)));

        HashResult Sum()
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
