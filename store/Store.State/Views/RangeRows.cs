using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State.Keyspaces;
using Store.State.Mvcc;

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
    )
    {
        var loader = new RowLoader(view.Reader, keyspace ?? Keyspace.Whole, request.KeysOnly);
        rows = null;
        var error = view.Reader.Check(request);
        if (error != StoreError.None)
            return error;
        if (!RangeReader.IsPlain(request))
            return BeginSorted(view.Reader, request, loader, maxCost, out rows);
        rows = BeginPlain(view.Reader, request, loader);
        return StoreError.None;
    }

    /// <summary>Starts reading a range in key order. Rows are looked up as they are read.</summary>
    static RangeRows BeginPlain(RangeReader reader, RangeRequest request, RowLoader loader)
    {
        var revision = request.Revision <= 0 ? reader.Current : request.Revision;
        var keys = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var count = IndexReader.Count(reader.Root, keys, revision);
        var rows = request.Limit > 0 ? Math.Min(count, request.Limit) : count;
        var sizes = new Sizes(loader, revision, rows);
        IndexReader.Walk(reader.Root, keys, revision, descending: false, ref sizes);
        return new(new PagesByKey(reader, request), loader, rows)
        {
            Revision = new(reader.Current),
            Count = count,
            More = count > rows,
            KeyValueBytes = sizes.Bytes,
        };
    }

    /// <summary>
    /// Starts reading a sorted or filtered range. All rows and their order are determined before any row is returned.
    /// </summary>
    static StoreError BeginSorted(
        RangeReader reader,
        RangeRequest request,
        RowLoader loader,
        long maxCost,
        out RangeRows? rows
    )
    {
        rows = null;
        var error = reader.Find(request, maxCost, out var found);
        Invariant.Require(error != StoreError.Compacted, "compaction cannot delete the rows of a pinned view");
        if (error != StoreError.None)
            return error;
        var bytes = 0L;
        foreach (var row in found.Rows)
            bytes += KeyValueCodec.FieldSize(loader.SizeOf(row));
        rows = new(new FoundPages(found), loader, found.Rows.Count)
        {
            Revision = new(reader.Current),
            Count = found.Count,
            More = found.More,
            KeyValueBytes = bytes,
        };
        return StoreError.None;
    }

    struct Sizes(RowLoader loader, long revision, long rows) : IEntryVisitor
    {
        long rowsLeft = rows;

        public long Bytes { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (rowsLeft == 0)
                return false;
            if (!entry.TryAt(revision, out var id))
                return true;
            rowsLeft--;
            Bytes += KeyValueCodec.FieldSize(loader.SizeOf(entry.Found(id)));
            return true;
        }
    }
}
