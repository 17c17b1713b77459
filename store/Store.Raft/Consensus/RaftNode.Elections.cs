using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>Implements terms, voting and role transitions.</summary>
public sealed partial class RaftNode
{
    internal RaftOptions Options { get; }

    internal NodeId Id => Options.Id;

    internal Term Term { get; private set; }

    internal NodeId VotedFor { get; private set; }

    internal MembershipConfig Config { get; private set; }

    /// <summary>
    /// Whether a disk write has been pending for longer than an election timeout. A leader with a stalled disk can
    /// still replicate entries and commit them on the followers' disks, but it cannot apply them. Such a leader cannot
    /// serve reads or renew leases. It would eventually revoke leases even though their clients kept trying to renew
    /// them.
    /// </summary>
    public bool IsDiskStalled => Disk.OldestPendingTicks > Options.ElectionTimeoutTicks;

    /// <summary>
    /// Whether this member may start an election. A voter must not campaign while it is recovering or while its disk is
    /// stalled. It must also have applied every committed membership change, because the quorums of an outdated
    /// configuration might not overlap with the current ones.
    /// </summary>
    internal bool CanCampaign => Config.Voters.Contains(Id) && !IsDiskStalled && !Disk.Recovering && IsConfigCurrent();

    bool IsConfigCurrent()
    {
        if (RestorePending)
            return false;
        for (var index = AppliedIndex.Next; index <= Commit; index = index.Next)
        {
            if (Log[index].Kind == EntryKind.ConfigChange)
                return false;
        }
        return true;
    }

    /// <summary>Whether this member has followed a leader or been the leader since it started.</summary>
    internal bool HasKnownLeader { get; set; }

    /// <summary>
    /// Returns the number of ticks without a leader after which this member starts an election. The value is randomized
    /// between one and two election timeouts to avoid split votes (Raft §5.2). The only voter of a cluster does not
    /// wait. A member that has not seen a leader yet uses a shorter timeout, because the whole cluster is probably
    /// starting. If the member is instead rejoining a healthy cluster, its pre-vote is rejected and causes no
    /// disruption.
    /// </summary>
    internal int RandomElectionTimeout()
    {
        if (Config.Voters.Count == 1 && Config.Voters.Contains(Id))
            return 1;
        return HasKnownLeader
            ? random.Next(Options.ElectionTimeoutTicks, 2 * Options.ElectionTimeoutTicks)
            : random.Next(1, Options.ElectionTimeoutTicks);
    }

    /// <summary>
    /// Returns the shorter election timeout that is used after the leader's process has exited. At least one tick
    /// always elapses, so that the other members detect the exit too.
    /// </summary>
    internal int RandomLeaderLostTimeout() => random.Next(2, Math.Max(3, Options.ElectionTimeoutTicks));

    /// <summary>
    /// Starts an election if this member is eligible. The election begins with a pre-vote, except during a leadership
    /// transfer.
    /// </summary>
    internal void Campaign(bool transfer)
    {
        if (!CanCampaign)
            BecomeFollower(Term, NodeId.None);
        else if (transfer)
            BecomeCandidate(transfer: true);
        else
            Become(new PreCandidate(this));
    }

    internal void BecomeCandidate(bool transfer)
    {
        Term = Term.Next;
        VotedFor = Id;
        Become(new Candidate(this, transfer));
    }

    internal void BecomeLeader()
    {
        HasKnownLeader = true;
        Become(new Leader(this));
    }

    internal void BecomeFollower(Term term, NodeId leader)
    {
        Invariant.Require(term >= Term);
        if (term > Term)
        {
            Term = term;
            VotedFor = NodeId.None;
        }
        HasKnownLeader |= !leader.IsNone;
        Become(new Follower(this, leader));
    }

    /// <summary>
    /// Becomes a follower of the sender, which is the leader of the current term, and then processes its message.
    /// </summary>
    internal void FollowAndStep(Message message)
    {
        BecomeFollower(Term, message.From);
        role.Step(message);
    }

    void Become(Role role)
    {
        this.role = role;
        role.Enter();
    }

    void StepInTerm(Message message)
    {
        switch (message)
        {
            case Message.PreVote preVote:
                OnPreVote(preVote);
                break;
            case Message.RequestVote request:
                OnRequestVote(request);
                break;
            default:
                role.Step(message);
                break;
        }
    }

