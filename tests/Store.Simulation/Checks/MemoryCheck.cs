using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>The byte bounds of the buffers that the core owns. They are checked after every step.</summary>
static class MemoryCheck
{
    /// <summary>The largest value that clients write in runs with little memory.</summary>
    public const int ValueBytesMax = 3_000;

    const long LogBytes = 30_000;
    const long PendingBytes = 4_000;

    /// <summary>All pending proposals of one member, of which the last may exceed their limit.</summary>
    const long BatchBytes = PendingBytes + ValueBytesMax + 1_000;

    /// <summary>Every seventh run has so little memory that its bounds are reached all the time.</summary>
    public static bool IsTight(SimulationOptions options) => options.Seed % 7 == 1;

    public static ReplicaOptions Limit(ReplicaOptions replica, SimulationOptions options) =>
        IsTight(options)
            ? replica with
            {
                Raft = replica.Raft with { AppendBytesMax = Math.Min(replica.Raft.AppendBytesMax, ValueBytesMax) },
                LogMemoryBytes = options.Bug == Bug.UnboundedLog ? replica.LogMemoryBytes : LogBytes,
                PendingBytesMax = PendingBytes,
            }
            : replica;

    public static bool IsFull(Replica replica, SimulationOptions options) =>
        IsTight(options) && replica.PendingBytes >= PendingBytes;

    public static void Check(Replica replica)
    {
        Require(replica, "log", replica.LogMemoryBytes, LogBytes + 2 * BatchBytes);
        Require(replica, "pending proposals", replica.PendingBytes, BatchBytes);
        Require(replica, "deferred proposals", replica.DeferredBytes, 2 * PendingBytes + BatchBytes);
    }

    /// <summary>The core must not count less than its log holds.</summary>
    /// <param name="written">The entries that the member has handed to its disk.</param>
    public static void CheckCount(Replica replica, IEnumerable<Entry> written)
    {
        var status = replica.Status;
        var held = written.Where(entry => entry.Index >= status.FirstIndex && entry.Index <= status.LastIndex);
        Require(replica, "entries", held.Sum(entry => (long)entry.SizeBytes), replica.LogMemoryBytes);
    }

    static void Require(Replica replica, string what, long bytes, long bytesMax)
    {
        if (bytes > bytesMax)
            throw new SimulationFailureException(
                $"{replica.Status.Id} holds {bytes} bytes of {what} in memory, more than {bytesMax}"
            );
    }
}
