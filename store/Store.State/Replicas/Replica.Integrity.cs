using System.Collections.Immutable;
using Store.Raft;
using Store.Raft.Messages;
using Store.State.Integrity;

namespace Store.State.Replicas;

/// <content>
/// Detects members whose state has diverged. Every second, the leader requests each member's running hash at the
/// leader's applied index. A lagging member responds when it reaches that index. If a member's hash differs from that
/// of a majority of the voters, the leader raises a CORRUPT alarm for the member, and the member's state is rebuilt.
/// The alarm is cleared when the hashes match in a later comparison. The alarm is never active on a quorum of voters at
/// the same time.
/// </content>
public sealed partial class Replica
{
    const long ComparisonIntervalMilliseconds = 1_000;

    /// <summary>
    /// The timeout for a hash comparison. A member that has not responded by then is assumed to have discarded the hash
    /// for the requested index.
    /// </summary>
    const long ComparisonTimeoutMilliseconds = 10_000;

    readonly List<Message> integrityMessages = [];
    readonly List<NodeId> stateRequesters = [];
    StateComparison? comparison;

    /// <summary>The members for which an alarm has already been proposed during the current hash comparison.</summary>
    readonly HashSet<NodeId> proposedFor = [];
    long comparisonStartTick;
    long nextComparisonTick;

    /// <summary>The leader's hash request for an index that this member has not applied yet.</summary>
    Message.HashRequest? deferredHashRequest;

    ImmutableSortedSet<NodeId> diverged = [];

    /// <summary>
    /// The log index at which a CORRUPT alarm was last raised or cleared. A hash comparison at an earlier index cannot
    /// prove that a member has recovered.
    /// </summary>
    LogIndex alarmChangeIndex;

    ImmutableSortedSet<NodeId> corrupted = [];

    /// <summary>
    /// Whether the voters reported different hashes in the last comparison and no hash had a majority.
    /// </summary>
    bool disputed;

    /// <summary>
    /// Whether the local state is corrupt or possibly incorrect. Such a state must not be sent as a snapshot, because
    /// an incorrect state could then gain a majority, as in this example:
    /// <list type="number">
    /// <item>In a three-member cluster, the leader has an incorrect state, one follower has the correct state, and the
    /// third member is offline.</item>
    /// <item>The third member reconnects, is too far behind to catch up from the log, and receives the leader's
    /// snapshot.</item>
    /// <item>Two members now agree on the incorrect state, so the correct state is overwritten.</item>
    /// </list>
    /// If the third member can catch up from the log instead, its hash breaks the tie. Otherwise an administrator must
    /// remove the member with the incorrect state.
    /// </summary>
    public bool IsStateSuspect => disputed || rebuilding || IsStateCorrupt;

