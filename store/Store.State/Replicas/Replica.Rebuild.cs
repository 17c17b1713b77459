using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.Raft.Recovery;
using Store.State.Commands;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Replicas;

/// <content>
/// Replaces a state that is corrupt or has diverged:
/// <list type="number">
/// <item>The storage engine notifies the member when any operation detects corruption. The member learns of divergence
/// from the Raft log.</item>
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
/// </content>
public sealed partial class Replica
{
    const long ReportIntervalMilliseconds = 500;
    const long ReportValidMilliseconds = 2_000;
    const long StateRequestMilliseconds = 2_000;

    /// <summary>
    /// The interval between leadership transfer attempts by a degraded leader. The interval is long because writes are
    /// blocked during each attempt.
    /// </summary>
    const long DegradedTransferMilliseconds = 5_000;

    /// <summary>
    /// The time after which a rebuilt member is rebuilt again if no comparison has confirmed its state.
    /// </summary>
    const long RebuildRetryMilliseconds = 30_000;

    readonly Dictionary<NodeId, (long Tick, CorruptionKind Kind)> corruptionReports = [];

    /// <summary>
    /// The members whose files are presumed intact. A member is added when it responds to a hash comparison without
    /// reporting corruption, and is removed when it sends a corruption report.
    /// </summary>
    readonly HashSet<NodeId> intactMembers = [];

    /// <summary>
    /// The diverged members that a content comparison has found and whose alarms are not in the Raft log yet.
    /// <see cref="NodeId.None"/> represents the cluster-wide alarm.
    /// </summary>
    readonly SortedSet<NodeId> findings = [];

    /// <summary>Whether the storage engine's files were corrupt at the last tick.</summary>
    bool corrupt;

    /// <summary>
    /// Whether the state machine failed in the middle of a batch or could not be loaded. If so, the state must be
    /// replaced before any more entries can be applied.
    /// </summary>
    bool halted;

    /// <summary>
    /// Whether the published view must not be served to clients, because it is either incorrect or only a placeholder.
    /// </summary>
    bool untrusted;

    /// <summary>
    /// Whether the member is waiting for a replacement state. No entries are applied in the meantime, so that the local
    /// state does not advance past the incoming snapshot.
    /// </summary>
    bool rebuilding;
    long nextReportTick;
    long nextStateRequestTick;
    long nextTransferTick;
    long rebuildRetryTick;

    /// <summary>The last tick at which this member was healthy or being rebuilt.</summary>
    long lastRepairableTick;

    /// <summary>The last tick at which the cluster had a known leader.</summary>
    long lastLeaderTick;

    public StateCondition Condition =>
        rebuilding || diverged.Contains(self) ? StateCondition.Rebuilding
        : halted ? StateCondition.Halted
        : corrupt ? StateCondition.Degraded
        : StateCondition.Healthy;

    /// <summary>
    /// Whether the state is corrupt and cannot be replaced, either because there is no other member or because no
    /// healthy member has been available for a full request timeout.
    /// </summary>
    public bool IsUnrepairable =>
        (halted || corrupt)
        && !rebuilding
        && (now - lastRepairableTick > options.RequestTimeoutTicks || OtherMembers().Count == 0);

    bool IsStateCorrupt => halted || state.IsCorrupt;

    bool CanApply => restoring is null && !rebuilding && !halted;

    /// <summary>
    /// The error to return for proposals and linearizable reads while the state is corrupt, or None if those requests
    /// are allowed.
    /// </summary>
    StoreError CorruptionError =>
        rebuilding ? StoreError.MemberRebuilding
        : !halted ? StoreError.None
        : IsUnrepairable ? StoreError.StateCorrupt
        : StoreError.MemberRebuilding;

    /// <summary>
    /// Reports that the state could not be loaded, so the replica started with a placeholder state. The replica does
    /// not apply entries or serve requests until a snapshot from another member is installed.
    /// </summary>
    public void ReportStateLost()
    {
        (halted, untrusted) = (true, true);
        UpdateCorruptionState();
    }

