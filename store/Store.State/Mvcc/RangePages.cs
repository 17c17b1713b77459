using System.Runtime.InteropServices;
using Store.Protocol.Etcdserverpb;
using Store.Raft;

namespace Store.State.Mvcc;

/// <summary>Reads a range from a <see cref="PinnedView"/> in pages of bounded size.</summary>
abstract class RangePages
{
    /// <summary>The number of keys in the range that have not been read yet.</summary>
    public abstract long RemainingCount { get; }

    /// <summary>Whether more rows remain after the most recently returned page.</summary>
    public abstract bool More { get; }

    /// <summary>
    /// Returns the next page. A page ends when it contains <paramref name="maxRows"/> rows or when its encoded size
    /// exceeds <paramref name="maxBytes"/>. The row that crosses the size limit is included.
    /// </summary>
    public abstract List<ReadOnlyMemory<byte>> Next(long maxRows, long maxBytes, out long bytes);

    /// <summary>
    /// Reads rows from the start of the <paramref name="found"/> list until the row limit or the size limit is reached.
    /// </summary>
    protected static List<ReadOnlyMemory<byte>> Read(
        RangeReader reader,
        ReadOnlySpan<FoundRow> found,
        bool keysOnly,
        long maxRows,
        long maxBytes,
        out long bytes
    )
    {
        var keyValues = new List<ReadOnlyMemory<byte>>((int)Math.Min(maxRows, found.Length));
        bytes = 0;
        foreach (var row in found)
        {
            if (keyValues.Count == maxRows || bytes > maxBytes)
                break;
            var keyValue = reader.Encoded(row, keysOnly);
            Invariant.Require(keyValue is not null);
            keyValues.Add(keyValue.Value);
            bytes += KeyValueCodec.FieldSize(keyValue.Value.Length);
        }
        return keyValues;
    }
}

/// <summary>Pages through a range in key order, looking up the keys as each page is read.</summary>
sealed class PagesByKey(RangeReader reader, RangeRequest request) : RangePages
{
    readonly byte[] rangeEnd = request.RangeEnd.ToByteArray();
    readonly bool keysOnly = request.KeysOnly;
    readonly long revision = request.Revision <= 0 ? reader.Current : request.Revision;
    byte[] key = request.Key.ToByteArray();
    bool more = true;

    public override long RemainingCount => more ? IndexReader.Count(reader.Root, new(key, rangeEnd), revision) : 0;

    public override bool More => more;

    public override List<ReadOnlyMemory<byte>> Next(long maxRows, long maxBytes, out long bytes)
    {
        var found = reader.Page(new(key, rangeEnd), revision, (int)Math.Min(maxRows + 1, int.MaxValue));
        var keyValues = Read(reader, CollectionsMarshal.AsSpan(found), keysOnly, maxRows, maxBytes, out bytes);
        more = keyValues.Count < found.Count;
        if (more)
            key = [.. found[keyValues.Count - 1].Entry.Key, 0];
        return keyValues;
    }
}

/// <summary>Pages through a precomputed list of rows in list order.</summary>
sealed class FoundPages(RangeReader reader, FoundRange found, bool keysOnly) : RangePages
{
    int next;

    public override long RemainingCount => found.Count - next;

    public override bool More => next < found.Rows.Count || found.More;

    public override List<ReadOnlyMemory<byte>> Next(long maxRows, long maxBytes, out long bytes)
    {
        var rows = CollectionsMarshal.AsSpan(found.Rows)[next..];
        var keyValues = Read(reader, rows, keysOnly, maxRows, maxBytes, out bytes);
        next += keyValues.Count;
        return keyValues;
    }
}
