using System.Runtime.InteropServices;

namespace Store.Node.Clocks;

/// <summary>The CPU time of one thread, readable from any other.</summary>
sealed partial class ThreadCpuClock
{
    /// <summary>Zero until <see cref="Attach"/>. Linux gives thread clocks negative IDs.</summary>
    volatile int clock;

    /// <summary>From now on, measures the calling thread.</summary>
    public void Attach()
    {
        if (GetCpuClockId(Self(), out var id) == 0)
            clock = id;
    }

    /// <summary>Zero before the thread has attached, and after it has exited.</summary>
    public TimeSpan Read() => clock == 0 ? TimeSpan.Zero : KernelClocks.Read(clock) ?? TimeSpan.Zero;

    [LibraryImport("libc", EntryPoint = "pthread_self")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Self();

    [LibraryImport("libc", EntryPoint = "pthread_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetCpuClockId(nint thread, out int clock);
}
