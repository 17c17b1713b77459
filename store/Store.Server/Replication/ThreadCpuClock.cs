using System.Runtime.InteropServices;

namespace Store.Server;

/// <summary>The CPU time of one thread, readable from any other.</summary>
sealed unsafe partial class ThreadCpuClock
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
    public TimeSpan Read()
    {
        var used = stackalloc long[2];
        return clock != 0 && GetTime(clock, used) == 0
            ? new(used[0] * TimeSpan.TicksPerSecond + used[1] / TimeSpan.NanosecondsPerTick)
            : TimeSpan.Zero;
    }

    [LibraryImport("libc", EntryPoint = "pthread_self")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Self();

    [LibraryImport("libc", EntryPoint = "pthread_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetCpuClockId(nint thread, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, long* time);
}
