using System.Runtime.InteropServices;

namespace Store.State;

/// <summary>
/// Keys and values with their history, as the single writer sees them. Changes of one command share a main revision,
/// which is taken by the first of them; <see cref="End"/> closes the command. Rows go to the batch of the running
/// apply.
/// </summary>
/// <param name="batchBytesMax">See <see cref="StateOptions.BatchBytesMax"/>.</param>
sealed class MvccStore(ViewSources published, AppliedBatch batch, long batchBytesMax)
{
    /// <summary>A list that has held more changes is not kept for the next apply.</summary>
    const int ChangesKeptMax = 4_096;

    /// <summary>Clients can compact faster than rows are deleted. Only the latest are remembered for hashing.</summary>
    const int CompactionsKeptMax = 16;

    readonly KeyIndex index = new();
    readonly PendingRows rows = new(published.Rows, published.Cache);

    /// <summary>Of the running apply.</summary>
    List<TailChange> changes = [];

    /// <summary>The newest revision, without the changes of the open command.</summary>
    public long Revision { get; private set; } = StateMetadata.New.Revision;

    public long Compacted { get; private set; } = StateMetadata.New.Compacted;

    /// <summary>Those of which nothing was deleted yet.</summary>
    public IReadOnlyList<Compaction> Compactions { get; private set; } = [];

    public SpaceUsage Space { get; private set; }

    /// <summary>Changes in the open command so far.</summary>
    public int Changes { get; private set; }

    /// <summary>Since the start, with those that the start has read.</summary>
    public long RowsIndexed { get; private set; }

    /// <summary>The revision of the saved index that the start has used; zero when it has read all rows.</summary>
    public long IndexFoundAt { get; private set; }

    /// <summary>Keys and values of every put since the start.</summary>
    public long TotalPutBytes { get; private set; }

    /// <summary>Estimated memory of the index and of the keys' attachments to leases.</summary>
    public long ResidentBytes { get; private set; }

    /// <inheritdoc cref="StateView.HistoryBytes"/>
    public long HistoryBytes { get; private set; }

    /// <summary>Rows and previous values that the running apply keeps for watchers, also those written ahead.</summary>
    public long ChangeBytes { get; private set; }

    public long CachedBytes => Cache.Bytes;

    ValueCache Cache => published.Cache;

    /// <summary>What the open command sees, its own changes included.</summary>
    public RangeReader Reader => new(index.Root, Changes > 0 ? Revision + 1 : Revision, Compacted, rows);

    public KeyEntry? Find(ReadOnlySpan<byte> key) => index.Find(key) is { Tombstone: false } entry ? entry : null;

    /// <summary>The encoded row of a live key.</summary>
    public ReadOnlyMemory<byte> RowOf(in KeyEntry entry) => rows.Load(entry.Id)!.Value;

    /// <summary>The row of an earlier change that compaction has left.</summary>
    public ReadOnlyMemory<byte> RowOf(RowId id) => rows.Load(id)!.Value;

