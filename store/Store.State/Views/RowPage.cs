using Store.Raft;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Views;

/// <summary>
/// Rows of a pinned view that have been measured but not loaded, so that memory can be reserved first.
/// </summary>
public sealed class RowPage
{
    readonly RowLoader loader;
    readonly FoundRow[] rows;

    internal RowPage(RowLoader loader, FoundRow[] rows)
    {
        this.loader = loader;
        this.rows = rows;
    }

    /// <summary>The size of the rows as fields of the response.</summary>
    public long Bytes { get; internal init; }

    /// <summary>Returns the encoded mvccpb.KeyValue messages in their stored form.</summary>
    public ReadOnlyMemory<byte>[] Load() => Array.ConvertAll(rows, loader.Load);
}

/// <summary>Loads the rows of a pinned view, and measures them as a client of the keyspace receives them.</summary>
sealed class RowLoader(RangeReader reader, Keyspace keyspace, bool keysOnly)
{
    public ReadOnlyMemory<byte> Load(FoundRow row)
    {
        var keyValue = reader.Encoded(row, keysOnly);
        Invariant.Require(keyValue is not null);
        return keyValue.Value;
    }

    /// <summary>The size of a current row comes from the index. An older row must be loaded.</summary>
    public int SizeOf(FoundRow row) =>
        row.IsNewest ? keyspace.LatestClientSize(row.Entry, keysOnly) : keyspace.ClientSize(Load(row).Span);
}
