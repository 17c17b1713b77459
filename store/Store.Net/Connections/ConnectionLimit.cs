using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Store.Telemetry.Metrics;
using Store.Telemetry.Throttling;

namespace Store.Net.Connections;

/// <summary>
/// Limits the memory and file descriptors used by the connections of one type of port. Bursts of new connections are
/// queued instead of rejected. Each connection is processed in constant time.
/// </summary>
/// <remarks>
/// <para>An accepted connection starts in the <i>pending</i> state, in which it uses few resources. After the client
/// sends its first bytes, the connection waits to enter the <i>open</i> state, which requires memory and a handshake
/// permit. The permits prevent TLS handshakes from filling the thread pool and delaying requests and heartbeats. Source
/// addresses are served round-robin. For each address, the newest connection is served first, because its client is the
/// least likely to have timed out.</para>
/// <para>No client can lock out other clients. If too many connections are pending, the source address with the most
/// pending connections loses its oldest connection. A waiting connection can evict an idle connection. It can also
/// evict a connection of an address or tenant that has more than twice as many as its own address.</para>
/// </remarks>
/// <param name="maxBytes">
/// The usual memory limit in bytes. A quarter is reserved for pending connections, and the rest is for open ones.
/// </param>
public sealed class ConnectionLimit(long maxBytes, int maxDescriptors, TimeProvider time, ILogger logger)
{
    /// <summary>The measured resident memory per connection, rounded up.</summary>
    public const int PendingBytes = 8 << 10,
        PlaintextBytes = 40 << 10,
        TlsBytes = 80 << 10;

    /// <summary>
    /// The interval at which a blocked queue is retried. Polling is needed because no event signals that a connection
    /// has become idle.
    /// </summary>
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    static readonly TimeSpan PauseStep = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The amount by which each opened connection extends the time that the accept loop may pause. The pause can
    /// therefore continue as long as at least 100 connections are opened per second.
    /// </summary>
    static readonly TimeSpan RefundPerAdmission = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The bounds on one eviction attempt: the maximum number of source addresses to try, and the maximum number of
    /// open connections to examine for each address.
    /// </summary>
    const int MaxSourcesTried = 8,
        MaxSweepLength = 64;

    readonly Lock gate = new();
    readonly ConnectionsBySource pending = new();
    readonly ConnectionsBySource waiting = new();
    readonly ConnectionsBySource open = new();
    readonly Queue<IPAddress> rotation = new();
    readonly HashSet<IPAddress> inRotation = [];
    readonly LinkedList<ConnectionSlot> sweep = [];
    readonly TokenBucket warnings = TokenBucket.OncePer(TimeSpan.FromSeconds(30), time);
    readonly TokenBucket closeLogLimiter = TokenBucket.ForLogLines(time);
    long openBytes;
    long accepted;
    TimeSpan paused;
    int activeHandshakes;
    bool isRetrying;

    /// <summary>The maximum number of concurrent connection handshakes.</summary>
    public int MaxConcurrentHandshakes { get; init; } = Environment.ProcessorCount;

    /// <summary>
    /// The inactivity period after which a connection can be evicted. It is long enough for a handshake to finish and
    /// for the last response to reach the client.
    /// </summary>
    public TimeSpan IdleAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The maximum total time that <see cref="PauseWhileFullAsync"/> waits while no connection is opened.
    /// </summary>
    public TimeSpan MaxPause { get; init; }

    /// <summary>Returns the current memory limit, which may be above or below the usual one.</summary>
    public Func<long> MemoryLimit { get; set; } = () => maxBytes;

    /// <summary>The memory of the open and pending connections. It may be read without synchronization.</summary>
    public long Bytes => Volatile.Read(ref openBytes) + (long)pending.Count * PendingBytes;

    /// <summary>The total number of connections accepted so far.</summary>
    public long Accepted => Volatile.Read(ref accepted);

    /// <summary>Creates the limit for the client ports.</summary>
    public static ConnectionLimit ForClients(long connectionBytes, TimeProvider time, ILogger logger) =>
        new(connectionBytes, GetDescriptorLimit() / 8 * 5, time, logger) { MaxPause = TimeSpan.FromSeconds(3) };

