using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;

namespace Store.State.Views;

/// <summary>
/// Streams the rows of a range. The total size is computed in advance, so that a response of any size can be written
/// incrementally after its length prefix.
/// </summary>
public sealed class RangeRows
{
    /// <summary>
    /// The maximum number of keys to look up per page. Fewer are looked up after a page of large values.
    /// </summary>
    const int MaxPageRows = 512;

    readonly RangePages pages;
    readonly RowLoader loader;
    long remaining;
    int pageRows = MaxPageRows;

    internal RangeRows(RangePages pages, RowLoader loader, long rows)
    {
        this.pages = pages;
        this.loader = loader;
        remaining = rows;
    }

    /// <summary>The store's current revision, for the response header.</summary>
    public Revision Revision { get; private init; }

    public long Count { get; private init; }

    public bool More { get; private init; }

    /// <summary>The total encoded size of all rows as fields of the response.</summary>
    public long KeyValueBytes { get; internal init; }

    /// <summary>Whether finding a page can take much longer than sending it, because of a sort or a filter.</summary>
    public bool IsScan { get; private init; }

    /// <summary>The memory that the order of the rows occupies, in bytes.</summary>
    internal long SortBytes => (pages as SortedPages)?.Bytes ?? 0;

    /// <summary>Returns the most memory that sorting a range with this many keys needs, in bytes.</summary>
    public static long MaxSortBytesOf(long keys) => SortedRun.MaxBytesOf(keys);

    /// <summary>
    /// Returns the next rows, or <c>null</c> after the last one. Their total size can exceed
    /// <paramref name="maxBytes"/> by at most one row.
    /// </summary>
    public RowPage? Next(long maxBytes)
    {
        if (remaining == 0)
            return null;
        var rows = pages.Next(Math.Min(remaining, pageRows), maxBytes, loader.SizeOf, out var bytes);
        remaining -= rows.Length;
        pageRows = Math.Min(MaxPageRows, 2 * rows.Length);
        return new RowPage(loader, rows) { Bytes = bytes };
    }

    /// <summary>Reads and discards all rows of the range.</summary>
    /// <exception cref="EngineException">A row is corrupt.</exception>
    public static void Drain(PinnedView view, RangeRequest request, long maxCost)
    {
        Begin(view, request, maxCost, out var rows);
        while (rows?.Next(64 << 10) is { } page)
            page.Load();
    }

    /// <summary>
    /// Starts reading a range. The view must stay pinned while the rows are read. Can return <c>Compacted</c>,
    /// <c>FutureRevision</c>, or <see cref="StoreError.ResponseTooLarge"/> if sorting needs more than
    /// <paramref name="maxCost"/> bytes.
    /// </summary>
    /// <param name="keyspace">The keyspace for which <see cref="KeyValueBytes"/> is computed.</param>
    public static StoreError Begin(
        PinnedView view,
        RangeRequest request,
        long maxCost,
        out RangeRows? rows,
        Keyspace? keyspace = null
    ) => Begin(view.Reader, request, maxCost, keyspace ?? Keyspace.Whole, out rows);

    /// <summary>
    /// Starts reading the values that a deletion removed at a revision. Returns <c>null</c> if they have been compacted
    /// and are not retained.
    /// </summary>
    public static RangeRows? BeginDeleted(
        PinnedView view,
        DeleteRangeRequest deletion,
        long revision,
        Keyspace keyspace
    )
    {
        var request = new RangeRequest
        {
            Key = deletion.Key,
            RangeEnd = deletion.RangeEnd,
            Revision = revision - 1,
        };
        Begin(view.RetainedReader, request, maxCost: 0, keyspace, out var rows);
        return rows;
    }

    static StoreError Begin(
        RangeReader reader,
        RangeRequest request,
        long maxCost,
        Keyspace keyspace,
        out RangeRows? rows
    )
    {
        rows = null;
        if (reader.Check(request) is not StoreError.None and var error)
            return error;
        RangePages? pages = RequestValidation.IsInKeyOrder(request)
            ? new PagesByKey(reader, request)
            : SortedPages.TryCreate(reader, request, maxCost);
        if (pages is null)
            return StoreError.ResponseTooLarge;
        var loader = new RowLoader(reader, keyspace, request.KeysOnly);
        var limit = request.Limit > 0 ? request.Limit : long.MaxValue;
        var revision = request.Revision <= 0 ? reader.Current : request.Revision;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var sizes = new Sizes(reader, request, loader, revision, limit);
        // The order matters for the size only if the limit leaves rows out.
        if (pages is SortedPages sorted && sorted.Matched > limit)
            sizes.AddFirstRows(sorted.Copy());
        else if (!request.CountOnly)
            IndexReader.Walk(reader.Root, range, revision, RangeReader.IsKeyDescending(request), ref sizes);
        rows = new(pages, loader, sizes.Rows)
        {
            Revision = new(reader.Current),
            Count = IndexReader.Count(reader.Root, range, revision),
            More = sizes.More,
            KeyValueBytes = sizes.Bytes,
            IsScan = RequestValidation.RequiresFullScan(request),
        };
        return StoreError.None;
    }

    /// <summary>Measures the rows of the response.</summary>
    struct Sizes(RangeReader reader, RangeRequest request, RowLoader loader, long revision, long limit) : IEntryVisitor
    {
        readonly bool hasFilters = RangeReader.HasFilters(request);

        public long Rows { get; private set; }

        public long Bytes { get; private set; }

        public bool More { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.TryAt(revision, out var id) || (hasFilters && !reader.PassesFilters(request, entry, id)))
                return true;
            More = Rows == limit;
            if (More)
                return false;
            Rows++;
            Bytes += KeyValueCodec.FieldSize(loader.SizeOf(entry.Found(id)));
            return true;
        }

        /// <summary>Adds the rows up to the limit, from pages that have more than that.</summary>
        public void AddFirstRows(RangePages pages)
        {
            More = true;
            while (Rows < limit)
            {
                Rows += pages
                    .Next(Math.Min(limit - Rows, MaxPageRows), long.MaxValue, loader.SizeOf, out var bytes)
                    .Length;
                Bytes += bytes;
            }
        }
    }
}