    /// <summary>
    /// Handles a message from a later term. This member adopts the term unless the message is part of a pre-vote.
    /// Returns <c>false</c> if the message must be ignored. A member that is in contact with a leader ignores vote
    /// requests (Raft dissertation §4.2.3), except during a leadership transfer.
    /// </summary>
    bool HandleLaterTerm(Message message)
    {
        switch (message)
        {
            case Message.PreVote:
                // If the current leader sends a pre-vote, it has stepped down, so its request is not ignored.
                return !role.HasLeaderContact || message.From == role.LeaderId;
            case Message.PreVoteReply { Granted: true }:
                // Do not adopt the term of a granted pre-vote, because no member has entered that term yet.
                return true;
            case Message.RequestVote { Transfer: false } when role.HasLeaderContact:
                return false;
            case Message.AppendEntries or Message.Heartbeat:
                BecomeFollower(message.Term, message.From);
                return true;
            default:
                BecomeFollower(message.Term, NodeId.None);
                return true;
        }
    }

    /// <summary>
    /// Sends the current term to a leader or candidate from an earlier term, so that the sender steps down. This
    /// response also lets a member rejoin the cluster when its term is later than the leader's. The other members
    /// ignore its vote requests while they are in contact with the leader, so the leader must learn of the later term
    /// directly.
    /// </summary>
    void RespondToStaleTerm(Message message)
    {
        if (role.HidesTerm)
            return;
        switch (message)
        {
            case Message.AppendEntries or Message.Heartbeat:
                Send(new Message.HeartbeatReply(Id, message.From, Term, ReadContext: 0));
                break;
            case Message.PreVote request:
                RejectPreVote(request);
                break;
            case Message.RequestVote:
                Send(new Message.VoteReply(Id, message.From, Term, Granted: false));
                break;
        }
    }

    /// <summary>
    /// Handles a pre-vote request. Granting a pre-vote is not binding, but this member advances to the sender's current
    /// term and persists that term first. The term of an election is therefore at most one higher than a term that a
    /// quorum has persisted. A recovering member uses this guarantee to bound the terms in which it may have voted.
    /// </summary>
    void OnPreVote(Message.PreVote request)
    {
        var canVote = request.Term > Term || VotedFor == request.From || (VotedFor.IsNone && role.LeaderId.IsNone);
        if (!canVote || !IsUpToDate(request.LastIndex, request.LastTerm))
        {
            RejectPreVote(request);
            return;
        }
        if (request.Term > Term.Next)
            BecomeFollower(new(request.Term.Value - 1), NodeId.None);
        SendWhenDurable(new Message.PreVoteReply(Id, request.From, request.Term, Granted: true));
    }

    void RejectPreVote(Message.PreVote request)
    {
        var index = LogIndex.Min(Commit, request.LastIndex);
        LogEnd committed = Log.TermAt(index) is { } term ? new(term, index) : default;
        Send(new Message.PreVoteReply(Id, request.From, Term, Granted: false, committed));
    }

    /// <summary>
    /// Advances the commit index without a leader. Otherwise, a member that has not learned that a removal is committed
    /// could wait forever for the vote of the removed member, which has a longer log but can no longer campaign.
    /// </summary>
    void LearnCommitted(LogEnd entry)
    {
        if (role.Kind == RaftRole.Leader || entry.Index <= Commit || Log.TermAt(entry.Index) != entry.Term)
            return;
        CommitTo(entry.Index);
        if (role.Kind != RaftRole.Follower && !IsConfigCurrent())
            BecomeFollower(Term, NodeId.None);
    }

    /// <summary>
    /// Grants at most one vote per term, and only to a candidate whose log is up to date (Raft §5.2, §5.4.1). Learners
    /// also vote, because the candidate may already know that the learner has been promoted.
    /// </summary>
    void OnRequestVote(Message.RequestVote request)
    {
        var canVote = VotedFor == request.From || (VotedFor.IsNone && role.LeaderId.IsNone);
        if (!canVote || !IsUpToDate(request.LastIndex, request.LastTerm))
        {
            Send(new Message.VoteReply(Id, request.From, Term, Granted: false));
            return;
        }
        VotedFor = request.From;
        role.VoteGranted();
        SendWhenDurable(new Message.VoteReply(Id, request.From, Term, Granted: true));
    }
}
