using Store.Node.Memory;
using Store.Protocol.Replicated;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Divides a member's time among its clients. Every request takes seats, as in Kubernetes' API Priority and Fairness. A
/// step that cannot be interrupted also waits for the thread that runs it. See docs/design/flow-control.md.
/// </summary>
public sealed class Scheduler
{
    /// <summary>The number of bytes, of a message or of equivalent work, that take one additional seat.</summary>
    const int SeatBytes = 16 << 10;

    /// <summary>Enough requests to fill the batches of the Raft log, but only a few milliseconds of work.</summary>
    const int SeatsPerCpu = 32;

    /// <summary>The cost of a client's writes, in bytes, above which they take turns at the leader.</summary>
    const int LightWriteBytes = 128 << 10;

    public Scheduler(FlowControlOptions options, MemoryBudget budget, Func<Client, bool> preempts, TimeProvider time)
    {
        var total = budget.Work.Proposals / SeatBytes;
        var shared = Math.Min(SeatsPerCpu * Math.Max(2, Environment.ProcessorCount), total / 2);
        var seats = new FairLimits(shared, total)
        {
            Contended = shared / 2,
            PerClient = Math.Min(options.RequestsPerClient, total / 2),
            GuaranteesShares = true,
        };
        var threads = Math.Max(1, Environment.ProcessorCount / 2);
        Seats = new FairLimiter(seats, time) { Preempts = preempts };
        Scans = new FairLimiter(new FairLimits(Shared: threads, Total: threads + 1), time) { ChargesTime = true };
        Input = new FairLimiter(new FairLimits(4 * threads, 4 * threads), time);
        Handshakes = new FairLimiter(new FairLimits(threads, threads), time) { ChargesTime = true };
        Passwords = new FairLimiter(new FairLimits(threads, threads), time) { ChargesTime = true };
    }

    /// <summary>A unary call holds its seats until it ends.</summary>
    public FairLimiter Seats { get; }

    /// <summary>The threads that measure or sort many keys, run history queries, and read old events.</summary>
    public FairLimiter Scans { get; }

    /// <summary>The threads for bcrypt. They are separate because unauthenticated clients can occupy them.</summary>
    public FairLimiter Passwords { get; }

    /// <summary>The threads that validate client certificates, which must work during a flood of logins.</summary>
    public FairLimiter Handshakes { get; }

    /// <summary>The turns of a <see cref="PacedReader"/>.</summary>
    public FairLimiter Input { get; }

    public static long SeatsFor(long bytes) => 1 + bytes / SeatBytes;

    /// <summary>Returns the turn of a write, or <c>null</c> if it may be appended to the log at once.</summary>
    /// <param name="cost">The time that the write takes, in bytes that take as long to write.</param>
    public Turn? TurnFor(TenantShare? tenant, long cost)
    {
        // A tenant's many medium writes delay others as much as a large one.
        var concurrent = Math.Max(1, tenant?.Client.ShareOf(Seats).InUse ?? 0);
        return cost * concurrent > LightWriteBytes
            ? new Turn { Tenant = tenant?.Id ?? 0, Cost = uint.CreateSaturating(cost) }
            : null;
    }
}