    /// <param name="previous">The live entry that this put replaces, null when there is none.</param>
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
        Succeed(old, key, id, fields, tombstone: false);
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
        Succeed(index.Find(key), key, id, fields, tombstone: true);
    }

    /// <summary>Closes the command: its changes become the next revision and are handed to watchers with the next
    /// view.</summary>
    public void End()
    {
        if (Changes == 0)
            return;
        Revision++;
        Changes = 0;
    }

    /// <summary>The batch is in the engine.</summary>
    public void Written()
    {
        rows.Clear();
        published.Tail.Add(CollectionsMarshal.AsSpan(changes), Cache.TakenBytes);
        if (changes.Count > ChangesKeptMax)
            changes = [];
        changes.Clear();
        ChangeBytes = 0;
    }

    /// <summary>A root for readers; the writer copies from here on.</summary>
    public IndexNode Freeze() => index.Freeze();

    /// <summary>Takes up what readers missed. Cheap when there is nothing.</summary>
    public void RefreshCache() => published.Missed.MoveTo(Cache, index);

    /// <summary>Logical compaction: at once and the same on all members. Errors: Compacted, FutureRevision.</summary>
    public StoreError Compact(long revision)
    {
        if (revision <= Compacted)
            return StoreError.Compacted;
        if (revision > Revision)
            return StoreError.FutureRevision;
        Space = Space with { CompactedBytes = SupersededUpTo(revision) };
        Compactions = [.. Compactions.TakeLast(CompactionsKeptMax - 1), new(new(Compacted), new(revision))];
        Compacted = revision;
        return StoreError.None;
    }

    /// <summary>From here on rows are deleted for them.</summary>
    public void BeginDeleting() => Compactions = [];

    /// <summary>Forgets in memory what compaction at the revision deletes of the key.</summary>
    public void Trim(ReadOnlySpan<byte> key, long revision)
    {
        if (index.Find(key) is not { } entry)
            return;
        if (entry.IsGoneAfter(revision))
        {
            ResidentBytes -= ResidentCost.OfKey(entry);
            HistoryBytes -= ResidentCost.OfHistory(entry);
            index.Remove(key);
            return;
        }
        var older = entry.OlderAfter(revision);
        if (older.Count < entry.Older.Count)
            Set(entry, key, entry.Change, older);
    }

    /// <summary>Starts from what the engine holds: the saved index if it is of use, and the rows since then in the
    /// order in which they were written.</summary>
    /// <param name="deletedUpTo">See <see cref="Compactor.Reached"/>.</param>
    public void Restore(in StateMetadata state, long deletedUpTo, LeaseTable leases)
    {
        (Revision, Compacted, Space) = (state.Revision, state.Compacted, state.Space);
        var from = Array.Empty<byte>();
        if (SavedIndex.Read(published.Engine.Saved(), (deletedUpTo, Revision)) is { } saved)
        {
            IndexFoundAt = saved.Revision;
            index.Load(saved.Leaves);
            from = Row.EngineKey(new(new(saved.Revision + 1), 0));
        }
        foreach (var (key, value) in published.Engine.Scan(Table.Revisions, from, to: null))
        {
            var (id, row) = (Row.ReadKey(key), Row.Checked(value));
            if (id.Main.Value > Revision)
            {
                ForgetRowsAhead();
                break;
            }
            var fields = Row.Fields(row);
            Succeed(index.Find(fields.Key), fields.Key, id, fields, Row.IsTombstone(row));
        }
        var restored = new RestoredKeys(leases, Compacted, []);
        IndexReader.Walk(index.Root, new([], [0]), long.MinValue, descending: false, ref restored);
        (ResidentBytes, HistoryBytes) = (restored.ResidentBytes, restored.HistoryBytes);
        foreach (var key in restored.Compacted)
            Trim(key, Compacted);
    }

    /// <summary>
    /// One command may change millions of keys. Its rows need not wait in memory: nobody looks at rows of a revision
    /// that the state has not reached. When the member ends before it does, the log brings the command again, and
    /// <see cref="ForgetRowsAhead"/> makes sure that nothing else is left of the first time.
    /// </summary>
    void WriteRowsAhead()
    {
        published.Engine.Write(batch.Writes.Take(Table.Revisions));
        rows.Clear();
    }

    /// <summary>With the next batch: who opens the state only to read it must not write.</summary>
    void ForgetRowsAhead() =>
        batch.Writes.DeleteRange(
            Table.Revisions,
            Row.EngineKey(new(new(Revision + 1), 0)),
            Row.EngineKey(new(new(long.MaxValue), 0))
        );

    long SupersededUpTo(long revision)
    {
        if (revision == Revision)
            return Space.SupersededBytes;
        // No change has revision 1: the first one is 2.
        return revision < StateMetadata.New.Revision
            ? 0
            : Row.SupersededBytes(rows.Load(new(new(revision + 1), 0))!.Value.Span);
    }

    RowId NextId() => new(new(Revision + 1), Changes);

    /// <summary>
    /// The key's next change. A tombstone below the compacted revision may be deleted physically here and not yet
    /// there: it is history nowhere.
    /// </summary>
    void Succeed(KeyEntry? old, ReadOnlySpan<byte> key, RowId id, in KeyValueFields fields, bool tombstone)
    {
        var older =
            old is { } entry && !entry.IsGoneAfter(Compacted)
                ? entry.Older.With(new(entry.Id, entry.Tombstone))
                : default;
        RowsIndexed++;
        Set(old, key, new(id, fields.Create, fields.Version, fields.Lease, fields.Value.Length, tombstone), older);
    }

    void Set(in KeyEntry? old, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        ResidentBytes += ResidentCost.OfKey(key.Length, older.Count, change) - ResidentCost.OfKey(old);
        HistoryBytes += ResidentCost.OfHistory(key.Length, older.Count, change) - ResidentCost.OfHistory(old);
        index.Set(key, change, older);
    }

    void Record(RowId id, ReadOnlyMemory<byte> row, KeyEntry? previous)
    {
        batch.Put(Table.Revisions, Row.EngineKey(id), row);
        rows.Add(id, row);
        if (batch.Writes.SizeBytes > batchBytesMax)
            WriteRowsAhead();
        var superseded = previous is { } entry ? Cache.Supersede(entry.Id) : null;
        // What the same transaction has put is nobody's previous value.
        var previousRow = previous?.Main == id.Main.Value ? default : superseded.GetValueOrDefault();
        changes.Add(new(id, row, previousRow));
        ChangeBytes += row.Length + previousRow.Length;
        Changes++;
    }

    /// <param name="compactedKeys">Gets those of which compaction has deleted something since the index was
    /// saved.</param>
    struct RestoredKeys(LeaseTable leases, long compacted, List<byte[]> compactedKeys) : IEntryVisitor
    {
        public readonly List<byte[]> Compacted => compactedKeys;

        public long ResidentBytes { get; private set; }

        public long HistoryBytes { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            ResidentBytes += ResidentCost.OfKey(entry);
            HistoryBytes += ResidentCost.OfHistory(entry);
            if (entry.Change.Lease != 0)
                leases.Attach(new(entry.Change.Lease), entry.Key);
            if (entry.IsGoneAfter(compacted) || entry.OlderAfter(compacted).Count < entry.Older.Count)
                compactedKeys.Add(entry.Key);
            return true;
        }
    }
}

/// <param name="Before">What was compacted until then; -1 for nothing.</param>
public readonly record struct Compaction(Revision Before, Revision At);
