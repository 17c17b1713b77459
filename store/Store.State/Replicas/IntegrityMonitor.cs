using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <summary>
/// Runs the integrity protocol, which replaces a state that is corrupt or has diverged:
/// <list type="number">
/// <item>The storage engine notifies the member when any operation detects corruption. The member learns of divergence
/// from the Raft log (see <see cref="HashChecker"/>).</item>
/// <item>The member reports the corruption to all other members, and the leader raises a CORRUPT alarm for the
/// member.</item>
/// <item>If the affected member is the leader, it transfers leadership to a healthy member.</item>
/// <item>If there is a healthy leader, the member stops applying entries and serving requests, and then requests a
/// snapshot from the leader. Without a healthy leader, a corrupt member keeps serving the data that it can still read.
/// A diverged member rejects all requests, because its data is incorrect.</item>
/// <item>After installing the new state, the member stops reporting corruption and responds to hash comparisons again.
/// The leader then clears the alarm.</item>
/// </list>
/// Each step is derived from the current state and is repeated until it takes effect. A lost message, a dropped
/// proposal, a leader change or a restart therefore only delays the rebuild.
/// </summary>
sealed class IntegrityMonitor
{
    const long ReportIntervalMilliseconds = 500;

    readonly NodeId self;
    readonly RaftNode raft;
    readonly TickClock clock;
    readonly LocalState state;
    readonly LeaderTracker leader;
    readonly ReplicaOutbox outbox;
    readonly CorruptAlarms alarms;
    readonly CorruptionReports reports;
    readonly HashChecker hashes;

    /// <summary>
    /// The diverged members that a content comparison has found and whose alarms are not in the Raft log yet.
    /// <see cref="NodeId.None"/> represents the cluster-wide alarm.
    /// </summary>
    readonly SortedSet<NodeId> findings = [];

    /// <summary>The leader's hash request for an index that this member has not applied yet.</summary>
    Message.HashRequest? deferredHashRequest;

    long nextReportTick;

    /// <param name="stoppedApplying">See <see cref="StateRebuilder"/>.</param>
    public IntegrityMonitor(
        RaftNode raft,
        TickClock clock,
        LocalState state,
        LeaderTracker leader,
        PeerTracker peers,
        LeaderProposer proposer,
        ReplicaOutbox outbox,
        Action stoppedApplying
    )
    {
        self = peers.Self;
        this.raft = raft;
        this.clock = clock;
        this.state = state;
        this.leader = leader;
        this.outbox = outbox;
        alarms = new CorruptAlarms(self, state, proposer);
        reports = new CorruptionReports(clock, state, peers, outbox);
        hashes = new HashChecker(clock, state, peers, alarms, reports, outbox);
        Handover = new LeaderHandover(raft, clock, state, peers, alarms, reports);
        Rebuilder = new StateRebuilder(raft, clock, state, leader, peers, alarms, reports, outbox, stoppedApplying);
    }

    public LeaderHandover Handover { get; }

    public StateRebuilder Rebuilder { get; }

    /// <inheritdoc cref="Replica.IsStateSuspect"/>
    public bool IsStateSuspect => hashes.IsDisputed || Rebuilder.IsRebuilding || state.IsCorrupt;

    /// <summary>
    /// Handles a message that belongs to the integrity protocol. Returns <c>false</c> if the message is intended for
    /// the Raft core.
    /// </summary>
    public bool TryHandle(Message message)
    {
        if (message.To != self)
            return false;
        switch (message)
        {
            case Message.HashRequest request:
                RespondOrDefer(request);
                return true;
            case Message.HashReply reply:
                if (leader.IsSelf)
                    hashes.OnReply(reply);
                return true;
            case Message.StateRequest request:
                if (CanSendState(request))
                    outbox.SendState(request.From);
                return true;
            case Message.CorruptionReport report:
                OnCorruptionReport(report);
                return true;
            case Message.InstallSnapshot install when Rebuilder.NeedsSnapshot:
                raft.ReplaceState(install);
                return true;
            default:
                return false;
        }
    }

    /// <inheritdoc cref="Replica.ReportDiverged"/>
    public void ReportDiverged(IReadOnlyList<NodeId> members)
    {
        findings.UnionWith(members);
        EscalateFindings();
    }

    public void Tick()
    {
        Rebuilder.Tick();
        if (clock.Now >= nextReportTick && (state.IsCorrupt || findings.Count > 0))
        {
            nextReportTick = clock.After(ReportIntervalMilliseconds);
            reports.SendIfCorrupt();
            EscalateFindings();
        }
        Rebuilder.RequestStateIfDue();
    }

