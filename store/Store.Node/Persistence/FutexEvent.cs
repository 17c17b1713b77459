using System.Runtime.InteropServices;

namespace Store.Node.Persistence;

/// <summary>
/// An auto-reset event for one waiting thread, on futex(2). With .NET's monitors and events, the waiter wakes while the
/// signaling thread still holds a lock, and blocks again. A write passes through five such wake-ups.
/// </summary>
sealed unsafe partial class FutexEvent
{
    const int WaitPrivate = 128;
    const int WakePrivate = 129;

    static readonly nint FutexCall = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        var other => throw new PlatformNotSupportedException($"the store does not run on {other}"),
    };

    /// <summary>1 when it has rung since the last wait. The kernel knows it by its address, so it never
    /// moves.</summary>
    readonly int[] rung = GC.AllocateArray<int>(1, pinned: true);

    /// <summary>Ends the wait, or the next one. To be called outside of locks that the sleeper takes.</summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref rung[0], 1) == 0)
            Futex(WakePrivate, value: 1, timeout: null);
    }

    /// <summary>May end early: the caller looks whether there is work.</summary>
    public void Wait(TimeSpan most)
    {
        var timeout = stackalloc long[]
        {
            most.Ticks / TimeSpan.TicksPerSecond,
            most.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick,
        };
        Futex(WaitPrivate, value: 0, timeout);
        Interlocked.Exchange(ref rung[0], 0);
    }

    /// <summary>Every error of a wait means that it is over: rung before, timed out, or a signal.</summary>
    void Futex(int operation, int value, long* timeout)
    {
        fixed (int* word = rung)
            _ = SystemCall(FutexCall, word, operation, value, timeout);
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SystemCall(nint number, int* word, nint operation, nint value, long* timeout);
}
