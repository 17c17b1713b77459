using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;

namespace Store.State.Replicas;

/// <content>
/// Implements the leader's duties: expiring leases, checkpointing their remaining TTLs and updating the cluster
/// version.
/// </content>
public sealed partial class Replica
{
    const int CheckpointsPerCommand = 1_000;

    /// <summary>
    /// The maximum number of leases loaded per tick, which amounts to a few milliseconds of work. The limit lets a new
    /// leader with many leases send its first entry and its heartbeats on time.
    /// </summary>
    const int LeasesLoadedPerTick = 10_000;

    /// <summary>The number of revocations that this member has proposed for expired leases.</summary>
    public long LeasesExpired { get; private set; }

    long nextLeaseCheckTick;
    long leadingSinceTick;

    /// <summary>
    /// The last log index at the time this member became the leader. Until that index is applied, a lease may appear to
    /// have a shorter TTL than a previous leader reported to the client.
    /// </summary>
    LogIndex leadershipStartIndex;

    /// <summary>
    /// Maps each renewed lease to the log index of the lease checkpoint that resets it to its full TTL.
    /// </summary>
    readonly Dictionary<LeaseId, LogIndex> ttlResets = [];

    /// <summary>
    /// Marks a checkpoint in <see cref="ttlResets"/> that could not be proposed because of a leadership transfer. The
    /// next renewal of the lease proposes the checkpoint again.
    /// </summary>
    static readonly LogIndex NotProposed = new(ulong.MaxValue);

    bool CanServeLeases => IsLeader && !removed && state.Applied >= leadershipStartIndex;

    /// <summary>
    /// The ID of the next lease to load into the lease clock, or <c>null</c> if all leases are loaded. Regardless of
    /// when a lease is loaded, its TTL is measured from the time this member became the leader.
    /// </summary>
    LeaseId? nextLeaseToLoad;

    long clusterVersionRetryTick;
    long incarnationRetryTick;
    long nextTimeTick;

    /// <summary>
    /// Renews a lease on the leader. Fails with LeaseNotFound if the lease does not exist, and with NotLeader if the
    /// caller must contact the leader instead. The caller must have completed a <see cref="Read"/> in the same loop
    /// iteration. Otherwise a stalled former leader could renew a lease that the new leader has already revoked.
    /// </summary>
    public LeaseRenewal RenewLease(LeaseId id)
    {
        if (!CanServeLeases)
            return new(StoreError.NotLeader, 0);
        var lease = state.FindLease(id);
        if (state.HoldOf(lease) is not StoreError.None and var held)
            return new(held, 0);
        if (lease is null)
            return new(StoreError.LeaseNotFound, 0);
        LoadLease(lease);
        if (leases.IsExpired(id, now))
            return new(StoreError.None, 0, IsPending: true);
        if (leases.Renew(id, now) || ttlResets.GetValueOrDefault(id) == NotProposed)
        {
            ttlResets[id] = NotProposed;
            if (!ProposeAsLeader(Checkpoint([(id, 0)])))
                return new(StoreError.NotLeader, 0);
            ttlResets[id] = raft.Status.LastIndex;
        }
        // Do not respond until the checkpoint is applied. If this leader failed before then, the next leader would use
        // the shorter TTL from the previous checkpoint, although the client had been promised the full TTL.
        if (ttlResets.TryGetValue(id, out var index) && state.Applied < index)
            return new(StoreError.None, 0, IsPending: true);
        ttlResets.Remove(id);
        return new(StoreError.None, lease.GrantedSeconds);
    }

    /// <summary>Returns the remaining TTL of a lease. Only the leader can serve this request.</summary>
    public LeaseRemaining TimeToLive(LeaseId id)
    {
        if (!CanServeLeases)
            return new(StoreError.NotLeader, 0, 0);
        var lease = state.FindLease(id);
        if (state.HoldOf(lease) is not StoreError.None and var held)
            return new(held, 0, 0);
        if (lease is null)
            return new(StoreError.LeaseNotFound, 0, 0);
        LoadLease(lease);
        return new(StoreError.None, lease.GrantedSeconds, leases.RemainingSeconds(id, now));
    }

    void OnLeadershipChanged()
    {
        leases.Clear();
        ttlResets.Clear();
        revoking.Clear();
        (comparison, disputed) = (null, false);
        lastChange = LogIndex.Zero;
        (hasExpired, revokingUntil, slicingUntil) = (false, LogIndex.Zero, LogIndex.Zero);
        if (!IsLeader)
            return;
        leadingSinceTick = now;
        leadershipStartIndex = raft.Status.LastIndex;
        nextLeaseToLoad = new(long.MinValue);
        // Record the current time before accepting client writes, because revisions that precede the first time record
        // have no timestamp.
        if (state.LatestTimedRevision is null)
            ProposeRevisionTime();
        // The members may have been restarted with a larger quota. In that case, applying any command clears the
        // NOSPACE alarm, so propose an empty command.
        if (state.View.Cluster.IsFull)
            ProposeAsLeader(new() { LeaseCheckpoint = new() });
    }

    void LoadLeases()
    {
        if (!CanServeLeases || nextLeaseToLoad is not { } first)
            return;
        using var rest = state.LeasesFrom(first).GetEnumerator();
        for (var n = 0; n < LeasesLoadedPerTick && rest.MoveNext(); n++)
            LoadLease(rest.Current);
        nextLeaseToLoad = rest.MoveNext() ? rest.Current.Id : null;
    }

