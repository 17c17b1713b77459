using Store.Raft;

namespace Store.State;

/// <summary>
/// A view and the engine as of the same entry of the log, held for readers that take their time: streams, and snapshots
/// of the whole state. Its rows stay readable however far compaction goes. Dispose it soon: the engine keeps the space
/// of what was deleted meanwhile.
/// </summary>
/// <remarks>
/// Why the snapshot holds every row of the view: both are of one entry. What compaction may delete of a view's rows it
/// deletes after a later entry has asked for it, and an entry is there in the same batch of the engine as the last
/// of its effects. Rows of a command that is not done yet may be there, too: no view knows of them.
/// </remarks>
public sealed class PinnedView : IDisposable
{
    readonly ViewSources published;
    readonly IEngineSnapshot snapshot;

    PinnedView(
        StateView view,
        ViewSources published,
        IEngineSnapshot snapshot,
        RangeReader reader,
        StateMetadata applied
    )
    {
        View = view;
        this.published = published;
        this.snapshot = snapshot;
        Reader = reader with { Rows = new SnapshotRows(snapshot, published.Cache) };
        AppliedTerm = new(applied.Term);
    }

    public StateView View { get; }

    public Term AppliedTerm { get; }

    internal RangeReader Reader { get; }

    /// <summary>In order of their ids, as unsigned numbers; without their keys.</summary>
    public IEnumerable<LeaseInfo> Leases =>
        LeaseTable.Read(snapshot.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases)));

    /// <summary>When revisions were made.</summary>
    public RevisionTimeReader Times => new((from, to) => snapshot.Scan(Table.Meta, from, to));

    /// <summary>Those after a revision, in order.</summary>
    internal IEnumerable<TimedRevision> TimedRevisions(Revision after) =>
        snapshot
            .Scan(Table.Meta, MetaKeys.Time(after.Next), MetaKeys.EndOf(MetaKeys.Times))
            .Select(row => TimedRevision.Decode(new((long)MetaKeys.NumberIn(row.Key)), row.Value));

    /// <summary>
    /// The rows of many changes, read in the order in which they stand: one by one, each would be another look into the
    /// engine. Those are left out that are in memory anyway, that would take more than the bytes, and
    /// <see cref="RowId.None"/>.
    /// </summary>
    /// <returns>In the order of the ids; null for what was left out.</returns>
    internal ReadOnlyMemory<byte>?[] RowsOf(RowId[] ids, long bytesMax)
    {
        var rows = new ReadOnlyMemory<byte>?[ids.Length];
        var (places, count) = (new int[ids.Length], 0);
        for (var i = 0; i < ids.Length; i++)
            if (!ids[i].IsNone && published.Cache.Find(ids[i]) is null)
                places[count++] = i;
        if (count == 0)
            return rows;
        Array.Resize(ref places, count);
        var inOrder = Array.ConvertAll(places, i => ids[i]);
        Array.Sort(inOrder, places);
        var (next, packed) = (0, new PackedRows());
        foreach (var row in snapshot.Values(Table.Revisions, inOrder.Select(Row.EngineKey)))
        {
            if (row is not null)
                rows[places[next]] = packed.Add(Row.Checked(row));
            next++;
            if ((bytesMax -= row?.Length ?? 0) < 0)
                break;
        }
        return rows;
    }

    /// <summary>Null when the writer has moved on between the two, which it does in the time of one batch: try again
    /// with the newest view.</summary>
    internal static PinnedView? TryPin(StateView view, ViewSources published, RangeReader reader)
    {
        var snapshot = published.Engine.Snapshot();
        var applied = StateMetadata.Of(snapshot.Get(Table.Meta, MetaKeys.Applied));
        if (applied.Index == view.Applied.Value)
            return new(view, published, snapshot, reader, applied);
        snapshot.Dispose();
        return null;
    }

    /// <summary>
    /// CRC-32C of what a revision changed. Two histories that have a revision in common but not its content tell
    /// themselves apart by it; none for a revision without changes, as a raised one is.
    /// </summary>
    public uint MarkOf(Revision revision)
    {
        var crc = Crc32C.Start;
        foreach (var (key, row) in Scan(revision, revision.Next))
            crc = Crc32C.Add(Crc32C.Add(crc, key), Row.KeyValue(Row.Checked(row)).Span);
        return Crc32C.Finish(crc);
    }

    /// <summary>CRC-32C over keys and values up to this view's revision, as etcd computes HashKV.</summary>
    public uint HashKv() => HashReader.Hash(RowsUpTo, Reader, Reader.Current)!.Value.Hash;

    /// <summary>
    /// HashKV of the revision of a compaction, as it was right before it. For those of
    /// <see cref="StateView.Compactions"/>.
    /// </summary>
    public HashResult HashKvBefore(Compaction compaction) =>
        HashReader
            .Hash(RowsUpTo, Reader with { Compacted = compaction.Before.Value }, compaction.At.Value, compacting: true)!
            .Value;

    /// <summary>
    /// The changes after a revision, in the order in which they were made. The newest are those in memory, as watchers
    /// read them: what a backup agent asks for every few seconds is mostly these, and rows copied out of the engine
    /// would have all requests wait for the collector sooner.
    /// </summary>
    internal IEnumerable<(RowId Id, ReadOnlyMemory<byte> Row)> Rows(Revision after)
    {
        var recent = published.Tail.Newest(after.Value, View.Revision.Value);
        Revision behind = new(View.Revision.Value + 1 - recent.Count);
        foreach (var (key, row) in Scan(after.Next, behind))
            yield return (Row.ReadKey(key), Row.Checked(row));
        for (var i = recent.Count - 1; i >= 0; i--)
            foreach (var change in recent[i])
                yield return (change.Id, change.Row);
    }

    IEnumerable<EngineRow> Scan(Revision from, Revision end) =>
        snapshot.Scan(Table.Revisions, Row.EngineKey(new(from, 0)), Row.EngineKey(new(end, 0)));

    IEnumerable<EngineRow> RowsUpTo(byte[] end) => snapshot.Scan(Table.Revisions, Array.Empty<byte>(), end);

    public void Dispose() => snapshot.Dispose();
}

/// <summary>Many small rows that are held for a while, in few arrays: the collector looks at each array.</summary>
sealed class PackedRows
{
    const int ArrayBytes = 64 << 10,
        SmallBytesMax = 4 << 10;

    Memory<byte> free;

    public ReadOnlyMemory<byte> Add(byte[] row)
    {
        if (row.Length > SmallBytesMax)
            return row;
        if (free.Length < row.Length)
            free = GC.AllocateUninitializedArray<byte>(ArrayBytes);
        var packed = free[..row.Length];
        row.CopyTo(packed);
        free = free[row.Length..];
        return packed;
    }
}

/// <summary>Rows as of an engine's snapshot. What a long reader misses is not noted for the cache: it would push out
/// what others need.</summary>
sealed class SnapshotRows(IEngineSnapshot snapshot, ValueCache cache) : RowSource(cache)
{
    protected override ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest)
    {
        Span<byte> key = stackalloc byte[Row.KeyBytes];
        Row.WriteKey(key, id);
        return snapshot.Get(Table.Revisions, key) is { } row ? Row.Checked(row) : default(ReadOnlyMemory<byte>?);
    }
}
