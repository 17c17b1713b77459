using Store.Node.Memory;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Divides a member's capacity between its clients with three limiters: <see cref="Requests"/>, <see cref="Bytes"/>
/// and <see cref="Work"/>. All are keyed by <see cref="Client"/>, which <see cref="ClientConnection"/> determines.
/// </summary>
public sealed class FlowController
{
    /// <summary>A request costs one permit, plus one for every so many bytes of its message.</summary>
    const int RequestUnitBytes = 16 << 10;

    public FlowController(FlowControlOptions options, MemoryBudget budget, long responseBytes, TimeProvider time)
    {
        // Two clients contend if both have sent a request within 200 ms.
        var window = time.TimestampFrequency / 5;
        var requests = Math.Min(4L * options.RequestsPerClient, budget.Proposals / RequestUnitBytes);
        var perClient = Math.Min(options.RequestsPerClient, requests / 2);
        var contended = Math.Min(options.RequestsPerClientContended, requests / 2);
        Requests = new(new(perClient, contended, requests, window) { Guaranteed = 1 }, time);

        Bytes = new(
            Requests: ShortLived(Math.Min(responseBytes, budget.Proposals)),
            Responses: ShortLived(responseBytes),
            Events: Streamed(responseBytes),
            Json: Streamed(responseBytes)
        );

        var cpus = Math.Max(1, Environment.ProcessorCount / 2);
        var snapshots = Math.Min(4, budget.Snapshots - 1);
        Work = new(
            Passwords: Exclusive(cpus, cpus),
            Scans: Exclusive(cpus, cpus),
            Hashes: Exclusive(2, 4),
            PastEvents: Exclusive(2, 4),
            Snapshots: new(new(snapshots, snapshots, budget.Snapshots, 0), time)
        );

        Memory = new(budget.Clients);
        PinnedViews = new(budget.State);
        SnapshotBufferBytes = budget.SnapshotBuffer;
        SendTimeout = new(options.ClientIoTimeout, time);

        // One client may hold the whole budget, and half as much again remains for the others.
        FairLimiter ShortLived(long bytes) => new(new(bytes, bytes / 16, bytes + bytes / 2, window), time);

        // An unread message blocks no other stream of its client until the client's budget is used up.
        FairLimiter Streamed(long bytes) => new(new(bytes, bytes, 2 * bytes, 0), time);

        // Under contention, each client runs one operation at a time.
        FairLimiter Exclusive(int alone, int total) => new(new(alone, 1, total, window), time);
    }

    /// <summary>Requests in progress, and batches of work for streams.</summary>
    public FairLimiter Requests { get; }

    public ByteLimiter Bytes { get; }

    public WorkLimiter Work { get; }

    /// <summary>Accounts for the small allocations that never wait: calls, streams, watchers and buffers.</summary>
    public ClientMemory Memory { get; }

    public PinnedViewLimit PinnedViews { get; }

    /// <inheritdoc cref="MemoryBudget.SnapshotBuffer"/>
    public int SnapshotBufferBytes { get; }

    public SendTimeout SendTimeout { get; }

    public SendTimeout EventSendTimeout => SendTimeout with { Held = Bytes.Events };

    internal SendTimeout JsonSendTimeout => SendTimeout with { Held = Bytes.Json };

    public SendTimeout SnapshotSendTimeout => SendTimeout with { Held = Work.Snapshots };

    /// <summary>Returns the cost of a request in <see cref="Requests"/>.</summary>
    internal static long RequestCost(long messageBytes) => 1 + messageBytes / RequestUnitBytes;
}

/// <summary>
/// Limits the memory of large messages. A call holds the bytes of one stage while it waits for those of a later one,
/// so each stage has its own partition. In a single pool, such calls would deadlock.
/// </summary>
/// <param name="Requests">Requests that are being received, or that wait for the request limiter.</param>
/// <param name="Responses">Responses, until the client has read them.</param>
/// <param name="Events">Watch events. A paused watcher must not block its client's reads.</param>
/// <param name="Json">Responses and events that the gateway converts to JSON.</param>
public sealed record ByteLimiter(FairLimiter Requests, FairLimiter Responses, FairLimiter Events, FairLimiter Json);

/// <summary>
/// Limits expensive operations. Their durations range from milliseconds to hours and permits cannot be preempted, so
/// each kind has its own partition.
/// </summary>
/// <param name="Passwords">bcrypt, which unauthenticated clients can cause.</param>
/// <param name="Scans">Range requests that visit very many keys.</param>
/// <param name="Hashes">Hashes of the whole state.</param>
/// <param name="PastEvents">Batches of watch events that are read from disk.</param>
/// <param name="Snapshots">Snapshot downloads. A client may run several: its backups must not wait for a slow
/// one.</param>
public sealed record WorkLimiter(
    FairLimiter Passwords,
    FairLimiter Scans,
    FairLimiter Hashes,
    FairLimiter PastEvents,
    FairLimiter Snapshots
);
