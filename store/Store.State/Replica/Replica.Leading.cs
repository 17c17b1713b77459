using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <content>What only a leader does: lets leases run out, keeps what is left of them in the log, moves the cluster's
/// version.</content>
public sealed partial class Replica
{
    const int CheckpointsPerCommand = 1_000;

    /// <summary>Some milliseconds: a new leader with very many leases has its first entry to send, and
    /// heartbeats.</summary>
    const int LeasesTakenUpPerTick = 10_000;

    /// <summary>Revocations proposed here because a lease had run out.</summary>
    public long LeasesExpired { get; private set; }

    long nextLeasePassTick;
    long leadingSinceTick;

    /// <summary>Where the log stood when this member began to lead. Before it is applied, a lease may seem to have less
    /// time left than an earlier leader has promised.</summary>
    LogIndex leadingFrom;

    /// <summary>Renewed leases for which the log says since then that all of their time is left.</summary>
    readonly Dictionary<LeaseId, LogIndex> lifted = [];

    /// <summary>In <see cref="lifted"/>: a transfer blocked the checkpoint. The next renewal proposes it.</summary>
    static readonly LogIndex NotProposed = new(ulong.MaxValue);

    bool KnowsLeases => IsLeader && !removed && state.Applied >= leadingFrom;

    /// <summary>This leader has started the time of all leases with lower ids; null when it has started all. A lease
    /// that is taken up later still counts from when this member began to lead.</summary>
    LeaseId? nextToTakeUp;

    long clusterVersionRetryTick;
    long incarnationRetryTick;
    long nextTimeTick;

    /// <summary>
    /// On the leader: extends the lease. Errors: NotLeader (ask the leader), LeaseNotFound. The caller must have had a
    /// <see cref="Read"/> answered in this very turn: a leader that was stalled and replaced would otherwise renew what
    /// its successor has revoked.
    /// </summary>
    public LeaseRenewal RenewLease(LeaseId id)
    {
        if (!KnowsLeases)
            return new(StoreError.NotLeader, 0);
        if (state.FindLease(id) is not { } lease)
            return new(StoreError.LeaseNotFound, 0);
        TakeUp(lease);
        if (leases.IsExpired(id, now))
            return new(StoreError.None, 0, IsPending: true);
        if (leases.Renew(id, now) || lifted.GetValueOrDefault(id) == NotProposed)
        {
            lifted[id] = NotProposed;
            if (!ProposeAsLeader(Checkpoint([(id, 0)])))
                return new(StoreError.NotLeader, 0);
            lifted[id] = raft.Status.LastIndex;
        }
        // Were this leader lost before, its successor would count from the last checkpoint, and the client would have
        // been told of the whole time.
        if (lifted.TryGetValue(id, out var index) && state.Applied < index)
            return new(StoreError.None, 0, IsPending: true);
        lifted.Remove(id);
        return new(StoreError.None, lease.GrantedSeconds);
    }

    /// <summary>On the leader: what is left of the lease.</summary>
    public LeaseRemaining TimeToLive(LeaseId id)
    {
        if (!KnowsLeases)
            return new(StoreError.NotLeader, 0, 0);
        if (state.FindLease(id) is not { } lease)
            return new(StoreError.LeaseNotFound, 0, 0);
        TakeUp(lease);
        return new(StoreError.None, lease.GrantedSeconds, leases.RemainingSeconds(id, now));
    }

    void ChangeLead()
    {
        leases.Clear();
        lifted.Clear();
        (comparison, disputed) = (null, false);
        lastChange = LogIndex.Zero;
        (hasExpired, revokingUntil) = (false, LogIndex.Zero);
        if (!IsLeader)
            return;
        leadingSinceTick = now;
        leadingFrom = raft.Status.LastIndex;
        nextToTakeUp = new(long.MinValue);
        // Before anybody writes: what is older than the first pair has no time.
        if (state.Timed is null)
            TellTime();
        // Members may have been started again with a larger quota. Any command lowers the alarm then.
        if (state.View.Cluster.IsFull)
            ProposeAsLeader(new() { LeaseCheckpoint = new() });
    }

