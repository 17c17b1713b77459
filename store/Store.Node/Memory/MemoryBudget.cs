using Store.Storage;

namespace Store.Node.Memory;

/// <summary>
/// The memory of the whole process, and the share of each queue, log, cache and buffer. All values are in bytes unless
/// they say otherwise. docs/design/memory.md explains how each bound is enforced.
/// </summary>
/// <param name="Bytes">--memory-budget, else the container's limit, else the machine's memory.</param>
/// <param name="IsLimit">False for the machine's memory, which the member shares with other processes.</param>
public sealed record MemoryBudget(long Bytes, bool IsLimit = true)
{
    const long MiB = 1 << 20;

    public const long LeastBytes = 256 * MiB;

    /// <summary>The memory that the runtime found when the process started. It may be below the minimum.</summary>
    public static MemoryBudget Available { get; } = Of(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, MachineBytes());

    /// <summary>For commands that open a data directory without serving it.</summary>
    public static MemoryBudget Default { get; } = Available with { Bytes = Math.Max(Available.Bytes, LeastBytes) };

    /// <param name="heap">The runtime's default heap limit: three quarters of a container's limit, else the machine's
    /// memory.</param>
    internal static MemoryBudget Of(long heap, long machine) =>
        heap < machine / 10 * 9 ? new((heap * 4 / 3 + MiB / 2) / MiB * MiB) : new(machine, IsLimit: false);

    /// <summary>Caches fill whatever they are given, so without a limit they are sized as for 2 GiB.</summary>
    long CacheBasis => IsLimit ? Bytes : Math.Min(Bytes, 2048 * MiB);

    /// <summary>Code, thread stacks, the garbage collector's tables and the kernel's memory for the process.</summary>
    public long Runtime => 44 * MiB + Bytes / 64;

    /// <summary>RocksDB's block cache, with the indexes of its tables.</summary>
    public long Blocks => CacheBasis / 32;

    /// <summary>One of RocksDB's memtables. There are two, and two of half the size.</summary>
    public long Memtable => Math.Min(CacheBasis / 64, 64 * MiB);

    /// <summary>All of RocksDB: two engines are open while a snapshot is installed, and flushes and compactions have
    /// buffers.</summary>
    public long Engine => 2 * (Blocks + 3 * Memtable) + 8 * MiB;

    /// <summary>The hard limit of the managed heap, which contains all following shares.</summary>
    public long Heap => Bytes - Runtime - Engine;

    /// <summary>Not handed out: the framework's own objects, and garbage between two collections.</summary>
    public long Headroom => Share(32, 8);

    /// <summary>The newest values of keys. Recent events can keep as much alive again.</summary>
    public long Values => (CacheBasis - 160 * MiB) * 4 / 59;

    /// <summary>The newest events, for watchers.</summary>
    public long Events => CacheBasis / 128;

    /// <summary>The Raft log in memory.</summary>
    public long Log => Math.Min(Share(16, 16), 1024 * MiB);

    /// <summary>The part of <see cref="Log"/> for members that are far behind or receive a snapshot.</summary>
    public long AwaitedLog => Log / 8 * 5;

    /// <summary>The part of <see cref="Log"/> for members that were briefly unreachable.</summary>
    public long CatchUpLog => Math.Min(Log / 2, 32 * MiB);

    /// <summary>One file of the write-ahead log. A restart loads up to one more than was in memory.</summary>
    public int WalSegment => (int)(Math.Min(CacheBasis / 32 / MiB, 64) * MiB);

    /// <summary>Requests, streams, watchers and HTTP/2 buffers of all clients.</summary>
    public long Clients => Math.Min(Share(20, 12), 1024 * MiB);

    /// <summary>This member's proposals that wait for their result. They become part of <see cref="Log"/>.</summary>
    public long Proposals => Math.Min(Clients / 4, 64 * MiB);

    /// <summary>Large responses of one client, unless --read-response-bytes-max is set.</summary>
    public long Answers => Math.Min(Share(4, 64), 128 * MiB);

    /// <summary>The number of snapshots and backups that clients receive at a time.</summary>
    public int Snapshots => (int)Math.Clamp(Answers / (8 * MiB), 3, 16);

    /// <summary>A snapshot or backup of up to this size is buffered. A larger one is read twice.</summary>
    public int SnapshotBuffer => (int)Math.Min(Answers / 4, 16 * MiB);

    /// <summary>Large responses, watch events, JSON messages and snapshots of all clients.</summary>
    public long Responses => Answers * 11 / 2 + Snapshots * SnapshotBuffer;

    /// <summary>Client connections with their socket and TLS buffers.</summary>
    public long Connections => Math.Min(Share(16, 6), 2048 * MiB);

    /// <summary>What is read ahead from one client's socket.</summary>
    public long SocketBuffer => Math.Clamp(Connections / 1024, 32 << 10, MiB);

    /// <summary>Messages to and from other members.</summary>
    public long Peers => Math.Min(Share(6, 32), 256 * MiB);

    /// <summary>Unacknowledged appends to one follower.</summary>
    public long Inflight => Math.Min(Peers / 8, 8 * MiB);

    /// <summary>What may wait for one peer's connection. Flow control keeps it far below this.</summary>
    public long PeerOutbox => Peers + Proposals;

    /// <summary>Audit events that wait for their output.</summary>
    public long AuditQueue => Math.Min(Share(1, 128), 16 * MiB);

    /// <summary>The queues of the audit log and of the log, which has 1 MiB. Each has two buffers.</summary>
    public long Diagnostics => 2 * (AuditQueue + MiB);

    /// <summary>Simple authentication tokens.</summary>
    public long Tokens => Heap / 160;

    /// <summary>
    /// The key index, leases, users and roles: half of what is left. The other half is for a second version of them,
    /// while a snapshot is installed, a long read keeps an old one, or a command deletes many keys.
    /// </summary>
    public long State =>
        (Heap - Headroom - 2 * Values - Events - Log - Clients - Responses - Connections - Peers - Diagnostics - Tokens)
        / 2;

    /// <summary>The number of keys that one command may delete, with a tombstone and an event for each.</summary>
    public long DeletedKeys => Math.Max(State / 384, 50_000);

    /// <summary>The highest --max-request-bytes. A request is copied several times on its way to the disk.</summary>
    public long RequestBytes => Bytes / 48;

    /// <summary>So many MiB of the smallest heap, and a part of what a larger heap has beyond that.</summary>
    long Share(long leastMiB, int divisor) => leastMiB * MiB + (Heap - 160 * MiB) / divisor;

    static long MachineBytes() => LibC.SystemValue(LibC.PhysicalPages) * Environment.SystemPageSize;
}
