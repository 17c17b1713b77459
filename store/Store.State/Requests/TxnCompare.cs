using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using CompareResult = Store.Protocol.Etcdserverpb.Compare.Types.CompareResult;
using CompareTarget = Store.Protocol.Etcdserverpb.Compare.Types.CompareTarget;

namespace Store.State.Requests;

/// <summary>
/// Evaluates one comparison of a transaction. If the comparison has a range end, every key in the range must satisfy
/// it. For a missing key, all numeric fields are zero and every value comparison fails, including "not equal".
/// </summary>
static class TxnCompare
{
    /// <summary>
    /// Returns the result of the comparison, or <c>null</c> if a concurrent compaction deleted a row that it needs.
    /// </summary>
    public static bool? Evaluate(RangeReader reader, Compare compare)
    {
        var range = new KeyRange(compare.Key.Span, compare.RangeEnd.Span);
        if (range.IsSingle)
            return Evaluate(
                reader,
                compare,
                IndexReader.Find(reader.Root, range.From) is { Tombstone: false } entry ? entry : null
            );
        var all = new RangeComparison(reader, compare);
        IndexReader.Walk(reader.Root, range, reader.Current, descending: false, ref all);
        return all.IsEmpty ? Evaluate(reader, compare, null) : all.Result;
    }

    /// <summary>Evaluates a comparison for each key in a range and stops at the first key that fails it.</summary>
    struct RangeComparison(RangeReader reader, Compare compare) : IEntryVisitor
    {
        public bool IsEmpty { get; private set; } = true;

        public bool? Result { get; private set; } = true;

        public bool Visit(in KeyEntry entry)
        {
            if (entry.Tombstone)
                return true;
            (IsEmpty, Result) = (false, Evaluate(reader, compare, entry));
            return Result == true;
        }
    }

    static bool? Evaluate(RangeReader reader, Compare compare, KeyEntry? entry)
    {
        if (compare.Target == CompareTarget.Value)
            return EvaluateValue(reader, compare, entry);
        var (actual, expected) = compare.Target switch
        {
            CompareTarget.Version => (entry?.Change.Version ?? 0, compare.Version),
            CompareTarget.Create => (entry?.Change.Create ?? 0, compare.CreateRevision),
            CompareTarget.Mod => (entry?.Main ?? 0, compare.ModRevision),
            CompareTarget.Lease => (Keyspace.Lease(entry?.Change.Lease ?? 0, compare.LeaseMask), compare.Lease),
            _ => (0, 0),
        };
        return Satisfies(compare.Result, actual.CompareTo(expected));
    }

    static bool? EvaluateValue(RangeReader reader, Compare compare, KeyEntry? entry)
    {
        if (entry is not { } found)
            return false;
        if (reader.Rows.Load(found.Id, isNewest: true) is not { } row)
            return null;
        return Satisfies(compare.Result, Row.Fields(row.Span).Value.SequenceCompareTo(compare.Value.Span));
    }

    static bool Satisfies(CompareResult expected, int order) =>
        expected switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => true,
        };
}
