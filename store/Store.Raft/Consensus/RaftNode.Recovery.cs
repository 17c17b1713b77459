using System.Collections.Immutable;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Recovery;

namespace Store.Raft.Consensus;

/// <content>
/// Implements recovery for a member that has lost log entries or its vote. See docs/design/recovery.md for the safety
/// argument.
/// <list type="number">
/// <item>The member queries a quorum of intact voters for their terms. It adds two to the highest term and uses the
/// result as the fence term. The fence term is later than every election in which the member may have
/// participated.</item>
/// <item>The member moves a quorum to the fence term, with one round of requests per term. In the last round, it picks
/// a responder that could win an election among the responders. The last log position of that responder is called the
/// floor. The floor includes every entry that was committed with this member's acknowledgment.</item>
/// <item>The member resumes replication. It votes only for candidates whose logs are at least as up to date as the
/// floor. Recovery is complete when the member's on-disk log reaches the floor.</item>
/// </list>
/// Only <see cref="HardState.Recovering"/> is persisted, so a restart repeats the procedure from the first step.
/// </content>
public sealed partial class RaftNode
{
    /// <summary>
    /// The current round of recovery requests. It is set throughout the recovery, because the last round stays open in
    /// the third step. During the first two steps, all other messages are ignored.
    /// </summary>
    RecoveryRound? recoveryRound;

    /// <summary>
    /// The position that the log must reach to complete recovery. It is set during the third step of recovery.
    /// </summary>
    LogEnd? floor;

    /// <summary>
    /// The sender of the last message received during a recovery round. Recovery requests are also sent to this member,
    /// because all other members in the local configuration may have been replaced.
    /// </summary>
    NodeId lastSender;

    public RecoveryPhase Recovery =>
        recoveryRound is null ? RecoveryPhase.None
        : floor is null ? RecoveryPhase.WaitingForQuorum
        : RecoveryPhase.CatchingUp;

    void BeginRecovery()
    {
        Disk.Recovering = true;
        floor = null;
        BeginRecoveryRound(Term.Zero, fence: Term.Zero);
    }

    void BeginRecoveryRound(Term term, Term fence)
    {
        BecomeFollower(Term.Max(Term, term), NodeId.None);
        recoveryRound = new((ulong)random.NextInt64(), term, fence);
        SendRecoveryRequests();
    }

    /// <summary>
    /// Sends the recovery requests. They are repeated on every tick without a leader, even to members that have already
    /// responded, because their configuration may change.
    /// </summary>
    void SendRecoveryRequests()
    {
        if (recoveryRound is null || role.HasLeaderContact)
            return;
        foreach (
            var member in Config.Voters.Union(recoveryRound.ReportedVoters).Add(lastSender).Except([Id, NodeId.None])
        )
            Send(recoveryRound.Request(Id, member));
    }

    void StepInRecoveryRound(RecoveryRound current, Message message)
    {
        lastSender = message.From;
        if (message is not Message.RecoveryReply reply || current.Record(reply) is not { } end)
            return;
        // A term begins only after a quorum has entered the previous one. If a round skipped terms and reached only one
        // member, a later recovery of that member could end below a term in which it has granted a pre-vote.
        if (current.Fence == Term.Zero)
            BeginRecoveryRound(Term.Max(Term, current.HighestTerm), fence: current.HighestTerm.Next.Next);
        else if (Term < current.Fence)
            BeginRecoveryRound(Term.Next, current.Fence);
        else
            floor = end;
        FinishRecoveryIfCaughtUp();
    }

    /// <summary>
    /// Lowers the floor if later responses to the last round allow it. Every result of that round covers the committed
    /// entries, but the first one may also include uncommitted entries that no remaining voter has:
    /// <list type="number">
    /// <item>In the cluster {1, 2, 3}, leader 2 appends its own removal, then entries that reach no follower.</item>
    /// <item>Member 3 recovers before the others apply the removal, so its floor is the end of member 2's log.</item>
    /// <item>Member 2 applies the removal and can no longer campaign. Member 1 needs the vote of member 3.</item>
    /// </list>
    /// </summary>
    void LowerFloor(Message.RecoveryReply reply)
    {
        if (floor is not { } current || recoveryRound?.Record(reply) is not { } end || end.Covers(current))
            return;
        floor = end;
        FinishRecoveryIfCaughtUp();
    }

    void FinishRecoveryIfCaughtUp()
    {
        if (floor is { } end && Log.TermAt(Disk.Stable) is { } term && new LogEnd(term, Disk.Stable).Covers(end))
        {
            Disk.Recovering = false;
            recoveryRound = null;
            floor = null;
        }
    }

    void OnRecoveryRequest(Message.RecoveryRequest request)
    {
        if (Disk.Recovering)
            return;
        if (request.Term > Term)
        {
            var wasFollower = role.Kind == RaftRole.Follower;
            BecomeFollower(request.Term, NodeId.None);
            // Campaign immediately so that the cluster does not have to wait for an election timeout.
            if (!wasFollower)
                Campaign(transfer: false);
        }
        SendWhenDurable(new Message.RecoveryReply(Id, request.From, Term, request.Nonce, LogEnd, VotersForRecovery()));
    }

    ImmutableSortedSet<NodeId> VotersForRecovery()
    {
        if (!IsConfigCurrent())
            return [];
        if (Config.Voters.Count != 2)
            return Config.Voters;
        // In a cluster with two voters, one response is enough to recover. This is unsafe if the other voter has
        // already applied a change that adds a third voter, so voters from uncommitted changes are reported as well.
        return Config.Voters.Union(
            Log.Slice(Commit.Next, Log.LastIndex, long.MaxValue / 2)
                .Where(entry => entry.Kind == EntryKind.ConfigChange)
                .Select(entry => ConfigChange.Decode(entry.Data))
                .Where(change => change.Kind is ConfigChangeKind.AddVoter or ConfigChangeKind.Promote)
                .Select(change => change.Node)
        );
    }

    /// <summary>
    /// Applies the election restriction (Raft §5.4.1), taking into account entries that this member may have lost.
    /// </summary>
    bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        Log.IsUpToDate(lastIndex, lastTerm) && (floor is not { } end || new LogEnd(lastTerm, lastIndex).Covers(end));
}
