using Store.Protocol.Mvccpb;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Time;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Lists the changes that a former primary made after the last revision that was replicated.</summary>
public static class LostWrites
{
    const int PageBytes = 1 << 20;

    /// <summary>Returns at least one page. The view must stay pinned during enumeration.</summary>
    public static IEnumerable<LostWritesResponse> Read(PinnedView view, long common)
    {
        var floor = view.View.HistoryFloors.Highest;
        var empty = new LostWritesResponse
        {
            CommonRevision = common,
            IncompleteUntil = floor > common ? floor : 0,
            HasAuthChanges = view.View.Replication.Cluster?.Link.Divergence?.HasAuthChanges ?? false,
        };
        var times = new RevisionTimeCache(view.RevisionTimes, view.View.HistoryFloors.Lowest, nowMs: 0);
        var page = empty.Clone();
        var bytes = 0;
        foreach (var (id, row) in view.Rows(new(common)))
        {
            if (bytes >= PageBytes)
            {
                yield return page;
                page = empty.Clone();
                bytes = 0;
            }
            page.Writes.Add(new LostWrite(Of(row, view.View.Auth.Tenants)) { TimeMs = times.TimeOf(id.Main) });
            bytes += row.Length;
        }
        yield return page;
    }

    static LostWrite Of(ReadOnlyMemory<byte> row, TenantDirectory tenants)
    {
        var pair = KeyValue.Parser.ParseFrom(Row.KeyValue(row).Span);
        var tenant = tenants.OwnerOf(pair.Key.Span);
        if (tenant is not null)
            (pair.Key, pair.Lease) = (tenant.Keyspace.ToClient(pair.Key), tenant.Keyspace.Lease(pair.Lease));
        var type = Row.IsTombstone(row.Span) ? Event.Types.EventType.Delete : Event.Types.EventType.Put;
        return new()
        {
            Event = new() { Type = type, Kv = pair },
            Tenant = tenant?.Name ?? "",
        };
    }
}