    void LoadLease(LeaseInfo lease)
    {
        if (leases.Contains(lease.Id))
            return;
        var remaining = lease.RemainingSeconds > 0 ? lease.RemainingSeconds : lease.GrantedSeconds;
        // Extend every lease by one election timeout, because clients could not renew while there was no leader.
        var extra = options.Raft.ElectionTimeoutTicks;
        leases.Track(lease.Id, lease.GrantedSeconds, remaining, leadingSinceTick, extra);
    }

    /// <summary>
    /// Updates the lease clock from applied grants and revocations. A lease's TTL starts when its grant is applied on
    /// the leader.
    /// </summary>
    void UpdateLeaseClock(IReadOnlyList<ApplyResult> results)
    {
        for (var i = 0; i < results.Count; i++)
        {
            if (results[i] is { Error: StoreError.None, Response: LeaseGrantResponse granted })
                leases.Track(new(granted.ID), granted.TTL, granted.TTL, now, 0);
            foreach (var lease in results[i].Started ?? [])
                leases.Track(lease.Id, lease.GrantedSeconds, lease.GrantedSeconds, now, 0);
            wasRevocationLocked |= results[i] is { Error: StoreError.KeysLocked, RequestId: 0 };
            if (results[i].Revoked is not { IsNone: false } revoked)
                continue;
            leases.Remove(revoked);
            ttlResets.Remove(revoked);
            revoking.Remove(revoked);
        }
        RequeueLockedRevocations();
        RevokeExpired();
    }

    void LeaderTick()
    {
        ProposeSlice();
        LoadLeases();
        if (now < nextLeaseCheckTick)
            return;
        nextLeaseCheckTick = now + options.Ticks(500);
        hasExpired = false;
        if (!CompareStates())
            return;
        hasExpired = true;
        RevokeExpired();
        CheckpointLeases();
        UpdateClusterVersion();
        ProposeIncarnation();
        ProposeRevisionTime();
    }

    void CheckpointLeases()
    {
        var due = leases.TakeCheckpoints(now, CheckpointsPerCommand);
        foreach (var revoked in due.Where(lease => !CanExpire(state.FindLease(lease.Id))))
            leases.Remove(revoked.Id);
        due.RemoveAll(lease => !leases.Contains(lease.Id));
        if (due.Count > 0)
            ProposeAsLeader(Checkpoint(due));
    }

    /// <summary>A held lease leaves the lease clock, and is tracked again when its hold ends.</summary>
    bool CanExpire([NotNullWhen(true)] LeaseInfo? lease) => lease is not null && state.HoldOf(lease) == StoreError.None;

    static Command Checkpoint(IReadOnlyList<(LeaseId Id, long RemainingSeconds)> remaining)
    {
        var request = new LeaseCheckpointRequest();
        foreach (var (id, seconds) in remaining)
            request.Checkpoints.Add(new LeaseCheckpoint { ID = id.Value, RemainingTTL = seconds });
        return new() { LeaseCheckpoint = request };
    }

    /// <summary>
    /// Proposes a new cluster version if necessary. The cluster version is the lowest version of any member. It
    /// increases once every member has published a higher version. It decreases only during a downgrade, to the target
    /// version.
    /// </summary>
    void UpdateClusterVersion()
    {
        if (now < clusterVersionRetryTick)
            return;
        var cluster = state.View.Cluster;
        Command? next =
            ClusterVersions.Next(cluster) is { } version ? new() { ClusterVersion = new() { Version = version } }
            : Downgrades.IsDone(cluster) ? new() { Downgrade = new() }
            : null;
        if (next is null)
            return;
        clusterVersionRetryTick = now + options.RequestTimeoutTicks;
        ProposeAsLeader(next);
    }

    void ProposeIncarnation()
    {
        if (now < incarnationRetryTick)
            return;
        var cluster = state.View.Cluster;
        var next = IncarnationRule.Next(cluster, options.Incarnation, options.Namespace);
        if (next == cluster.Incarnation)
            return;
        incarnationRetryTick = now + options.RequestTimeoutTicks;
        ProposeAsLeader(new() { Incarnation = new() { Value = next } });
    }

    /// <summary>
    /// Proposes a record that maps the current revision to the current time. At most one is proposed per second, and
    /// none while the store receives no writes.
    /// </summary>
    void ProposeRevisionTime()
    {
        if (Clock.WallMs == 0 || now < nextTimeTick || state.LatestTimedRevision?.Revision == state.View.Revision)
            return;
        // The revisions of a copy are older than the time at which they arrive.
        if (state.View.Replication.IsCopying && state.View.Revision > Revision.Initial)
            return;
        nextTimeTick = now + options.Ticks(1_000);
        ProposeAsLeader((Clock with { Estimate = clocks.Estimate }).ToCommand());
    }

    /// <summary>
    /// Proposes an internal command with request ID zero, which means that no client is waiting for the result. The
    /// command bypasses the proposal queue and is proposed only while this member is the leader. A queued command could
    /// be forwarded after a leader change, and the new leader would then revoke leases that it had just renewed.
    /// </summary>
    bool ProposeAsLeader(Command command)
    {
        if (raft.Role != RaftRole.Leader)
            return false;
        state.PrepareProposal(command, LeaseId.None);
        return raft.Propose([new(EntryKind.Normal, command.ToByteArray())]) == ProposeError.None;
    }
}
