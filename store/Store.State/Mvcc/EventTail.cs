namespace Store.State;

/// <summary>
/// The newest events, a ring by revision bounded by bytes. The writer fills it; any number of readers look at it
/// without a lock: they take the array, look at the slot of the revision, and check that the revision is what they find
/// there.
/// </summary>
/// <remarks>
/// Why a reader cannot be fooled: (1) it takes the array; (2) the writer grows the ring into a new array, or lets the
/// slot's events go, or puts a later revision there; (3) the reader finds its own revision, whose events never change,
/// or something else, and then goes to the engine.
/// </remarks>
/// <param name="slabBytesMax">An event keeps the whole slab of the cache in which its row stands. It goes once the
/// cache has taken so many bytes of slabs after it.</param>
sealed class EventTail(long bytesMax, long slabBytesMax)
{
    const int SlotsMax = 1 << 17;

    /// <summary>What one event costs beside its bytes.</summary>
    const int EventOverhead = 160;

    TailBatch?[] slots = new TailBatch?[1024];
    readonly Queue<(int Bytes, long SlabsTaken)> sizes = new();
    long first;
    long bytes;

    long Next => first + sizes.Count;

    /// <param name="changes">All those of some revisions, in their order.</param>
    /// <param name="slabsTaken">See <see cref="ValueCache.TakenBytes"/>.</param>
    public void Add(ReadOnlySpan<TailChange> changes, long slabsTaken)
    {
        if (sizes.Count == 0 && !changes.IsEmpty)
            first = changes[0].Id.Main.Value;
        while (!changes.IsEmpty)
        {
            var batch = TailBatch.StartOf(changes);
            for (var revision = batch.First; revision <= batch.Last; revision++)
                Add(batch, SizeOf(batch.ChangesOf(revision)), slabsTaken);
            changes = changes[batch.Count..];
        }
    }

    /// <summary>The events of the revision when they are still here.</summary>
    public RevisionEvents? Find(long revision) => At(revision)?.EventsOf(revision);

    public bool Has(long revision) => At(revision) is not null;

    /// <summary>All of [from, to], or null when part of it is not here (any more).</summary>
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

    /// <summary>The changes of each revision of (after, to] from the newest down, as far back as they are here without
    /// a gap.</summary>
    public List<ArraySegment<TailChange>> Newest(long after, long to)
    {
        var found = new List<ArraySegment<TailChange>>();
        for (var revision = to; revision > after && At(revision) is { } batch; revision--)
            found.Add(batch.ChangesOf(revision));
        return found;
    }

    TailBatch? At(long revision)
    {
        var ring = slots;
        var batch = ring[revision & (ring.Length - 1)];
        return batch is not null && revision >= batch.First && revision <= batch.Last ? batch : null;
    }

    void Add(TailBatch batch, int size, long slabsTaken)
    {
        if (sizes.Count == slots.Length)
            MakeRoom();
        slots[Next & (slots.Length - 1)] = batch;
        sizes.Enqueue((size, slabsTaken));
        bytes += size;
        while (sizes.Count > 1 && (bytes > bytesMax || slabsTaken - sizes.Peek().SlabsTaken > slabBytesMax))
            Forget();
    }

    void MakeRoom()
    {
        if (slots.Length == SlotsMax)
        {
            Forget();
            return;
        }
        var larger = new TailBatch?[slots.Length * 2];
        for (var revision = first; revision < Next; revision++)
            larger[revision & (larger.Length - 1)] = slots[revision & (slots.Length - 1)];
        slots = larger;
    }

    void Forget()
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

/// <summary>A change as the writer leaves it for watchers: references to the rows that are there anyway.</summary>
/// <param name="Previous">The superseded row; empty if it was not at hand.</param>
readonly record struct TailChange(RowId Id, ReadOnlyMemory<byte> Row, ReadOnlyMemory<byte> Previous);

/// <summary>
/// The changes of revisions that follow each other, in one array: the collector takes its time for each object that
/// lives on. On a member that nobody watches no more is ever made of them.
/// </summary>
sealed class TailBatch
{
    /// <summary>A batch is held for as long as its last revision: so much beyond the tail's own bound.</summary>
    const int ChangesMax = 64,
        BytesMax = 256 << 10;

    readonly TailChange[] changes;
    RevisionEvents?[]? events;

    TailBatch(TailChange[] changes) =>
        (this.changes, First, Last) = (changes, changes[0].Id.Main.Value, changes[^1].Id.Main.Value);

    public long First { get; }

    public long Last { get; }

    public int Count => changes.Length;

    /// <summary>Of the first revisions among the changes: a large one alone, or some small ones.</summary>
    public static TailBatch StartOf(ReadOnlySpan<TailChange> changes)
    {
        var (count, bytes) = (0, 0L);
        while (count < changes.Length && count < ChangesMax && bytes < BytesMax)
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

    /// <summary>Made when first asked for. Two readers at once make the same twice, and either will do.</summary>
    public RevisionEvents EventsOf(long revision)
    {
        var made = events ??= new RevisionEvents?[Last - First + 1];
        return made[revision - First] ??= new(new(revision), [.. ChangesOf(revision).Select(StoredEvent.Of)]);
    }

    /// <summary>Of the revision's first change. Each revision has one at least.</summary>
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
