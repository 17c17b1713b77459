using System.Runtime.InteropServices;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Implements the write path of the multi-version key-value store. All changes of one command share a main revision,
/// which is allocated when the command makes its first change. <see cref="EndCommand"/> completes the command. New rows
/// are added to the current engine batch.
/// </summary>
/// <param name="maxBatchBytes">See <see cref="StateOptions.MaxBatchBytes"/>.</param>
sealed class MvccStore(RowStorage storage, AppliedBatch batch, ChangeAccounting accounting, long maxBatchBytes)
{
    /// <summary>
    /// The size above which the change list is discarded instead of being reused for the next batch of entries.
    /// </summary>
    const int MaxRetainedChanges = 4_096;

    /// <summary>
    /// The maximum number of pending compactions that are retained for computing hashes. A limit is needed because
    /// clients can request compactions faster than rows are deleted.
    /// </summary>
    const int MaxRetainedCompactions = 16;

    readonly PendingRows rows = new(storage.Rows, storage.Cache);

    CountedIndex index = new(new KeyIndex());

    /// <summary>The changes made by the batch of entries that is being applied.</summary>
    List<TailChange> changes = [];

    readonly SlicedHistory slicedHistory = new(batch);

    /// <summary>The slice that is being written. See <see cref="BeginSlice"/>.</summary>
    Slice? slice;

    /// <summary>Whether the current batch skips revisions, or has a revision that is completed by slices.</summary>
    bool hasGap;

    /// <summary>The latest revision, excluding the changes of the current command.</summary>
    public long Revision { get; private set; } = StateMetadata.New.Revision;

    /// <inheritdoc cref="StateView.CompactionPoints"/>
    public RevisionMap Points { get; private set; } = RevisionMap.Uniform(RevisionMap.Never);

    /// <inheritdoc cref="StateView.HistoryFloors"/>
    public RevisionMap Floors { get; private set; } = RevisionMap.Uniform(RevisionMap.Never);

    /// <summary>The compactions for which no rows have been physically deleted yet.</summary>
    public IReadOnlyList<Compaction> Compactions { get; private set; } = [];

    public SpaceUsage Space { get; private set; }

    /// <summary>The bytes of keys that count toward the quota, including uncompacted history.</summary>
    public long LiveBytes => Space.Live + slicedHistory.Bytes;

    /// <summary>The number of changes that the current command has made so far.</summary>
    public int Changes { get; private set; }

    /// <summary>The number of rows indexed by this instance, including the rows read at startup.</summary>
    public long RowsIndexed { get; private set; }

    /// <summary>The total size of the values in the rows that <see cref="RowsIndexed"/> counts, in bytes.</summary>
    public long BytesIndexed { get; private set; }

    /// <summary>
    /// The revision of the saved index that was loaded at startup, or zero if the index was built from all rows.
    /// </summary>
    public long SavedIndexRevision { get; private set; }

    /// <summary>The total size of the keys and values put since startup, in bytes.</summary>
    public long TotalPutBytes { get; private set; }

    /// <summary>The memory of the index, without the lease attachments.</summary>
    public KeyMemory Memory => index.Memory;

    /// <inheritdoc cref="IndexMemory.ReplacedBytes"/>
    public long ReplacedIndexBytes => index.Keys.ReplacedBytes;

    /// <summary>
    /// The size of the rows and previous values that the current batch retains for watchers, in bytes. It includes rows
    /// that <see cref="WriteRowsEarly"/> has already written to the engine.
    /// </summary>
    public long ChangeBytes { get; private set; }

    /// <inheritdoc cref="CountedIndex.OnHistoryAdded"/>
    public required Action<ReadOnlySpan<byte>, long> OnHistoryAdded { get; init; }

    public long CachedBytes => Cache.Bytes;

    ValueCache Cache => storage.Cache;

    /// <summary>A reader for the current command, which sees the command's own changes.</summary>
    public RangeReader Reader => new(index.Keys.Root, Changes > 0 ? Revision + 1 : Revision, Points, rows);

