using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Store.Telemetry.Metrics;
using Store.Telemetry.Throttling;

namespace Store.Net.Connections;

/// <summary>
/// Bounds the memory and file descriptors of the connections of one kind of port. A burst is queued, not rejected, and
/// the work per connection is constant.
/// </summary>
/// <remarks>
/// <para>
/// An accepted connection is <i>pending</i> and costs little. Once it has sent its first bytes it waits to become
/// <i>open</i>, for which it needs memory and a turn. Turns keep TLS handshakes from filling the thread pool ahead of
/// requests and heartbeats. Source addresses take turns. Within one, the newest connection goes first, because its
/// client is the least likely to have given up.
/// </para>
/// <para>
/// No client can lock others out. Too many pending connections close the oldest of the source that has the most. A
/// waiting connection replaces an idle one, or one of a source that has more than twice as many as its own.
/// </para>
/// </remarks>
/// <param name="bytesMax">Three quarters are for open connections, and one quarter is for pending ones.</param>
public sealed class ConnectionLimit(long bytesMax, int descriptorsMax, TimeProvider time, ILogger logger)
{
    /// <summary>Measured resident memory per connection, rounded up.</summary>
    public const int PendingBytes = 8 << 10,
        PlaintextBytes = 40 << 10,
        TlsBytes = 80 << 10;

    /// <summary>Connections become idle without an event, so a blocked queue looks again after this long.</summary>
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    static readonly TimeSpan PauseStep = TimeSpan.FromMilliseconds(10);

    /// <summary>Accepting may stay paused for as long as 100 connections per second are opened.</summary>
    static readonly TimeSpan RefundPerAdmission = TimeSpan.FromMilliseconds(10);

    /// <summary>How many sources, and open connections for each, one attempt to make room looks at.</summary>
    const int SourcesTriedMax = 8,
        SweptMax = 64;

    readonly Lock gate = new();
    readonly ConnectionsBySource pending = new();
    readonly ConnectionsBySource waiting = new();
    readonly ConnectionsBySource open = new();
    readonly Queue<IPAddress> rotation = new();
    readonly HashSet<IPAddress> inRotation = [];
    readonly LinkedList<ConnectionSlot> sweep = [];
    readonly TokenBucket warnings = TokenBucket.OncePer(TimeSpan.FromSeconds(30), time);
    long openBytes;
    long accepted;
    TimeSpan paused;
    int turns;
    bool isRetrying;

    /// <summary>How many connections may be starting at once.</summary>
    public int TurnsMax { get; init; } = Environment.ProcessorCount;

    /// <summary>Long enough for a handshake, and for the last response to reach the client.</summary>
    public TimeSpan IdleAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long <see cref="PauseWhileFullAsync"/> waits in total while no connection is opened.</summary>
    public TimeSpan PauseMax { get; init; }

    /// <summary>The number of connections that have entered so far.</summary>
    public long Accepted => Volatile.Read(ref accepted);

    /// <summary>For the client ports.</summary>
    public static ConnectionLimit ForClients(long connectionBytes, TimeProvider time, ILogger logger) =>
        new(connectionBytes, Descriptors() / 8 * 5, time, logger) { PauseMax = TimeSpan.FromSeconds(3) };

    /// <summary>For the peer ports, or for the metrics ports. Each has its own, so clients cannot crowd them out. With
    /// both, a quarter of the descriptors remains for files: a member that cannot open one exits.</summary>
    public static ConnectionLimit ForOperations(long connectionBytes, TimeProvider time, ILogger logger) =>
        new(Math.Clamp(connectionBytes / 8, 4 << 20, 32 << 20), Descriptors() / 16, time, logger);

    /// <summary>
    /// Call before accepting. A burst that is being worked off then waits in the kernel's backlog. That backlog is not
    /// fair, so the pause ends when pending connections make no progress, and <see cref="Enter"/> closes them instead.
    /// </summary>
    public async ValueTask PauseWhileFullAsync(CancellationToken cancellationToken)
    {
        while (TryPause())
            await Task.Delay(PauseStep, time, cancellationToken);
    }

