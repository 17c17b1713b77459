using Store.Protocol.Etcdserverpb;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Mvcc;

/// <summary>
/// Filters and sorts the rows of an index traversal. If the request has a limit, only that many rows are kept in a
/// heap. A sorted page of a large range therefore needs memory only for that page, whereas etcd loads the whole range.
/// Ties are ordered by key.
/// </summary>
/// <param name="maxCost">The memory limit for the rows that are retained for sorting, in bytes.</param>
struct SelectedRows(RangeRequest request, RangeReader reader, long revision, long limit, long maxCost) : IEntryVisitor
{
    readonly PriorityQueue<Candidate, Candidate>? best = limit < long.MaxValue ? new(OrderOf(request).Reversed) : null;
    readonly List<Candidate> all = [];
    long cost;

    /// <summary>The number of rows that passed the filters, including those beyond the limit.</summary>
    public long Matched { get; private set; }

    /// <summary>
    /// The error that stopped the traversal. It is <c>Compacted</c> if a concurrent compaction deleted a row, or
    /// <see cref="StoreError.ResponseTooLarge"/> if sorting needs too much memory.
    /// </summary>
    public StoreError Error { get; private set; }

    public bool Visit(in KeyEntry entry)
    {
        if (!entry.TryAt(revision, out var id))
            return true;
        if (ToCandidate(entry, id) is not { } candidate)
        {
            Error = StoreError.Compacted;
            return false;
        }
        if (!RangeReader.PassesFilters(request, id.Main.Value, candidate.Create))
            return true;
        Matched++;
        cost += candidate.Cost;
        if (best is null)
            all.Add(candidate);
        else if (best.Count < limit)
            best.Enqueue(candidate, candidate);
        else
            cost -= best.EnqueueDequeue(candidate, candidate).Cost;
        if (cost <= maxCost)
            return true;
        Error = StoreError.ResponseTooLarge;
        return false;
    }

    public readonly List<FoundRow> InOrder()
    {
        if (best is not null)
            foreach (var (candidate, _) in best.UnorderedItems)
                all.Add(candidate);
        all.Sort(OrderOf(request));
        return all.ConvertAll(candidate => candidate.Found);
    }

    static RowOrder OrderOf(RangeRequest request) => new(request.SortTarget, request.SortOrder == SortOrder.Descend);

    readonly Candidate? ToCandidate(in KeyEntry entry, RowId id)
    {
        var found = entry.Found(id);
        if (request.SortTarget != SortTarget.Value && found.IsNewest)
            return new(found, Matched, entry.Change.Create, entry.Change.Version, default);
        if (reader.Load(found) is not { } row)
            return null;
        var fields = Row.Fields(row.Span);
        var value = request.SortTarget == SortTarget.Value ? ValueOf(row, fields) : default;
        return new(found, Matched, fields.Create, fields.Version, value);
    }

    static ReadOnlyMemory<byte> ValueOf(ReadOnlyMemory<byte> row, in KeyValueFields fields)
    {
        if (fields.Value.IsEmpty)
            return default;
        row.Span.Overlaps(fields.Value, out var at);
        return row.Slice(at, fields.Value.Length);
    }

    /// <summary>A row that passed the filters, with the fields needed to sort it.</summary>
    /// <param name="Ordinal">The row's position in key order.</param>
    internal readonly record struct Candidate(
        FoundRow Found,
        long Ordinal,
        long Create,
        long Version,
        ReadOnlyMemory<byte> Value
    )
    {
        /// <summary>The memory that the candidate retains, in bytes.</summary>
        public long Cost => ResponseCost.Found + Value.Length;
    }

    sealed class RowOrder(SortTarget target, bool descending) : IComparer<Candidate>
    {
        public IComparer<Candidate> Reversed => Comparer<Candidate>.Create((a, b) => Compare(b, a));

        public int Compare(Candidate x, Candidate y)
        {
            var result = target switch
            {
                SortTarget.Key => x.Ordinal.CompareTo(y.Ordinal),
                SortTarget.Version => x.Version.CompareTo(y.Version),
                SortTarget.Create => x.Create.CompareTo(y.Create),
                SortTarget.Mod => x.Found.Id.Main.CompareTo(y.Found.Id.Main),
                SortTarget.Value => x.Value.Span.SequenceCompareTo(y.Value.Span),
                _ => 0,
            };
            if (result == 0)
                return x.Ordinal.CompareTo(y.Ordinal);
            return descending ? -result : result;
        }
    }
}
