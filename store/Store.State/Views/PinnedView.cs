using Store.Raft;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Time;

namespace Store.State.Views;

/// <summary>
/// Pairs a state view with an engine snapshot at the same log index. It is used by long-running readers, such as
/// streams and full snapshots. The rows remain readable regardless of compaction. Dispose the view promptly, because
/// the engine cannot reclaim the space of deleted rows while the view is open.
/// </summary>
/// <remarks>
/// The engine snapshot contains every row of the view, because both reflect the same log entry. This relies on two
/// invariants. First, compaction deletes rows of a view only after a later entry has requested that compaction. Second,
/// the applied index is written in the same engine batch as the last change that its entry makes. The snapshot may also
/// contain rows of a partially applied command, but no view references those rows.
/// </remarks>
public sealed class PinnedView : IDisposable
{
    const int MaxUncachedChecksumBytes = 4 << 20;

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

    /// <summary>A reader that also sees the history that is retained below the compaction points.</summary>
    internal RangeReader RetainedReader => Reader with { Compacted = View.HistoryFloors };

    /// <summary>The leases, ordered by ID as an unsigned number. Attached keys are not included.</summary>
    public IEnumerable<LeaseInfo> Leases =>
        LeaseTable.Read(snapshot.Scan(Table.Meta, MetaKeys.Leases, MetaKeys.EndOf(MetaKeys.Leases)));

    internal LeaseInfo? FindLease(LeaseId id) =>
        MetaKeys.Lease(id.Value) is var key && snapshot.Get(Table.Meta, key) is { } row
            ? LeaseTable.Read([new(key, row)]).Single()
            : null;

    /// <summary>A reader that maps between revisions and wall-clock times.</summary>
    public RevisionTimeReader RevisionTimes => new((from, to) => snapshot.Scan(Table.Meta, from, to));

    /// <summary>Returns the timestamped revisions after the given revision, in ascending order.</summary>
    public IEnumerable<TimedRevision> TimedRevisions(Revision after) =>
        snapshot
            .Scan(Table.Meta, MetaKeys.RevisionTime(after.Next.Value), MetaKeys.EndOf(MetaKeys.RevisionTimes))
            .Select(row => TimedRevision.Decode(new((long)MetaKeys.ReadNumber(row.Key)), row.Value));

    /// <summary>
    /// Returns the rows of the tenants that were removed at or after the given revision. A removal creates no revision,
    /// so it may follow a backup that ended at the same revision.
    /// </summary>
    internal IEnumerable<EngineRow> RemovedTenants(Revision after) =>
        snapshot.Scan(Table.Meta, MetaKeys.RemovedTenant(after.Value, 0), MetaKeys.EndOf(MetaKeys.RemovedTenants));

    /// <summary>
    /// Reads many rows in storage order, which avoids a separate engine lookup for each row. Cached rows and
    /// <see cref="RowId.None"/> entries are skipped. Once more than <paramref name="maxBytes"/> bytes have been read,
    /// all remaining rows are skipped as well.
    /// </summary>
    /// <returns>The rows in the order of <paramref name="ids"/>, with <c>null</c> for each skipped row.</returns>
    internal ReadOnlyMemory<byte>?[] ReadRows(RowId[] ids, long maxBytes)
    {
        var rows = new ReadOnlyMemory<byte>?[ids.Length];
        var positions = new int[ids.Length];
        var count = 0;
        for (var i = 0; i < ids.Length; i++)
            if (!ids[i].IsNone && published.Cache.Find(ids[i]) is null)
                positions[count++] = i;
        if (count == 0)
            return rows;
        Array.Resize(ref positions, count);
        var inOrder = Array.ConvertAll(positions, i => ids[i]);
        Array.Sort(inOrder, positions);
        var next = 0;
        var packed = new PackedRows();
        foreach (var row in snapshot.Values(Table.Revisions, inOrder.Select(Row.EngineKey)))
        {
            if (row is not null)
                rows[positions[next]] = packed.Add(Row.Checked(row));
            next++;
            if ((maxBytes -= row?.Length ?? 0) < 0)
                break;
        }
        return rows;
    }

    /// <summary>
    /// Tries to pin a view. Returns <c>null</c> if the writer committed another batch after the view was published and
    /// before the engine snapshot was taken. In that case, the caller should retry with the latest view.
    /// </summary>
    internal static PinnedView? TryPin(StateView view, ViewSources published, RangeReader reader)
    {
        var snapshot = published.Engine.Snapshot();
        var applied = StateMetadata.FromRow(snapshot.Get(Table.Meta, MetaKeys.Applied));
        if (applied.Index == view.Applied.Value)
            return new(view, published, snapshot, reader, applied);
        snapshot.Dispose();
        return null;
    }

