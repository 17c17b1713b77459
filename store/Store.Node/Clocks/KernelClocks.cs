using System.Runtime.InteropServices;

namespace Store.Node.Clocks;

/// <summary>The clocks of Linux that .NET does not offer.</summary>
static unsafe partial class KernelClocks
{
    /// <summary>CLOCK_BOOTTIME.</summary>
    const int BootTime = 7;

    /// <summary>Monotonic, and includes the time during which the machine was suspended.</summary>
    public static TimeSpan SinceBoot() =>
        Read(BootTime) ?? throw new PlatformNotSupportedException("the kernel does not provide CLOCK_BOOTTIME");

    /// <summary>Null if there is no clock with this ID.</summary>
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
