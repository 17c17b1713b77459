using Store.Node.Memory;
using Store.State.Auth;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Divides a member's time and memory among its clients, as identified by <see cref="ClientConnection"/>.
/// </summary>
public sealed class FlowController
{
    public FlowController(FlowControlOptions options, MemoryBudget budget, long responseBytes, TimeProvider time)
    {
        var requestBytes = Math.Min(responseBytes, budget.Work.Proposals);
        Scheduler = new Scheduler(options, budget, MayBeTenant, time);
        Tenants = new TenantShares(time);
        Bytes = new ByteLimiter(
            Requests: Pool(requestBytes, total: requestBytes * 3 / 2),
            Responses: Pool(responseBytes, total: responseBytes * 3 / 2),
            Events: Pool(responseBytes, total: responseBytes * 2),
            Json: Pool(responseBytes, total: responseBytes * 2)
        );
        Snapshots = new FairLimiter(
            new FairLimits(Math.Min(4, budget.Work.Snapshots - 1), budget.Work.Snapshots),
            time
        );
        Memory = new(budget.Shared.Clients.Usual);
        PinnedViews = new(budget.State);
        SnapshotBufferBytes = budget.Work.SnapshotBuffer;
        SendTimeout = new(options.ClientIoTimeout, time);
        EventSendTimeout = SendTimeout.WhileContended(Bytes.Events);
        JsonSendTimeout = SendTimeout.WhileContended(Bytes.Json);
        SnapshotSendTimeout = SendTimeout.WhileContended(Snapshots);

        FairLimiter Pool(long shared, long total) =>
            new(new FairLimits(shared, total), time) { Preempts = MayBeTenant };
    }

    public Func<AuthView?> CurrentAuth { get; init; } = static () => null;

    public Scheduler Scheduler { get; }

    public TenantShares Tenants { get; }

    public ByteLimiter Bytes { get; }

    /// <summary>
    /// The limiter for snapshots, backups and hashes, which read the whole state. A client can run several at once, so
    /// that one slow download does not delay its other backups.
    /// </summary>
    public FairLimiter Snapshots { get; }

    /// <summary>
    /// The memory accounting for calls, streams, watchers, and buffers. These allocations are small and never wait for
    /// a permit.
    /// </summary>
    public ClientMemory Memory { get; }

    public WatcherMemory Watchers { get; } = new();

    public PinnedViewLimit PinnedViews { get; }

    /// <inheritdoc cref="WorkMemory.SnapshotBuffer"/>
    public int SnapshotBufferBytes { get; }

    public SendTimeout SendTimeout { get; }

    public SendTimeout EventSendTimeout { get; }

    internal SendTimeout JsonSendTimeout { get; }

    public SendTimeout SnapshotSendTimeout { get; }

    /// <summary>
    /// A connection joins its tenant only with its first complete call, so every client is suspect unless it is known
    /// to have a role outside all tenants.
    /// </summary>
    bool MayBeTenant(Client client) =>
        CurrentAuth() is { Tenants.IsInUse: true } auth
        && (
            client.User is not { } user
            || auth.Users.GetValueOrDefault(user) is null or { Roles: [] }
            || auth.TenantOf(user) is not null
        );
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
