using Store.Protocol.Etcdserverpb;

namespace Store.State.Mvcc;

/// <summary>A position in the rows of a range in a pinned view. It locates rows without loading them.</summary>
abstract class RangePages
{
    /// <summary>The number of keys in the range after this position.</summary>
    public abstract long RemainingCount { get; }

    /// <summary>Whether more rows remain after the most recently returned page.</summary>
    public abstract bool More { get; }

    /// <summary>
    /// Returns the next page. A page ends when it contains <paramref name="maxRows"/> rows or when its encoded size
    /// exceeds <paramref name="maxBytes"/>. The row that crosses the size limit is included.
    /// </summary>
    public abstract FoundRow[] Next(long maxRows, long maxBytes, Func<FoundRow, int> sizeOf, out long bytes);

    /// <summary>Returns an independent copy of this position.</summary>
    public abstract RangePages Copy();
}

/// <summary>
/// Pages through a range in ascending or descending key order, looking up and filtering the keys as each page is read.
/// </summary>
sealed class PagesByKey(RangeReader reader, RangeRequest request) : RangePages
{
    readonly long revision = request.Revision <= 0 ? reader.Current : request.Revision;
    readonly bool isDescending = RangeReader.IsKeyDescending(request);
    ReadOnlyMemory<byte> key = request.Key.Memory;
    ReadOnlyMemory<byte> rangeEnd = request.RangeEnd.Memory;
    bool more = true;

    public override long RemainingCount => more ? IndexReader.Count(reader.Root, Rest, revision) : 0;

    public override bool More => more;

    KeyRange Rest => new(key.Span, rangeEnd.Span);

    public override FoundRow[] Next(long maxRows, long maxBytes, Func<FoundRow, int> sizeOf, out long bytes)
    {
        var page = new Page(reader, request, revision, (maxRows, maxBytes), sizeOf);
        IndexReader.Walk(reader.Root, Rest, revision, isDescending, ref page);
        bytes = page.Bytes;
        more = page.NextKey is not null;
        if (page.NextKey is { } last && isDescending)
            rangeEnd = (byte[])[.. last, 0];
        else if (page.NextKey is { } first)
            key = first;
        return [.. page.Rows];
    }

    public override RangePages Copy() => (RangePages)MemberwiseClone();

    struct Page(
        RangeReader reader,
        RangeRequest request,
        long revision,
        (long Rows, long Bytes) max,
        Func<FoundRow, int> sizeOf
    ) : IEntryVisitor
    {
        readonly bool hasFilters = RangeReader.HasFilters(request);

        public List<FoundRow> Rows { get; } = new((int)Math.Min(max.Rows, 512));

        public long Bytes { get; private set; }

        /// <summary>The key of the first row that does not fit, if there is one.</summary>
        public byte[]? NextKey { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (!entry.TryAt(revision, out var id) || (hasFilters && !reader.PassesFilters(request, entry, id)))
                return true;
            if (Rows.Count == max.Rows || Bytes > max.Bytes)
            {
                NextKey = entry.Key;
                return false;
            }
            Rows.Add(entry.Found(id));
            Bytes += KeyValueCodec.FieldSize(sizeOf(Rows[^1]));
            return true;
        }
    }
}