    bool TryPause()
    {
        lock (gate)
        {
            if (HasRoomForPending || paused >= PauseMax)
                return false;
            paused += PauseStep;
            return true;
        }
    }

    /// <summary>Counts a connection that was just accepted, until it closes, and adds its slot as a feature.</summary>
    public ConnectionSlot Enter(ConnectionContext connection)
    {
        var slot = new ConnectionSlot(this, connection);
        connection.Features.Set(slot);
        lock (gate)
        {
            slot.ClosedBefore = accepted++ - pending.Count - open.Count;
            var isFull = !HasRoomForPending;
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

    internal void EndTurn(ConnectionSlot slot)
    {
        lock (gate)
        {
            if (!slot.HasTurn)
                return;
            slot.HasTurn = false;
            turns--;
            Dispatch();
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

    void Dispatch()
    {
        for (var blocked = 0; turns < TurnsMax && blocked < Math.Min(rotation.Count, SourcesTriedMax); )
        {
            var source = rotation.Dequeue();
            if (waiting.Of(source)?.Last!.Value is not { } slot)
            {
                inRotation.Remove(source);
                continue;
            }
            rotation.Enqueue(source);
            if (MakeRoomFor(slot))
            {
                Admit(slot);
                blocked = 0;
            }
            else
                blocked++;
        }
        if (turns < TurnsMax && waiting.Count > 0 && !isRetrying)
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
        (slot.Open, slot.Swept, slot.HasTurn) = (open.Add(slot), sweep.AddLast(slot), true);
        openBytes += slot.Bytes;
        turns++;
        slot.Use.Touch();
        slot.Admitted.SetResult(true);
        paused = paused > RefundPerAdmission ? paused - RefundPerAdmission : TimeSpan.Zero;
    }

    bool MakeRoomFor(ConnectionSlot slot)
    {
        while (openBytes + slot.Bytes > bytesMax / 4 * 3 || open.Count >= descriptorsMax * 3L / 4)
        {
            var own = open.CountOf(slot.Source);
            if ((FindIdle(own) ?? FindExcess(own)) is not { } victim)
                return false;
            Close(victim);
        }
        return true;
    }

    /// <summary>A clock sweep. A source never displaces one that has fewer connections.</summary>
    ConnectionSlot? FindIdle(int ownCount)
    {
        // During a burst, a client is busy with its other handshakes before it sends its first request.
        var idleAfter = IdleAfter + ReadDeadline.PerConnection * (waiting.Count - 1);
        for (var i = Math.Min(SweptMax, sweep.Count); i > 0; i--)
        {
            var next = sweep.First!;
            if (next.Value.Use.IsIdleFor(idleAfter) && open.CountOf(next.Value.Source) >= ownCount)
                return next.Value;
            sweep.Remove(next);
            sweep.AddLast(next);
        }
        return null;
    }

    /// <summary>The newest, so that long-lived watches from the same address survive.</summary>
    ConnectionSlot? FindExcess(int ownCount) =>
        open.Largest is { } largest && largest.Count > 2 * ownCount + 1 ? largest.Last!.Value : null;

    bool HasRoomForPending =>
        (pending.Count + 1L) * PendingBytes <= bytesMax / 4 && open.Count + pending.Count < descriptorsMax;

    void Close(ConnectionSlot slot)
    {
        Remove(slot);
        ConnectionMetrics.Evicted.Add();
        Warn();
        slot.Abort();
    }

    void Remove(ConnectionSlot slot)
    {
        LeaveQueue(slot);
        slot.Admitted.TrySetResult(false);
        if (!open.Remove(slot.Open))
            return;
        sweep.Remove(slot.Swept!);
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
        ConnectionLog.ConnectionLimitReached(logger, open.Count, pending.Count, bytesMax, descriptorsMax, $"{busiest}");
    }

    /// <summary>The runtime has raised the soft limit to the hard one.</summary>
    static int Descriptors() => (int)Math.Min(ProcessMetrics.FileLimit, int.MaxValue);
}
