using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Commands;
using Store.State.Leases;

namespace Store.State.Replicas;

/// <summary>
/// Schedules the work that only the leader does: it expires and checkpoints leases, compares the members' states,
/// drives the sliced command (see <see cref="SliceRunner"/>), and records the cluster's version and the time.
/// </summary>
sealed class LeaderDuties
{
    const long CheckIntervalMilliseconds = 500;

    readonly TickClock clock;
    readonly LocalState state;
    readonly LeaderTracker leader;
    readonly MemberRemoval removal;
    readonly LeaderProposer proposer;
    readonly IntegrityMonitor integrity;
    readonly RevisionTimeRecorder revisionTimes;
    readonly LeaderLeases leases;
    readonly LeaseExpiry expiry;
    readonly SliceProposer slices;
    readonly IncarnationProposer metadata;
    long nextCheckTick;
    bool holdsLeases;

    public LeaderDuties(
        ReplicaOptions options,
        TickClock clock,
        LocalState state,
        LeaderTracker leader,
        MemberRemoval removal,
        LeaderProposer proposer,
        IntegrityMonitor integrity,
        RevisionTimeRecorder revisionTimes
    )
    {
        this.clock = clock;
        this.state = state;
        this.leader = leader;
        this.removal = removal;
        this.proposer = proposer;
        this.integrity = integrity;
        this.revisionTimes = revisionTimes;
        var leaseClock = new LeaseClock(options.TickMilliseconds);
        expiry = new LeaseExpiry(leaseClock, clock, state, proposer);
        leases = new LeaderLeases(leaseClock, expiry, clock, state, proposer);
        slices = new SliceProposer(clock, state, proposer);
        metadata = new IncarnationProposer(options, clock, proposer);
    }

    /// <inheritdoc cref="Replica.LeasesExpired"/>
    public long LeasesExpired => expiry.RevocationsProposed;

    bool IsOnDuty => leader.IsSelf && !removal.IsRemoved;

    bool CanServeLeases => IsOnDuty && leases.IsCaughtUp;

    public LeaseRenewal RenewLease(LeaseId id) =>
        CanServeLeases ? leases.Renew(id) : new LeaseRenewal(StoreError.NotLeader, TtlSeconds: 0);

    public LeaseRemaining TimeToLive(LeaseId id) =>
        CanServeLeases
            ? leases.TimeToLive(id)
            : new LeaseRemaining(StoreError.NotLeader, GrantedSeconds: 0, RemainingSeconds: 0);

    /// <summary>Called when this member gains or loses leadership.</summary>
    public void OnLeadershipChanged()
    {
        leases.Reset();
        expiry.Reset();
        slices.Reset();
        if (!leader.IsSelf)
            return;
        leases.BeginLeadership();
        // Record the current time before accepting client writes, because revisions that precede the first time record
        // have no timestamp.
        if (state.Machine.LatestTimedRevision is null)
            revisionTimes.ProposeIfDue();
        // The members may have been restarted with a larger quota. In that case, applying any command clears the
        // NOSPACE alarm, so propose an empty command.
        if (state.View.Cluster.IsFull)
            proposer.TryPropose(new Command { LeaseCheckpoint = new LeaseCheckpointRequest() });
    }

    /// <summary>
    /// Keeps leases from expiring while clients cannot renew them. Afterward, they restart as under a new leader.
    /// </summary>
    public void HoldLeases(bool isHeld)
    {
        if (holdsLeases == isHeld)
            return;
        holdsLeases = isHeld;
        leases.Reset();
        expiry.Reset();
        if (leader.IsSelf)
            leases.BeginLeadership();
    }

    public void Tick()
    {
        if (!IsOnDuty)
            return;
        slices.ProposeIfDue();
        if (leases.IsCaughtUp)
            leases.LoadMore();
        if (clock.Now >= nextCheckTick)
            RunPeriodicChecks();
    }

    public void OnApplied(IReadOnlyList<ApplyResult> results)
    {
        if (leader.IsSelf)
            UpdateLeases(results);
        slices.ProposeIfDue();
    }

    void RunPeriodicChecks()
    {
        nextCheckTick = clock.After(CheckIntervalMilliseconds);
        if (!integrity.RunLeaderChecks())
        {
            expiry.Pause();
            return;
        }
        if (!holdsLeases)
        {
            expiry.Start();
            leases.ProposeCheckpoints();
        }
        metadata.ProposeChanges(state.View.Cluster, revisionTimes.Reading.WallMs);
        revisionTimes.ProposeIfDue();
    }

    void UpdateLeases(IReadOnlyList<ApplyResult> results)
    {
        for (var i = 0; i < results.Count; i++)
        {
            leases.OnApplied(results[i]);
            expiry.OnApplied(results[i]);
        }
        if (expiry.TryRequeueLocked())
            nextCheckTick = clock.Now;
        if (!removal.IsRemoved)
            expiry.ProposeNextBatch();
    }
}
