using Store.Protocol.Etcdserverpb;
using Store.Raft;

namespace Store.State;

/// <summary>
/// The rows of a range whose size is known before they are read: so that an answer of any size is announced first, and
/// then written while it is read. Sizes of newest rows stand in the index; older ones are read for it once more.
/// </summary>
public sealed class RangeRows
{
    /// <summary>Keys are small: so many of them are looked up at a time, however small the values.</summary>
    const int PageRowsMax = 512;

    readonly RangePages pages;
    long left;

    RangeRows(RangePages pages, long rows) => (this.pages, left) = (pages, rows);

    /// <summary>Of the store, for the header.</summary>
    public Revision Revision { get; private init; }

    public long Count { get; private init; }

    public bool More { get; private init; }

    /// <summary>What all rows together take as fields of the answer.</summary>
    public long KeyValueBytes { get; private init; }

    /// <summary>The next rows, a little more than so many bytes at most; none after the last.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Next(long bytesMax)
    {
        if (left == 0)
            return [];
        var keyValues = pages.Next(Math.Min(left, PageRowsMax), bytesMax, out _);
        left -= keyValues.Count;
        return keyValues;
    }

    /// <summary>Reads and discards all rows of the range.</summary>
    /// <exception cref="EngineException">One of them is corrupt.</exception>
    public static void ReadThrough(PinnedView view, RangeRequest request, long costMax)
    {
        Begin(view, request, costMax, out var rows);
        while (rows?.Next(64 << 10) is { Count: > 0 }) { }
    }

    /// <summary>
    /// Compacted, FutureRevision; AnswerTooLarge for a sort by values that do not fit together into so many bytes. The
    /// view must stay pinned while rows are read.
    /// </summary>
    public static StoreError Begin(PinnedView view, RangeRequest request, long costMax, out RangeRows? rows)
    {
        rows = null;
        var error = view.Reader.Check(request.Revision);
        if (error != StoreError.None)
            return error;
        if (!RangeReader.IsPlain(request))
            return BeginSorted(view.Reader, request, costMax, out rows);
        rows = BeginPlain(view.Reader, request);
        return StoreError.None;
    }

    /// <summary>A range in the order of its keys: its rows are found as they are read.</summary>
    static RangeRows BeginPlain(RangeReader reader, RangeRequest request)
    {
        var revision = request.Revision <= 0 ? reader.Current : request.Revision;
        var keys = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var count = IndexReader.Count(reader.Root, keys, revision);
        var rows = request.Limit > 0 ? Math.Min(count, request.Limit) : count;
        var sizes = new Sizes(reader, revision, request.KeysOnly, rows);
        IndexReader.Walk(reader.Root, keys, revision, descending: false, ref sizes);
        return new(new PagesByKey(reader, request), rows)
        {
            Revision = new(reader.Current),
            Count = count,
            More = count > rows,
            KeyValueBytes = sizes.Bytes,
        };
    }

    /// <summary>A sorted or filtered range: its rows and their order are determined before any is returned.</summary>
    static StoreError BeginSorted(RangeReader reader, RangeRequest request, long costMax, out RangeRows? rows)
    {
        rows = null;
        var error = reader.Find(request, costMax, out var found);
        Invariant.Require(error != StoreError.Compacted, "rows of a pinned view stay");
        if (error != StoreError.None)
            return error;
        var bytes = 0L;
        foreach (var row in found.Rows)
            bytes += KeyValueCodec.FieldSize(reader.EncodedSize(row.Entry, row.Id, request.KeysOnly)!.Value);
        rows = new(new FoundPages(reader, found, request.KeysOnly), found.Rows.Count)
        {
            Revision = new(reader.Current),
            Count = found.Count,
            More = found.More,
            KeyValueBytes = bytes,
        };
        return StoreError.None;
    }

    struct Sizes(RangeReader reader, long revision, bool keysOnly, long rows) : IEntryVisitor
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
            Bytes += KeyValueCodec.FieldSize(reader.EncodedSize(entry, id, keysOnly)!.Value);
            return true;
        }
    }
}
