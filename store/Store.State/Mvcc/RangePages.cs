using System.Runtime.InteropServices;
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
    public RangePages Copy() => (RangePages)MemberwiseClone();

    protected static FoundRow[] Take(
        ReadOnlySpan<FoundRow> found,
        long maxRows,
        long maxBytes,
        Func<FoundRow, int> sizeOf,
        out long bytes
    )
    {
        var count = 0;
        for (bytes = 0; count < Math.Min(maxRows, found.Length) && bytes <= maxBytes; count++)
            bytes += KeyValueCodec.FieldSize(sizeOf(found[count]));
        return found[..count].ToArray();
    }
}

/// <summary>Pages through a range in key order, looking up the keys as each page is read.</summary>
sealed class PagesByKey(RangeReader reader, RangeRequest request) : RangePages
{
    readonly long revision = request.Revision <= 0 ? reader.Current : request.Revision;
    ReadOnlyMemory<byte> key = request.Key.Memory;
    bool more = true;

    public override long RemainingCount => more ? IndexReader.Count(reader.Root, Rest, revision) : 0;

    public override bool More => more;

    KeyRange Rest => new(key.Span, request.RangeEnd.Span);

    public override FoundRow[] Next(long maxRows, long maxBytes, Func<FoundRow, int> sizeOf, out long bytes)
    {
        var found = reader.Page(Rest, revision, (int)Math.Min(maxRows + 1, int.MaxValue));
        var page = Take(CollectionsMarshal.AsSpan(found), maxRows, maxBytes, sizeOf, out bytes);
        more = page.Length < found.Count;
        if (more)
            key = found[page.Length].Entry.Key;
        return page;
    }
}

/// <summary>Pages through a precomputed list of rows in list order.</summary>
sealed class FoundPages(FoundRange found) : RangePages
{
    int next;

    public override long RemainingCount => found.Count - next;

    public override bool More => next < found.Rows.Count || found.More;

    public override FoundRow[] Next(long maxRows, long maxBytes, Func<FoundRow, int> sizeOf, out long bytes)
    {
        var page = Take(CollectionsMarshal.AsSpan(found.Rows)[next..], maxRows, maxBytes, sizeOf, out bytes);
        next += page.Length;
        return page;
    }
}
