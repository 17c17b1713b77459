using System.Text;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.EtcdFormat;

/// <summary>
/// Exports one tenant in etcd's backend layout, as its clients see it. The result has the current keys with their
/// revisions, and is compacted at the cluster's revision. It has no history, users, members or other tenants' data.
/// </summary>
public static class TenantBackend
{
    const int PageKeys = 1_024,
        PageBytes = 4 << 20;

    /// <summary>
    /// Returns the buckets sorted by name. The rows are read lazily, so the view must stay pinned during enumeration.
    /// Only some row IDs and the leases are kept in memory.
    /// </summary>
    public static IReadOnlyList<BackendBucket> Buckets(PinnedView view, Tenant tenant)
    {
        var live = new UsedLeases(new(SeededHash.Comparer));
        IndexReader.Walk(view.Reader.Root, tenant.Keys.Range, long.MaxValue, descending: false, ref live);
        var rows = new OrderedRows(view.Reader.Root, tenant.Keys, (in entry) => entry.Tombstone ? null : entry.Id);
        // A key can have a lease that the tenant does not own if root wrote it, or if it predates a role tenant.
        var leases = view
            .Leases.Where(lease => lease.Tenant == tenant.Id || live.Leases.Contains(lease.Id.Value))
            .Select(lease => new LeaseInfo(
                new(tenant.Keyspace.Lease(lease.Id.Value)),
                lease.GrantedSeconds,
                lease.RemainingSeconds
            ))
            .OrderBy(lease => (ulong)lease.Id.Value)
            .ToList();
        return
        [
            new(BackendKeys.Alarm, []),
            new(BackendKeys.Cluster, []),
            new(BackendKeys.Key, Rows(view, tenant.Keyspace, rows.Ids())),
            new(BackendKeys.Lease, leases.Select(EtcdBackend.Lease)),
            new(BackendKeys.Members, []),
            new(BackendKeys.MembersRemoved, []),
            new(BackendKeys.Meta, Meta(view.View.Revision)),
        ];
    }

    static IEnumerable<BackendPair> Rows(PinnedView view, Keyspace keyspace, IEnumerable<RowId> ids)
    {
        foreach (var page in ids.Chunk(PageKeys))
        {
            var rows = view.ReadRows(page, PageBytes);
            for (var i = 0; i < page.Length; i++)
            {
                var stored = Row.KeyValue(rows[i] ?? view.Reader.Rows.Load(page[i])!.Value);
                var exported = new byte[keyspace.ClientSize(stored.Span)];
                keyspace.WriteForClient(stored.Span, exported);
                yield return new(BackendKeys.Revision(page[i]), exported);
            }
        }
    }

    /// <summary>etcd resumes at the compacted revision if it is higher than the last row's revision.</summary>
    static BackendPair[] Meta(Revision revision) =>
        [
            new(BackendKeys.FinishedCompact.ToArray(), BackendKeys.Revision(new(revision, 0))),
            new(BackendKeys.ScheduledCompact.ToArray(), BackendKeys.Revision(new(revision, 0))),
            new(BackendKeys.StorageVersion.ToArray(), Encoding.ASCII.GetBytes(EtcdBackend.StorageVersion)),
        ];

    readonly record struct UsedLeases(HashSet<long> Leases) : IEntryVisitor
    {
        public bool Visit(in KeyEntry entry)
        {
            if (!entry.Tombstone)
                Leases.Add(entry.Change.Lease);
            return true;
        }
    }
}
