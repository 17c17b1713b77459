using System.Diagnostics;
using System.Globalization;

namespace Testing;

/// <summary>
/// A memory cgroup (v1 or v2) that limits the memory of one member, as a container would. Dispose of the cgroup after
/// the member has stopped.
/// </summary>
public sealed class MemoryCgroup : IDisposable
{
    const string Root = "/sys/fs/cgroup";

    static readonly bool IsVersion1 = File.Exists($"{Root}/memory/memory.limit_in_bytes");

    readonly string path = Path.Combine(Parent(), $"store-test-{Guid.NewGuid():N}");

    /// <exception cref="IOException">This process cannot create cgroups.</exception>
    public MemoryCgroup(int mebibytes)
    {
        Mebibytes = mebibytes;
        var limit = (mebibytes * (1L << 20)).ToString(CultureInfo.InvariantCulture);
        try
        {
            Directory.CreateDirectory(path);
            Write(IsVersion1 ? "memory.limit_in_bytes" : "memory.max", limit);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Dispose();
            throw new IOException("Creating a memory cgroup requires root. Run the tests as root.", exception);
        }
        var swap = IsVersion1 ? "memory.swappiness" : "memory.swap.max";
        if (File.Exists(Path.Combine(path, swap)))
            Write(swap, "0");
    }

    public int Mebibytes { get; }

    /// <summary>The number of processes that the kernel's OOM killer has killed in this cgroup.</summary>
    public long OomKills => Read(IsVersion1 ? "memory.oom_control" : "memory.events", "oom_kill");

    /// <summary>
    /// The amount of anonymous memory, in bytes. Unlike file-backed pages, this memory cannot be reclaimed by the
    /// kernel.
    /// </summary>
    public long AnonymousBytes => Read("memory.stat", IsVersion1 ? "rss" : "anon");

    /// <summary>Returns whether this process can create memory cgroups.</summary>
    public static bool CanCreate()
    {
        try
        {
            using var probe = new MemoryCgroup(1);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Returns a command that joins this cgroup and then becomes the program.</summary>
    public ProcessStartInfo Command(string program, IEnumerable<string> arguments) =>
        new("/bin/sh", ["-c", "echo $$ >\"$0\" && exec \"$@\"", $"{path}/cgroup.procs", program, .. arguments]);

    public void Dispose()
    {
        if (Directory.Exists(path))
            Directory.Delete(path);
    }

    /// <summary>
    /// Returns the parent for the new cgroup. In cgroup v2, a cgroup that contains processes cannot have children with
    /// limits, so the new cgroup is a sibling of the current one.
    /// </summary>
    static string Parent()
    {
        var own = File.ReadLines("/proc/self/cgroup")
            .Select(line => line.Split(':', 3))
            .First(fields => IsVersion1 ? fields[1].Split(',').Contains("memory") : fields[1] == "")[2];
        if (!IsVersion1)
            return Root + Path.GetDirectoryName(own);
        return Directory.Exists($"{Root}/memory{own}") ? $"{Root}/memory{own}" : $"{Root}/memory";
    }

    void Write(string file, string value)
    {
        using var writer = new StreamWriter(File.Open(Path.Combine(path, file), FileMode.Open, FileAccess.Write));
        writer.Write(value);
    }

    long Read(string file, string name) =>
        File.ReadLines(Path.Combine(path, file))
            .Select(line => line.Split(' '))
            .Where(fields => fields[0] == name)
            .Sum(fields => long.Parse(fields[1], CultureInfo.InvariantCulture));
}
