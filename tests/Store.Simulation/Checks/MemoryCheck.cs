using Store.Raft.Log;
using Store.State.Replicas;

namespace Store.Simulation;

/// <summary>Checks after every step that the replica's buffers stay within their byte limits.</summary>
static class MemoryCheck
{
    /// <summary>The size in bytes of the largest value that clients write in low-memory runs.</summary>
    public const int MaxValueBytes = 3_000;

    const long LogBytes = 30_000;
    const long PendingBytes = 4_000;

    /// <summary>
    /// The maximum total size of one member's pending proposals. The last proposal may exceed the configured limit.
    /// </summary>
    const long BatchBytes = PendingBytes + MaxValueBytes + 1_000;

    /// <summary>
    /// Returns whether this is a low-memory run. Every seventh run has so little memory that the limits are reached
    /// constantly.
    /// </summary>
    public static bool IsLowMemory(SimulationOptions options) => options.Seed % 7 == 1;

    public static ReplicaOptions Limit(ReplicaOptions replica, SimulationOptions options) =>
        IsLowMemory(options)
            ? replica with
            {
                Raft = replica.Raft with { MaxAppendBytes = Math.Min(replica.Raft.MaxAppendBytes, MaxValueBytes) },
                LogMemoryBytes = options.Bug == Bug.UnboundedLog ? replica.LogMemoryBytes : LogBytes,
                MaxPendingBytes = PendingBytes,
            }
            : replica;

    public static bool IsFull(Replica replica, SimulationOptions options) =>
        IsLowMemory(options) && replica.PendingBytes >= PendingBytes;

    public static void Check(Replica replica)
    {
        Require(replica, "log", replica.LogMemoryBytes, LogBytes + 2 * BatchBytes);
        Require(replica, "pending proposals", replica.PendingBytes, BatchBytes);
        Require(replica, "deferred proposals", replica.DeferredBytes, 2 * PendingBytes + BatchBytes);
    }

    /// <summary>Checks that the replica does not underreport the memory that its log uses.</summary>
    /// <param name="written">The entries that the member has submitted to its disk.</param>
    public static void CheckAccounting(Replica replica, IEnumerable<Entry> written)
    {
        var status = replica.Status;
        var held = written.Where(entry => entry.Index >= status.FirstIndex && entry.Index <= status.LastIndex);
        Require(replica, "entries", held.Sum(entry => (long)entry.SizeBytes), replica.LogMemoryBytes);
    }

    static void Require(Replica replica, string buffer, long bytes, long maxBytes)
    {
        if (bytes > maxBytes)
            throw new SimulationFailureException(
                $"{replica.Status.Id} has {bytes} bytes of {buffer} in memory, which exceeds the limit of {maxBytes}"
            );
    }
}
