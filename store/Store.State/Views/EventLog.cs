using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.State.Views;

/// <summary>
/// Provides the changes from the compaction revision up to the latest published revision. Recent changes are read from
/// memory, and older changes are read from the storage engine. Each state has one event log, and any number of readers
/// can use it concurrently with the writer. If a snapshot replaces the state and the old storage engine is closed,
/// reads are redirected to the new state.
/// </summary>
public sealed class EventLog : IEventHistory
{
    /// <summary>The size of the rows after which a page of a <see cref="LargeRevision"/> ends, in bytes.</summary>
    const int PageBytes = 64 << 10;

    readonly ViewSources published;

    internal EventLog(ViewSources published) => this.published = published;

    /// <summary>
    /// Returns the revisions in [from, to] that contain changes, in order. The result is complete even if a compaction
    /// runs concurrently. Returns <c>null</c> if <paramref name="from"/> has been compacted and is no longer in memory;
    /// the caller then cancels the watcher with compact_revision. Compaction does not remove events from memory, so a
    /// synced watcher is not canceled by a compaction that immediately follows the writes.
    /// Events from the storage engine are read lazily. Enumerate the result only once, and dispose of the enumerator
    /// when stopping early.
    /// </summary>
    public IEnumerable<RevisionEvents>? Read(Revision from, Revision to)
    {
        var low = Math.Max(from.Value, 1);
        var high = Math.Min(to.Value, published.Latest.Revision.Value);
        if (low > high)
            return from < Compacted ? null : [];
        if (published.Tail.Find(low, high) is { } recent)
            return recent;
        if (low < Compacted.Value)
            return null;
        try
        {
            return Scan(low, high);
        }
        catch (ObjectDisposedException) when (published.IsReplaced)
        {
            return published.InUse.Events.Read(new(low), new(high));
        }
    }

    IEnumerable<RevisionEvents>? Scan(long low, long high)
    {
        // Read the first row before checking the compaction revision again. Reading the row pins a consistent snapshot,
        // so the check detects any compaction that has deleted rows from that snapshot.
        var rows = published
            .Engine.Scan(Table.Revisions, Row.EngineKey(RowId.FirstOf(low)), Row.EngineKey(RowId.FirstOf(high + 1)))
            .GetEnumerator();
        var any = rows.MoveNext();
        if (low < Compacted.Value)
        {
            rows.Dispose();
            return null;
        }
        return any ? ByRevision(rows) : [];
    }

    /// <summary>The latest compaction revision, which determines what <see cref="Read"/> can return.</summary>
    public Revision Compacted => published.InUse.Latest.Compacted;

    /// <summary>
    /// The revision that is incomplete in the state that <see cref="Read"/> uses, even if a snapshot has replaced it.
    /// </summary>
    public IncompleteRevision? Incomplete => published.Latest.Incomplete;

    public Revision CompactedIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        new(published.InUse.Latest.CompactionPoints.HighestIn(key, rangeEnd));

    public Revision AfterGap(Revision from) => published.Latest.Replication.AfterGap(from);

    public Revision FirstChangeIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, Revision from) =>
        published.InUse.Latest.FirstChangeIn(key, rangeEnd, from);

    /// <summary>
    /// Returns whether <see cref="Read"/> can start at the given revision without accessing the disk.
    /// </summary>
    public bool InMemory(Revision from) => from > published.Latest.Revision || published.Tail.Has(from.Value);

    /// <summary>
    /// Returns the encoded KeyValue before the event's revision, or <c>null</c> if the key did not exist or that
    /// version has been compacted. A transaction that puts and then deletes a key produces two events in one revision.
    /// As in etcd, the previous value of both events is the value before the transaction.
    /// </summary>
    public ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent)
    {
        if (storedEvent.Previous is { } previous)
            return previous;
        if (storedEvent.IsCreate)
            return null;
        try
        {
            return LoadPrevious(storedEvent);
        }
        catch (ObjectDisposedException) when (published.IsReplaced)
        {
            // Look up the value by key instead of by row ID. If the old state had diverged, the same row ID may belong
            // to a different key in the new state.
            return published.InUse.Latest.PreviousKeyValue(storedEvent.Key, storedEvent.Id.Main);
        }
    }

    ReadOnlyMemory<byte>? LoadPrevious(StoredEvent storedEvent)
    {
        var superseded = storedEvent.Superseded;
        while (!superseded.IsNone)
        {
            if (published.Rows.Load(superseded) is not { } row)
                return null;
            if (superseded.Main != storedEvent.Id.Main)
                return Row.KeyValue(row);
            superseded = Row.Superseded(row.Span);
        }
        // This revision created the key, possibly after deleting an earlier version of it.
        return published.Latest.PreviousKeyValue(storedEvent.Key, storedEvent.Id.Main);
    }

    /// <summary>Groups rows into revisions. The rows of a large revision are not kept.</summary>
    /// <param name="rows">An enumerator that is already positioned on its first row.</param>
    IEnumerable<RevisionEvents> ByRevision(IEnumerator<EngineRow> rows)
    {
        using (rows)
        {
            for (var hasRow = true; hasRow; )
            {
                var revision = Row.ReadKey(rows.Current.Key).Main;
                List<StoredEvent> changes = [];
                var bytes = 0L;
                while (HasRowOf(revision) && changes.Count < LargeRevision.MinEvents && bytes < LargeRevision.MinBytes)
                {
                    changes.Add(EventOf(rows.Current));
                    bytes += rows.Current.Value.Length;
                    hasRow = rows.MoveNext();
                }
                yield return new(revision, HasRowOf(revision) ? Large(revision) : changes);
                while (HasRowOf(revision))
                    hasRow = rows.MoveNext();

                bool HasRowOf(Revision main) => hasRow && Row.ReadKey(rows.Current.Key).Main == main;
            }
        }
    }

    static StoredEvent EventOf(EngineRow row) =>
        StoredEvent.From(new(Row.ReadKey(row.Key), Row.Checked(row.Value), Previous: default));

    LargeRevision Large(Revision revision) =>
        new((first, last) => ReadPages(new RowId(revision, first), new RowId(revision, last + 1)));

    /// <summary>No scan stays open between the pages, so a slow client keeps nothing in the engine alive.</summary>
    IEnumerable<StoredEvent> ReadPages(RowId from, RowId end)
    {
        while (from != end && ReadPage(from, end) is [.., var last] page)
        {
            foreach (var change in page)
                yield return change;
            from = last.Id with { Sub = last.Id.Sub + 1 };
        }
    }

    List<StoredEvent> ReadPage(RowId from, RowId end)
    {
        List<StoredEvent> page = [];
        var bytes = 0L;
        try
        {
            foreach (var row in published.Engine.Scan(Table.Revisions, Row.EngineKey(from), Row.EngineKey(end)))
            {
                page.Add(EventOf(row));
                bytes += row.Value.Length;
                if (bytes >= PageBytes)
                    break;
            }
        }
        catch (ObjectDisposedException) when (published.IsReplaced)
        {
            throw new EventsLostException();
        }
        return page;
    }
}
