using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Store.Telemetry.Metrics;

namespace Store.Debugging;

/// <summary>
/// Lists the threads of this process and what each thread is waiting for. The wait is derived from the thread's current
/// system call and file descriptor, as reported by /proc.
/// </summary>
static class ThreadList
{
    const string TasksDirectory = "/proc/self/task";
    const string Disk = "disk";

    /// <summary>
    /// Maps system calls to a description of the wait. System call numbers differ between x64 and arm64.
    /// </summary>
    static readonly (int X64, int Arm64, string Name, string Meaning, bool HasFile)[] SystemCalls =
    [
        (75, 83, "fdatasync", "disk sync", true),
        (74, 82, "fsync", "disk sync", true),
        (1, 64, "write", "write completion", true),
        (18, 68, "pwrite64", "write completion", true),
        (285, 47, "fallocate", "disk space allocation", true),
        (0, 63, "read", "data to read", true),
        (17, 67, "pread64", "disk read", true),
        (202, 98, "futex", "work or a lock", false),
        (281, 22, "epoll_pwait", "network I/O", false),
        (232, 22, "epoll_wait", "network I/O", false),
        (44, 206, "sendto", "network send", true),
        (46, 211, "sendmsg", "network send", true),
        (45, 207, "recvfrom", "network receive", true),
        (47, 212, "recvmsg", "network receive", true),
        (7, 73, "poll", "network or pipe I/O", false),
        (271, 73, "ppoll", "network or pipe I/O", false),
        (230, 115, "clock_nanosleep", "a timer", false),
    ];

    public static string Write()
    {
        var text = new StringBuilder("THREAD          CPU(s)    RUNQ(s)   STATE    WAITING FOR\n");
        // List threads that are blocked on the disk first. They are the most common cause of a stall but use no CPU
        // time.
        foreach (
            var thread in Threads()
                .OrderBy(thread => thread.State != Disk)
                .ThenByDescending(thread => thread.CpuSeconds)
        )
            text.Append(
                $"{thread.Name, -15} {thread.CpuSeconds, 6:0.00} {thread.RunQueueSeconds, 10:0.00}"
                    + $"   {thread.State, -8} {thread.WaitsFor}\n"
            );
        return text.ToString();
    }

    static IEnumerable<ThreadSample> Threads()
    {
        foreach (
            var directory in Directory.Exists(TasksDirectory) ? Directory.EnumerateDirectories(TasksDirectory) : []
        )
        {
            if (Read(directory + "/stat") is not { Length: > 0 } stat)
                continue;
            // The thread name is enclosed in parentheses and may contain any character.
            var open = stat.IndexOf('(', StringComparison.Ordinal);
            var close = stat.LastIndexOf(')');
            var fields = stat[(close + 2)..].Split(' ');
            var ticks =
                long.Parse(fields[11], CultureInfo.InvariantCulture)
                + long.Parse(fields[12], CultureInfo.InvariantCulture);
            var state = fields[0] switch
            {
                "R" => "running",
                "D" => Disk,
                "S" => "waiting",
                _ => fields[0],
            };
            yield return new(
                stat[(open + 1)..close],
                ticks / ProcessMetrics.TicksPerSecond,
                RunQueueSeconds(Read(directory + "/schedstat")),
                state,
                state == "running" ? "" : WaitsFor(Read(directory + "/syscall") ?? "")
            );
        }
    }

    /// <summary>Returns the time that a thread has spent waiting for a CPU, in seconds.</summary>
    /// <param name="schedule">
    /// The content of schedstat: nanoseconds on a CPU, nanoseconds in the run queue, and the number of time slices. It
    /// is <c>null</c> or all zeros if the kernel does not collect these statistics.
    /// </param>
    static double RunQueueSeconds(string? schedule) =>
        schedule?.Split(' ') is [_, var waited, ..] ? long.Parse(waited, CultureInfo.InvariantCulture) / 1e9 : 0;

    /// <summary>Describes the system call in which a thread is blocked.</summary>
    /// <param name="call">
    /// The system call number and arguments, such as "202 0x7f...", or "running" if there is no call.
    /// </param>
    static string WaitsFor(string call)
    {
        var parts = call.Split(' ');
        if (!int.TryParse(parts[0], CultureInfo.InvariantCulture, out var number))
            return "";
        var isArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
        var known = Array.Find(SystemCalls, entry => (isArm ? entry.Arm64 : entry.X64) == number);
        if (known.Name is null)
            return $"system call {number}";
        return known.HasFile && parts.Length > 1
            ? $"{known.Meaning} ({known.Name} {FileOf(parts[1])})"
            : $"{known.Meaning} ({known.Name})";
    }

    static string FileOf(string descriptor)
    {
        try
        {
            var number = Convert.ToInt64(descriptor, 16);
            var file = File.ResolveLinkTarget($"/proc/self/fd/{number}", returnFinalTarget: false)?.FullName ?? "";
            // For a descriptor that is not a file, the link target has a form such as "socket:[4711]".
            return Path.GetFileName(file) is var name && name.EndsWith(']') ? name.Split(':')[0] : file;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Reads a /proc file. Returns <c>null</c> if the thread has exited or access is denied.</summary>
    static string? Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Describes the state of one thread.</summary>
    /// <param name="RunQueueSeconds">The time that the thread has spent runnable and waiting for a CPU.</param>
    sealed record ThreadSample(string Name, double CpuSeconds, double RunQueueSeconds, string State, string WaitsFor);
}
