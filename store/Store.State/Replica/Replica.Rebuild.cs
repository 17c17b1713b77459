using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <content>
/// Replaces a state that is corrupt or has diverged:
/// <list type="number">
/// <item>A member learns of corruption from its engine, whatever found it, and of divergence from the log.</item>
/// <item>It reports corruption to all members. The leader raises a CORRUPT alarm in its name.</item>
/// <item>If it leads, it transfers leadership to a healthy member.</item>
/// <item>Under a healthy leader it stops applying and serving, and requests that leader's state. Without one, a corrupt
/// member serves what it can read. A diverged member serves nothing, because its data is wrong.</item>
/// <item>With the new state it stops reporting and responds to hash comparisons, and the leader clears the alarm.
/// </item>
/// </list>
/// Every step is derived from the current situation and repeated until it takes effect. A lost message, a dropped
/// proposal, a change of leader or a restart only delays it.
/// </content>
public sealed partial class Replica
{
    const long ReportMilliseconds = 500;
    const long ReportValidMilliseconds = 2_000;
    const long StateRequestMilliseconds = 2_000;

    /// <summary>A failing leadership transfer blocks writes, so a leader that still works retries rarely.</summary>
    const long DegradedTransferMilliseconds = 5_000;

    /// <summary>A rebuilt member that is still not found to agree is rebuilt again.</summary>
    const long RebuildAgainMilliseconds = 30_000;

    readonly Dictionary<NodeId, (long Tick, CorruptionKind Kind)> corruptionReports = [];

    /// <summary>Members that responded to a hash comparison with no valid report, and have sent none since.</summary>
    readonly HashSet<NodeId> respondedIntact = [];

    /// <summary>Members that a content comparison found diverged, until the log has their alarm. None stands for the
    /// alarm that stops the whole cluster.</summary>
    readonly SortedSet<NodeId> findings = [];

    /// <summary>The engine's files are corrupt, as of the last tick.</summary>
    bool corrupt;

    /// <summary>The state machine failed in the middle of a batch, or never loaded. Only a new one can apply.</summary>
    bool halted;

    /// <summary>The published view is wrong or a placeholder, and must not be served.</summary>
    bool untrusted;

    /// <summary>A replacement is expected. Nothing is applied, so that it does not arrive behind this state.</summary>
    bool rebuilding;
    long nextReportTick;
    long nextStateRequestTick;
    long nextTransferTick;
    long rebuildAgainTick;

    /// <summary>The last tick at which this member was healthy or being rebuilt.</summary>
    long lastRepairableTick;

    /// <summary>When there was a leader last.</summary>
    long lastLedTick;

    public StateCondition Condition =>
        rebuilding || diverged.Contains(self) ? StateCondition.Rebuilding
        : halted ? StateCondition.Halted
        : corrupt ? StateCondition.Degraded
        : StateCondition.Healthy;

    /// <summary>The state is corrupt, and no healthy member has been available to replace it for a request timeout, or
    /// there is no other member.</summary>
    public bool IsUnrepairable =>
        (halted || corrupt)
        && !rebuilding
        && (now - lastRepairableTick > options.RequestTimeoutTicks || Others().Count == 0);

    bool IsStateCorrupt => halted || state.IsCorrupt;

    bool MayApply => restoring is null && !rebuilding && !halted;

    /// <summary>Why requests that need the log or a read index are rejected here.</summary>
    StoreError CorruptionRefusal =>
        rebuilding ? StoreError.MemberRebuilding
        : !halted ? StoreError.None
        : IsUnrepairable ? StoreError.StateCorrupt
        : StoreError.MemberRebuilding;

    /// <summary>The state did not load and this replica was given a placeholder. It applies and serves nothing until
    /// the state of another member is installed.</summary>
    public void ReportStateLost()
    {
        (halted, untrusted) = (true, true);
        FollowCorruption();
    }

    /// <summary>Raises the alarm of members that a content comparison found diverged. <see cref="NodeId.None"/> raises
    /// the alarm that stops the cluster. Findings are kept until the log has them, whichever member leads.</summary>
    public void ReportDiverged(IReadOnlyList<NodeId> members)
    {
        findings.UnionWith(members);
        PursueFindings();
    }

