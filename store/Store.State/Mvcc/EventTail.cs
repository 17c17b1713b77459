namespace Store.State.Mvcc;

/// <summary>
/// A size-bounded ring buffer of the most recent events, indexed by revision. It has one writer and any number of
/// lock-free readers. A reader loads the array, reads the slot for the requested revision, and verifies that the slot
/// contains that revision.
/// </summary>
/// <remarks>
/// After a reader has loaded the array, the writer may copy the ring into a new array, clear the slot, or reuse the
/// slot for a later revision. All three cases are safe. If the slot still contains the requested revision, its events
/// are valid because they are immutable. Otherwise, the reader falls back to the engine.
/// </remarks>
/// <param name="maxSlabBytes">
/// The maximum age of an event, measured in the bytes that the value cache has allocated since the event was added. The
/// limit is needed because an event prevents the whole cache slab that contains its row from being freed.
/// </param>
sealed class EventTail(long maxBytes, long maxSlabBytes)
{
    const int MinSlots = 1 << 10,
        MaxSlots = 1 << 17;

    /// <summary>
    /// The size of the events that <see cref="Trim"/> keeps for watchers that are about to read them.
    /// </summary>
    const int TrimmedBytes = 128 << 10;

    /// <summary>The memory overhead of one event, in bytes.</summary>
    const int EventOverhead = 160;

    TailBatch?[] slots = new TailBatch?[MinSlots];
    readonly Queue<(int Bytes, long SlabBytesAllocated)> sizes = new();
    long slabLimit = maxSlabBytes;
    long first;
    long bytes;

    long Next => first + sizes.Count;

    /// <summary>Appends changes to the ring.</summary>
    /// <param name="changes">All changes of one or more consecutive revisions, in order.</param>
    /// <param name="slabBytesAllocated">The current value of <see cref="ValueCache.TotalAllocatedBytes"/>.</param>
    public void Add(ReadOnlySpan<TailChange> changes, long slabBytesAllocated)
    {
        if (sizes.Count == 0 && !changes.IsEmpty)
            first = changes[0].Id.Main.Value;
        while (!changes.IsEmpty)
        {
            var batch = TailBatch.FromPrefix(changes);
            for (var revision = batch.First; revision <= batch.Last; revision++)
                Add(batch, SizeOf(batch.ChangesOf(revision)), slabBytesAllocated);
            changes = changes[batch.Count..];
        }
    }

    /// <summary>Changes the maximum age of an event.</summary>
    public void LimitSlabs(long slabBytes, long slabBytesAllocated)
    {
        slabLimit = slabBytes;
        EvictAboveLimits(slabBytesAllocated);
    }

    /// <summary>Evicts all revisions. The next revision to be added does not have to be consecutive.</summary>
    public void Clear()
    {
        while (sizes.Count > 0)
            EvictOldest();
    }

    /// <summary>Returns the events of a revision, or <c>null</c> if they are not in the ring.</summary>
    public RevisionEvents? Find(long revision) => At(revision)?.EventsOf(revision);

    public bool Has(long revision) => At(revision) is not null;

    /// <summary>
    /// Returns the events of the revisions in [from, to], or <c>null</c> if any of them is not in the ring.
    /// </summary>
    public RevisionEvents[]? Find(long from, long to)
    {
        if (!Has(from))
            return null;
        var found = new RevisionEvents[to - from + 1];
        for (var revision = from; revision <= to; revision++)
        {
            if (Find(revision) is not { } events)
                return null;
            found[revision - from] = events;
        }
        return found;
    }

    /// <summary>
    /// Returns the changes of each revision in (after, to], newest first, stopping at the first revision that is not in
    /// the ring.
    /// </summary>
    public List<ArraySegment<TailChange>> Newest(long after, long to)
    {
        var found = new List<ArraySegment<TailChange>>();
        for (var revision = to; revision > after && At(revision) is { } batch; revision--)
            found.Add(batch.ChangesOf(revision));
        return found;
    }

    /// <summary>Evicts all but the newest events and shrinks the ring.</summary>
    public void Trim()
    {
        while (sizes.Count > 1 && (bytes > TrimmedBytes || sizes.Count > MinSlots))
            EvictOldest();
        sizes.TrimExcess();
        Resize(MinSlots);
    }

