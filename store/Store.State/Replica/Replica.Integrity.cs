using System.Collections.Immutable;
using Store.Raft;

namespace Store.State;

/// <content>
/// Detects members whose state has diverged. Every second the leader asks all members for their running hash at the
/// index that it has applied; a member that is behind responds when it gets there. A member that differs from a
/// majority of the voters gets a CORRUPT alarm in its name, and is rebuilt. The alarm is cleared when a later
/// comparison finds that it agrees. A quorum of the voters never has this alarm at once.
/// </content>
public sealed partial class Replica
{
    const long ComparisonMilliseconds = 1_000;

    /// <summary>A member that has not answered by then will not: its hashes do not reach back so far.</summary>
    const long ComparisonMillisecondsMax = 10_000;

    readonly List<Message> integrityMessages = [];
    readonly List<NodeId> statesWanted = [];
    StateComparison? comparison;

    /// <summary>Whom this comparison has already been proposed for.</summary>
    readonly HashSet<NodeId> judged = [];
    long comparisonStartTick;
    long nextComparisonTick;

    /// <summary>What the leader wants to know and this member is not far enough for.</summary>
    Message.HashRequest? unanswered;

    ImmutableSortedSet<NodeId> diverged = [];

    /// <summary>Verdicts changed here: what was compared before says nothing of who has healed.</summary>
    LogIndex verdictIndex;

    ImmutableSortedSet<NodeId> corrupted = [];

    /// <summary>Voters differed when their states were compared last, and nobody could tell who was right.</summary>
    bool disputed;

    /// <summary>
    /// The state here is corrupt or may be the wrong one, and must not be sent. A wrong one would count twice:
    /// <list type="number">
    /// <item>Of three members the leader's state is wrong, another's is right, and the third is away.</item>
    /// <item>The third comes back, is behind the log, and is given the leader's state.</item>
    /// <item>Now two agree, and the right one is replaced.</item>
    /// </list>
    /// A third that comes back by the log decides. Else somebody has to remove the member that is wrong.
    /// </summary>
    public bool IsStateInDoubt => disputed || rebuilding || IsStateCorrupt;

    /// <summary>False: it is for the core.</summary>
    bool TakeIntegrityMessage(Message message)
    {
        switch (message)
        {
            case Message.HashRequest question when question.To == self:
                Answer(question);
                return true;
            case Message.HashReply answer when answer.To == self:
                if (!IsLeader || comparison?.Index != answer.Index)
                    return true;
                comparison.Tell(answer.From, answer.Hash);
                if (!ReportsCorruption(answer.From))
                    respondedIntact.Add(answer.From);
                Judge(comparison);
                return true;
            case Message.StateRequest request when request.To == self:
                // Behind what the asker has applied, the state could not take the place of its own.
                if (
                    (IsLeader || leader.IsNone)
                    && !diverged.Contains(self)
                    && !IsStateCorrupt
                    && state.Applied >= request.Applied
                    && state.Config.Contains(request.From)
                )
                    statesWanted.Add(request.From);
                return true;
            case Message.CorruptionReport report when report.To == self:
                TakeReport(report);
                return true;
            case Message.InstallSnapshot install when (rebuilding || halted) && restoring is null && install.To == self:
                raft.ReplaceState(install);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Corrupt files do not affect the running hash, so a degraded member can break a tie. Its report precedes
    /// the response, which would otherwise clear its alarm.</summary>
    void Answer(Message.HashRequest question)
    {
        if (!MayApply || question.Index > state.Applied)
            unanswered = question;
        else if (state.HashAt(question.Index) is { } hash)
        {
            ReportCorruption();
            integrityMessages.Add(new Message.HashReply(self, question.From, raft.CurrentTerm, question.Index, hash));
        }
    }

    /// <summary>After each apply, and when the state was replaced.</summary>
    void FollowVerdicts()
    {
        if (unanswered is { } question && MayApply && question.Index <= state.Applied)
        {
            unanswered = null;
            Answer(question);
        }

        DropSettledFindings();
        var cluster = state.View.Cluster;
        if (ReferenceEquals(cluster.Diverged, diverged) && ReferenceEquals(cluster.Corrupted, corrupted))
            return;
        untrusted |= cluster.Diverged.Contains(self) && !diverged.Contains(self);
        (diverged, corrupted, verdictIndex, comparison) = (cluster.Diverged, cluster.Corrupted, state.Applied, null);
        FollowCorruption();
    }

    List<NodeId> Others()
    {
        var config = raft.Status.Config;
        return [.. config.Voters.Concat(config.Learners).Where(member => member != self)];
    }

    /// <summary>On the leader, periodically. False: its state cannot be used, and it is handing over.</summary>
    bool CompareStates()
    {
        if (diverged.Contains(self))
        {
            HandOver();
            return false;
        }
        if (!halted)
            ProposeCorruptionAlarms();
        LeaveLeadershipIfCorrupt();
        if (halted)
            return false;

        if (now < nextComparisonTick)
            return true;
        nextComparisonTick = now + options.Ticks(ComparisonMilliseconds);
        var others = Others();
        if (others.Count == 0)
            return true;
        if (
            comparison is null
            || others.TrueForAll(member => comparison.HasTold(member) || (!disputed && ReportsCorruption(member)))
            || now - comparisonStartTick > options.Ticks(ComparisonMillisecondsMax)
        )
            Begin();
        foreach (var member in others.Where(member => !comparison!.HasTold(member) || corrupted.Contains(member)))
        {
            integrityMessages.Add(new Message.HashRequest(self, member, raft.CurrentTerm, comparison!.Index));
        }

        return true;
    }

    void Begin()
    {
        // Whoever differed may be gone: what the last comparison has found counts, and nothing from before.
        disputed = comparison?.Judge(state.Config).Disputed == true;
        (comparison, comparisonStartTick) = (new(state.Applied), now);
        judged.Clear();
        comparison.Tell(self, state.HashAt(state.Applied)!.Value);
    }

    void Judge(StateComparison compared)
    {
        var verdict = compared.Judge(state.Config);
        disputed = verdict.Disputed || (disputed && verdict.Agreed.Count == 0);
        foreach (var member in verdict.Diverged.Where(member => !diverged.Contains(member) && judged.Add(member)))
            RaiseDivergence(member);

        if (diverged.Count > 0 && compared.Index >= verdictIndex)
        {
            foreach (var member in verdict.Agreed.Where(member => diverged.Contains(member) && judged.Add(member)))
            {
                ProposeAsLeader(
                    new()
                    {
                        Divergence = new() { MemberId = member.Value, Healed = true },
                    }
                );
            }
        }

        if (verdict.Undecidable && judged.Add(NodeId.None))
            RaiseDivergence(NodeId.None);
    }
}
