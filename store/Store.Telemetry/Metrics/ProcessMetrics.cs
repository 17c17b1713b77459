using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Store.Telemetry.Metrics;

/// <summary>
/// Registers the standard process metrics of the Prometheus Go client, read from /proc. Dashboards use them to chart
/// memory and file descriptor usage.
/// </summary>
public static partial class ProcessMetrics
{
    const string ProcSelf = "/proc/self";

    /// <summary>
    /// The number of clock ticks per second in /proc, which is 100 on every Linux platform that .NET supports.
    /// </summary>
    public const double TicksPerSecond = 100;

    public static void Register()
    {
        // A chroot may have no /proc. The Go client also omits these metrics in that case.
        if (!Directory.Exists(ProcSelf))
            return;
        var startTime = new DateTimeOffset(Process.GetCurrentProcess().StartTime).ToUnixTimeMilliseconds() / 1000.0;
        var fdLimit = FileLimit;
        var memoryLimit = Limit(AddressSpaceLimit);
        MetricRegistry.Gauge("process_resident_memory_bytes", "Resident memory size in bytes.", () =>
            Environment.WorkingSet
        );
        MetricRegistry.Gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", () =>
            double.Parse(File.ReadAllText(ProcSelf + "/statm").Split(' ')[0]) * Environment.SystemPageSize
        );
        MetricRegistry.Gauge(
            "process_virtual_memory_max_bytes",
            "Maximum amount of virtual memory available in bytes.",
            () => memoryLimit
        );
        MetricRegistry.Gauge("process_open_fds", "Number of open file descriptors.", OpenFiles);
        MetricRegistry.Gauge("process_max_fds", "Maximum number of open file descriptors.", () => fdLimit);
        MetricRegistry.Gauge(
            "process_start_time_seconds",
            "Start time of the process since unix epoch in seconds.",
            () => startTime
        );
        MetricRegistry.Gauge("os_fd_used", "The number of used file descriptors.", OpenFiles);
        MetricRegistry.Gauge("os_fd_limit", "The file descriptor limit.", () => fdLimit);
        MetricRegistry.Counter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", () =>
            Environment.CpuUsage.TotalTime.TotalSeconds
        );
        MetricRegistry.Counter(
            "process_network_receive_bytes_total",
            "Number of bytes received by the process over the network.",
            () => NetworkBytes("InOctets")
        );
        MetricRegistry.Counter(
            "process_network_transmit_bytes_total",
            "Number of bytes sent by the process over the network.",
            () => NetworkBytes("OutOctets")
        );
    }

    /// <summary>
    /// Reads a byte counter of the process's network namespace, as the Prometheus Go client does. The file has one line
    /// of names followed by one line of values.
    /// </summary>
    static double NetworkBytes(string name)
    {
        var lines = File.ReadLines(ProcSelf + "/net/netstat")
            .Where(line => line.StartsWith("IpExt:", StringComparison.Ordinal))
            .Select(line => line.Split(' '))
            .ToArray();
        return lines is [var names, var numbers] && Array.IndexOf(names, name) is > 0 and var column
            ? double.Parse(numbers[column])
            : 0;
    }

    public static double FileLimit => Limit(OpenFilesLimit);

    static double OpenFiles() => Directory.EnumerateFileSystemEntries(ProcSelf + "/fd").Count();

    /// <summary>
    /// Returns the soft limit of a resource. As in Go, an unlimited resource is reported as the maximum value.
    /// </summary>
    static double Limit(int resource)
    {
        Span<ulong> limits = stackalloc ulong[2];
        return GetLimit(resource, limits) == 0 ? limits[0] : ulong.MaxValue;
    }

    /// <summary>The values of RLIMIT_NOFILE and RLIMIT_AS.</summary>
    const int OpenFilesLimit = 7,
        AddressSpaceLimit = 9;

    /// <summary>Calls getrlimit(2).</summary>
    /// <param name="limits">Receives the soft and hard limits. <see cref="ulong.MaxValue"/> means unlimited.</param>
    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, Span<ulong> limits);
}