    /// <summary>
    /// Runs the leader's periodic checks. Returns <c>false</c> if the leader's own state is unusable and it is
    /// transferring leadership.
    /// </summary>
    public bool RunLeaderChecks()
    {
        if (alarms.IsSelfDiverged)
        {
            Handover.TryTransfer();
            return false;
        }
        if (state.IsHalted)
        {
            Handover.TransferIfCorrupt();
            return false;
        }
        ProposeFileAlarms();
        Handover.TransferIfCorrupt();
        hashes.RequestHashesIfDue();
        return true;
    }

    public void OnLeadershipChanged() => hashes.Reset();

    /// <summary>Responds to a deferred hash request and reacts to changes in the CORRUPT alarms.</summary>
    public void OnApplied()
    {
        if (deferredHashRequest is { } request)
        {
            deferredHashRequest = null;
            RespondOrDefer(request);
        }

        DropResolvedFindings();
        if (!alarms.IsOutdated)
            return;
        var wasDiverged = alarms.IsSelfDiverged;
        alarms.Load();
        hashes.CancelComparison();
        if (alarms.IsSelfDiverged && !wasDiverged)
            Rebuilder.Distrust();
        else
            Rebuilder.Update();
    }

    public void OnRestored()
    {
        Rebuilder.OnRestored();
        // The snapshot may still contain this member's alarm, which refers to the replaced state. Loading the alarms
        // here prevents that alarm from starting another rebuild.
        alarms.Load();
        hashes.CancelComparison();
        findings.Remove(self);
        OnApplied();
        Rebuilder.Update();
    }

    /// <summary>
    /// Responds to a hash request. Corrupt files do not affect the running hash, so a degraded member can still break a
    /// tie. A degraded member sends its corruption report first, because the leader would clear the member's alarm if
    /// it received only the hash.
    /// </summary>
    void RespondOrDefer(Message.HashRequest request)
    {
        if (!Rebuilder.CanApply || request.Index > state.Applied)
        {
            deferredHashRequest = request;
        }
        else if (state.Machine.HashAt(request.Index) is { } hash)
        {
            reports.SendIfCorrupt();
            outbox.SendHash(request.From, request.Index, hash);
        }
    }

    /// <summary>A snapshot can replace a state only if it is at or after that state's applied index.</summary>
    bool CanSendState(Message.StateRequest request) =>
        (leader.IsSelf || !leader.IsKnown)
        && !alarms.IsSelfDiverged
        && !state.IsCorrupt
        && state.Applied >= request.Applied
        && state.Machine.Config.Contains(request.From);

    void OnCorruptionReport(Message.CorruptionReport report)
    {
        if (!raft.Status.Config.Contains(report.From))
            return;
        if (report.Kind != CorruptionKind.Diverged)
            reports.OnReport(report.From, report.Kind);
        else if (Rebuilder.CanApply)
            alarms.RaiseDivergence(report.Member);
    }

    void EscalateFindings()
    {
        DropResolvedFindings();
        // A member that is not applying entries would never observe the alarm and would request it repeatedly.
        if (!leader.IsKnown || !Rebuilder.CanApply)
            return;
        foreach (var member in findings)
        {
            if (leader.IsSelf)
                alarms.RaiseDivergence(member);
            else
                outbox.ReportCorruption(leader.Id, affected: member, CorruptionKind.Diverged);
        }
    }

    void DropResolvedFindings()
    {
        if (findings.Count > 0)
            findings.RemoveWhere(member => !alarms.NeedsAlarm(member));
    }

    /// <summary>
    /// Raises and clears the alarms for members with corrupt files. A matching hash cannot clear such an alarm, because
    /// bit rot does not change the running hash. The alarm is cleared when the member responds to a hash request
    /// without sending a corruption report. A response is required because a member that is down also sends no reports.
    /// </summary>
    void ProposeFileAlarms()
    {
        var cluster = state.View.Cluster;
        if (reports.IsEmpty && cluster.Corrupted.IsEmpty && !state.IsCorrupt)
            return;
        foreach (var member in cluster.Members.Keys)
        {
            if (reports.ReportsCorruption(member))
            {
                if (!cluster.HasCorruptAlarm(member))
                    alarms.RaiseCorruptFiles(member);
            }
            else if (cluster.Corrupted.Contains(member) && HasConfirmedIntactFiles(member))
            {
                alarms.ClearCorruptFiles(member);
            }
        }
    }

    bool HasConfirmedIntactFiles(NodeId member) =>
        member == self || (hashes.HasResponded(member) && reports.IsPresumedIntact(member));
}
