using Store.Protocol.Etcdserverpb;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State;

/// <summary>
/// Filters and sorts what a walk finds. With a limit only the best rows so far are held, in a heap whose top is the
/// worst of them, so that a sorted page of a large range costs the memory of the page (etcd fetches the whole range).
/// Equal rows come in order of their keys.
/// </summary>
/// <param name="costMax">Of the rows that are held while they are compared.</param>
struct SelectedRows(RangeRequest request, RangeReader reader, long revision, long limit, long costMax) : IEntryVisitor
{
    readonly PriorityQueue<Candidate, Candidate>? best = limit < long.MaxValue ? new(OrderOf(request).Reversed) : null;
    readonly List<Candidate> all = [];
    long cost;

    /// <summary>Rows that passed the filters, with those beyond the limit.</summary>
    public long Matched { get; private set; }

    /// <summary>Compacted: a row was gone from the engine, compaction overtook this read. AnswerTooLarge: what must be
    /// held to sort it is too much.</summary>
    public StoreError Error { get; private set; }

    public bool Visit(in KeyEntry entry)
    {
        if (!entry.TryAt(revision, out var id))
            return true;
        if (Describe(entry, id) is not { } candidate)
        {
            Error = StoreError.Compacted;
            return false;
        }
        if (!Passes(candidate))
            return true;
        Matched++;
        cost += candidate.Cost;
        if (best is null)
            all.Add(candidate);
        else if (best.Count < limit)
            best.Enqueue(candidate, candidate);
        else
            cost -= best.EnqueueDequeue(candidate, candidate).Cost;
        if (cost <= costMax)
            return true;
        Error = StoreError.AnswerTooLarge;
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

    readonly Candidate? Describe(in KeyEntry entry, RowId id)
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

    readonly bool Passes(in Candidate candidate)
    {
        var (mod, create) = (candidate.Found.Id.Main.Value, candidate.Create);
        return (request.MaxModRevision == 0 || mod <= request.MaxModRevision)
            && (request.MinModRevision == 0 || mod >= request.MinModRevision)
            && (request.MaxCreateRevision == 0 || create <= request.MaxCreateRevision)
            && (request.MinCreateRevision == 0 || create >= request.MinCreateRevision);
    }

    /// <param name="Place">In the order of the keys, in which they are found.</param>
    internal readonly record struct Candidate(
        FoundRow Found,
        long Place,
        long Create,
        long Version,
        ReadOnlyMemory<byte> Value
    )
    {
        /// <summary>The bytes that it takes while it is held.</summary>
        public long Cost => ResponseCost.Found + Value.Length;
    }

    sealed class RowOrder(SortTarget target, bool descending) : IComparer<Candidate>
    {
        public IComparer<Candidate> Reversed => Comparer<Candidate>.Create((a, b) => Compare(b, a));

        public int Compare(Candidate x, Candidate y)
        {
            var result = target switch
            {
                SortTarget.Key => x.Place.CompareTo(y.Place),
                SortTarget.Version => x.Version.CompareTo(y.Version),
                SortTarget.Create => x.Create.CompareTo(y.Create),
                SortTarget.Mod => x.Found.Id.Main.CompareTo(y.Found.Id.Main),
                SortTarget.Value => x.Value.Span.SequenceCompareTo(y.Value.Span),
                _ => 0,
            };
            if (result == 0)
                return x.Place.CompareTo(y.Place);
            return descending ? -result : result;
        }
    }
}
