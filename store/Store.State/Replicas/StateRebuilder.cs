using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Recovery;

namespace Store.State.Replicas;

/// <summary>
/// Decides the <see cref="StateCondition"/> of this member, and requests a replacement for a state that is corrupt or
/// has diverged. See <see cref="IntegrityMonitor"/> for the whole procedure.
/// </summary>
/// <param name="stoppedApplying">
/// Called when the member stops applying entries, so that it cannot produce the results of waiting requests.
/// </param>
sealed class StateRebuilder(
    RaftNode raft,
    TickClock clock,
    LocalState state,
    LeaderTracker leader,
    PeerTracker peers,
    CorruptAlarms alarms,
    CorruptionReports reports,
    ReplicaOutbox outbox,
    Action stoppedApplying
)
{
    const long RequestIntervalMilliseconds = 2_000;

    /// <summary>
    /// The time after which a rebuilt member is rebuilt again if no comparison has confirmed its state.
    /// </summary>
    const long ConfirmationTimeoutMilliseconds = 30_000;

    readonly RebuildAttempts attempts = new(clock);

    /// <summary>Whether the storage engine's files were corrupt at the last update.</summary>
    bool hasCorruptFiles;

    /// <summary>
    /// Whether the published view must not be served to clients, because it is either incorrect or only a placeholder.
    /// </summary>
    bool isUntrusted;

    long nextRequestTick;
    long confirmationDeadlineTick;

    /// <summary>The last tick at which this member was healthy or being rebuilt.</summary>
    long lastRepairableTick;

    /// <summary>The last tick at which the cluster had a known leader.</summary>
    long lastLeaderTick;

    /// <summary>
    /// Whether the member is waiting for a replacement state. No entries are applied in the meantime, so that the local
    /// state does not advance past the incoming snapshot.
    /// </summary>
    public bool IsRebuilding { get; private set; }

    public bool CanApply => !state.IsRestoring && !IsRebuilding && !state.IsHalted;

    /// <summary>Whether the member needs a snapshot and is not installing one yet.</summary>
    public bool NeedsSnapshot => (IsRebuilding || state.IsHalted) && !state.IsRestoring;

    public StateCondition Condition =>
        IsRebuilding || alarms.IsSelfDiverged ? StateCondition.Rebuilding
        : state.IsHalted ? StateCondition.Halted
        : hasCorruptFiles ? StateCondition.Degraded
        : StateCondition.Healthy;

    /// <inheritdoc cref="Replica.IsUnrepairable"/>
    public bool IsUnrepairable =>
        (state.IsHalted || hasCorruptFiles)
        && !IsRebuilding
        && (clock.Since(lastRepairableTick) > clock.RequestTimeout || peers.Others().Count == 0);

    /// <summary>The error for proposals and linearizable reads, or None if those requests are allowed.</summary>
    public StoreError RequestError =>
        IsRebuilding ? StoreError.MemberRebuilding
        : !state.IsHalted ? StoreError.None
        : IsUnrepairable ? StoreError.StateCorrupt
        : StoreError.MemberRebuilding;

    /// <summary>Whether there is no leader, but there was one recently.</summary>
    bool IsAwaitingElection => !leader.IsKnown && clock.Since(lastLeaderTick) < clock.RequestTimeout;

    /// <summary>
    /// Whether a healthy leader can be expected to send a replacement state. A rebuild continues during an election but
    /// is abandoned after a long period without a leader. The member must then resume applying entries, because it
    /// cannot campaign while it has an unapplied membership change.
    /// </summary>
    bool ExpectsReplacement =>
        leader.IsKnown ? !leader.IsSelf && !reports.IsKnownCorrupt(leader.Id) : IsRebuilding && IsAwaitingElection;

    /// <summary>Starts or abandons a rebuild, depending on the current state and leader.</summary>
    public void Update()
    {
        hasCorruptFiles = state.Machine.IsCorrupt;
        if (state.IsRestoring)
            return;
        var wasRebuilding = IsRebuilding;
        // After a failed attempt, a member that can still apply entries runs in degraded mode until the next attempt.
        var mayAttempt = state.IsHalted || !attempts.IsBackingOff;
        IsRebuilding = isUntrusted || (state.IsCorrupt && ExpectsReplacement && mayAttempt);
        if (!IsRebuilding || wasRebuilding)
            return;
        nextRequestTick = clock.Now;
        attempts.Start();
        stoppedApplying();
    }

    /// <summary>Rebuilds a state that must not be served, even if there is no healthy leader yet.</summary>
    public void Distrust()
    {
        isUntrusted = true;
        Update();
    }

    /// <summary>Halts the member because the next entry cannot be applied without reading corrupt data.</summary>
    public void Halt()
    {
        state.Halt();
        Update();
        stoppedApplying();
    }

    public void Tick()
    {
        if (leader.IsKnown)
            lastLeaderTick = clock.Now;
        if (alarms.IsSelfDiverged && clock.Now >= confirmationDeadlineTick && !leader.IsSelf && !state.IsRestoring)
            isUntrusted = true;
        Update();
        if (attempts.HasTimedOut)
            FailAttempt();
        if (!state.IsCorrupt)
            attempts.ResetBackoff();
        if (IsRebuilding || !state.IsCorrupt || ExpectsReplacement)
            lastRepairableTick = clock.Now;
    }

    public void RequestStateIfDue()
    {
        if (!NeedsSnapshot || leader.IsSelf || clock.Now < nextRequestTick)
            return;
        // The Raft core ignores snapshots in this recovery phase.
        if (raft.Recovery == RecoveryPhase.WaitingForQuorum)
            return;
        // Without a leader, the request goes to all members, and each of them would send a full snapshot.
        if (IsAwaitingElection)
            return;
        nextRequestTick = clock.After(RequestIntervalMilliseconds);
        var oldestUsable = LogIndex.Max(state.View.Applied, raft.LogStart);
        foreach (var member in leader.IsKnown ? [leader.Id] : peers.Others())
            outbox.RequestState(member, oldestUsable);
    }

    public void OnReceiveStarted() => attempts.IsReceivingSnapshot = true;

    public void OnReceiveEnded()
    {
        attempts.IsReceivingSnapshot = false;
        FailAttempt();
    }

    public void OnRestored()
    {
        IsRebuilding = false;
        isUntrusted = false;
        attempts.ResetBackoff();
        confirmationDeadlineTick = clock.After(ConfirmationTimeoutMilliseconds);
    }

    void FailAttempt()
    {
        if (!IsRebuilding || isUntrusted || state.IsHalted || state.IsRestoring)
            return;
        attempts.BackOff();
        Update();
    }
}
