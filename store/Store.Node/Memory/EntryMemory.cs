namespace Store.Node.Memory;

/// <summary>Allocates the payloads of log entries from slabs that the garbage collector does not move.</summary>
/// <remarks>
/// The Raft log keeps a few seconds of recent writes in memory. If each payload is a separate array, nearly all
/// payloads survive a garbage collection and are moved one by one while all threads are paused. In a benchmark with
/// 2,000 puts of 1 KiB per second, the garbage collector moved 5.5 MiB, of which 4.4 MiB were payloads. Payloads are
/// therefore allocated sequentially in slabs, like rows in the value cache. Slabs are never reused, so a caller can
/// keep a slice indefinitely. The garbage collector frees a slab when it is no longer referenced.
/// </remarks>
static class EntryMemory
{
    /// <summary>
    /// The slab size. It exceeds the large object heap threshold of 85,000 bytes, so slabs are not moved.
    /// </summary>
    const int SlabBytes = 256 << 10;

    /// <summary>
    /// The largest allocation that is served from a slab. A larger allocation would waste too much of a slab. It also
    /// benefits less from a slab, because the garbage collector moves a large array as a single object.
    /// </summary>
    internal const int MaxSlabAllocationBytes = SlabBytes / 4;

    static readonly Lock Gate = new();
    static Slab current = new();

    /// <summary>
    /// Allocates an uninitialized buffer of <paramref name="length"/> bytes for the caller's exclusive use. This method
    /// is thread-safe.
    /// </summary>
    public static Memory<byte> Allocate(int length)
    {
        if (length > MaxSlabAllocationBytes)
            return GC.AllocateUninitializedArray<byte>(length);
        while (true)
        {
            var slab = Volatile.Read(ref current);
            if (slab.TryAllocate(length, out var allocated))
                return allocated;
            lock (Gate)
            {
                if (current == slab)
                    Volatile.Write(ref current, new());
            }
        }
    }

    sealed class Slab
    {
        readonly byte[] bytes = GC.AllocateUninitializedArray<byte>(SlabBytes);
        int used;

        /// <summary>Allocates from the slab. Returns <c>false</c> if the slab is full.</summary>
        public bool TryAllocate(int length, out Memory<byte> allocated)
        {
            // A failed allocation is not rolled back, so later allocations from this slab also fail even if they would
            // have fit. The counter cannot overflow, because each thread tries a full slab at most once.
            var end = Interlocked.Add(ref used, length);
            allocated = end <= SlabBytes ? bytes.AsMemory(end - length, length) : default;
            return end <= SlabBytes;
        }
    }
}