    /// <summary><see cref="StateMachine.CompactSome"/>, paused while the state is corrupt.</summary>
    public bool CompactSome(int rowsMax, Revision? upTo = null)
    {
        try
        {
            return !IsStateCorrupt && state.CompactSome(rowsMax, upTo);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            return false;
        }
    }

    /// <summary>Null if an entry needs corrupt data. The entries then stay committed, for the next state.</summary>
    IReadOnlyList<ApplyResult>? TryApply(List<Entry> entries)
    {
        try
        {
            return state.Apply(entries, isAwaited, options.ApplyChangesMax);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            committed.InsertRange(0, entries);
            halted = true;
            FollowCorruption();
            FailWaitingRequests();
            return null;
        }
    }

    void RebuildTick()
    {
        if (!leader.IsNone)
            lastLedTick = now;
        if (diverged.Contains(self) && now >= rebuildAgainTick && !IsLeader && restoring is null)
            untrusted = true;
        FollowCorruption();
        ExpireAttempt();
        if (!IsStateCorrupt)
            ResetAttempts();
        if (rebuilding || !IsStateCorrupt || ExpectsReplacement)
            lastRepairableTick = now;
        if (now >= nextReportTick && (IsStateCorrupt || findings.Count > 0))
        {
            nextReportTick = now + options.Ticks(ReportMilliseconds);
            ReportCorruption();
            PursueFindings();
        }
        if ((rebuilding || halted) && restoring is null && !IsLeader && now >= nextStateRequestTick)
            RequestState();
    }

    void FollowCorruption()
    {
        corrupt = state.IsCorrupt;
        if (restoring is not null)
            return;
        var wasRebuilding = rebuilding;
        rebuilding = untrusted || (IsStateCorrupt && ExpectsReplacement && !IsRebuildPaused);
        if (!rebuilding || wasRebuilding)
            return;
        (nextStateRequestTick, attemptStartTick) = (now, now);
        FailWaitingRequests();
    }

    /// <summary>A rebuild outlasts an election, but not a long time without a leader: a member that does not apply
    /// cannot campaign behind a membership change.</summary>
    bool ExpectsReplacement =>
        leader.IsNone
            ? rebuilding && now - lastLedTick < options.RequestTimeoutTicks
            : !IsLeader && !IsKnownCorrupt(leader);

    /// <summary>Nothing more is applied here, so no result will come. What was sent may still be committed.</summary>
    void FailWaitingRequests()
    {
        reads.FailAll(CorruptionRefusal, readReplies);
        DropProposals(CorruptionRefusal);
        var unknown = IsUnrepairable ? StoreError.StateCorrupt : StoreError.Timeout;
        foreach (var requestId in pending.Ids.Order().ToList())
            Fail(requestId, unknown);
        changes.Clear();
    }

    void ReportCorruption()
    {
        if (!IsStateCorrupt)
            return;
        var kind = halted ? CorruptionKind.Halted : CorruptionKind.Files;
        foreach (var member in Others())
            integrityMessages.Add(new Message.CorruptionReport(self, member, raft.CurrentTerm, self, kind));
    }

    void PursueFindings()
    {
        DropSettledFindings();
        // A member that does not apply would not see the alarm, and would have it raised again and again.
        if (leader.IsNone || !MayApply)
            return;
        foreach (var member in findings)
        {
            if (IsLeader)
                RaiseDivergence(member);
            else
                integrityMessages.Add(
                    new Message.CorruptionReport(self, leader, raft.CurrentTerm, member, CorruptionKind.Diverged)
                );
        }
    }

    void DropSettledFindings()
    {
        if (findings.Count > 0)
            findings.RemoveWhere(IsSettled);
    }

    bool IsSettled(NodeId finding) =>
        state.View.Cluster.IsCorrupt
        || (!finding.IsNone && (state.View.Cluster.Diverged.Contains(finding) || !state.Config.Contains(finding)));

