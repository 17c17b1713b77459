using System.Runtime.InteropServices;

namespace Store.Node.Memory;

/// <summary>
/// The sizes of the queues and buffers through which requests pass, in bytes. They are fixed, because flow control
/// relies on them, and because what they hold cannot be dropped. Each has a size that works with the smallest budget,
/// and grows with the heap.
/// </summary>
/// <param name="Heap">See <see cref="MemoryBudget.Heap"/>.</param>
/// <param name="CacheBasis">The memory from which cache sizes are derived.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct WorkMemory(long Heap, long CacheBasis)
{
    const long MiB = 1 << 20;

    public long Total => Headroom + Events + Log + Responses + Peers + Diagnostics + Tokens;

    /// <summary>The memory for framework objects, and for garbage between collections.</summary>
    public long Headroom => Size(24, 16);

    /// <summary>The memory for recent events, from which watchers are served.</summary>
    public long Events => CacheBasis / 128;

    /// <summary>The memory for the in-memory Raft log.</summary>
    public long Log => Math.Min(Size(16, 16), 1024 * MiB);

    /// <summary>The part of <see cref="Log"/> retained for members that are far behind or receive a snapshot.</summary>
    public long LaggingMemberLog => Log / 8 * 5;

    /// <summary>The part of <see cref="Log"/> retained for members that were briefly unreachable.</summary>
    public long CatchUpLog => Math.Min(Log / 2, 32 * MiB);

    /// <summary>The memory for this member's pending proposals, which later become part of <see cref="Log"/>.</summary>
    public long Proposals => Math.Min(Size(20, 12) / 4, 64 * MiB);

    /// <summary>The memory for one client's large responses, unless --max-read-response-bytes is set.</summary>
    public long ResponsesPerClient => Math.Min(Size(4, 64), 128 * MiB);

    /// <summary>The maximum number of snapshots and backups that can be streamed to clients concurrently.</summary>
    public int Snapshots => (int)Math.Clamp(ResponsesPerClient / (8 * MiB), 3, 16);

    /// <summary>The largest snapshot or backup that is buffered in memory. Larger ones are read twice.</summary>
    public int SnapshotBuffer => (int)Math.Min(ResponsesPerClient / 4, 16 * MiB);

    /// <summary>The memory for the large responses, watch events, JSON messages and snapshots of all clients.</summary>
    public long Responses => ResponsesPerClient * 11 / 2 + Snapshots * SnapshotBuffer;

    /// <summary>The memory for messages to and from other members.</summary>
    public long Peers => Math.Min(Size(6, 32), 256 * MiB);

    /// <summary>The limit on unacknowledged appends to one follower.</summary>
    public long Inflight => Math.Min(Peers / 8, 8 * MiB);

    /// <summary>The limit on data queued for one peer. Flow control normally keeps the queue far smaller.</summary>
    public long PeerOutbox => Peers + Proposals;

    /// <summary>The memory for audit events that are waiting to be written.</summary>
    public long AuditQueue => Math.Min(Size(1, 128), 16 * MiB);

    /// <summary>The memory for the audit log queue and the 1 MiB server log queue. Both are double-buffered.</summary>
    public long Diagnostics => 2 * (AuditQueue + MiB);

    /// <summary>The memory for simple authentication tokens.</summary>
    public long Tokens => Heap / 160;

    /// <summary>Returns a minimum size, plus a fraction of what the heap has more than the smallest one.</summary>
    internal long Size(long minMiB, int divisor) => minMiB * MiB + (Heap - 160 * MiB) / divisor;
}
