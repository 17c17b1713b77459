using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Store.Telemetry.Metrics;

namespace Store.Debugging;

/// <summary>
/// The threads of this process and what each waits for, as Linux tells it: the call that it is in, and the file that
/// the call is about.
/// </summary>
static class ThreadList
{
    const string Folder = "/proc/self/task";
    const string Disk = "disk";

    /// <summary>
    /// What a call of the kernel means to somebody who looks for the reason of a wait. The numbers differ between x64
    /// and arm64.
    /// </summary>
    static readonly (int X64, int Arm64, string Name, string Meaning, bool HasFile)[] Calls =
    [
        (75, 83, "fdatasync", "the disk to make a write durable", true),
        (74, 82, "fsync", "the disk to make a write durable", true),
        (1, 64, "write", "a write to be taken", true),
        (18, 68, "pwrite64", "a write to be taken", true),
        (285, 47, "fallocate", "the disk to reserve space", true),
        (0, 63, "read", "something to read", true),
        (17, 67, "pread64", "the disk to read", true),
        (202, 98, "futex", "work, or a lock", false),
        (281, 22, "epoll_pwait", "the network", false),
        (232, 22, "epoll_wait", "the network", false),
        (44, 206, "sendto", "the network to take bytes", true),
        (46, 211, "sendmsg", "the network to take bytes", true),
        (45, 207, "recvfrom", "the network", true),
        (47, 212, "recvmsg", "the network", true),
        (7, 73, "poll", "the network, or a pipe", false),
        (271, 73, "ppoll", "the network, or a pipe", false),
        (230, 115, "clock_nanosleep", "time to pass", false),
    ];

    public static string Write()
    {
        var text = new StringBuilder("THREAD           CPU S   NO CPU S   STATE    WAITS FOR\n");
        // Who waits for the disk is most often the answer, and takes no CPU time meanwhile.
        foreach (
            var thread in Threads()
                .OrderBy(thread => thread.State != Disk)
                .ThenByDescending(thread => thread.CpuSeconds)
        )
            text.Append(
                $"{thread.Name, -15} {thread.CpuSeconds, 6:0.00} {thread.DeniedSeconds, 10:0.00}"
                    + $"   {thread.State, -8} {thread.WaitsFor}\n"
            );
        return text.ToString();
    }

    static IEnumerable<ThreadSample> Threads()
    {
        foreach (var folder in Directory.Exists(Folder) ? Directory.EnumerateDirectories(Folder) : [])
        {
            if (Read(folder + "/stat") is not { Length: > 0 } stat)
                continue;
            // The name stands in brackets and may hold anything.
            var (open, close) = (stat.IndexOf('(', StringComparison.Ordinal), stat.LastIndexOf(')'));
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
                DeniedSeconds(Read(folder + "/schedstat")),
                state,
                state == "running" ? "" : WaitsFor(Read(folder + "/syscall") ?? "")
            );
        }
    }

    /// <param name="schedule">Nanoseconds on a processor, nanoseconds of waiting for one, turns. Null or zeros where
    /// the kernel does not count them.</param>
    static double DeniedSeconds(string? schedule) =>
        schedule?.Split(' ') is [_, var waited, ..] ? long.Parse(waited, CultureInfo.InvariantCulture) / 1e9 : 0;

    /// <param name="call">"202 0x7f...": the call's number and its arguments; "running" for none.</param>
    static string WaitsFor(string call)
    {
        var parts = call.Split(' ');
        if (!int.TryParse(parts[0], CultureInfo.InvariantCulture, out var number))
            return "";
        var isArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
        var known = Array.Find(Calls, entry => (isArm ? entry.Arm64 : entry.X64) == number);
        if (known.Name is null)
            return $"call {number} of the kernel";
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
            // Of what is no file the link says "socket:[4711]".
            return Path.GetFileName(file) is var name && name.EndsWith(']') ? name.Split(':')[0] : file;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Null when the thread has ended, or its state may not be seen.</summary>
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

    /// <param name="DeniedSeconds">Time spent runnable, waiting for a CPU.</param>
    sealed record ThreadSample(string Name, double CpuSeconds, double DeniedSeconds, string State, string WaitsFor);
}
