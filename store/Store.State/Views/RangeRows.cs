using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Views;

/// <summary>
/// Streams the rows of a range. The total size is computed in advance, so that a response of any size can be written
/// incrementally after its length prefix. The sizes of current rows come from the index. Older rows must be read one
/// extra time to determine their size.
/// </summary>
public sealed class RangeRows
{
    /// <summary>
    /// The number of keys to look up per page, regardless of value size. Keys are small, so a page needs little memory.
    /// </summary>
    const int MaxPageRows = 512;

    readonly RangePages pages;
    long remaining;

    RangeRows(RangePages pages, long rows) => (this.pages, remaining) = (pages, rows);

    /// <summary>The store's current revision, for the response header.</summary>
    public Revision Revision { get; private init; }

    public long Count { get; private init; }

    public bool More { get; private init; }

    /// <summary>The total encoded size of all rows as fields of the response.</summary>
    public long KeyValueBytes { get; private init; }

    /// <summary>
    /// Returns the next rows. Their total size can exceed <paramref name="maxBytes"/> by at most one row. Returns an
    /// empty list after the last row.
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Next(long maxBytes)
    {
        if (remaining == 0)
            return [];
        var keyValues = pages.Next(Math.Min(remaining, MaxPageRows), maxBytes, out _);
        remaining -= keyValues.Count;
        return keyValues;
    }

    /// <summary>Reads and discards all rows of the range.</summary>
    /// <exception cref="EngineException">A row is corrupt.</exception>
    public static void Drain(PinnedView view, RangeRequest request, long maxCost)
    {
        Begin(view, request, maxCost, out var rows);
        while (rows?.Next(64 << 10) is { Count: > 0 }) { }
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
        keyspace ??= Keyspace.Whole;
        rows = null;
        var error = view.Reader.Check(request);
        if (error != StoreError.None)
            return error;
        if (!RangeReader.IsPlain(request))
            return BeginSorted(view.Reader, request, keyspace, maxCost, out rows);
        rows = BeginPlain(view.Reader, request, keyspace);
        return StoreError.None;
    }

    /// <summary>Starts reading a range in key order. Rows are looked up as they are read.</summary>
    static RangeRows BeginPlain(RangeReader reader, RangeRequest request, Keyspace keyspace)
    {
        var revision = request.Revision <= 0 ? reader.Current : request.Revision;
        var keys = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var count = IndexReader.Count(reader.Root, keys, revision);
        var rows = request.Limit > 0 ? Math.Min(count, request.Limit) : count;
        var sizes = new Sizes(reader, keyspace, revision, request.KeysOnly, rows);
        IndexReader.Walk(reader.Root, keys, revision, descending: false, ref sizes);
        return new(new PagesByKey(reader, request), rows)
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
        Keyspace keyspace,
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
            bytes += KeyValueCodec.FieldSize(SizeOf(reader, keyspace, row.Entry, row.Id, request.KeysOnly));
        rows = new(new FoundPages(reader, found, request.KeysOnly), found.Rows.Count)
        {
            Revision = new(reader.Current),
            Count = found.Count,
            More = found.More,
            KeyValueBytes = bytes,
        };
        return StoreError.None;
    }

    static int SizeOf(RangeReader reader, Keyspace keyspace, in KeyEntry entry, RowId id, bool keysOnly) =>
        id == entry.Id
            ? keyspace.LatestClientSize(entry, keysOnly)
            : keyspace.ClientSize(reader.Encoded(entry.Found(id), keysOnly)!.Value.Span);

    struct Sizes(RangeReader reader, Keyspace keyspace, long revision, bool keysOnly, long rows) : IEntryVisitor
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
            Bytes += KeyValueCodec.FieldSize(SizeOf(reader, keyspace, entry, id, keysOnly));
            return true;
        }
    }
}