    /// <summary>
    /// Returns the CRC-32C of the changes in a revision. The checksum distinguishes two histories that contain the same
    /// revision number with different content. A revision without changes, such as a bumped revision, has no checksum.
    /// </summary>
    public uint RevisionChecksum(Revision revision)
    {
        var isWhole = revision.Value >= View.HistoryFloors.Highest && revision <= View.CompleteRevision;
        if (isWhole && published.LargeChecksum is { } known && known.Revision == revision)
            return known.Value;
        var crc = Crc32C.Start;
        var bytes = 0L;
        foreach (var (key, row) in Scan(revision, revision.Next))
        {
            crc = Crc32C.Add(Crc32C.Add(crc, key), Row.KeyValue(Row.Checked(row)).Span);
            bytes += row.Length;
        }
        if (isWhole && bytes > MaxUncachedChecksumBytes)
            published.LargeChecksum = new(revision, Crc32C.Finish(crc));
        return Crc32C.Finish(crc);
    }

    /// <summary>
    /// Returns the CRC-32C of all keys and values up to this view's revision, computed like etcd's HashKV.
    /// </summary>
    public uint HashKv() => HashReader.Hash(RowsUpTo, Reader, Reader.Current)!.Value.Hash;

    /// <summary>
    /// Returns the HashKV result for the compacted revision, computed as if the given compaction had not happened yet.
    /// The compaction must be listed in <see cref="StateView.Compactions"/>.
    /// </summary>
    public HashResult HashKvBefore(Compaction compaction) =>
        HashReader
            .Hash(
                RowsUpTo,
                Reader with
                {
                    Compacted = RevisionMap.Uniform(compaction.Before.Value),
                },
                compaction.At.Value,
                compacting: true
            )!
            .Value;

    /// <summary>
    /// Returns the changes after a revision, in revision order. Recent changes are read from the in-memory event buffer
    /// that watchers use. A backup agent requests recent changes every few seconds, and copying them out of the engine
    /// each time would trigger more garbage collections. A row is valid only until the next one is requested.
    /// </summary>
    internal IEnumerable<(RowId Id, ReadOnlyMemory<byte> Row)> Rows(Revision after) =>
        RowsFrom(new RowId(after.Next, Sub: 0));

    /// <summary>Like <see cref="Rows"/>, but starts at the given change.</summary>
    internal IEnumerable<(RowId Id, ReadOnlyMemory<byte> Row)> RowsFrom(RowId first)
    {
        Invariant.Require(View.Incomplete is null);
        // The buffer is used only for whole revisions.
        var recent = published.Tail.Newest(first.Main.Value - (first.Sub == 0 ? 1 : 0), View.Revision.Value);
        Revision firstRecent = new(View.Revision.Value + 1 - recent.Count);
        var from = Row.EngineKey(first);
        foreach (var (key, row) in snapshot.Stream(Table.Revisions, from, Row.EngineKey(new(firstRecent, 0))))
        {
            Row.Check(row.Span);
            yield return (Row.ReadKey(key.Span), row);
        }
        for (var i = recent.Count - 1; i >= 0; i--)
            foreach (var change in recent[i])
                yield return (change.Id, change.Row);
    }

    IEnumerable<EngineRow> Scan(Revision from, Revision end) =>
        snapshot.Scan(Table.Revisions, Row.EngineKey(new(from, 0)), Row.EngineKey(new(end, 0)));

    IEnumerable<EngineRow> RowsUpTo(byte[] end) => snapshot.Scan(Table.Revisions, Array.Empty<byte>(), end);

    public void Dispose() => snapshot.Dispose();
}

/// <summary>Packs many small, temporarily retained rows into a few arrays to reduce garbage collection work.</summary>
sealed class PackedRows
{
    const int ArrayBytes = 64 << 10,
        MaxSmallBytes = 4 << 10;

    Memory<byte> free;

    public ReadOnlyMemory<byte> Add(byte[] row)
    {
        if (row.Length > MaxSmallBytes)
            return row;
        if (free.Length < row.Length)
            free = GC.AllocateUninitializedArray<byte>(ArrayBytes);
        var packed = free[..row.Length];
        row.CopyTo(packed);
        free = free[row.Length..];
        return packed;
    }
}

/// <summary>
/// Reads rows from an engine snapshot. Cache misses are not added to the cache, so that a long scan does not evict rows
/// that other requests need.
/// </summary>
sealed class SnapshotRows(IEngineSnapshot snapshot, ValueCache cache) : RowSource(cache)
{
    protected override ReadOnlyMemory<byte>? Fetch(RowId id, bool isNewest)
    {
        Span<byte> key = stackalloc byte[Row.KeyBytes];
        Row.WriteKey(key, id);
        return snapshot.Get(Table.Revisions, key) is { } row ? Row.Checked(row) : default(ReadOnlyMemory<byte>?);
    }
}