    /// <summary>
    /// Raises the CORRUPT alarm for the diverged members that a content comparison has found. Pass
    /// <see cref="NodeId.None"/> to raise the cluster-wide alarm. The alarms are retried, even across leader changes,
    /// until they are in the Raft log.
    /// </summary>
    public void ReportDiverged(IReadOnlyList<NodeId> members)
    {
        findings.UnionWith(members);
        EscalateFindings();
    }

    /// <summary>Calls <see cref="StateMachine.CompactBatch"/> unless the state is corrupt.</summary>
    public bool CompactBatch(int maxRows, Revision? upTo = null)
    {
        try
        {
            return !IsStateCorrupt && state.CompactBatch(maxRows, upTo);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            return false;
        }
    }

    /// <summary>
    /// Applies the entries, or returns <c>null</c> if applying an entry requires reading corrupt data. In that case the
    /// entries remain queued until the state has been replaced.
    /// </summary>
    IReadOnlyList<ApplyResult>? TryApply(List<Entry> entries)
    {
        try
        {
            return state.Apply(entries, isAwaited, options.MaxApplyChanges);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            committed.InsertRange(0, entries);
            halted = true;
            UpdateCorruptionState();
            FailWaitingRequests();
            return null;
        }
    }

    void RebuildTick()
    {
        if (!leader.IsNone)
            lastLeaderTick = now;
        if (diverged.Contains(self) && now >= rebuildRetryTick && !IsLeader && restoring is null)
            untrusted = true;
        UpdateCorruptionState();
        ExpireAttempt();
        if (!IsStateCorrupt)
            ResetAttempts();
        if (rebuilding || !IsStateCorrupt || ExpectsReplacement)
            lastRepairableTick = now;
        if (now >= nextReportTick && (IsStateCorrupt || findings.Count > 0))
        {
            nextReportTick = now + options.Ticks(ReportIntervalMilliseconds);
            ReportCorruption();
            EscalateFindings();
        }
        if ((rebuilding || halted) && restoring is null && !IsLeader && now >= nextStateRequestTick)
            RequestState();
    }

    void UpdateCorruptionState()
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

    /// <summary>
    /// Whether a healthy leader can be expected to send a replacement state. A rebuild continues during an election but
    /// is abandoned after a long period without a leader. The member must then resume applying entries, because it
    /// cannot campaign while it has an unapplied membership change.
    /// </summary>
    bool ExpectsReplacement =>
        leader.IsNone
            ? rebuilding && now - lastLeaderTick < options.RequestTimeoutTicks
            : !IsLeader && !IsKnownCorrupt(leader);

    /// <summary>
    /// Fails all waiting requests, because this member has stopped applying entries and cannot produce their results.
    /// Proposals that were already sent may still be committed.
    /// </summary>
    void FailWaitingRequests()
    {
        reads.FailAll(CorruptionError, readReplies);
        DropProposals(CorruptionError);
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
        foreach (var member in OtherMembers())
            integrityMessages.Add(new Message.CorruptionReport(self, member, raft.CurrentTerm, self, kind));
    }

    void EscalateFindings()
    {
        DropResolvedFindings();
        // A member that is not applying entries would never observe the alarm and would request it repeatedly.
        if (leader.IsNone || !CanApply)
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

    void DropResolvedFindings()
    {
        if (findings.Count > 0)
            findings.RemoveWhere(IsResolved);
    }

    bool IsResolved(NodeId finding) =>
        state.View.Cluster.IsCorrupt
        || (!finding.IsNone && (state.View.Cluster.Diverged.Contains(finding) || !state.Config.Contains(finding)));

    /// <summary>
    /// Proposes the CORRUPT alarm for a diverged member or for the whole cluster. As in etcd, all writes stop if no
    /// state has a majority, because no member is then known to be correct.
    /// </summary>
    void RaiseDivergence(NodeId finding)
    {
        if (IsResolved(finding))
            return;
        var stop = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt };
        ProposeAsLeader(
            finding.IsNone ? new() { Alarm = stop } : new() { Divergence = new() { MemberId = finding.Value } }
        );
    }

