using System.Runtime.InteropServices;
using Store.Node.Memory;

namespace Store.Startup;

/// <summary>Makes the garbage collector and the C library keep freed memory within the budget.</summary>
static partial class Allocators
{
    // Parameters of glibc's mallopt.
    const int MmapThreshold = -3,
        ArenaMax = -8;

    public static void Limit(MemoryBudget memory)
    {
        if (!memory.IsLimit)
            return;
        // The runtime's default, three quarters of a container's limit, leaves too little for RocksDB and the code.
        var heap = Math.Min(memory.Heap, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        AppContext.SetData("GCHeapHardLimit", (ulong)heap);
        GC.RefreshMemoryLimit();
        // By default each thread that calls RocksDB gets an arena, and each arena keeps its largest freed blocks.
        _ = SetMallocOption(ArenaMax, 2);
        _ = SetMallocOption(MmapThreshold, 256 << 10);
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetMallocOption(int parameter, int value);
}