    void TakeUpLeases()
    {
        if (!KnowsLeases || nextToTakeUp is not { } first)
            return;
        using var rest = state.LeasesFrom(first).GetEnumerator();
        for (var n = 0; n < LeasesTakenUpPerTick && rest.MoveNext(); n++)
            TakeUp(rest.Current);
        nextToTakeUp = rest.MoveNext() ? rest.Current.Id : null;
    }

    void TakeUp(LeaseInfo lease)
    {
        if (leases.Holds(lease.Id))
            return;
        var remaining = lease.RemainingSeconds > 0 ? lease.RemainingSeconds : lease.GrantedSeconds;
        // Nobody could renew while there was no leader: one election timeout on top for everyone.
        var extra = options.Raft.ElectionTimeoutTicks;
        leases.Hold(lease.Id, lease.GrantedSeconds, remaining, leadingSinceTick, extra);
    }

    /// <summary>Grants start their time when they are applied on the leader.</summary>
    void FollowLeases(IReadOnlyList<ApplyResult> results)
    {
        for (var i = 0; i < results.Count; i++)
        {
            if (results[i] is { Error: StoreError.None, Response: LeaseGrantResponse granted })
                leases.Hold(new(granted.ID), granted.TTL, granted.TTL, now, 0);
            if (results[i].Revoked is not { IsNone: false } gone)
                continue;
            leases.Forget(gone);
            lifted.Remove(gone);
        }
        RevokeExpired();
    }

    void LeadTick()
    {
        TakeUpLeases();
        if (now < nextLeasePassTick)
            return;
        nextLeasePassTick = now + options.Ticks(500);
        hasExpired = false;
        if (!CompareStates())
            return;
        hasExpired = true;
        RevokeExpired();
        CheckpointLeases();
        MoveClusterVersion();
        NameIncarnation();
        TellTime();
    }

    void CheckpointLeases()
    {
        var due = leases.TakeCheckpoints(now, CheckpointsPerCommand);
        foreach (var gone in due.Where(lease => state.FindLease(lease.Id) is null))
            leases.Forget(gone.Id);
        due.RemoveAll(lease => !leases.Holds(lease.Id));
        if (due.Count > 0)
            ProposeAsLeader(Checkpoint(due));
    }

    static Command Checkpoint(IReadOnlyList<(LeaseId Id, long RemainingSeconds)> remaining)
    {
        var request = new LeaseCheckpointRequest();
        foreach (var (id, seconds) in remaining)
            request.Checkpoints.Add(new LeaseCheckpoint { ID = id.Value, RemainingTTL = seconds });
        return new() { LeaseCheckpoint = request };
    }

    /// <summary>The cluster speaks the oldest member's version: it rises once every member has told its own and all are
    /// above it, and falls where a downgrade goes to.</summary>
    void MoveClusterVersion()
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

    void NameIncarnation()
    {
        if (now < incarnationRetryTick)
            return;
        var cluster = state.View.Cluster;
        var next = CopiedClusters.Next(cluster, options.Incarnation, options.Namespace);
        if (next == cluster.Incarnation)
            return;
        incarnationRetryTick = now + options.RequestTimeoutTicks;
        ProposeAsLeader(new() { Incarnation = new() { Value = next } });
    }

    /// <summary>One pair of revision and time a second; none while nothing is written.</summary>
    void TellTime()
    {
        if (Clock.WallMs == 0 || now < nextTimeTick || state.Timed?.Revision == state.View.Revision)
            return;
        nextTimeTick = now + options.Ticks(1_000);
        ProposeAsLeader((Clock with { Estimate = clocks.Estimate }).ToCommand());
    }

    /// <summary>
    /// Nobody waits for these (request id zero). They go straight to the core and only as a leader's own: were they
    /// queued, a leader that lost its place in the meantime would forward them, and its successor would revoke leases
    /// that it has just renewed.
    /// </summary>
    bool ProposeAsLeader(Command command)
    {
        if (raft.Role != RaftRole.Leader)
            return false;
        state.Seal(command, LeaseId.None);
        return raft.Propose([new(EntryKind.Normal, command.ToByteArray())]) == ProposeError.None;
    }
}