    /// <summary>
    /// Creates a connection limit for the peer ports or the metrics ports. Each type of port has its own limit, so that
    /// client connections cannot starve it. All limits together leave a quarter of the file descriptors available for
    /// files, because a member exits if it cannot open a file.
    /// </summary>
    public static ConnectionLimit ForOperations(long connectionBytes, TimeProvider time, ILogger logger) =>
        new(Math.Clamp(connectionBytes / 8, 4 << 20, 32 << 20), GetDescriptorLimit() / 16, time, logger);

    /// <summary>
    /// Waits while the queue of pending connections is full. Call this method before accepting a connection, so that
    /// the rest of a burst waits in the kernel's listen backlog. The backlog is not fair to clients, so the wait ends
    /// if the pending connections make no progress. <see cref="Enter"/> then evicts pending connections to make room.
    /// </summary>
    public async ValueTask PauseWhileFullAsync(CancellationToken cancellationToken)
    {
        while (TryPause())
            await Task.Delay(PauseStep, time, cancellationToken);
    }

    /// <summary>Closes idle connections, and then those of the largest source, to fit a lowered limit.</summary>
    public void CloseAboveLimit()
    {
        lock (gate)
            while (openBytes > MaxOpenBytes && (FindIdle(ownCount: 0) ?? open.Largest?.Last!.Value) is { } victim)
                Close(victim);
    }

    bool TryPause()
    {
        lock (gate)
        {
            if (HasPendingCapacity || paused >= MaxPause)
                return false;
            paused += PauseStep;
            return true;
        }
    }

    /// <summary>
    /// Tracks a newly accepted connection until it closes, and adds its slot to the connection's features.
    /// </summary>
    public ConnectionSlot Enter(ConnectionContext connection)
    {
        var slot = new ConnectionSlot(this, connection);
        connection.Features.Set(slot);
        lock (gate)
        {
            slot.ClosedCountAtAccept = accepted++ - pending.Count - open.Count;
            var isFull = !HasPendingCapacity;
            slot.Pending = pending.Add(slot);
            if (isFull)
                Close(pending.Largest!.First!.Value);
        }
        connection.ConnectionClosed.UnsafeRegister(static slot => ((ConnectionSlot)slot!).Release(), slot);
        return slot;
    }

    internal void Enqueue(ConnectionSlot slot, int bytes)
    {
        lock (gate)
        {
            if (slot.Admitted.Task.IsCompleted)
                return;
            (slot.Bytes, slot.Waiting) = (bytes, waiting.Add(slot));
            ConnectionMetrics.Waiting.Add(1);
            if (inRotation.Add(slot.Source))
                rotation.Enqueue(slot.Source);
            Dispatch();
        }
    }

    internal void ReleaseHandshakePermit(ConnectionSlot slot)
    {
        lock (gate)
        {
            if (!slot.HasHandshakePermit)
                return;
            slot.HasHandshakePermit = false;
            activeHandshakes--;
            Dispatch();
        }
    }

    internal void Assign(ConnectionSlot slot, object owner)
    {
        lock (gate)
        {
            if (!open.Remove(slot.Open))
                return;
            slot.Owner = owner;
            slot.Open = open.Add(slot);
        }
    }

    internal bool TryGrow(ConnectionSlot slot, int bytes)
    {
        lock (gate)
        {
            if (!TryEvictFor(slot, bytes, descriptors: 0))
                return false;
            slot.Bytes += bytes;
            openBytes += bytes;
            return true;
        }
    }

    internal void Release(ConnectionSlot slot)
    {
        lock (gate)
        {
            Remove(slot);
            Dispatch();
        }
    }

    internal void LogClose(ConnectionContext connection, string reason)
    {
        if (!closeLogLimiter.TryAcquire(out var suppressed))
            return;
        var remote = connection.RemoteEndPoint?.ToString() ?? "";
        var local = connection.LocalEndPoint?.ToString() ?? "";
        ConnectionLog.ConnectionClosed(logger, remote, local, reason, suppressed);
    }

    void Dispatch()
    {
        for (
            var blocked = 0;
            activeHandshakes < MaxConcurrentHandshakes && blocked < Math.Min(rotation.Count, MaxSourcesTried);

        )
        {
            var source = rotation.Dequeue();
            if (waiting.Find(source)?.Last!.Value is not { } slot)
            {
                inRotation.Remove(source);
                continue;
            }
            rotation.Enqueue(source);
            if (TryEvictFor(slot, slot.Bytes, descriptors: 1))
            {
                Admit(slot);
                blocked = 0;
            }
            else
                blocked++;
        }
        if (activeHandshakes < MaxConcurrentHandshakes && waiting.Count > 0 && !isRetrying)
            _ = RetryAsync();
    }