    /// <summary>
    /// Handles a message that belongs to the integrity protocol. Returns <c>false</c> if the message is intended for
    /// the Raft core.
    /// </summary>
    bool TryHandleIntegrityMessage(Message message)
    {
        switch (message)
        {
            case Message.HashRequest hashRequest when hashRequest.To == self:
                RespondToHashRequest(hashRequest);
                return true;
            case Message.HashReply response when response.To == self:
                if (!IsLeader || comparison?.Index != response.Index)
                    return true;
                comparison.Record(response.From, response.Hash);
                if (!ReportsCorruption(response.From))
                    intactMembers.Add(response.From);
                EvaluateComparison(comparison);
                return true;
            case Message.StateRequest request when request.To == self:
                // A snapshot can replace the requester's state only if it is at or after the requester's applied index.
                if (
                    (IsLeader || leader.IsNone)
                    && !diverged.Contains(self)
                    && !IsStateCorrupt
                    && state.Applied >= request.Applied
                    && state.Config.Contains(request.From)
                )
                    stateRequesters.Add(request.From);
                return true;
            case Message.CorruptionReport report when report.To == self:
                HandleCorruptionReport(report);
                return true;
            case Message.InstallSnapshot install when (rebuilding || halted) && restoring is null && install.To == self:
                raft.ReplaceState(install);
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Responds to a hash request. Corrupt files do not affect the running hash, so a degraded member can still break a
    /// tie. A degraded member sends its corruption report first, because the leader would clear the member's alarm if
    /// it received only the hash.
    /// </summary>
    void RespondToHashRequest(Message.HashRequest hashRequest)
    {
        if (!CanApply || hashRequest.Index > state.Applied)
            deferredHashRequest = hashRequest;
        else if (state.HashAt(hashRequest.Index) is { } hash)
        {
            ReportCorruption();
            integrityMessages.Add(
                new Message.HashReply(self, hashRequest.From, raft.CurrentTerm, hashRequest.Index, hash)
            );
        }
    }

    /// <summary>
    /// Responds to a deferred hash request and reacts to changes in the CORRUPT alarms. Called after each apply and
    /// after a snapshot restore.
    /// </summary>
    void UpdateIntegrityState()
    {
        if (deferredHashRequest is { } hashRequest && CanApply && hashRequest.Index <= state.Applied)
        {
            deferredHashRequest = null;
            RespondToHashRequest(hashRequest);
        }

        DropResolvedFindings();
        var cluster = state.View.Cluster;
        if (ReferenceEquals(cluster.Diverged, diverged) && ReferenceEquals(cluster.Corrupted, corrupted))
            return;
        untrusted |= cluster.Diverged.Contains(self) && !diverged.Contains(self);
        (diverged, corrupted, alarmChangeIndex, comparison) = (
            cluster.Diverged,
            cluster.Corrupted,
            state.Applied,
            null
        );
        UpdateCorruptionState();
    }

    List<NodeId> OtherMembers()
    {
        var config = raft.Status.Config;
        return [.. config.Voters.Concat(config.Learners).Where(member => member != self)];
    }

    /// <summary>
    /// Runs the leader's periodic state comparison. Returns <c>false</c> if the leader's own state is unusable and it
    /// is transferring leadership.
    /// </summary>
    bool CompareStates()
    {
        if (diverged.Contains(self))
        {
            TryTransferLeadership();
            return false;
        }
        if (!halted)
            ProposeCorruptionAlarms();
        TransferLeadershipIfCorrupt();
        if (halted)
            return false;

        if (now < nextComparisonTick)
            return true;
        nextComparisonTick = now + options.Ticks(ComparisonIntervalMilliseconds);
        var others = OtherMembers();
        if (others.Count == 0)
            return true;
        if (
            comparison is null
            || others.TrueForAll(member => comparison.HasReported(member) || (!disputed && ReportsCorruption(member)))
            || now - comparisonStartTick > options.Ticks(ComparisonTimeoutMilliseconds)
        )
            BeginComparison();
        foreach (var member in others.Where(member => !comparison!.HasReported(member) || corrupted.Contains(member)))
        {
            integrityMessages.Add(new Message.HashRequest(self, member, raft.CurrentTerm, comparison!.Index));
        }

        return true;
    }

    void BeginComparison()
    {
        // Do not carry over disputes from older comparisons, because the member that disagreed may have been removed
        // since then.
        disputed = comparison?.Evaluate(state.Config).Disputed == true;
        (comparison, comparisonStartTick) = (new(state.Applied), now);
        proposedFor.Clear();
        comparison.Record(self, state.HashAt(state.Applied)!.Value);
    }

    void EvaluateComparison(StateComparison compared)
    {
        var verdict = compared.Evaluate(state.Config);
        disputed = verdict.Disputed || (disputed && verdict.Agreed.Count == 0);
        foreach (var member in verdict.Diverged.Where(member => !diverged.Contains(member) && proposedFor.Add(member)))
            RaiseDivergence(member);

        if (diverged.Count > 0 && compared.Index >= alarmChangeIndex)
        {
            foreach (var member in verdict.Agreed.Where(member => diverged.Contains(member) && proposedFor.Add(member)))
            {
                ProposeAsLeader(
                    new()
                    {
                        Divergence = new() { MemberId = member.Value, Healed = true },
                    }
                );
            }
        }

        if (verdict.Undecidable && proposedFor.Add(NodeId.None))
            RaiseDivergence(NodeId.None);
    }
}
