using System.Runtime.InteropServices;

namespace Store.Node.Persistence;

/// <summary>
/// An auto-reset event for a single waiting thread, implemented with futex(2). It replaces .NET monitors and events,
/// which wake the waiter while the signaling thread still holds a lock, so that the waiter immediately blocks again.
/// This overhead matters because each write to the store wakes a thread five times.
/// </summary>
sealed unsafe partial class FutexEvent
{
    const int WaitPrivate = 128;
    const int WakePrivate = 129;

    // These are the values of the futex word.
    const int Clear = 0,
        Signaled = 1,
        Waiting = 2;

    static readonly nint FutexCall = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 202,
        Architecture.Arm64 => 98,
        var other => throw new PlatformNotSupportedException($"the {other} architecture is not supported"),
    };

    /// <summary>
    /// The futex word, which is pinned because the kernel identifies a futex by its address.
    /// </summary>
    readonly int[] state = GC.AllocateArray<int>(1, pinned: true);

    /// <summary>
    /// Wakes the waiting thread. If no thread is waiting, the next wait returns immediately. Do not call this method
    /// while holding a lock that the waiting thread needs.
    /// </summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref state[0], Signaled) == Waiting)
            Futex(WakePrivate, value: 1, timeout: null);
    }

    /// <summary>
    /// Waits until the event is set or the timeout elapses. Spurious wake-ups are possible, so the caller must check
    /// for work.
    /// </summary>
    public void Wait(TimeSpan maxWait)
    {
        var timeout = stackalloc long[]
        {
            maxWait.Ticks / TimeSpan.TicksPerSecond,
            maxWait.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick,
        };
        if (Interlocked.CompareExchange(ref state[0], Waiting, Clear) == Clear)
            Futex(WaitPrivate, Waiting, timeout);
        Interlocked.Exchange(ref state[0], Clear);
    }

    /// <summary>
    /// Calls futex(2) and ignores the result. Every error from a wait means that the event was already set, the wait
    /// timed out, or a signal interrupted it.
    /// </summary>
    void Futex(int operation, int value, long* timeout)
    {
        fixed (int* word = state)
            _ = SystemCall(FutexCall, word, operation, value, timeout);
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SystemCall(nint number, int* word, nint operation, nint value, long* timeout);
}