    public KeyEntry? Find(ReadOnlySpan<byte> key) => index.Keys.Find(key) is { Tombstone: false } entry ? entry : null;

    /// <summary>Returns the encoded row of a live key.</summary>
    public ReadOnlyMemory<byte> RowOf(in KeyEntry entry) => rows.Load(entry.Id)!.Value;

    /// <summary>Returns the encoded row of an earlier change that has not been compacted.</summary>
    public ReadOnlyMemory<byte> RowOf(RowId id) => rows.Load(id)!.Value;

    /// <summary>Puts a key.</summary>
    /// <param name="previous">The live entry that the put replaces, or <c>null</c> if the key is new.</param>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, out KeyEntry? previous)
    {
        var old = index.Keys.Find(key);
        previous = old is { Tombstone: false } ? old : null;
        var id = NextId();
        var fields = new KeyValueFields
        {
            Key = key,
            Create = previous?.Change.Create ?? id.Main.Value,
            Mod = id.Main.Value,
            Version = (previous?.Change.Version ?? 0) + 1,
            Value = value,
            Lease = lease,
        };
        Put(id, fields, old, previous);
    }

    /// <summary>Deletes a live key.</summary>
    public void Delete(in KeyEntry old) => Delete(old.Key, old);

    /// <summary>
    /// Writes a change of another cluster, with the create revision and version that it has there. A deleted key does
    /// not have to exist, because a copy keeps the deletions at its compacted revision.
    /// </summary>
    /// <param name="previous">The live entry that the change replaces.</param>
    public void Replicate(KeyValueFields fields, bool isDelete, out KeyEntry? previous)
    {
        var id = NextId();
        var old = index.Keys.Find(fields.Key);
        previous = old is { Tombstone: false } ? old : null;
        if (isDelete)
            Delete(fields.Key, previous);
        else
            Put(id, fields with { Mod = id.Main.Value }, old, previous);
    }

    /// <summary>Raises the revision without a change. The current command must not have made any change.</summary>
    public void SkipTo(long revision)
    {
        Raft.Invariant.Require(Changes == 0);
        if (revision > Revision)
        {
            Revision = revision;
            hasGap = true;
        }
    }

    /// <summary>Gives the next change a later sub revision, because compaction has removed the earlier ones.</summary>
    public void SkipToSub(int sub)
    {
        if (sub > Changes)
            Reserve(sub - Changes);
    }

    /// <summary>Reserves sub revisions of the current command for slices, and returns the first.</summary>
    public int Reserve(int count)
    {
        hasGap = true;
        Changes = Changes + count;
        return Changes - count;
    }

    /// <summary>
    /// Directs the following changes to reserved sub revisions. A slice must be the last change in its batch, because
    /// its rows cannot be read until the batch has been written.
    /// </summary>
    /// <param name="supersededTotal">The value of <see cref="SpaceUsage.SupersededBytes"/> before the revision.</param>
    public void BeginSlice(RowId first, long supersededTotal) => slice = new(first, supersededTotal);

    /// <summary>Ends the slice and returns the next unused sub revision.</summary>
    public int EndSlice()
    {
        var ended = slice!;
        slice = null;
        slicedHistory.Add(ended.Next.Main.Value, ended.SupersededBytes);
        return ended.Next.Sub;
    }

    /// <summary>
    /// Completes the current command. Its changes become the next revision and are delivered to watchers with the next
    /// view.
    /// </summary>
    public void EndCommand()
    {
        if (Changes == 0)
            return;
        Revision++;
        Changes = 0;
    }

    /// <summary>
    /// Records that the batch has been written to the engine and publishes its changes to the event tail.
    /// </summary>
    public void OnBatchWritten()
    {
        rows.Clear();
        // The tail holds consecutive, complete revisions. Watchers read a sliced revision from the engine.
        if (hasGap)
            storage.Tail.Clear();
        else
            storage.Tail.Add(CollectionsMarshal.AsSpan(changes), Cache.TotalAllocatedBytes);
        hasGap = false;
        if (changes.Count > MaxRetainedChanges)
            changes = [];
        changes.Clear();
        ChangeBytes = 0;
    }

