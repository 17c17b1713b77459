using System.Globalization;
using System.Runtime.InteropServices;

namespace Store.Memory;

/// <summary>Measures and releases the memory of the garbage collector and the C allocator.</summary>
sealed partial class ProcessMemory : IProcessMemory
{
    const string StatusFile = "/proc/self/statm";

    /// <summary>The position of the pinned object heap, which follows the generations and the large objects.</summary>
    const int PinnedHeap = 4;

    /// <summary>A chroot may have no /proc.</summary>
    readonly bool hasProc = File.Exists(StatusFile);
    long collectionBefore = -1;

    public long TotalAllocatedBytes => GC.GetTotalAllocatedBytes();

    public long PrivateBytes =>
        hasProc && File.ReadAllText(StatusFile).Split(' ') is [_, var resident, var shared, ..]
            ? (Parse(resident) - Parse(shared)) * Environment.SystemPageSize
            : 0;

    public long HeapBytes =>
        GC.GetGCMemoryInfo()
            .GenerationInfo[..PinnedHeap]
            .ToArray()
            .Sum(generation => generation.SizeAfterBytes - generation.FragmentationAfterBytes);

    public bool IsCollecting => LastFullCollection == collectionBefore;

    /// <summary>The runtime may run a blocking collection instead of a background one, as for a tiny heap.</summary>
    static long LastFullCollection =>
        Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);

    public void StartBackgroundCollection()
    {
        collectionBefore = LastFullCollection;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    public void Release(bool compact)
    {
        // The regions that a background collection frees are decommitted only by a later blocking collection.
        if (compact)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
        else
            GC.Collect(0);
        _ = TrimMalloc(padding: 0);
    }

    static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimMalloc(nuint padding);
}
