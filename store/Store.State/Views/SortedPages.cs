using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Views;

/// <summary>
/// Pages through a range that is not in key order by merging its <see cref="SortedRun"/> instances. It takes O(n log n)
/// time, and its memory does not depend on the size of the keys and values.
/// </summary>
sealed class SortedPages : RangePages
{
    readonly RangeReader reader;
    readonly RangeRequest request;
    readonly SortKeys keys;

    /// <summary>The next row of each run that has one.</summary>
    readonly PriorityQueue<(SortedRun Run, int Position), SortKey> heads;
    long returned;

    SortedPages(RangeReader reader, RangeRequest request, SortKeys keys)
    {
        this.reader = reader;
        this.request = request;
        this.keys = keys;
        heads = new(keys);
    }

    /// <summary>The number of rows that pass the filters, including those beyond the limit.</summary>
    public long Matched { get; private init; }

    /// <summary>The memory that the pages retain, in bytes.</summary>
    public long Bytes { get; private init; }

    public override long RemainingCount => Matched - returned;

    public override bool More => returned < Matched;

    /// <summary>Sorts a range. Returns <c>null</c> if that needs more than <paramref name="maxBytes"/>.</summary>
    public static SortedPages? TryCreate(RangeReader reader, RangeRequest request, long maxBytes)
    {
        var keys = new SortKeys(reader, request);
        if (SortedRun.SortAll(reader, request, keys, maxBytes, out var matched) is not { } runs)
            return null;
        var pages = new SortedPages(reader, request, keys) { Matched = matched, Bytes = runs.Sum(run => run.Bytes) };
        foreach (var run in runs)
            pages.Enqueue(run, position: 0);
        return pages;
    }

    public override FoundRow[] Next(long maxRows, long maxBytes, Func<FoundRow, int> sizeOf, out long bytes)
    {
        List<FoundRow> page = [];
        bytes = 0;
        while (page.Count < maxRows && bytes <= maxBytes && heads.TryDequeue(out var head, out var key))
        {
            page.Add(key.Row);
            bytes += KeyValueCodec.FieldSize(sizeOf(key.Row));
            if (head.Position + 1 < head.Run.Count)
                Enqueue(head.Run, head.Position + 1);
        }
        returned += page.Count;
        return [.. page];
    }

    public override RangePages Copy()
    {
        var copy = new SortedPages(reader, request, keys)
        {
            Matched = Matched,
            Bytes = Bytes,
            returned = returned,
        };
        copy.heads.EnqueueRange(heads.UnorderedItems);
        return copy;
    }

    void Enqueue(SortedRun run, int position)
    {
        var (row, ordinal) = run.At(position, reader, request);
        heads.Enqueue((run, position), keys.Of(row, ordinal));
    }
}
