using System.Runtime.InteropServices;
using Store.Memory;
using Store.Node.Memory;

namespace Store.Startup;

/// <summary>
/// Configures the garbage collector and the C allocator. Both retain freed memory for reuse, and these settings keep
/// that memory within the memory budget.
/// </summary>
static partial class Allocators
{
    // These are parameter IDs for glibc's mallopt.
    const int MmapThreshold = -3,
        ArenaMax = -8;

    /// <summary>The budget under which the process runs.</summary>
    public static MemoryBudget Budget { get; private set; } = MemoryBudget.Available;

    public static HeapLimit Limit(MemoryBudget memory)
    {
        Budget = memory;
        // The runtime's default heap limit is 75% of the container's memory limit, which leaves too little memory for
        // RocksDB and the executable code.
        var heap = new HeapLimit(memory);
        if (!memory.IsLimit)
            return heap;
        // Limit the number of malloc arenas. By default, each thread that calls RocksDB gets its own arena, and each
        // arena retains its largest freed blocks.
        _ = SetMallocOption(ArenaMax, 2);
        _ = SetMallocOption(MmapThreshold, 256 << 10);
        return heap;
    }

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetMallocOption(int parameter, int value);
}
