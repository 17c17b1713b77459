using Store.Node.Memory;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Divides a member's capacity among its clients with three limiters: <see cref="Requests"/>, <see cref="Bytes"/>, and
/// <see cref="Work"/>. Each limiter tracks usage per <see cref="Client"/>, as identified by
/// <see cref="ClientConnection"/>.
/// </summary>
public sealed class FlowController
{
    /// <summary>
    /// The number of message bytes that cost one additional permit. Every request costs at least one permit.
    /// </summary>
    const int RequestUnitBytes = 16 << 10;

    public FlowController(FlowControlOptions options, MemoryBudget budget, long responseBytes, TimeProvider time)
    {
        // Two clients are considered to be competing if both have sent a request in the last 200 ms.
        var window = time.TimestampFrequency / 5;
        var requests = Math.Min(4L * options.RequestsPerClient, budget.Proposals / RequestUnitBytes);
        var perClient = Math.Min(options.RequestsPerClient, requests / 2);
        var contended = Math.Min(options.RequestsPerClientContended, requests / 2);
        var concurrency = new FairLimits(perClient, contended, requests, window) { Guaranteed = 1 };
        Requests = new FairLimiter(concurrency, time);
        TenantWatches = new FairLimiter(concurrency, time);
        Tenants = new TenantShares(time);

        Bytes = new(
            Requests: ShortLived(Math.Min(responseBytes, budget.Proposals)),
            Responses: ShortLived(responseBytes),
            Events: Streamed(responseBytes),
            Json: Streamed(responseBytes)
        );

        var cpus = Math.Max(1, Environment.ProcessorCount / 2);
        var snapshots = Math.Min(4, budget.Snapshots - 1);
        Work = new(
            Passwords: Exclusive(perClient: cpus, total: cpus),
            Scans: Exclusive(perClient: cpus, total: cpus),
            Hashes: Exclusive(perClient: 2, total: 4),
            PastEvents: Exclusive(perClient: 2, total: 4),
            Snapshots: Limiter(perClient: snapshots, contended: snapshots, total: budget.Snapshots, window: 0)
        );

        Memory = new(budget.Clients);
        PinnedViews = new(budget.State);
        SnapshotBufferBytes = budget.SnapshotBuffer;
        SendTimeout = new(options.ClientIoTimeout, time);

        // One client can hold the whole budget, and an additional 50% remains available to other clients.
        FairLimiter ShortLived(long bytes) =>
            Limiter(perClient: bytes, contended: bytes / 16, total: bytes + bytes / 2, window);

        // An unread message does not block the client's other streams until the client's budget is exhausted.
        FairLimiter Streamed(long bytes) => Limiter(perClient: bytes, contended: bytes, total: 2 * bytes, window: 0);

        // Under contention, each client runs one operation at a time.
        FairLimiter Exclusive(int perClient, int total) => Limiter(perClient, contended: 1, total, window);

        FairLimiter Limiter(long perClient, long contended, long total, long window) =>
            new(new FairLimits(perClient, contended, total, window), time);
    }

    /// <summary>
    /// The concurrency limiter for requests. Streams also acquire a permit from it for each batch of work.
    /// </summary>
    public FairLimiter Requests { get; }

    /// <summary>
    /// Replaces <see cref="Requests"/> for the watch streams of tenants. Its permits are never held while waiting for
    /// the log or a client, so another tenant's requests cannot delay a progress response.
    /// </summary>
    public FairLimiter TenantWatches { get; }

    public TenantShares Tenants { get; }

    public ByteLimiter Bytes { get; }

    public WorkLimiter Work { get; }

    /// <summary>
    /// The memory accounting for calls, streams, watchers, and buffers. These allocations are small and never wait for
    /// a permit.
    /// </summary>
    public ClientMemory Memory { get; }

    public PinnedViewLimit PinnedViews { get; }

    /// <inheritdoc cref="MemoryBudget.SnapshotBuffer"/>
    public int SnapshotBufferBytes { get; }

    public SendTimeout SendTimeout { get; }

    public SendTimeout EventSendTimeout => SendTimeout with { Limiter = Bytes.Events };

    internal SendTimeout JsonSendTimeout => SendTimeout with { Limiter = Bytes.Json };

    public SendTimeout SnapshotSendTimeout => SendTimeout with { Limiter = Work.Snapshots };

    /// <summary>Returns the number of permits that a request needs from the <see cref="Requests"/> limiter.</summary>
    internal static long RequestCost(long messageBytes) => 1 + messageBytes / RequestUnitBytes;
}

/// <summary>
/// Limits the memory used by large messages. Each processing stage has its own limiter, because a call keeps the memory
/// of one stage while it waits for the memory of a later stage. With a single shared limiter, such calls would
/// deadlock.
/// </summary>
/// <param name="Requests">
/// The limiter for requests that are being received or are waiting for a concurrency permit.
/// </param>
/// <param name="Responses">The limiter for responses that the client has not read yet.</param>
/// <param name="Events">
/// The limiter for watch events. It is separate so that a stalled watcher cannot block reads by the same client.
/// </param>
/// <param name="Json">The limiter for responses and events that the gateway converts to JSON.</param>
public sealed record ByteLimiter(FairLimiter Requests, FairLimiter Responses, FairLimiter Events, FairLimiter Json);

/// <summary>
/// Limits the concurrency of expensive operations. Each kind of operation has its own limiter, because durations range
/// from milliseconds to hours and permits cannot be preempted.
/// </summary>
/// <param name="Passwords">The limiter for bcrypt hashing, which unauthenticated clients can trigger.</param>
/// <param name="Scans">The limiter for range requests that scan a large number of keys.</param>
/// <param name="Hashes">The limiter for computing hashes of the whole state.</param>
/// <param name="PastEvents">The limiter for reading batches of watch events from disk.</param>
/// <param name="Snapshots">
/// The limiter for snapshot downloads. A client can run several downloads at once, so that one slow download does not
/// delay its other backups.
/// </param>
public sealed record WorkLimiter(
    FairLimiter Passwords,
    FairLimiter Scans,
    FairLimiter Hashes,
    FairLimiter PastEvents,
    FairLimiter Snapshots
);
