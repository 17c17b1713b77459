using System.Globalization;
using System.Runtime.Versioning;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A memory cgroup, version 1 or 2, that limits one member as a container does. Dispose of it after the
/// member has stopped.</summary>
[UnsupportedOSPlatform("windows")]
sealed class MemoryCgroup : IDisposable
{
    const string Root = "/sys/fs/cgroup";

    static readonly bool IsVersion1 = File.Exists($"{Root}/memory/memory.limit_in_bytes");

    readonly string path = Path.Combine(Parent(), $"store-test-{Guid.NewGuid():N}");

    /// <summary>Skips the test where cgroups cannot be created.</summary>
    public MemoryCgroup(int mebibytes)
    {
        var limit = (mebibytes * (1L << 20)).ToString(CultureInfo.InvariantCulture);
        try
        {
            Directory.CreateDirectory(path);
            Write(IsVersion1 ? "memory.limit_in_bytes" : "memory.max", limit);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Dispose();
            Assert.Skip($"This test needs permission to create a memory cgroup: {exception.Message}");
        }
        var swap = IsVersion1 ? "memory.swappiness" : "memory.swap.max";
        if (File.Exists(Path.Combine(path, swap)))
            Write(swap, "0");
    }

    /// <summary>Processes that the kernel killed for exceeding the limit.</summary>
    public long Kills => Read(IsVersion1 ? "memory.oom_control" : "memory.events", "oom_kill");

    /// <summary>The memory that the kernel cannot reclaim by dropping or writing file pages.</summary>
    public long AnonymousBytes => Read("memory.stat", IsVersion1 ? "rss" : "anon");

    /// <summary>Makes each start of the member enter this cgroup first.</summary>
    public void Contain(MemberProcess member)
    {
        var script = Path.Combine(member.Folder, "store-in-cgroup");
        File.WriteAllText(script, $"#!/bin/sh\necho $$ >'{path}/cgroup.procs' && exec '{member.Program}' \"$@\"\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        member.Program = script;
    }

    public void Dispose()
    {
        if (Directory.Exists(path))
            Directory.Delete(path);
    }

    /// <summary>In version 2 a cgroup with processes cannot have limited children, so the new one is a
    /// sibling.</summary>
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
