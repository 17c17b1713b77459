using Store.State.Leases;

namespace Store.State.Replicas;

/// <summary>
/// Tracks lease expiration times, in ticks, while this member is the leader. The log records only the leases and their
/// remaining TTLs at the last checkpoint. Expiration times are not replicated, so a new leader recomputes them from the
/// checkpoints.
/// </summary>
/// <example>
/// With 100 ms ticks, a 60 s lease granted at tick 100 expires at tick 701. Renewing it at tick 650 moves the
/// expiration to tick 1251. The old queue entry remains until tick 701, when it is found to be stale and is requeued
/// for tick 1251.
/// </example>
sealed class LeaseClock(int tickMilliseconds)
{
    /// <summary>
    /// The interval at which the remaining TTL of a long lease is written to the log, so that a leader change does not
    /// reset the TTL. etcd also uses 5 minutes.
    /// </summary>
    const long CheckpointSeconds = 300;

    /// <summary>The number of stale entries that a queue can always contain without being rebuilt.</summary>
    const int MinStaleEntries = 10_000;

    readonly Dictionary<LeaseId, TrackedLease> tracked = [];
    readonly ExpirationQueue expirations = new();
    readonly PriorityQueue<LeaseId, (long Tick, long Id)> checkpoints = new();
    readonly long retryTicks = Math.Max(1, 5_000 / tickMilliseconds);

    public int Count => tracked.Count;

    /// <summary>The number of entries in the expiration queue, including stale entries for removed leases.</summary>
    public int Queued => expirations.Count;

    public bool Contains(LeaseId id) => tracked.ContainsKey(id);

    /// <summary>Starts tracking the expiration of a lease.</summary>
    /// <param name="remainingSeconds">The remaining TTL, which equals the granted TTL for a new lease.</param>
    /// <param name="extraTicks">
    /// A grace period. A new leader adds one election timeout, because clients could not renew leases while there was
    /// no leader.
    /// </param>
    public void Track(LeaseInfo lease, long remainingSeconds, long now, long extraTicks)
    {
        var id = lease.Id;
        var end = NextTick(now) + Ticks(remainingSeconds) + extraTicks;
        tracked[id] = new(
            end,
            lease.GrantedSeconds,
            lease.Tenant,
            Checkpointed: remainingSeconds < lease.GrantedSeconds,
            CheckpointScheduled: false
        );
        expirations.Enqueue(lease.Tenant, id, end);
        ScheduleCheckpoint(id, remainingSeconds, now);
    }

    /// <summary>
    /// Stops tracking a lease. The lease's queue entries become stale but may not be due for years, so the queues are
    /// rebuilt when stale entries accumulate. Otherwise, a client that continually grants and revokes leases could
    /// exhaust memory.
    /// </summary>
    public void Remove(LeaseId id)
    {
        if (
            !tracked.Remove(id)
            || Math.Max(expirations.Count, checkpoints.Count) <= 2 * tracked.Count + MinStaleEntries
        )
            return;
        var due = checkpoints.UnorderedItems.Where(item => tracked.ContainsKey(item.Element));
        var kept = due.DistinctBy(item => item.Element).ToList();
        checkpoints.Clear();
        checkpoints.EnqueueRange(kept);
        expirations.Clear();
        foreach (var (other, lease) in tracked)
            expirations.Enqueue(lease.Tenant, other, lease.ExpiresAt);
    }

    public void Clear()
    {
        tracked.Clear();
        expirations.Clear();
        checkpoints.Clear();
    }

    public bool IsExpired(LeaseId id, long now) => tracked.TryGetValue(id, out var lease) && lease.ExpiresAt <= now;

    /// <summary>
    /// Extends the lease by its granted TTL. Returns <c>true</c> if the checkpointed TTL in the log must be reset to
    /// the full TTL.
    /// </summary>
    public bool Renew(LeaseId id, long now)
    {
        var lease = tracked[id];
        tracked[id] = lease with { ExpiresAt = NextTick(now) + Ticks(lease.GrantedSeconds), Checkpointed = false };
        if (!lease.CheckpointScheduled)
            ScheduleCheckpoint(id, lease.GrantedSeconds, now);
        return lease.Checkpointed;
    }

    public long RemainingSeconds(LeaseId id, long now) =>
        Math.Max(0, tracked[id].ExpiresAt - NextTick(now)) * tickMilliseconds / 1000;

    /// <summary>
    /// Returns the next expired lease to revoke, if any. If a lease has not been revoked after a few seconds, it is
    /// returned again.
    /// </summary>
    public LeaseId? TakeExpired(long now)
    {
        while (expirations.TakeDue(now) is { } id)
        {
            if (!tracked.TryGetValue(id, out var lease))
                continue;
            var isExpired = lease.ExpiresAt <= now;
            expirations.Enqueue(lease.Tenant, id, isExpired ? now + retryTicks : lease.ExpiresAt);
            if (isExpired)
                return id;
        }
        return null;
    }

    /// <summary>Makes <see cref="TakeExpired"/> return an expired lease again without the usual delay.</summary>
    public void Requeue(LeaseId id, long now) => expirations.Enqueue(tracked.GetValueOrDefault(id).Tenant, id, now);

    /// <summary>Returns the leases that are due for a checkpoint, with their remaining TTLs in seconds.</summary>
    public List<(LeaseId Id, long RemainingSeconds)> TakeCheckpoints(long now, int maxCount)
    {
        var due = new List<(LeaseId, long)>();
        while (due.Count < maxCount && checkpoints.TryPeek(out var id, out var queued) && queued.Tick <= now)
        {
            checkpoints.Dequeue();
            if (!tracked.TryGetValue(id, out var lease))
                continue;
            var remaining = RemainingSeconds(id, now);
            tracked[id] = lease with
            {
                Checkpointed = lease.Checkpointed || remaining > 0,
                CheckpointScheduled = false,
            };
            ScheduleCheckpoint(id, remaining, now);
            if (remaining > 0)
                due.Add((id, remaining));
        }
        return due;
    }

    void ScheduleCheckpoint(LeaseId id, long remainingSeconds, long now)
    {
        if (remainingSeconds <= CheckpointSeconds)
            return;
        checkpoints.Enqueue(id, (now + Ticks(CheckpointSeconds), id.Value));
        tracked[id] = tracked[id] with { CheckpointScheduled = true };
    }

    /// <summary>A TTL counts from the next tick, because a request can arrive at the end of the current one.</summary>
    static long NextTick(long now) => now + 1;

    long Ticks(long seconds) => (seconds * 1000 + tickMilliseconds - 1) / tickMilliseconds;

    readonly record struct TrackedLease(
        long ExpiresAt,
        long GrantedSeconds,
        uint Tenant,
        bool Checkpointed,
        bool CheckpointScheduled
    );
}
