using Store.Node.Memory;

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
    const int SeatsPerCpu = 64;

    /// <summary>The seats of all <see cref="LargeWrites"/> in flight, which take about 10 ms to apply.</summary>
    const int LargeWriteSeats = 64;

    public Scheduler(FlowControlOptions options, MemoryBudget budget, Func<Client, bool> preempts, TimeProvider time)
    {
        var total = budget.Proposals / SeatBytes;
        var seats = new FairLimits(
            Shared: Math.Min(SeatsPerCpu * Math.Max(2, Environment.ProcessorCount), total / 2),
            total
        )
        {
            PerClient = Math.Min(options.RequestsPerClient, total / 2),
            GuaranteesShares = true,
        };
        var threads = Math.Max(1, Environment.ProcessorCount / 2);
        Seats = new FairLimiter(seats, time) { Preempts = preempts };
        LargeWrites = new FairLimiter(new FairLimits(LargeWriteSeats, LargeWriteSeats), time);
        Scans = new FairLimiter(new FairLimits(Shared: threads, Total: threads + 1), time);
        Passwords = new FairLimiter(new FairLimits(threads, threads), time);
    }

    /// <summary>A unary call holds its seats until it ends. A stream takes one for each step.</summary>
    public FairLimiter Seats { get; }

    /// <summary>
    /// The replica thread, for tenants' writes that take many seats. Every client can start one request at any time, so
    /// a small write could otherwise wait behind a large one from each tenant.
    /// </summary>
    public FairLimiter LargeWrites { get; }

    /// <summary>The threads that measure or sort many keys, run history queries, and read old events.</summary>
    public FairLimiter Scans { get; }

    /// <summary>The threads for bcrypt. They are separate because unauthenticated clients can occupy them.</summary>
    public FairLimiter Passwords { get; }

    public static long SeatsFor(long bytes) => 1 + bytes / SeatBytes;
}
