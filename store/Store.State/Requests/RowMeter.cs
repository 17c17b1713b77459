using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>Describes how an operation uses the rows of a range.</summary>
/// <param name="Limit">The maximum number of rows in the response.</param>
readonly record struct RowSelection(long Revision, long Limit = long.MaxValue)
{
    /// <summary>Sorting loads each value, and comparing it with others takes about as long again.</summary>
    public const int SortPasses = 2;

    /// <summary>Whether the rows beyond the limit are examined too, so that any row can be in the response.</summary>
    public bool ScansAll { get; init; }

    /// <summary>How often each value is read in addition to returning it.</summary>
    public int ValuePasses { get; init; }

    public bool KeysOnly { get; init; }

    public static RowSelection Of(RangeRequest request, long currentRevision) =>
        new(
            request.Revision > 0 ? request.Revision : currentRevision,
            request.Limit > 0 ? request.Limit : long.MaxValue
        )
        {
            ScansAll = !RangeReader.IsPlain(request),
            ValuePasses = request.SortTarget == RangeRequest.Types.SortTarget.Value ? SortPasses : 0,
            KeysOnly = request.KeysOnly,
        };
}

/// <summary>
/// Measures the rows of a range until a limit is exceeded. The sizes of current values are in the key index, so only
/// superseded rows are loaded.
/// </summary>
struct RowMeter(RangeReader reader, RowSelection selection, VisitWeights weights, long maxCost, long maxVisits)
    : IEntryVisitor
{
    /// <summary>A superseded row is loaded once to measure it and once to filter it.</summary>
    const int SupersededPasses = 2;

    long found;
    long totalCost;
    long largestCost;

    /// <summary>The number of rows in the response.</summary>
    public readonly long Count => Math.Min(found, selection.Limit);

    /// <summary>The memory for the response if it consists of the largest rows, in bytes.</summary>
    public readonly long ResponseCost => Math.Min(totalCost, Count * largestCost);

    /// <summary>The size of all visited values, in bytes.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>The time for examining values, apart from returning them.</summary>
    public long Visits { get; private set; }

    public bool Visit(in KeyEntry entry)
    {
        if (!selection.ScansAll && found == selection.Limit)
            return false;
        if (!entry.TryAt(selection.Revision, out var id))
            return true;
        var isCurrent = id == entry.Id;
        var valueBytes = isCurrent ? entry.Change.ValueBytes : SupersededBytes(entry.Found(id));
        var passes = selection.ValuePasses + (isCurrent ? 0 : SupersededPasses);
        var cost = Mvcc.ResponseCost.ForRow(MaxEncodedSize(entry.KeyBytes, selection.KeysOnly ? 0 : valueBytes));
        found++;
        totalCost += cost;
        largestCost = Math.Max(largestCost, cost);
        ValueBytes += valueBytes;
        if (passes > 0)
            Visits += passes * (weights.ExaminedRow + (entry.KeyBytes + valueBytes) / weights.ExaminedBytes);
        return ResponseCost <= maxCost && Visits <= maxVisits;
    }

    /// <summary>No revision or version of a row exceeds the current revision.</summary>
    readonly int MaxEncodedSize(int keyBytes, int valueBytes) =>
        KeyValueCodec.SizeOf(keyBytes, reader.Current, reader.Current, reader.Current, valueBytes, lease: -1);

    /// <summary>In a view, a row that a concurrent compaction has deleted counts as empty.</summary>
    readonly int SupersededBytes(FoundRow row) =>
        reader.Load(row) is { } bytes ? Row.Fields(bytes.Span).Value.Length : 0;
}
