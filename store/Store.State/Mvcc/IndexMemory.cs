using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// Stands for the blocks that belong to an index during one write cycle. They stay allocated while this object is
/// reachable, so code that reads a block must call <see cref="GC.KeepAlive"/> on it afterward.
/// </summary>
sealed class IndexVersion(object index)
{
    /// <summary>The index, whose finalizer frees all blocks.</summary>
    public object Index => index;
}

/// <summary>
/// Allocates the blocks of one index, and frees a replaced block once no reader can reach it. Readers do not register.
/// They hold an <see cref="IndexVersion"/>, and the garbage collector reveals which versions are still held.
/// </summary>
/// <remarks>
/// A replaced block is listed with the last version that contains it. When that version is unreachable, the block moves
/// to the previous reachable version if that one contains it too, and is freed otherwise. A long read therefore retains
/// at most one copy of the index.
/// </remarks>
sealed class IndexMemory
{
    /// <summary>The replaced bytes after which a cycle ends, even if no view is published.</summary>
    const long MaxCycleBytes = 1 << 20;

    /// <summary>The replaced bytes after which a collection is requested, unless allocations have caused one.</summary>
    const long MaxUncollectedBytes = 4 << 20;

    const long MinRetainedBytes = 2 << 20;

    /// <summary>The blocks that one call frees or moves, which takes about a millisecond.</summary>
    const int MaxBlocksPerSweep = 8 << 10;

    /// <summary>The garbage collector learns the size in such steps, so that it collects an unused index.</summary>
    const long PressureStepBytes = 8 << 20;

    readonly bool hasReaders;

    /// <summary>The versions that may be reachable, oldest first. The last one is <see cref="Version"/>.</summary>
    readonly List<Listing> listings = [];
    long cycle;
    long cycleBytes;
    long uncollectedBytes;
    long pressureBytes;
    int sweptCollections;
    bool isSweeping;

    /// <summary>The replaced bytes that readers are known to hold, which another collection would not free.</summary>
    long heldBytes;
    bool hasCollectedYoung;

    /// <param name="hasReaders">Whether an entry or root may be used after the next change of the index.</param>
    public IndexMemory(object index, bool hasReaders)
    {
        this.hasReaders = hasReaders;
        Version = BeginCycle(index);
    }

    public IndexVersion Version { get; private set; }

    /// <summary>The size of the current version.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size of the replaced blocks that have not been freed.</summary>
    public long RetainedBytes { get; private set; }

    /// <summary>The size of all blocks that were ever replaced.</summary>
    public long ReplacedBytes { get; private set; }

    public NativeBlock Allocate(int length)
    {
        var block = NativeBlock.Allocate(length, cycle);
        Bytes += block.Footprint;
        cycleBytes++;
        if (Bytes > pressureBytes + PressureStepBytes)
        {
            pressureBytes += PressureStepBytes;
            GC.AddMemoryPressure(PressureStepBytes);
        }
        return block;
    }

    /// <summary>Returns whether no frozen root contains the block, so that it can be modified.</summary>
    public bool IsNew(NativeBlock block) => block.Cycle == cycle;

    /// <summary>Removes a block from the index. The writer can read it until <see cref="EndChange"/>.</summary>
    public void Retire(NativeBlock block)
    {
        var bytes = block.Footprint;
        Bytes -= bytes;
        RetainedBytes += bytes;
        ReplacedBytes += bytes;
        cycleBytes += bytes;
        uncollectedBytes += bytes;
        CollectionsMarshal.AsSpan(listings)[^1].Push(block);
    }

    public void EndChange()
    {
        if (!hasReaders)
            FreeRetired();
        else if (cycleBytes > MaxCycleBytes)
            Freeze();
    }

    /// <summary>Makes all blocks immutable, and frees those that have become unreachable.</summary>
    public void Freeze()
    {
        if (cycleBytes > 0)
            Version = BeginCycle(Version.Index);
        if (uncollectedBytes > MaxUncollectedBytes)
            Collect(generation: 0);
        Sweep();
        if (!isSweeping)
            CollectOldVersions();
    }

    /// <summary>Frees the blocks that the collections since the last call have found unreachable.</summary>
    public void Sweep()
    {
        if (!isSweeping && sweptCollections == GC.CollectionCount(0))
            return;
        sweptCollections = GC.CollectionCount(0);
        uncollectedBytes = 0;
        var all = CollectionsMarshal.AsSpan(listings);
        var remaining = MaxBlocksPerSweep;
        var kept = 0;
        foreach (ref var listing in all)
        {
            var isHeld = listing.Version.TryGetTarget(out _);
            for (; !isHeld && !listing.First.IsNull && remaining > 0; remaining--)
            {
                var block = listing.Pop();
                if (kept > 0 && block.Cycle <= all[kept - 1].Cycle)
                    all[kept - 1].Push(block);
                else
                    Free(block);
            }
            if (isHeld || !listing.First.IsNull)
                all[kept++] = listing;
            else
                listing.Version.Dispose();
        }
        CollectionsMarshal.SetCount(listings, kept);
        isSweeping = remaining == 0;
    }

    /// <summary>Frees everything that was retired. No version may be reachable.</summary>
    public void Close()
    {
        FreeRetired();
        foreach (var listing in listings)
            listing.Version.Dispose();
        if (pressureBytes > 0)
            GC.RemoveMemoryPressure(pressureBytes);
    }

    /// <summary>
    /// A version that has survived a collection is found only by a collection of an older generation. The collector
    /// does not schedule one for it, because it does not see the blocks.
    /// </summary>
    void CollectOldVersions()
    {
        var surviving = RetainedBytes - uncollectedBytes;
        heldBytes = Math.Min(heldBytes, surviving);
        var allowed = Math.Max(MinRetainedBytes, Bytes / 8);
        if (hasCollectedYoung && surviving > heldBytes + allowed / 2)
        {
            Collect(GC.MaxGeneration);
            heldBytes = surviving;
        }
        hasCollectedYoung = surviving > heldBytes + allowed;
        if (hasCollectedYoung)
            Collect(generation: 1);
    }

    /// <summary>A blocking request would wait for a background collection that is running.</summary>
    static void Collect(int generation) => GC.Collect(generation, GCCollectionMode.Forced, blocking: false);

    IndexVersion BeginCycle(object index)
    {
        var version = new IndexVersion(index);
        listings.Add(new Listing(++cycle, new WeakGCHandle<IndexVersion>(version)));
        cycleBytes = 0;
        return version;
    }

    void FreeRetired()
    {
        foreach (ref var listing in CollectionsMarshal.AsSpan(listings))
            while (!listing.First.IsNull)
                Free(listing.Pop());
    }

    void Free(NativeBlock block)
    {
        RetainedBytes -= block.Footprint;
        block.Free();
    }

    /// <summary>A version and the replaced blocks that no later version contains.</summary>
    [StructLayout(LayoutKind.Auto)]
    struct Listing(long cycle, WeakGCHandle<IndexVersion> version)
    {
        public readonly long Cycle => cycle;

        public readonly WeakGCHandle<IndexVersion> Version => version;

        public NativeBlock First { get; private set; }

        public void Push(NativeBlock block)
        {
            block.Next = First;
            First = block;
        }

        public NativeBlock Pop()
        {
            var block = First;
            First = block.Next;
            return block;
        }
    }
}
