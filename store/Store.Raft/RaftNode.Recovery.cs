using System.Collections.Immutable;

namespace Store.Raft;

/// <content>
/// Recovery of a member that has lost log entries or its vote. docs/design/recovery.md has the safety argument.
/// <list type="number">
/// <item>The member asks a quorum of intact voters for their terms. The highest one plus two is the fence: a term above
/// every election in which the member may have taken part.</item>
/// <item>It asks again, and each recipient enters the fence term before it responds. The log of a responder that the
/// others could elect is the floor: it covers every entry that was committed with this member's help.</item>
/// <item>It replicates again, and judges candidates as if its log reached the floor. When the log on disk does, the
/// recovery is complete.</item>
/// </list>
/// Only <see cref="HardState.Recovering"/> is durable, so a restart begins again with the first step.
/// </content>
public sealed partial class RaftNode
{
    /// <summary>Set during the first two steps, in which all other messages are ignored.</summary>
    Survey? survey;

    /// <summary>Set during the third step.</summary>
    LogEnd? floor;

    /// <summary>The sender of the latest ignored message. It may be the only current member that is known
    /// here.</summary>
    NodeId lastCaller;

    public RecoveryPhase Recovery =>
        survey is not null ? RecoveryPhase.WaitingForQuorum
        : floor is not null ? RecoveryPhase.CatchingUp
        : RecoveryPhase.None;

    void BeginRecovery()
    {
        (Disk.Recovering, floor) = (true, null);
        BecomeFollower(Term, NodeId.None);
        BeginSurvey(Term.Zero);
    }

    void BeginSurvey(Term fence)
    {
        survey = new((ulong)random.NextInt64(), fence);
        SendRecoveryRequests();
    }

    /// <summary>Repeated at every tick, also to members that have responded: their configuration may change.</summary>
    void SendRecoveryRequests()
    {
        if (survey is null)
            return;
        foreach (var member in Config.Voters.Union(survey.NamedVoters).Add(lastCaller).Except([Id, NodeId.None]))
            Send(survey.Request(Id, member));
    }

    void StepInSurvey(Survey current, Message message)
    {
        lastCaller = message.From;
        if (message is not Message.RecoveryReply reply || current.Record(reply) is not { } end)
            return;
        if (current.Fence == Term.Zero)
        {
            BecomeFollower(Term.Max(Term, current.HighestTerm.Next.Next), NodeId.None);
            BeginSurvey(Term);
            return;
        }
        (survey, floor) = (null, end);
        FinishRecoveryIfCaughtUp();
    }

    void FinishRecoveryIfCaughtUp()
    {
        if (floor is { } end && Log.TermAt(Disk.Stable) is { } term && new LogEnd(term, Disk.Stable).Covers(end))
            (Disk.Recovering, floor) = (false, null);
    }

    void OnRecoveryRequest(Message.RecoveryRequest request)
    {
        if (Disk.Recovering)
            return;
        if (request.Term > Term)
        {
            var wasLeader = role.Kind == RaftRole.Leader;
            BecomeFollower(request.Term, NodeId.None);
            // The cluster need not wait for an election timeout.
            if (wasLeader)
                Campaign(transfer: false);
        }
        var end = new LogEnd(Log.LastTerm, Log.LastIndex);
        SendWhenDurable(new Message.RecoveryReply(Id, request.From, Term, request.Nonce, end, VotersForRecovery()));
    }

    ImmutableSortedSet<NodeId> VotersForRecovery()
    {
        if (!IsConfigCurrent())
            return [];
        if (Config.Voters.Count != 2)
            return Config.Voters;
        // One of two voters answers for both, which no longer holds if the other has already applied a third one.
        return Config.Voters.Union(
            Log.Slice(Commit.Next, Log.LastIndex, long.MaxValue / 2)
                .Where(entry => entry.Kind == EntryKind.ConfigChange)
                .Select(entry => ConfigChange.Decode(entry.Data))
                .Where(change => change.Kind is ConfigChangeKind.AddVoter or ConfigChangeKind.Promote)
                .Select(change => change.Node)
        );
    }

    /// <summary>The election restriction (Raft §5.4.1), including entries that may have been lost.</summary>
    bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        Log.IsUpToDate(lastIndex, lastTerm) && (floor is not { } end || new LogEnd(lastTerm, lastIndex).Covers(end));
}
