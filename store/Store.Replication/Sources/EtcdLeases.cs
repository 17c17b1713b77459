using System.Collections.Concurrent;
using Store.Protocol.Replication;

namespace Store.Replication.Sources;

/// <summary>Provides the TTLs of etcd's leases. etcd returns them one at a time, so they are cached.</summary>
sealed class EtcdLeases(EtcdClient etcd)
{
    const int ConcurrentRequests = 16;

    readonly ConcurrentDictionary<long, long> seconds = [];

    /// <summary>Returns a value other than 0 that identifies a set of leases.</summary>
    public static ulong DigestOf(IEnumerable<long> ids) =>
        ids.Aggregate(0UL, (sum, id) => sum + Mix(Mix((ulong)id))) | 1;

    /// <summary>Replaces the cache with a complete list.</summary>
    public void Reset(IEnumerable<ReplicatedLease> all)
    {
        seconds.Clear();
        foreach (var lease in all)
            seconds[lease.Id] = lease.Ttl;
    }

    /// <summary>Returns the requested leases, except those that are not cached and no longer exist in etcd.</summary>
    public async Task<List<ReplicatedLease>> FindAsync(IReadOnlySet<long> ids, CancellationToken cancellationToken)
    {
        await Parallel.ForEachAsync(
            ids.Where(id => !seconds.ContainsKey(id)),
            new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequests, CancellationToken = cancellationToken },
            async (id, canceled) =>
            {
                if ((await etcd.LeaseAsync(id, canceled)).GrantedTTL is > 0 and var granted)
                    seconds[id] = granted;
            }
        );
        return [.. ids.Where(seconds.ContainsKey).Select(id => new ReplicatedLease { Id = id, Ttl = seconds[id] })];
    }

    /// <summary>etcd assigns consecutive IDs, so different sets would often have the same plain sum.</summary>
    static ulong Mix(ulong value) => (value ^ (value >> 31)) * 0x9e37_79b9_7f4a_7c15;
}
