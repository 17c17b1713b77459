using System.Runtime.InteropServices;
using Store.Raft;

namespace Store.State;

/// <summary>Where a reader finds the row of a change.</summary>
abstract class RowSource(ValueCache cache)
{
    protected ValueCache Cache => cache;

    /// <summary>Null when compaction has deleted it since the reader's view was made.</summary>
    /// <param name="isNewest">Of its key: such a row is worth a place in the cache.</param>
    public ReadOnlyMemory<byte>? Load(RowId id, bool isNewest = false) => cache.Find(id) ?? Fetch(id, isNewest);

    protected abstract ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest);
}

/// <summary>For readers of views: the engine, with a note to the writer of what should have been in the
/// cache.</summary>
sealed class EngineRows(IKeyValueEngine engine, ValueCache cache, MissedRows missed) : RowSource(cache)
{
    protected override ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest)
    {
        Span<byte> key = stackalloc byte[Row.KeyBytes];
        Row.WriteKey(key, id);
        if (engine.Get(Table.Revisions, key) is not { } found)
            return null;
        var row = Row.Checked(found);
        if (isNewest)
            missed.Note(id, row);
        return row;
    }
}

/// <summary>For the writer within a batch: rows that the engine does not have yet, then the engine.</summary>
sealed class PendingRows(RowSource engine, ValueCache cache) : RowSource(cache)
{
    readonly List<(RowId Id, ReadOnlyMemory<byte> Row)> rows = [];

    /// <summary>Changes come in the order of their ids.</summary>
    public void Add(RowId id, ReadOnlyMemory<byte> row) => rows.Add((id, row));

    public void Clear() => rows.Clear();

    protected override ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest)
    {
        var at = CollectionsMarshal.AsSpan(rows).BinarySearch(new Sought(id));
        var row = at >= 0 ? rows[at].Row : engine.Load(id, isNewest);
        Invariant.Require(row is not null);
        return row;
    }

    readonly struct Sought(RowId id) : IComparable<(RowId Id, ReadOnlyMemory<byte> Row)>
    {
        public int CompareTo((RowId Id, ReadOnlyMemory<byte> Row) other) => id.CompareTo(other.Id);
    }
}

/// <summary>
/// Rows that readers had to fetch from the engine, for the writer to cache. Readers overwrite each other's notes
/// without a lock: a lost note costs one more read of the engine, and a scan of everything cannot flood the cache,
/// since only these few survive until the writer looks.
/// </summary>
sealed class MissedRows
{
    const int Capacity = 512;

    /// <summary>Slot n only takes rows of up to this size divided by n + 1, except that slot 0 takes any. That bounds
    /// the bytes without a shared counter: all other slots together hold less than six times this size.</summary>
    const int SlotBytes = 512 << 10;

    readonly Miss?[] notes = new Miss?[Capacity];
    int next;

    public void Note(RowId id, ReadOnlyMemory<byte> row) =>
        notes[(uint)next++ % Math.Clamp(SlotBytes / row.Length, 1, Capacity)] = new(id, row);

    /// <param name="index">Tells which rows are still the newest.</param>
    public void MoveTo(ValueCache cache, KeyIndex index)
    {
        if (next == 0)
            return;
        next = 0;
        for (var slot = 0; slot < Capacity; slot++)
        {
            if (notes[slot] is not { } miss)
                continue;
            notes[slot] = null;
            if (index.Find(Row.Fields(miss.Row.Span).Key)?.Id == miss.Id)
                cache.AddCopy(miss.Id, miss.Row);
        }
    }

    sealed record Miss(RowId Id, ReadOnlyMemory<byte> Row);
}