    async Task RetryAsync()
    {
        isRetrying = true;
        Warn();
        await Task.Delay(RetryInterval, time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (gate)
        {
            isRetrying = false;
            Dispatch();
        }
    }

    void Admit(ConnectionSlot slot)
    {
        LeaveQueue(slot);
        (slot.Open, slot.SweepNode, slot.HasHandshakePermit) = (open.Add(slot), sweep.AddLast(slot), true);
        openBytes += slot.Bytes;
        activeHandshakes++;
        slot.Activity.Touch();
        slot.Admitted.SetResult(true);
        paused = paused > RefundPerAdmission ? paused - RefundPerAdmission : TimeSpan.Zero;
    }

    /// <summary>Makes room for a connection. An open connection can become the victim of its own request.</summary>
    bool TryEvictFor(ConnectionSlot slot, int bytes, int descriptors)
    {
        while (slot.Waiting?.List is not null || slot.Open?.List is not null)
        {
            if (openBytes + bytes <= MaxOpenBytes && open.Count + descriptors <= maxDescriptors * 3L / 4)
                return true;
            var own = open.CountOf(slot.Source);
            if ((FindIdle(own) ?? FindExcess(own)) is not { } victim)
                break;
            Close(victim);
        }
        return false;
    }

    /// <summary>
    /// Finds an idle connection to evict, using the clock algorithm. A source address can never evict a connection from
    /// an address that has fewer connections.
    /// </summary>
    ConnectionSlot? FindIdle(int ownCount)
    {
        // During a burst, a client may be busy with its other handshakes before it sends its first request.
        var idleAfter = IdleAfter + ReadDeadline.PerConnection * (waiting.Count - 1);
        for (var i = Math.Min(MaxSweepLength, sweep.Count); i > 0; i--)
        {
            var next = sweep.First!;
            if (next.Value.Activity.IsIdleFor(idleAfter) && open.CountOf(next.Value.Owner) >= ownCount)
                return next.Value;
            sweep.Remove(next);
            sweep.AddLast(next);
        }
        return null;
    }

    /// <summary>
    /// Finds a connection to evict from a source address that exceeds its fair share. The newest connection is chosen
    /// so that long-lived watches from the same address survive.
    /// </summary>
    ConnectionSlot? FindExcess(int ownCount) =>
        open.Largest is { } largest && largest.Count > 2 * ownCount + 1 ? largest.Last!.Value : null;

    long MaxPendingBytes => Math.Min(maxBytes, MemoryLimit()) / 4;

    long MaxOpenBytes => MemoryLimit() - MaxPendingBytes;

    bool HasPendingCapacity =>
        (pending.Count + 1L) * PendingBytes <= MaxPendingBytes && open.Count + pending.Count < maxDescriptors;

    void Close(ConnectionSlot slot)
    {
        Remove(slot);
        ConnectionMetrics.Evicted.Add();
        Warn();
        slot.Abort("too many connections");
    }

    void Remove(ConnectionSlot slot)
    {
        LeaveQueue(slot);
        slot.Admitted.TrySetResult(false);
        if (!open.Remove(slot.Open))
            return;
        sweep.Remove(slot.SweepNode!);
        openBytes -= slot.Bytes;
    }

    void LeaveQueue(ConnectionSlot slot)
    {
        pending.Remove(slot.Pending);
        if (waiting.Remove(slot.Waiting))
            ConnectionMetrics.Waiting.Add(-1);
    }

    void Warn()
    {
        if (!warnings.TryAcquire())
            return;
        var busiest = (open.Count > pending.Count ? open : pending).Largest?.First!.Value.Source;
        ConnectionLog.ConnectionLimitReached(
            logger,
            open.Count,
            pending.Count,
            MemoryLimit(),
            maxDescriptors,
            $"{busiest}"
        );
    }

    /// <summary>
    /// Returns the file descriptor limit. The runtime has already raised the soft limit to the hard limit.
    /// </summary>
    static int GetDescriptorLimit() => (int)Math.Min(ProcessMetrics.FileLimit, int.MaxValue);
}
