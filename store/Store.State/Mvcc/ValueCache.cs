using System.Numerics;

namespace Store.State.Mvcc;

/// <summary>
/// Caches encoded rows within a memory budget. Most cached rows are the latest row of their key. Rows are immutable, so
/// any reader that knows a row's ID can use the cached copy. Rows are stored contiguously in fixed-size slabs without
/// per-row objects, so the garbage collector sees only the slabs and never moves them. Only the writer adds and removes
/// rows, and readers look them up concurrently.
/// </summary>
/// <remarks>
/// When the cache is over budget, one slab is evicted. If superseded rows occupy much of the cache, the slab with the
/// fewest live bytes is evicted, and its live rows are moved to another slab. Otherwise, the oldest slab is evicted,
/// and a row is moved only if it has been read since it was added to that slab. This is clock eviction at slab
/// granularity. Slabs are never reused, because readers and events may still reference them.
/// <para>Rows are located through hash chains. If the writer removes or moves a row while a reader is examining it, the
/// reader continues with the next row in the chain. At worst, the reader misses a cached row and falls back to the
/// engine.</para>
/// </remarks>
sealed class ValueCache
{
    /// <summary>
    /// The maximum slab size. It exceeds the large object heap threshold of 85,000 bytes but is small enough that a
    /// slab can be evicted within a millisecond.
    /// </summary>
    const int MaxSlabBytes = 256 << 10;

    /// <summary>
    /// The number of evictions per write after which rows are dropped even if they were recently read. Without this
    /// limit, one write could sweep the entire cache when all rows are in use.
    /// </summary>
    const int MaxEvictionsPerWrite = 4;

    const int MinSlabs = 8;

    /// <summary>The slabs by which the limit falls at once, so that no write waits long for their eviction.</summary>
    const int MaxSlabsPerStep = 16;

    /// <summary>
    /// A row larger than the slab size divided by this value gets a dedicated slab and is never moved.
    /// </summary>
    const int LargeRowDivisor = 4;

    /// <summary>
    /// The number of bytes of the cache budget for which one hash chain is allocated. The value is about the size of a
    /// small row.
    /// </summary>
    const int BytesPerChain = 256;

    /// <summary>
    /// The fraction of the budget above which eviction drops live rows that have not been read recently. Below this
    /// fraction, live rows are moved to another slab.
    /// </summary>
    const double HighOccupancyRatio = 0.75;

    readonly int slabBytes;
    readonly LinkedList<RowSlab> slabs = new();
    readonly RowLink[] chains;

    /// <summary>The slabs, indexed by <see cref="RowAddress.Slot"/>. Slot 0 is unused.</summary>
    readonly RowSlab?[] slots;
    readonly Stack<int> freeSlots;
    long maxBytes;
    long serial;
    RowSlab? currentSlab;

    public ValueCache(long maxBytes)
    {
        this.maxBytes = maxBytes;
        slabBytes = (int)Math.Min(MaxSlabBytes, maxBytes / MinSlabs);
        // A page of the table becomes resident on first use. The table is pinned, because moving it would use them all.
        chains = GC.AllocateArray<RowLink>(
            (int)BitOperations.RoundUpToPowerOf2((ulong)Math.Clamp(maxBytes / BytesPerChain, 1, 1 << 24)),
            pinned: true
        );
        // Spare slots are needed because a new slab is allocated before an old one is evicted.
        slots = new RowSlab?[(maxBytes / Math.Max(1, slabBytes) + MinSlabs) * LargeRowDivisor];
        freeSlots = new(Enumerable.Range(1, slots.Length - 1));
    }

    /// <summary>The total size of the current slabs, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The cumulative size of all slabs ever allocated, in bytes.</summary>
    public long TotalAllocatedBytes { get; private set; }

    /// <summary>The size of the cached rows that have not been superseded, in bytes.</summary>
    long LiveBytes { get; set; }

    /// <summary>
    /// The size that eviction aims for, in bytes. It is normally the budget, but it is lower if superseded rows would
    /// otherwise occupy more than half of the cache.
    /// </summary>
    long TargetBytes => Math.Min(maxBytes, Math.Max(slabBytes * MinSlabs, 2 * LiveBytes));

    /// <summary>Returns a cached row, or <c>null</c> on a miss. Safe to call from any thread.</summary>
    public ReadOnlyMemory<byte>? Find(RowId id)
    {
        if (At(id, out var offset) is not { } slab)
            return null;
        ref var header = ref slab.HeaderAt(offset);
        if (!header.Referenced)
            header.Referenced = true;
        return slab.RowAt(offset);
    }

    /// <summary>Reserves memory for a new row. The caller must fill it and then call <see cref="Add"/>.</summary>
    public ReservedRow Reserve(RowId id, int length)
    {
        var space = RowSlab.SpaceFor(length);
        if (space > maxBytes)
            return new(GC.AllocateUninitializedArray<byte>(length), null, 0);
        if (!IsLarge(space) && (currentSlab is null || currentSlab.Capacity - currentSlab.Used < space))
            currentSlab = NewSlab(slabBytes);
        var slab = IsLarge(space) ? NewSlab(space) : currentSlab!;
        var offset = slab.Allocate(id, length);
        return new(slab.RowAt(offset), slab, offset);
    }

    public void Add(in ReservedRow row)
    {
        if (row.Slab is not { } slab)
            return;
        Link(slab, row.Offset);
        // While the cache is within its budget, each write evicts only a few slabs. A large deletion can leave every
        // slab unused, so reclaiming that space is spread over later writes.
        for (
            var eviction = 1;
            slabs.Count > 1 && Bytes > (eviction <= MaxEvictionsPerWrite ? TargetBytes : maxBytes);
            eviction++
        )
            EvictSlab(slab, mayMove: eviction < MaxEvictionsPerWrite);
    }