    /// <summary>
    /// Returns an immutable index root for readers. Later writes copy nodes instead of modifying them.
    /// </summary>
    public IndexRoot Freeze() => index.Keys.Freeze();

    /// <summary>
    /// Adds rows to the cache after readers had to load them from the engine. The call is cheap if there were no cache
    /// misses.
    /// </summary>
    public void RefreshCache() => storage.Missed.MoveTo(Cache, index.Keys);

    /// <inheritdoc cref="IndexMemory.Sweep"/>
    public void SweepIndex() => index.Keys.Sweep();

    /// <summary>Performs logical compaction, which takes effect immediately and identically on all members.</summary>
    public void RaisePoints(RevisionMap target)
    {
        var before = Points;
        var after = Points.Max(target);
        if (after == before)
            return;
        // The empty key never belongs to a tenant.
        if (after.At([]) > before.At([]))
            Space = Space with { CompactedBytes = Math.Max(Space.CompactedBytes, SupersededUpTo(after.At([]))) };
        slicedHistory.FreeUpTo(after.At([]));
        if (before.IsUniform && after.IsUniform)
            Compactions =
            [
                .. Compactions.TakeLast(MaxRetainedCompactions - 1),
                new(new(before.Lowest), new(after.Lowest)),
            ];
        (Points = after).Save(before, batch, MetaKeys.CompactionPoints);
    }

    /// <summary>Allows the history below the target to be deleted, as far as it has been compacted.</summary>
    public void RaiseFloors(RevisionMap target)
    {
        var before = Floors;
        Floors = Floors.Max(target.Min(Points));
        Floors.Save(before, batch, MetaKeys.HistoryFloors);
    }

    /// <summary>
    /// Stops counting the existing history toward the quota. A new tenant may take over keys with history and trim it,
    /// after which <see cref="SupersededUpTo"/> would depend on each member's progress for these revisions.
    /// </summary>
    public void DiscountHistory()
    {
        Space = Space with { CompactedBytes = Space.SupersededBytes };
        slicedHistory.FreeUpTo(Revision);
    }

    /// <summary>Clears <see cref="Compactions"/> because their rows may be deleted from now on.</summary>
    public void ForgetCompactions() => Compactions = [];

    /// <inheritdoc cref="CountedIndex.Trim"/>
    public void Trim(ReadOnlySpan<byte> key, long revision) => index.Trim(key, revision);

    /// <summary>
    /// Rebuilds the index from the engine. Loads the saved index if it is usable, and then indexes the later rows in
    /// revision order.
    /// </summary>
    /// <param name="deletedUpTo">See <see cref="Compactor.DeletedUpTo"/>.</param>
    /// <param name="attachKey">Receives the lease ID and the key of each live key that has a lease.</param>
    /// <exception cref="StateTooLargeException">The index needs more than <paramref name="maxBytes"/>.</exception>
    public void Restore(
        in StateMetadata state,
        long deletedUpTo,
        ulong generation,
        long maxBytes,
        Action<long, byte[]> attachKey
    )
    {
        Revision = state.Revision;
        Space = state.Space;
        slicedHistory.Restore(storage.Engine);
        Points = RevisionMap.Load(storage.Engine, MetaKeys.CompactionPoints, state.Compacted);
        Floors = RevisionMap.Load(storage.Engine, MetaKeys.HistoryFloors, state.Compacted);
        var from = Array.Empty<byte>();
        if (SavedIndex.Read(storage.Engine.ReadSaved(), (deletedUpTo, Revision), generation, maxBytes) is { } saved)
        {
            SavedIndexRevision = saved.Revision;
            index = new CountedIndex(saved.Index);
            from = Row.EngineKey(RowId.FirstOf(saved.Revision + 1));
        }
        foreach (var (key, value) in storage.Engine.Scan(Table.Revisions, from, to: null))
        {
            var id = Row.ReadKey(key);
            var row = Row.Checked(value);
            if (id.Main.Value > Revision)
            {
                DeleteIncompleteRows();
                break;
            }
            var fields = Row.Fields(row);
            var old = index.Keys.Find(fields.Key);
            IndexChange(old, fields.Key, id, fields, Row.IsTombstone(row));
            // A restored chain of backups has hours of compacted history, which need not fit into memory.
            if (old is not null && id.Main.Value < Floors.Lowest)
                Trim(fields.Key, Floors.Lowest);
            StateTooLargeException.ThrowIfAbove(Memory.CountedBytes, maxBytes);
        }
        // The saved keys have not been counted yet, so all are counted again.
        index = new CountedIndex(index.Keys) { OnHistoryAdded = OnHistoryAdded };
        var restored = new RestoredKeys(index, attachKey, Floors.Lowest);
        IndexReader.Walk(Freeze(), new([], [0]), long.MinValue, descending: false, ref restored);
    }

