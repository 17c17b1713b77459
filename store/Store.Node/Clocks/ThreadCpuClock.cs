using System.Runtime.InteropServices;

namespace Store.Node.Clocks;

/// <summary>Measures the CPU time of one thread. Any other thread can read the value.</summary>
sealed partial class ThreadCpuClock
{
    /// <summary>
    /// The clock ID, or zero until <see cref="Attach"/> is called. Linux assigns negative IDs to thread clocks.
    /// </summary>
    volatile int clock;

    /// <summary>Starts measuring the calling thread.</summary>
    public void Attach()
    {
        if (GetCpuClockId(Self(), out var id) == 0)
            clock = id;
    }

    /// <summary>Returns the thread's CPU time, or zero if the thread has not attached yet or has exited.</summary>
    public TimeSpan Read() => clock == 0 ? TimeSpan.Zero : KernelClocks.Read(clock) ?? TimeSpan.Zero;

    [LibraryImport("libc", EntryPoint = "pthread_self")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Self();

    [LibraryImport("libc", EntryPoint = "pthread_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetCpuClockId(nint thread, out int clock);
}
