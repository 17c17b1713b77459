using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Benchmarks;

/// <summary>
/// Detects stalls outside the members, as a control. One thread only sleeps, so its gaps are stalls of the machine or
/// of this process. Another thread syncs a small file, so its gaps are stalls of the disk, whatever caused them.
/// </summary>
sealed partial class MachineProbe
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    public Gaps Scheduler { get; } = new();
    public Gaps Disk { get; } = new();

    public void ProbeScheduler(CancellationToken stop) => Repeat(Scheduler, () => { }, stop);

    public void ProbeDisk(string directory, CancellationToken stop)
    {
        using var file = File.OpenHandle(Path.Combine(directory, "probe"), FileMode.Create, FileAccess.Write);
        var block = new byte[4096];
        Repeat(Disk, Sync, stop);

        void Sync()
        {
            RandomAccess.Write(file, block, 0);
            if (fdatasync(file) != 0)
                throw new IOException($"fdatasync in {directory} failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    static void Repeat(Gaps gaps, Action probe, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            probe();
            gaps.Mark();
            Thread.Sleep(Interval);
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int fdatasync(SafeFileHandle file);
}
