using Store.Storage;

namespace Store.Node.Memory;

/// <summary>
/// Divides the memory of the process among its queues, logs, caches and buffers. All values are in bytes unless stated
/// otherwise. See docs/design/memory.md for how each limit is enforced.
/// </summary>
/// <param name="Bytes">
/// The total budget, which is the value of --memory-budget. It defaults to the container's memory limit, or to the
/// machine's memory if there is no limit.
/// </param>
/// <param name="IsLimit">
/// Whether the budget is an actual memory limit. It is <c>false</c> if the budget is the machine's memory, which the
/// member shares with other processes.
/// </param>
public sealed record MemoryBudget(long Bytes, bool IsLimit = true)
{
    const long MiB = 1 << 20;

    public const long MinBytes = 256 * MiB;

    /// <summary>The memory that the runtime detected at process start. It may be below the minimum budget.</summary>
    public static MemoryBudget Available { get; } =
        FromHeapLimit(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, MachineBytes());

    /// <summary>The budget of a member that runs on this machine without a memory limit.</summary>
    public static MemoryBudget Machine => new(MachineBytes(), IsLimit: false);

    /// <summary>The budget for commands that open a data directory without serving it.</summary>
    public static MemoryBudget Default { get; } = Available with { Bytes = Math.Max(Available.Bytes, MinBytes) };

    /// <summary>
    /// Returns the smallest budget, in round steps, that a state fills to at most 70%, above which an alert fires.
    /// </summary>
    /// <param name="logBytes">The size of a log that must be loaded together with the state.</param>
    public static MemoryBudget For(long stateBytes, long logBytes = 0)
    {
        const long MaxBytes = 1L << 50;
        var budget = new MemoryBudget(MinBytes);
        while (budget.Bytes < MaxBytes && (budget.State / 10 * 7 < stateBytes || budget.Heap / 2 < logBytes))
            budget = new MemoryBudget(budget.Bytes + (1L << (int)long.Log2(budget.Bytes)) / 4);
        return budget;
    }

    /// <summary>Returns the remedy for a cluster whose state needs this much memory.</summary>
    public static string AdviceFor(long stateBytes) =>
        $"raise the memory budget of every member (--memory-budget, or the memory limit) to at least {For(stateBytes)}";

    /// <summary>Returns the budget in the syntax of --memory-budget.</summary>
    public override string ToString() => Bytes % (1024 * MiB) == 0 ? $"{Bytes >> 30}GiB" : $"{Bytes >> 20}MiB";

    /// <summary>Derives the budget from the runtime's heap limit.</summary>
    /// <param name="heap">
    /// The runtime's default heap limit. In a container with a memory limit, this is three quarters of that limit.
    /// Otherwise, it is the machine's memory.
    /// </param>
    internal static MemoryBudget FromHeapLimit(long heap, long machine) =>
        heap < machine / 10 * 9 ? new((heap * 4 / 3 + MiB / 2) / MiB * MiB) : new(machine, IsLimit: false);

    /// <summary>
    /// The memory size from which cache sizes are derived. Caches grow to their full capacity, so this value is capped
    /// at 2 GiB when there is no memory limit.
    /// </summary>
    long CacheBasis => IsLimit ? Bytes : Math.Min(Bytes, 2048 * MiB);

    /// <summary>
    /// The memory for code, thread stacks, garbage collector tables and kernel memory charged to the process.
    /// </summary>
    public long Runtime => 44 * MiB + Bytes / 64;

    /// <summary>The size of the RocksDB block cache, including table indexes.</summary>
    public long Blocks => CacheBasis / 32;

    /// <summary>
    /// Returns the number of files that RocksDB keeps open. It grows with the block cache, which holds their indexes.
    /// Two engines must fit into the quarter of the file descriptors that connections cannot use.
    /// </summary>
    public int OpenFiles(double descriptorLimit) => (int)Math.Max(512, Math.Min(Blocks >> 14, descriptorLimit / 10));

    /// <summary>
    /// The size of one RocksDB memtable. There are two memtables of this size and two of half this size.
    /// </summary>
    public long Memtable => Math.Min(CacheBasis / 64, 64 * MiB);

    /// <summary>
    /// The total memory for RocksDB. It allows for two open engines during snapshot installation, and for flush and
    /// compaction buffers.
    /// </summary>
    public long Engine => 2 * (Blocks + 3 * Memtable) + 8 * MiB;

    /// <summary>
    /// The hard limit of the managed heap. All of the memory shares that are defined below are part of the heap.
    /// </summary>
    public long Heap => Bytes - Runtime - Engine;

    /// <summary>
    /// The unassigned part of the heap, left for framework objects and for garbage between collections.
    /// </summary>
    public long Headroom => Share(32, 8);

    /// <summary>
    /// The size of the cache that holds the latest value of each key. Recent watch events can keep up to the same
    /// amount of additional memory alive.
    /// </summary>
    public long Values => (CacheBasis - 160 * MiB) * 4 / 59;

