using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Views;

/// <summary>
/// The sort order of up to <see cref="MaxRows"/> neighboring rows of a range. It needs 2.5 bytes per row, because it
/// identifies a row by its offset, and finds it again by walking the index from the nearest mark.
/// </summary>
/// <param name="firstOrdinal">The number of the range's rows before this run.</param>
/// <param name="marks">The rows at every multiple of <see cref="MarkInterval"/>.</param>
/// <param name="offsets">The rows that pass the filters, in sort order, up to the request's limit.</param>
sealed class SortedRun(long firstOrdinal, FoundRow[] marks, ushort[] offsets)
{
    public const int MaxRows = 4_096;

    const int MarkInterval = 64;
    const int MarkBytes = 32;

    /// <summary>The memory of the run's objects and of its <see cref="SortKey"/> during a merge.</summary>
    const int OverheadBytes = 320;

    public int Count => offsets.Length;

    public long Bytes => OverheadBytes + marks.Length * MarkBytes + offsets.Length * sizeof(ushort);

    /// <summary>Returns the most memory that the runs of a range with this many rows need, in bytes.</summary>
    public static long MaxBytesOf(long rows) =>
        (rows / MaxRows + 1) * OverheadBytes + (rows / MarkInterval + 1) * MarkBytes + rows * sizeof(ushort);

    /// <summary>Sorts a range run by run. Returns <c>null</c> if the runs need more memory than the limit.</summary>
    /// <param name="matched">The number of rows that pass the filters, including those beyond the limit.</param>
    public static List<SortedRun>? SortAll(
        RangeReader reader,
        RangeRequest request,
        SortKeys keys,
        long maxBytes,
        out long matched
    )
    {
        var sorter = new Sorter(reader, request, keys, maxBytes);
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        IndexReader.Walk(reader.Root, range, RevisionOf(reader, request), descending: false, ref sorter);
        var fits = sorter.EndRun();
        matched = sorter.Matched;
        return fits ? sorter.Runs : null;
    }

    /// <summary>Returns the row at a position of the sort order, and its position in the whole range.</summary>
    public (FoundRow Row, long Ordinal) At(int position, RangeReader reader, RangeRequest request)
    {
        var offset = offsets[position];
        var revision = RevisionOf(reader, request);
        var finder = new Finder(revision, offset % MarkInterval);
        var rest = new KeyRange(marks[offset / MarkInterval].Entry.Key, request.RangeEnd.Span);
        IndexReader.Walk(reader.Root, rest, revision, descending: false, ref finder);
        return (finder.Row, firstOrdinal + offset);
    }

    static long RevisionOf(RangeReader reader, RangeRequest request) =>
        request.Revision <= 0 ? reader.Current : request.Revision;

    struct Sorter(RangeReader reader, RangeRequest request, SortKeys keys, long maxBytes) : IEntryVisitor
    {
        readonly List<FoundRow> marks = [];
        readonly List<SortKey> unsorted = [];
        long rows;
        long firstOrdinal;
        long bytes;

        public List<SortedRun> Runs { get; } = [];

        public long Matched { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.TryAt(RevisionOf(reader, request), out var id))
                return true;
            if (rows % MarkInterval == 0)
                marks.Add(entry.Found(id));
            if (reader.PassesFilters(request, entry, id))
                unsorted.Add(keys.Of(entry.Found(id), rows));
            rows++;
            return rows % MaxRows != 0 || EndRun();
        }

        /// <summary>Returns whether the runs so far fit into memory.</summary>
        public bool EndRun()
        {
            unsorted.Sort(keys);
            var offsets = new ushort[request.Limit > 0 ? Math.Min(unsorted.Count, request.Limit) : unsorted.Count];
            for (var i = 0; i < offsets.Length; i++)
                offsets[i] = (ushort)(unsorted[i].Ordinal - firstOrdinal);
            if (offsets.Length > 0)
            {
                Runs.Add(new SortedRun(firstOrdinal, [.. marks], offsets));
                bytes += Runs[^1].Bytes;
            }
            Matched += unsorted.Count;
            firstOrdinal = rows;
            marks.Clear();
            unsorted.Clear();
            return bytes <= maxBytes;
        }
    }

    struct Finder(long revision, int skippedRows) : IEntryVisitor
    {
        int toSkip = skippedRows;

        public FoundRow Row { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.TryAt(revision, out var id) || toSkip-- > 0)
                return true;
            Row = entry.Found(id);
            return false;
        }
    }
}