    /// <summary>Raises the limit, or lowers it by one step. It must not exceed the initial limit.</summary>
    public void MoveLimitToward(long bytes)
    {
        maxBytes = Math.Max(bytes, Math.Min(maxBytes, Bytes - MaxSlabsPerStep * slabBytes));
        while (slabs.Count > 1 && Bytes > maxBytes)
            EvictSlab(slabs.Last!.Value, mayMove: false);
    }

    /// <summary>Adds a copy of a row to the cache.</summary>
    public void AddCopy(RowId id, ReadOnlyMemory<byte> row)
    {
        if (RowSlab.SpaceFor(row.Length) <= maxBytes && At(id, out _) is null)
            Add(Copy(id, row));
    }

    /// <summary>Marks a row as superseded. It remains readable but is dropped when its slab is evicted.</summary>
    /// <returns>The row, or <c>null</c> if it is not cached.</returns>
    public ReadOnlyMemory<byte>? Supersede(RowId id)
    {
        if (At(id, out var offset) is not { } slab)
            return null;
        ref var header = ref slab.HeaderAt(offset);
        if (!header.Superseded)
            AddLiveBytes(slab, -RowSlab.SpaceFor(header.Length));
        header.Superseded = true;
        return slab.RowAt(offset);
    }

    /// <summary>
    /// Evicts one slab. The <paramref name="excluded"/> slab is never selected, because a row was just written to it.
    /// </summary>
    void EvictSlab(RowSlab excluded, bool mayMove)
    {
        var isMostlyLive = LiveBytes > maxBytes * HighOccupancyRatio;
        var victim = (isMostlyLive ? Oldest(excluded) : Emptiest(excluded))!;
        var slab = victim.Value;
        slabs.Remove(victim);
        Bytes -= slab.Capacity;
        LiveBytes -= slab.LiveBytes;
        if (ReferenceEquals(currentSlab, slab))
            currentSlab = null;
        for (var offset = 0; offset < slab.Used; )
        {
            var header = slab.HeaderAt(offset);
            var space = RowSlab.SpaceFor(header.Length);
            Unlink(slab.Start.At(offset), header);
            if (!header.Superseded && mayMove && (!isMostlyLive || header.Referenced) && !IsLarge(space))
            {
                var moved = Copy(header.Id, slab.RowAt(offset));
                Link(moved.Slab!, moved.Offset);
            }
            offset += space;
        }
        slots[slab.Start.Slot] = null;
        freeSlots.Push(slab.Start.Slot);
    }

    ReservedRow Copy(RowId id, ReadOnlyMemory<byte> row)
    {
        var copy = Reserve(id, row.Length);
        row.CopyTo(copy.Bytes);
        return copy;
    }

    RowSlab NewSlab(int capacity)
    {
        var slab = new RowSlab(capacity, RowAddress.StartOf(freeSlots.Pop(), ++serial));
        slots[slab.Start.Slot] = slab;
        slabs.AddLast(slab);
        Bytes += capacity;
        TotalAllocatedBytes += capacity;
        return slab;
    }

    RowSlab? At(RowId id, out int offset)
    {
        for (var address = ChainOf(id).Address; slots[address.Slot] is { } slab && slab.Start == address.Start; )
        {
            offset = address.Offset;
            ref var header = ref slab.HeaderAt(offset);
            if (header.Id == id)
                return slab;
            address = header.Next.Address;
        }
        offset = 0;
        return null;
    }

    void Link(RowSlab slab, int offset)
    {
        ref var header = ref slab.HeaderAt(offset);
        AddLiveBytes(slab, RowSlab.SpaceFor(header.Length));
        ref var chain = ref ChainOf(header.Id);
        header.Next.Address = chain.Address;
        chain.Address = slab.Start.At(offset);
    }

    void Unlink(RowAddress address, in RowHeader header)
    {
        ref var link = ref ChainOf(header.Id);
        while (link.Address != address)
            link = ref slots[link.Address.Slot]!.HeaderAt(link.Address.Offset).Next;
        link.Address = header.Next.Address;
    }

    void AddLiveBytes(RowSlab slab, int liveBytes)
    {
        slab.LiveBytes += liveBytes;
        LiveBytes += liveBytes;
    }

    ref RowLink ChainOf(RowId id) =>
        ref chains[((ulong)id.Main.Value + (ulong)id.Sub * 0x9E3779B97F4A7C15) & (ulong)(chains.Length - 1)];

    bool IsLarge(int space) => space > slabBytes / LargeRowDivisor;

    LinkedListNode<RowSlab>? Oldest(RowSlab excluded) =>
        slabs.First is { } first && ReferenceEquals(first.Value, excluded) ? first.Next : slabs.First;

    LinkedListNode<RowSlab>? Emptiest(RowSlab excluded)
    {
        LinkedListNode<RowSlab>? emptiest = null;
        for (var node = slabs.First; node is not null; node = node.Next)
        {
            if (ReferenceEquals(node.Value, excluded))
                continue;
            if (emptiest is null || node.Value.LiveRatio < emptiest.Value.LiveRatio)
                emptiest = node;
        }
        return emptiest;
    }
}

/// <summary>Memory reserved for a row in the <see cref="ValueCache"/>.</summary>
/// <param name="Slab">The slab that contains the row, or <c>null</c> if the row is larger than the whole cache.</param>
readonly record struct ReservedRow(Memory<byte> Bytes, RowSlab? Slab, int Offset);