    TailBatch? At(long revision)
    {
        var ring = slots;
        var batch = ring[revision & (ring.Length - 1)];
        return batch is not null && revision >= batch.First && revision <= batch.Last ? batch : null;
    }

    void Add(TailBatch batch, int size, long slabBytesAllocated)
    {
        if (sizes.Count == slots.Length)
            GrowOrEvict();
        slots[Next & (slots.Length - 1)] = batch;
        sizes.Enqueue((size, slabBytesAllocated));
        bytes += size;
        EvictAboveLimits(slabBytesAllocated);
    }

    void EvictAboveLimits(long slabBytesAllocated)
    {
        while (
            sizes.Count > 1 && (bytes > maxBytes || slabBytesAllocated - sizes.Peek().SlabBytesAllocated > slabLimit)
        )
            EvictOldest();
    }

    void GrowOrEvict()
    {
        if (slots.Length == MaxSlots)
            EvictOldest();
        else
            Resize(slots.Length * 2);
    }

    void Resize(int length)
    {
        var resized = new TailBatch?[length];
        for (var revision = first; revision < Next; revision++)
            resized[revision & (resized.Length - 1)] = slots[revision & (slots.Length - 1)];
        slots = resized;
    }

    void EvictOldest()
    {
        slots[first++ & (slots.Length - 1)] = null;
        bytes -= sizes.Dequeue().Bytes;
    }

    static int SizeOf(ReadOnlySpan<TailChange> changes)
    {
        long size = 0;
        foreach (ref readonly var change in changes)
            size += EventOverhead + change.Row.Length + change.Previous.Length;
        return (int)Math.Min(size, int.MaxValue);
    }
}

/// <summary>A change recorded for watchers. It references existing rows instead of copying them.</summary>
/// <param name="Previous">The superseded row, or empty if that row was not cached.</param>
readonly record struct TailChange(RowId Id, ReadOnlyMemory<byte> Row, ReadOnlyMemory<byte> Previous);

/// <summary>
/// Stores the changes of consecutive revisions in one array, because every long-lived object adds garbage collection
/// work. Event objects are created only on demand, so a member without watchers never creates them.
/// </summary>
sealed class TailBatch
{
    /// <summary>
    /// The size limits of a batch. A batch stays in memory until its last revision is evicted, so the event buffer can
    /// exceed its own limit by the size of one batch.
    /// </summary>
    const int MaxChanges = 64,
        MaxBytes = 256 << 10;

    readonly TailChange[] changes;
    RevisionEvents?[]? events;

    TailBatch(TailChange[] changes)
    {
        this.changes = changes;
        First = changes[0].Id.Main.Value;
        Last = changes[^1].Id.Main.Value;
    }

    public long First { get; }

    public long Last { get; }

    public int Count => changes.Length;

    /// <summary>
    /// Creates a batch from the first revisions in <paramref name="changes"/>. A batch contains either one large
    /// revision or several small revisions.
    /// </summary>
    public static TailBatch FromPrefix(ReadOnlySpan<TailChange> changes)
    {
        var count = 0;
        var bytes = 0L;
        while (count < changes.Length && count < MaxChanges && bytes < MaxBytes)
        {
            bytes += changes[count].Row.Length + changes[count].Previous.Length;
            count++;
        }
        if (count < changes.Length && changes[count].Id.Main != changes[0].Id.Main)
            return new(changes[..(count - changes[count].Id.Sub)].ToArray());
        while (count < changes.Length && changes[count].Id.Sub > 0)
            count++;
        return new(changes[..count].ToArray());
    }

    public ArraySegment<TailChange> ChangesOf(long revision)
    {
        var from = IndexOf(revision);
        return new(changes, from, IndexOf(revision + 1) - from);
    }

    /// <summary>
    /// Returns the events of a revision, creating them on first use. Concurrent readers may create duplicates, which is
    /// harmless.
    /// </summary>
    public RevisionEvents EventsOf(long revision)
    {
        var cached = events ??= new RevisionEvents?[Last - First + 1];
        return cached[revision - First] ??= new(new(revision), [.. ChangesOf(revision).Select(StoredEvent.From)]);
    }

    /// <summary>Returns the index of a revision's first change. Every revision has at least one change.</summary>
    int IndexOf(long revision)
    {
        if (revision > Last)
            return changes.Length;
        var index = (int)(revision - First);
        while (changes[index].Id.Main.Value < revision)
            index++;
        return index;
    }
}
