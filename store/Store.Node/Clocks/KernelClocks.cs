using System.Runtime.InteropServices;

namespace Store.Node.Clocks;

/// <summary>Reads Linux clocks that .NET does not expose.</summary>
static unsafe partial class KernelClocks
{
    /// <summary>The ID of CLOCK_BOOTTIME.</summary>
    const int BootTime = 7;

    /// <summary>
    /// Returns the monotonic time since boot, including any time during which the machine was suspended.
    /// </summary>
    public static TimeSpan SinceBoot() =>
        Read(BootTime) ?? throw new PlatformNotSupportedException("the kernel does not provide CLOCK_BOOTTIME");

    /// <summary>Reads a clock. Returns <c>null</c> if no clock has this ID.</summary>
    public static TimeSpan? Read(int clock)
    {
        var time = stackalloc long[2];
        return GetTime(clock, time) == 0
            ? new TimeSpan(time[0] * TimeSpan.TicksPerSecond + time[1] / TimeSpan.NanosecondsPerTick)
            : null;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, long* time);
}