    /// <summary>The memory for recent events, from which watchers are served.</summary>
    public long Events => CacheBasis / 128;

    /// <summary>The memory for the in-memory Raft log.</summary>
    public long Log => Math.Min(Share(16, 16), 1024 * MiB);

    /// <summary>
    /// The part of <see cref="Log"/> retained for members that are far behind or are receiving a snapshot.
    /// </summary>
    public long LaggingMemberLog => Log / 8 * 5;

    /// <summary>The part of <see cref="Log"/> retained for members that were briefly unreachable.</summary>
    public long CatchUpLog => Math.Min(Log / 2, 32 * MiB);

    /// <summary>
    /// The size of one WAL segment. After a restart, the in-memory log can be up to one segment larger than it was
    /// before.
    /// </summary>
    public int WalSegment => (int)(Math.Min(CacheBasis / 32 / MiB, 64) * MiB);

    /// <summary>The memory for the requests, streams, watchers and HTTP/2 buffers of all clients.</summary>
    public long Clients => Math.Min(Share(20, 12), 1024 * MiB);

    /// <summary>The memory for this member's pending proposals, which later become part of <see cref="Log"/>.</summary>
    public long Proposals => Math.Min(Clients / 4, 64 * MiB);

    /// <summary>The memory for one client's large responses, unless --max-read-response-bytes is set.</summary>
    public long ResponsesPerClient => Math.Min(Share(4, 64), 128 * MiB);

    /// <summary>The maximum number of snapshots and backups that can be streamed to clients concurrently.</summary>
    public int Snapshots => (int)Math.Clamp(ResponsesPerClient / (8 * MiB), 3, 16);

    /// <summary>The largest snapshot or backup that is buffered in memory. Larger ones are read twice.</summary>
    public int SnapshotBuffer => (int)Math.Min(ResponsesPerClient / 4, 16 * MiB);

    /// <summary>The memory for the large responses, watch events, JSON messages and snapshots of all clients.</summary>
    public long Responses => ResponsesPerClient * 11 / 2 + Snapshots * SnapshotBuffer;

    /// <summary>The memory for client connections, including their socket and TLS buffers.</summary>
    public long Connections => Math.Min(Share(16, 6), 2048 * MiB);

    /// <summary>The size of the read-ahead buffer of one client socket.</summary>
    public long SocketBuffer => Math.Clamp(Connections / 1024, 32 << 10, MiB);

    /// <summary>The memory for messages to and from other members.</summary>
    public long Peers => Math.Min(Share(6, 32), 256 * MiB);

    /// <summary>The limit on unacknowledged appends to one follower.</summary>
    public long Inflight => Math.Min(Peers / 8, 8 * MiB);

    /// <summary>
    /// The limit on data queued for one peer connection. Flow control normally keeps the queue far smaller.
    /// </summary>
    public long PeerOutbox => Peers + Proposals;

    /// <summary>The memory for audit events that are waiting to be written.</summary>
    public long AuditQueue => Math.Min(Share(1, 128), 16 * MiB);

    /// <summary>The memory for the audit log queue and the 1 MiB server log queue. Both are double-buffered.</summary>
    public long Diagnostics => 2 * (AuditQueue + MiB);

    /// <summary>The memory for simple authentication tokens.</summary>
    public long Tokens => Heap / 160;

    /// <summary>
    /// The memory for the key index, leases, users and roles, which is half of the heap that remains after all other
    /// shares. The other half is reserved for a second version of this state. A second version exists while a snapshot
    /// is installed, while a long read retains an old version, or while a command deletes many keys.
    /// </summary>
    public long State =>
        (Heap - Headroom - 2 * Values - Events - Log - Clients - Responses - Connections - Peers - Diagnostics - Tokens)
        / 2;

    /// <summary>
    /// The size of the state at which the member stops, before an allocation fails on an arbitrary thread. Between
    /// <see cref="State"/> and this size, the state lives on other shares, so that clients can still delete keys.
    /// </summary>
    public long StateCeiling => Math.Max(Heap / 2, 2 * State);

    /// <summary>
    /// The maximum number of keys that one command may delete. Each key needs a tombstone and an event.
    /// </summary>
    public long DeletedKeys => Math.Max(State / 384, 50_000);

    /// <summary>
    /// The highest allowed value of --max-request-bytes. A request is copied several times before it reaches the disk.
    /// </summary>
    public long RequestBytes => Bytes / 48;

    /// <summary>
    /// Returns the size of a share of the heap. Each share gets <paramref name="minMiB"/> MiB, plus a fraction of the
    /// heap that exceeds the minimum heap size.
    /// </summary>
    long Share(long minMiB, int divisor) => minMiB * MiB + (Heap - 160 * MiB) / divisor;

    static long MachineBytes() => LibC.Sysconf(LibC.PhysicalPages) * Environment.SystemPageSize;
}