    /// <summary>As in etcd, all writes stop if no majority agrees: no member is known to be right.</summary>
    void RaiseDivergence(NodeId finding)
    {
        if (IsSettled(finding))
            return;
        var stop = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt };
        ProposeAsLeader(
            finding.IsNone ? new() { Alarm = stop } : new() { Divergence = new() { MemberId = finding.Value } }
        );
    }

    void TakeReport(Message.CorruptionReport report)
    {
        if (!raft.Status.Config.Contains(report.From))
            return;
        if (report.Kind != CorruptionKind.Diverged)
        {
            corruptionReports[report.From] = (now, report.Kind);
            respondedIntact.Remove(report.From);
        }
        else if (MayApply)
            RaiseDivergence(report.Member);
    }

    CorruptionKind? ReportOf(NodeId member) =>
        corruptionReports.TryGetValue(member, out var report)
        && now - report.Tick <= options.Ticks(ReportValidMilliseconds)
            ? report.Kind
            : null;

    bool ReportsCorruption(NodeId member) => member == self ? IsStateCorrupt : ReportOf(member) is not null;

    bool IsKnownCorrupt(NodeId member) => ReportsCorruption(member) || state.View.Cluster.Corrupted.Contains(member);

    /// <summary>On the leader. An agreeing hash cannot clear an alarm for corrupt files, since bit rot does not change
    /// the running hash. A response without a report does. Silence does not: the member may be down.</summary>
    void ProposeCorruptionAlarms()
    {
        var cluster = state.View.Cluster;
        if (corruptionReports.Count == 0 && cluster.Corrupted.IsEmpty && !IsStateCorrupt)
            return;
        foreach (var member in cluster.Members.Keys)
        {
            var isCorrupt = ReportsCorruption(member);
            var responds = member == self || (comparison?.HasTold(member) == true && respondedIntact.Contains(member));
            if (isCorrupt ? cluster.HasCorruptAlarm(member) : !(responds && cluster.Corrupted.Contains(member)))
                continue;
            var verdict = new Divergence
            {
                MemberId = member.Value,
                Corrupt = true,
                Healed = !isCorrupt,
            };
            ProposeAsLeader(new() { Divergence = verdict });
        }
    }

    /// <summary>A leader cannot replace its own state. It transfers leadership to a member that is better off and needs
    /// no snapshot.</summary>
    void LeaveLeadershipIfCorrupt()
    {
        if (!IsStateCorrupt || now < nextTransferTick || raft.Status is not { TransferTarget.IsNone: true } status)
            return;
        bool IsSuspect(NodeId member) => IsKnownCorrupt(member) || diverged.Contains(member);
        var heir = status
            .Followers.Where(member =>
                !member.IsLearner && IsActive(member.Id) && member.Match.Next >= status.FirstIndex
            )
            .Where(member => halted ? ReportOf(member.Id) != CorruptionKind.Halted : !IsSuspect(member.Id))
            .OrderBy(member => member.Id == triedHeir)
            .ThenBy(member => IsSuspect(member.Id))
            .ThenByDescending(member => member.Match)
            .FirstOrDefault();
        if (heir is null)
            return;
        triedHeir = heir.Id;
        nextTransferTick = halted ? now : now + options.Ticks(DegradedTransferMilliseconds);
        raft.TransferLeadership(heir.Id);
    }

    void RequestState()
    {
        // The core would ignore the snapshot.
        if (raft.Recovery == RecoveryPhase.WaitingForQuorum)
            return;
        // An election may be under way, and every member that is asked sends its whole state.
        if (leader.IsNone && now - lastLedTick < options.RequestTimeoutTicks)
            return;
        nextStateRequestTick = now + options.Ticks(StateRequestMilliseconds);
        var oldestUsable = LogIndex.Max(state.View.Applied, raft.LogStart);
        foreach (var member in leader.IsNone ? Others() : [leader])
            integrityMessages.Add(new Message.StateRequest(self, member, raft.CurrentTerm, oldestUsable));
    }

    void Rebuilt()
    {
        (rebuilding, untrusted, halted) = (false, false, false);
        (diverged, verdictIndex, comparison) = (state.View.Cluster.Diverged, state.Applied, null);
        findings.Remove(self);
        ResetAttempts();
        rebuildAgainTick = now + options.Ticks(RebuildAgainMilliseconds);
        FollowVerdicts();
        FollowCorruption();
    }
}
