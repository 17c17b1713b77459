using System.Globalization;

namespace Store.Server;

/// <summary>
/// What the member's caches and buffers may take together (--memory-budget), and who gets how much of it. The index of
/// keys comes on top: it must fit in memory whatever it takes.
/// </summary>
public sealed record MemoryBudget(long Bytes)
{
    const long MiB = 1 << 20;

    public const long LeastBytes = 128 * MiB;

    /// <summary>Where nobody has set a limit the machine is not the member's alone.</summary>
    const long WithoutLimitBytes = 1024 * MiB;

    /// <summary>What this process may use: the runtime leaves a quarter of a container's limit to others than itself,
    /// and knows no limit but the machine's memory elsewhere.</summary>
    public static long AvailableBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Half of what this process may use.</summary>
    public static MemoryBudget Default { get; } = Of(AvailableBytes, MachineBytes());

    internal static MemoryBudget Of(long available, long machine)
    {
        var isLimited = available < machine / 10 * 9;
        return new(Math.Max(LeastBytes, isLimited ? available / 2 : Math.Min(available / 2, WithoutLimitBytes)));
    }

    /// <summary>Newest values of keys. Of what is given beyond 2 GiB they get half: the rest has enough then.</summary>
    public long Values => Math.Max(Bytes / 8, 32 * MiB) + Math.Max(Bytes - 2048 * MiB, 0) / 2;

    /// <summary>Newest events, for watchers.</summary>
    public long Events => Math.Max(Bytes / 64, 4 * MiB);

    /// <summary>RocksDB's blocks, with their indexes.</summary>
    public long Blocks => Math.Max(Bytes / 16, 16 * MiB);

    /// <summary>One of RocksDB's memtables. There are two, and two of half the size.</summary>
    public long Memtable => Math.Clamp(Bytes / 32, 16 * MiB, 64 * MiB);

    /// <summary>Large answers of one client, unless --read-response-bytes-max says otherwise.</summary>
    public long Answers => Math.Clamp(Bytes / 8, 16 * MiB, 128 * MiB);

    /// <summary>Watchers of one client, which take nothing of the budget while they are few: some 150,000 of 192 MiB.
    /// Beyond that it gets no more.</summary>
    public long Watchers => Bytes / 2;

    /// <summary>Client connections with their socket and TLS buffers.</summary>
    public long Connections => Bytes / 4;

    /// <summary>Streams of one client, with 10 KiB for each.</summary>
    public int Streams => (int)Math.Min(Bytes / 2 / (10 << 10), int.MaxValue);

    /// <summary>The log for members that are far behind or take a snapshot: the rest, since it is rarely
    /// used.</summary>
    public long AwaitedLog => Math.Max(Bytes - Values - Events - Blocks - 3 * Memtable - Answers, 16 * MiB);

    /// <summary>The log for members that were away for a moment.</summary>
    public long CatchUpLog => Math.Min(AwaitedLog, 32 * MiB);

    /// <summary>What a leader takes while no majority has it.</summary>
    public long UncommittedLog => Math.Clamp(Bytes / 2, 32 * MiB, 256 * MiB);

    static long MachineBytes()
    {
        const string Total = "MemTotal:";
        var line = File.ReadLines("/proc/meminfo").First(line => line.StartsWith(Total, StringComparison.Ordinal));
        return long.Parse(line.AsSpan()[Total.Length..^"kB".Length], CultureInfo.InvariantCulture) * 1024;
    }
}