    void HandleCorruptionReport(Message.CorruptionReport report)
    {
        if (!raft.Status.Config.Contains(report.From))
            return;
        if (report.Kind != CorruptionKind.Diverged)
        {
            corruptionReports[report.From] = (now, report.Kind);
            intactMembers.Remove(report.From);
        }
        else if (CanApply)
            RaiseDivergence(report.Member);
    }

    CorruptionKind? ReportOf(NodeId member) =>
        corruptionReports.TryGetValue(member, out var report)
        && now - report.Tick <= options.Ticks(ReportValidMilliseconds)
            ? report.Kind
            : null;

    bool ReportsCorruption(NodeId member) => member == self ? IsStateCorrupt : ReportOf(member) is not null;

    bool IsKnownCorrupt(NodeId member) => ReportsCorruption(member) || state.View.Cluster.Corrupted.Contains(member);

    /// <summary>
    /// Raises and clears the alarms for members with corrupt files. Runs on the leader. A matching hash cannot clear
    /// such an alarm, because bit rot does not change the running hash. The alarm is cleared when the member responds
    /// to a hash request without sending a corruption report. A response is required because a member that is down also
    /// sends no reports.
    /// </summary>
    void ProposeCorruptionAlarms()
    {
        var cluster = state.View.Cluster;
        if (corruptionReports.Count == 0 && cluster.Corrupted.IsEmpty && !IsStateCorrupt)
            return;
        foreach (var member in cluster.Members.Keys)
        {
            var isCorrupt = ReportsCorruption(member);
            var responds =
                member == self || (comparison?.HasReported(member) == true && intactMembers.Contains(member));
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

    /// <summary>
    /// Transfers leadership if the local state is corrupt, because a leader cannot replace its own state. The target
    /// must be healthier than this member and must not need a snapshot.
    /// </summary>
    void TransferLeadershipIfCorrupt()
    {
        if (!IsStateCorrupt || now < nextTransferTick || raft.Status is not { TransferTarget.IsNone: true } status)
            return;
        bool IsSuspect(NodeId member) => IsKnownCorrupt(member) || diverged.Contains(member);
        var transferee = status
            .Followers.Where(member =>
                !member.IsLearner && IsActive(member.Id) && member.Match.Next >= status.FirstIndex
            )
            .Where(member => halted ? ReportOf(member.Id) != CorruptionKind.Halted : !IsSuspect(member.Id))
            .OrderBy(member => member.Id == lastTransferee)
            .ThenBy(member => IsSuspect(member.Id))
            .ThenByDescending(member => member.Match)
            .FirstOrDefault();
        if (transferee is null)
            return;
        lastTransferee = transferee.Id;
        nextTransferTick = halted ? now : now + options.Ticks(DegradedTransferMilliseconds);
        raft.TransferLeadership(transferee.Id);
    }

    void RequestState()
    {
        // The Raft core ignores snapshots in this recovery phase.
        if (raft.Recovery == RecoveryPhase.WaitingForQuorum)
            return;
        // Wait for any election to finish. Without a leader, the request goes to all members, and each of them would
        // send a full snapshot.
        if (leader.IsNone && now - lastLeaderTick < options.RequestTimeoutTicks)
            return;
        nextStateRequestTick = now + options.Ticks(StateRequestMilliseconds);
        var oldestUsable = LogIndex.Max(state.View.Applied, raft.LogStart);
        foreach (var member in leader.IsNone ? OtherMembers() : [leader])
            integrityMessages.Add(new Message.StateRequest(self, member, raft.CurrentTerm, oldestUsable));
    }

    void OnRebuilt()
    {
        (rebuilding, untrusted, halted) = (false, false, false);
        (diverged, alarmChangeIndex, comparison) = (state.View.Cluster.Diverged, state.Applied, null);
        findings.Remove(self);
        ResetAttempts();
        rebuildRetryTick = now + options.Ticks(RebuildRetryMilliseconds);
        UpdateIntegrityState();
        UpdateCorruptionState();
    }
}
