using System.Runtime.InteropServices;

namespace Store.State;

/// <summary>
/// Implements the write path of the multi-version key-value store. All changes of one command share a main revision,
/// which is allocated when the command makes its first change. <see cref="EndCommand"/> completes the command. New rows
/// are added to the current engine batch.
/// </summary>
/// <param name="maxBatchBytes">See <see cref="StateOptions.MaxBatchBytes"/>.</param>
sealed class MvccStore(ViewSources published, AppliedBatch batch, long maxBatchBytes)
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

    readonly KeyIndex index = new();
    readonly PendingRows rows = new(published.Rows, published.Cache);

    /// <summary>The changes made by the batch of entries that is being applied.</summary>
    List<TailChange> changes = [];

    /// <summary>The latest revision, excluding the changes of the current command.</summary>
    public long Revision { get; private set; } = StateMetadata.New.Revision;

    public long Compacted { get; private set; } = StateMetadata.New.Compacted;

    /// <summary>The compactions for which no rows have been physically deleted yet.</summary>
    public IReadOnlyList<Compaction> Compactions { get; private set; } = [];

    public SpaceUsage Space { get; private set; }

    /// <summary>The number of changes that the current command has made so far.</summary>
    public int Changes { get; private set; }

    /// <summary>The number of rows indexed by this instance, including the rows read at startup.</summary>
    public long RowsIndexed { get; private set; }

    /// <summary>
    /// The revision of the saved index that was loaded at startup, or zero if the index was built from all rows.
    /// </summary>
    public long SavedIndexRevision { get; private set; }

    /// <summary>The total size of the keys and values put since startup, in bytes.</summary>
    public long TotalPutBytes { get; private set; }

    /// <summary>The estimated memory usage of the index and the lease attachments, in bytes.</summary>
    public long ResidentBytes { get; private set; }

    /// <inheritdoc cref="StateView.HistoryBytes"/>
    public long HistoryBytes { get; private set; }

    /// <summary>
    /// The size of the rows and previous values that the current batch retains for watchers, in bytes. It includes rows
    /// that <see cref="WriteRowsEarly"/> has already written to the engine.
    /// </summary>
    public long ChangeBytes { get; private set; }

    public long CachedBytes => Cache.Bytes;

    ValueCache Cache => published.Cache;

    /// <summary>A reader for the current command, which sees the command's own changes.</summary>
    public RangeReader Reader => new(index.Root, Changes > 0 ? Revision + 1 : Revision, Compacted, rows);

    public KeyEntry? Find(ReadOnlySpan<byte> key) => index.Find(key) is { Tombstone: false } entry ? entry : null;

    /// <summary>Returns the encoded row of a live key.</summary>
    public ReadOnlyMemory<byte> RowOf(in KeyEntry entry) => rows.Load(entry.Id)!.Value;

    /// <summary>Returns the encoded row of an earlier change that has not been compacted.</summary>
    public ReadOnlyMemory<byte> RowOf(RowId id) => rows.Load(id)!.Value;

    /// <summary>Puts a key.</summary>
    /// <param name="previous">The live entry that the put replaces, or <c>null</c> if the key is new.</param>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, out KeyEntry? previous)
    {
        var old = index.Find(key);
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
        var row = Cache.Reserve(id, Row.Size(fields));
        Row.Write(row.Bytes.Span, fields, tombstone: false, previous?.Id ?? RowId.None, Space.SupersededBytes);
        Space = Space with
        {
            PutBytes = Space.PutBytes + SpaceUsage.CostOf(key.Length, value.Length),
            SupersededBytes = Space.SupersededBytes + (previous?.Cost ?? 0),
        };
        TotalPutBytes += key.Length + value.Length;
        Record(id, row.Bytes, previous);
        IndexChange(old, key, id, fields, tombstone: false);
        Cache.Add(row);
    }

    /// <summary>Deletes a live key.</summary>
    public void Delete(in KeyEntry old)
    {
        var id = NextId();
        var key = old.Key;
        var fields = new KeyValueFields { Key = key, Mod = id.Main.Value };
        var row = Row.Encode(fields, tombstone: true, old.Id, Space.SupersededBytes);
        Space = Space with { SupersededBytes = Space.SupersededBytes + old.Cost };
        Record(id, row, old);
        IndexChange(index.Find(key), key, id, fields, tombstone: true);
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
        published.Tail.Add(CollectionsMarshal.AsSpan(changes), Cache.TotalAllocatedBytes);
        if (changes.Count > MaxRetainedChanges)
            changes = [];
        changes.Clear();
        ChangeBytes = 0;
    }

    /// <summary>
    /// Returns an immutable index root for readers. Later writes copy nodes instead of modifying them.
    /// </summary>
    public IndexNode Freeze() => index.Freeze();

    /// <summary>
    /// Adds rows to the cache after readers had to load them from the engine. The call is cheap if there were no cache
    /// misses.
    /// </summary>
    public void RefreshCache() => published.Missed.MoveTo(Cache, index);

    /// <summary>
    /// Performs logical compaction, which takes effect immediately and identically on all members. Can return
    /// <c>Compacted</c> or <c>FutureRevision</c>.
    /// </summary>
    public StoreError Compact(long revision)
    {
        if (revision <= Compacted)
            return StoreError.Compacted;
        if (revision > Revision)
            return StoreError.FutureRevision;
        Space = Space with { CompactedBytes = SupersededUpTo(revision) };
        Compactions = [.. Compactions.TakeLast(MaxRetainedCompactions - 1), new(new(Compacted), new(revision))];
        Compacted = revision;
        return StoreError.None;
    }

    /// <summary>Clears <see cref="Compactions"/> because their rows are about to be deleted.</summary>
    public void BeginDeleting() => Compactions = [];

    /// <summary>
    /// Removes the revisions of a key from the index that a compaction to the given revision discards.
    /// </summary>
    public void Trim(ReadOnlySpan<byte> key, long revision)
    {
        if (index.Find(key) is not { } entry)
            return;
        if (entry.IsRemovedByCompaction(revision))
        {
            ResidentBytes -= ResidentCost.ForKey(entry);
            HistoryBytes -= ResidentCost.ForHistory(entry);
            index.Remove(key);
            return;
        }
        var older = entry.OlderAfter(revision);
        if (older.Count < entry.Older.Count)
            Set(entry, key, entry.Change, older);
    }

    /// <summary>
    /// Rebuilds the index from the engine. Loads the saved index if it is usable, and then indexes the later rows in
    /// revision order.
    /// </summary>
    /// <param name="deletedUpTo">See <see cref="Compactor.Reached"/>.</param>
    public void Restore(in StateMetadata state, long deletedUpTo, LeaseTable leases)
    {
        (Revision, Compacted, Space) = (state.Revision, state.Compacted, state.Space);
        var from = Array.Empty<byte>();
        if (SavedIndex.Read(published.Engine.ReadSaved(), (deletedUpTo, Revision)) is { } saved)
        {
            SavedIndexRevision = saved.Revision;
            index.Load(saved.Leaves);
            from = Row.EngineKey(new(new(saved.Revision + 1), 0));
        }
        foreach (var (key, value) in published.Engine.Scan(Table.Revisions, from, to: null))
        {
            var (id, row) = (Row.ReadKey(key), Row.Checked(value));
            if (id.Main.Value > Revision)
            {
                DeleteIncompleteRows();
                break;
            }
            var fields = Row.Fields(row);
            IndexChange(index.Find(fields.Key), fields.Key, id, fields, Row.IsTombstone(row));
        }
        var restored = new RestoredKeys(leases, Compacted, []);
        IndexReader.Walk(index.Root, new([], [0]), long.MinValue, descending: false, ref restored);
        (ResidentBytes, HistoryBytes) = (restored.ResidentBytes, restored.HistoryBytes);
        foreach (var key in restored.Compacted)
            Trim(key, Compacted);
    }

    /// <summary>
    /// Writes the pending rows before the command completes, so that a command with millions of changes does not buffer
    /// them all. This is safe because readers never access revisions that have not been published yet. If the member
    /// crashes before the command completes, the command is replayed from the Raft log, and
    /// <see cref="DeleteIncompleteRows"/> removes the rows of the first attempt.
    /// </summary>
    void WriteRowsEarly()
    {
        published.Engine.Write(batch.Writes.Extract(Table.Revisions));
        rows.Clear();
    }

    /// <summary>
    /// Deletes the rows of an incomplete command. The deletion is deferred to the next batch, because the state may
    /// have been opened in read-only mode.
    /// </summary>
    void DeleteIncompleteRows() =>
        batch.Writes.DeleteRange(
            Table.Revisions,
            Row.EngineKey(new(new(Revision + 1), 0)),
            Row.EngineKey(new(new(long.MaxValue), 0))
        );

    long SupersededUpTo(long revision)
    {
        if (revision == Revision)
            return Space.SupersededBytes;
        // Revision 1 has no changes. The first change has revision 2.
        return revision < StateMetadata.New.Revision
            ? 0
            : Row.SupersededBytes(rows.Load(new(new(revision + 1), 0))!.Value.Span);
    }

    RowId NextId() => new(new(Revision + 1), Changes);

    /// <summary>
    /// Adds a key's next change to the index. A tombstone below the compacted revision is dropped from the history,
    /// because some members may have physically deleted it already.
    /// </summary>
    void IndexChange(KeyEntry? old, ReadOnlySpan<byte> key, RowId id, in KeyValueFields fields, bool tombstone)
    {
        var older =
            old is { } entry && !entry.IsRemovedByCompaction(Compacted)
                ? entry.Older.With(new(entry.Id, entry.Tombstone))
                : default;
        RowsIndexed++;
        Set(old, key, new(id, fields.Create, fields.Version, fields.Lease, fields.Value.Length, tombstone), older);
    }

    void Set(in KeyEntry? old, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        ResidentBytes += ResidentCost.ForKey(key.Length, older.Count, change) - ResidentCost.ForKey(old);
        HistoryBytes += ResidentCost.ForHistory(key.Length, older.Count, change) - ResidentCost.ForHistory(old);
        index.Set(key, change, older);
    }

    void Record(RowId id, ReadOnlyMemory<byte> row, KeyEntry? previous)
    {
        batch.Put(Table.Revisions, Row.EngineKey(id), row);
        rows.Add(id, row);
        if (batch.Writes.SizeBytes > maxBatchBytes)
            WriteRowsEarly();
        var superseded = previous is { } entry ? Cache.Supersede(entry.Id) : null;
        // A value put earlier in the same transaction is never reported as a previous value.
        var previousRow = previous?.Main == id.Main.Value ? default : superseded.GetValueOrDefault();
        changes.Add(new(id, row, previousRow));
        ChangeBytes += row.Length + previousRow.Length;
        Changes++;
    }

    /// <summary>Rebuilds lease attachments and memory accounting from the index.</summary>
    /// <param name="compactedKeys">
    /// Receives the keys whose history has been compacted since the index was saved.
    /// </param>
    struct RestoredKeys(LeaseTable leases, long compacted, List<byte[]> compactedKeys) : IEntryVisitor
    {
        public readonly List<byte[]> Compacted => compactedKeys;

        public long ResidentBytes { get; private set; }

        public long HistoryBytes { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            ResidentBytes += ResidentCost.ForKey(entry);
            HistoryBytes += ResidentCost.ForHistory(entry);
            if (entry.Change.Lease != 0)
                leases.Attach(new(entry.Change.Lease), entry.Key);
            if (entry.IsRemovedByCompaction(compacted) || entry.OlderAfter(compacted).Count < entry.Older.Count)
                compactedKeys.Add(entry.Key);
            return true;
        }
    }
}

/// <summary>A logical compaction.</summary>
/// <param name="Before">The previous compacted revision, or -1 for the first compaction.</param>
public readonly record struct Compaction(Revision Before, Revision At);
