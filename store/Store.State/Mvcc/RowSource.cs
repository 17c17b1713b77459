using System.Runtime.InteropServices;
using Store.Raft;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>Loads the row of a change from the cache or an underlying source.</summary>
abstract class RowSource(ValueCache cache)
{
    protected ValueCache Cache => cache;

    /// <summary>
    /// Returns a row, or <c>null</c> if compaction has deleted it since the reader's view was created.
    /// </summary>
    /// <param name="isNewest">
    /// Whether this is the key's latest row. Only the latest row of a key is worth caching.
    /// </param>
    public ReadOnlyMemory<byte>? Load(RowId id, bool isNewest = false) => cache.Find(id) ?? Fetch(id, isNewest);

    protected abstract ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest);
}

/// <summary>Loads rows from the engine for view readers, and reports cache misses to the writer.</summary>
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
            missed.Record(id, row);
        return row;
    }
}

/// <summary>
/// Loads rows for the writer during a batch. Rows that have not been written yet are checked first, and all other rows
/// are read from the engine.
/// </summary>
sealed class PendingRows(RowSource engine, ValueCache cache) : RowSource(cache)
{
    readonly List<(RowId Id, ReadOnlyMemory<byte> Row)> rows = [];

    /// <summary>Adds a pending row. Rows must be added in ID order.</summary>
    public void Add(RowId id, ReadOnlyMemory<byte> row) => rows.Add((id, row));

    public void Clear() => rows.Clear();

    protected override ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest)
    {
        var at = CollectionsMarshal.AsSpan(rows).BinarySearch(new RowIdComparable(id));
        var row = at >= 0 ? rows[at].Row : engine.Load(id, isNewest);
        Invariant.Require(row is not null);
        return row;
    }

    readonly struct RowIdComparable(RowId id) : IComparable<(RowId Id, ReadOnlyMemory<byte> Row)>
    {
        public int CompareTo((RowId Id, ReadOnlyMemory<byte> Row) other) => id.CompareTo(other.Id);
    }
}

/// <summary>
/// Collects the rows that readers fetched from the engine, so that the writer can cache them. Readers may overwrite
/// each other's entries without locking, because a lost entry costs only one more engine read. A full scan cannot flood
/// the cache, because most of its entries are overwritten before the writer collects them.
/// </summary>
sealed class MissedRows
{
    const int Capacity = 512;

    /// <summary>
    /// The base value for the row size limit of each slot, in bytes. Slot 0 accepts any row, and slot n accepts rows of
    /// up to SlotBytes / (n + 1) bytes. All slots other than slot 0 together contain less than six times this value, so
    /// memory is bounded without a shared counter.
    /// </summary>
    const int SlotBytes = 512 << 10;

    readonly Miss?[] misses = new Miss?[Capacity];
    int next;

    public void Record(RowId id, ReadOnlyMemory<byte> row) =>
        misses[(uint)next++ % Math.Clamp(SlotBytes / row.Length, 1, Capacity)] = new(id, row);

    /// <summary>Moves the collected rows into the cache.</summary>
    /// <param name="index">The key index, which is used to skip rows that have been superseded.</param>
    public void MoveTo(ValueCache cache, KeyIndex index)
    {
        if (next == 0)
            return;
        next = 0;
        for (var slot = 0; slot < Capacity; slot++)
        {
            if (misses[slot] is not { } miss)
                continue;
            misses[slot] = null;
            if (index.Find(Row.Fields(miss.Row.Span).Key)?.Id == miss.Id)
                cache.AddCopy(miss.Id, miss.Row);
        }
    }

    sealed record Miss(RowId Id, ReadOnlyMemory<byte> Row);
}
