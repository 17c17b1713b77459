using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Commands;
using Store.State.Leases;

namespace Store.State.Replicas;

/// <summary>
/// Keeps the leader's <see cref="LeaseClock"/> in step with the replicated leases. It also renews leases and
/// checkpoints their remaining TTLs.
/// </summary>
sealed class LeaderLeases(
    LeaseClock leases,
    LeaseExpiry expiry,
    TickClock clock,
    LocalState state,
    LeaderProposer proposer
)
{
    const int CheckpointsPerCommand = 1_000;

    /// <summary>
    /// The maximum number of leases loaded per tick, which amounts to a few milliseconds of work. The limit lets a new
    /// leader with many leases send its first entry and its heartbeats on time.
    /// </summary>
    const int LeasesLoadedPerTick = 10_000;

    /// <summary>
    /// Marks a checkpoint in <see cref="ttlResets"/> that could not be proposed because of a leadership transfer. The
    /// next renewal of the lease proposes the checkpoint again.
    /// </summary>
    static readonly LogIndex NotProposed = new(ulong.MaxValue);

    static readonly LeaseRenewal Pending = new(StoreError.None, TtlSeconds: 0, IsPending: true);

    /// <summary>
    /// Maps each renewed lease to the log index of the lease checkpoint that resets it to its full TTL.
    /// </summary>
    readonly Dictionary<LeaseId, LogIndex> ttlResets = [];

    long leadershipStartTick;

    /// <summary>The last log index at the time this member became the leader.</summary>
    LogIndex leadershipStartIndex;

    /// <summary>
    /// The ID of the next lease to load into the lease clock, or <c>null</c> if all leases are loaded. Regardless of
    /// when a lease is loaded, its TTL is measured from the time this member became the leader.
    /// </summary>
    LeaseId? nextToLoad;

    /// <summary>
    /// Whether the entries of all previous leaders have been applied. Until then, a lease may appear to have a shorter
    /// TTL than a previous leader reported to the client.
    /// </summary>
    public bool IsCaughtUp => state.Applied >= leadershipStartIndex;

    public void Reset()
    {
        leases.Clear();
        ttlResets.Clear();
    }

    public void BeginLeadership()
    {
        leadershipStartTick = clock.Now;
        leadershipStartIndex = proposer.LastIndex;
        nextToLoad = new LeaseId(long.MinValue);
    }

    public LeaseRenewal Renew(LeaseId id)
    {
        if (FindAndLoad(id, out var error) is not { } lease)
            return new LeaseRenewal(error, TtlSeconds: 0);
        if (leases.IsExpired(id, clock.Now) || expiry.IsRevoking(id))
            return Pending with { Error = StoreError.Timeout };
        if (leases.Renew(id, clock.Now) || ttlResets.GetValueOrDefault(id) == NotProposed)
        {
            ttlResets[id] = NotProposed;
            if (!proposer.TryPropose(Checkpoint([(id, 0)])))
                return new LeaseRenewal(StoreError.NotLeader, TtlSeconds: 0);
            ttlResets[id] = proposer.LastIndex;
        }
        // Do not respond until the checkpoint is applied. If this leader failed before then, the next leader would use
        // the shorter TTL from the previous checkpoint, although the client had been promised the full TTL.
        if (ttlResets.TryGetValue(id, out var index) && state.Applied < index)
            return Pending;
        ttlResets.Remove(id);
        return new LeaseRenewal(StoreError.None, lease.GrantedSeconds);
    }

    /// <summary>Root can read a tenant whose leases are paused, and gets the TTL of their last checkpoint.</summary>
    public LeaseRemaining TimeToLive(LeaseId id)
    {
        if (FindAndLoad(id, out var error) is { } lease)
            return new LeaseRemaining(StoreError.None, lease.GrantedSeconds, leases.RemainingSeconds(id, clock.Now));
        return
            error is StoreError.TenantSuspended or StoreError.TenantUnavailable
            && state.Machine.FindLease(id) is { } paused
            ? new LeaseRemaining(StoreError.None, paused.GrantedSeconds, CheckpointedSeconds(paused))
            : new LeaseRemaining(error, GrantedSeconds: 0, RemainingSeconds: 0);
    }

    public void LoadMore()
    {
        if (nextToLoad is not { } first)
            return;
        using var rest = state.Machine.LeasesFrom(first).GetEnumerator();
        for (var loaded = 0; loaded < LeasesLoadedPerTick && rest.MoveNext(); loaded++)
            Load(rest.Current);
        nextToLoad = rest.MoveNext() ? rest.Current.Id : null;
    }

    /// <summary>Tracks grants and revocations. A lease's TTL starts when its grant is applied on the leader.</summary>
    public void OnApplied(ApplyResult result)
    {
        if (
            result is { Error: StoreError.None, Response: LeaseGrantResponse grant }
            && state.Machine.FindLease(new LeaseId(grant.ID)) is { } granted
        )
            leases.Track(granted, granted.GrantedSeconds, clock.Now, extraTicks: 0);
        foreach (var lease in result.Started ?? [])
            leases.Track(lease, lease.GrantedSeconds, clock.Now, extraTicks: 0);
        if (result.Revoked is not { IsNone: false } revoked)
            return;
        leases.Remove(revoked);
        ttlResets.Remove(revoked);
    }

    public void ProposeCheckpoints()
    {
        var due = leases.TakeCheckpoints(clock.Now, CheckpointsPerCommand);
        foreach (var (id, _) in due)
        {
            if (LeaseExpiry.FindExpirable(state.Machine, id) is null)
                leases.Remove(id);
        }
        due.RemoveAll(lease => !leases.Contains(lease.Id));
        if (due.Count > 0)
            proposer.TryPropose(Checkpoint(due));
    }

    /// <summary>Returns the lease and ensures that it is tracked, or returns <c>null</c> with the reason.</summary>
    LeaseInfo? FindAndLoad(LeaseId id, out StoreError error)
    {
        var lease = state.Machine.FindLease(id);
        error = state.Machine.LeaseHoldReason(lease);
        if (error != StoreError.None)
            return null;
        if (lease is null)
            error = StoreError.LeaseNotFound;
        else
            Load(lease);
        return lease;
    }

    void Load(LeaseInfo lease)
    {
        if (leases.Contains(lease.Id))
            return;
        // Extend every lease by one election timeout, because clients could not renew while there was no leader.
        leases.Track(lease, CheckpointedSeconds(lease), leadershipStartTick, clock.ElectionTimeout);
    }

    static long CheckpointedSeconds(LeaseInfo lease) =>
        lease.RemainingSeconds > 0 ? lease.RemainingSeconds : lease.GrantedSeconds;

    static Command Checkpoint(IReadOnlyList<(LeaseId Id, long RemainingSeconds)> remaining)
    {
        var request = new LeaseCheckpointRequest();
        foreach (var (id, seconds) in remaining)
            request.Checkpoints.Add(new LeaseCheckpoint { ID = id.Value, RemainingTTL = seconds });
        return new Command { LeaseCheckpoint = request };
    }
}