    /// <summary>
    /// Writes the pending rows before the command completes, so that a command with millions of changes does not buffer
    /// them all. This is safe because readers never access revisions that have not been published yet. If the member
    /// crashes before the command completes, the command is replayed from the Raft log, and
    /// <see cref="DeleteIncompleteRows"/> removes the rows of the first attempt.
    /// </summary>
    void WriteRowsEarly()
    {
        storage.Engine.Write(batch.Writes.Extract(Table.Revisions));
        rows.Clear();
    }

    /// <summary>
    /// Deletes the rows of an incomplete command. The deletion is deferred to the next batch, because the state may
    /// have been opened in read-only mode.
    /// </summary>
    void DeleteIncompleteRows() =>
        batch.Writes.DeleteRange(
            Table.Revisions,
            Row.EngineKey(RowId.FirstOf(Revision + 1)),
            Row.EngineKey(RowId.FirstOf(long.MaxValue))
        );

    /// <summary>
    /// Reads the superseded total from the first row after a revision, which may follow a gap. Tenants' rows may
    /// already have been deleted, but they do not change the total, so every member gets the same result.
    /// </summary>
    long SupersededUpTo(long revision)
    {
        // Revision 1 has no changes. The first change has revision 2.
        if (revision < StateMetadata.New.Revision)
            return 0;
        if (revision == Revision)
            return Space.SupersededBytes;
        var next = RowId.FirstOf(revision + 1);
        var written = changes.Count > 0 ? changes[0].Id.Main.Value : Revision + 1;
        var end = Row.EngineKey(RowId.FirstOf(written));
        if (next.Main.Value < written)
            foreach (var (_, row) in storage.Engine.Scan(Table.Revisions, Row.EngineKey(next), end))
                return Row.SupersededBytes(row);
        foreach (var change in changes)
            if (change.Id.Main.Value > revision)
                return Row.SupersededBytes(change.Row.Span);
        return Space.SupersededBytes;
    }

    void Put(RowId id, in KeyValueFields fields, in KeyEntry? old, in KeyEntry? previous)
    {
        var row = Cache.Reserve(id, Row.Size(fields));
        Row.Write(row.Bytes.Span, fields, tombstone: false, previous?.Id ?? RowId.None, SupersededTotal);
        Account(fields.Key, previous, ChangeOf(id, fields, tombstone: false));
        TotalPutBytes += fields.Key.Length + fields.Value.Length;
        Record(id, row.Bytes, previous);
        IndexChange(old, fields.Key, id, fields, tombstone: false);
        Cache.Add(row);
    }

    void Delete(ReadOnlySpan<byte> key, in KeyEntry? previous)
    {
        var id = NextId();
        var fields = new KeyValueFields { Key = key, Mod = id.Main.Value };
        var row = Row.Encode(fields, tombstone: true, previous?.Id ?? RowId.None, SupersededTotal);
        Account(key, previous, ChangeOf(id, fields, tombstone: true));
        Record(id, row, previous);
        IndexChange(index.Keys.Find(key), key, id, fields, tombstone: true);
    }

    RowId NextId() => slice?.Next ?? new(new(Revision + 1), Changes);

    long SupersededTotal => slice?.SupersededTotal ?? Space.SupersededBytes;

    /// <summary>
    /// Adds a key's next change to the index. A tombstone below the compacted revision is dropped from the history,
    /// because some members may have physically deleted it already.
    /// </summary>
    void IndexChange(KeyEntry? old, ReadOnlySpan<byte> key, RowId id, in KeyValueFields fields, bool tombstone)
    {
        RowsIndexed++;
        BytesIndexed += fields.Value.Length;
        index.Set(key, old, ChangeOf(id, fields, tombstone), old?.IsRemovedByCompaction(Floors.Lowest) == false);
    }

    internal static KeyChange ChangeOf(RowId id, in KeyValueFields fields, bool tombstone) =>
        new(id, fields.Create, fields.Version, fields.Lease, fields.Value.Length, tombstone);

    void Account(ReadOnlySpan<byte> key, in KeyEntry? previous, in KeyChange change)
    {
        var put = Space.PutBytes + (change.Tombstone ? 0 : SpaceUsage.CostOf(key.Length, change.ValueBytes));
        var superseded = previous?.Cost ?? 0;
        var isHistoryExempt = accounting(key, previous, change);
        if (!isHistoryExempt)
            slice?.SupersededBytes += superseded;
        Space =
            isHistoryExempt || slice is not null
                ? Space with
                {
                    PutBytes = put - superseded,
                }
                : Space with
                {
                    PutBytes = put,
                    SupersededBytes = Space.SupersededBytes + superseded,
                };
    }

    void Record(RowId id, ReadOnlyMemory<byte> row, KeyEntry? previous)
    {
        batch.Put(Table.Revisions, Row.EngineKey(id), row);
        var superseded = previous is { } entry ? Cache.Supersede(entry.Id) : null;
        // A slice is never written early, because its rows must become durable together with its progress.
        if (slice is not null)
        {
            slice.Next = id with { Sub = id.Sub + 1 };
            return;
        }
        rows.Add(id, row);
        if (batch.Writes.SizeBytes > maxBatchBytes)
            WriteRowsEarly();
        // A value put earlier in the same transaction is never reported as a previous value.
        var previousRow = previous?.Main == id.Main.Value ? default : superseded.GetValueOrDefault();
        changes.Add(new(id, row, previousRow));
        ChangeBytes += row.Length + previousRow.Length;
        Changes++;
    }

    sealed class Slice(RowId first, long supersededTotal)
    {
        public RowId Next { get; set; } = first;

        public long SupersededTotal => supersededTotal;

        /// <summary>The quota bytes outside all tenants that this slice has superseded.</summary>
        public long SupersededBytes { get; set; }
    }

    /// <summary>
    /// Rebuilds lease attachments and memory accounting from a frozen index, and removes the history that has been
    /// compacted since the index was saved.
    /// </summary>
    readonly struct RestoredKeys(CountedIndex index, Action<long, byte[]> attachKey, long compacted) : IEntryVisitor
    {
        public bool Visit(in KeyEntry entry)
        {
            index.CountLoaded(entry);
            if (entry.Change.Lease != 0)
                attachKey(entry.Change.Lease, entry.Key);
            if (entry.IsRemovedByCompaction(compacted) || entry.OlderCountAfter(compacted) < entry.Older.Count)
                index.Trim(entry.Key, compacted);
            return true;
        }
    }
}

/// <summary>A logical compaction.</summary>
/// <param name="Before">The previous compacted revision, or -1 for the first compaction.</param>
public readonly record struct Compaction(Revision Before, Revision At);
