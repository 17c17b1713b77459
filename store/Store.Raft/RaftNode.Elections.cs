namespace Store.Raft;

/// <summary>Terms, votes and the change of roles.</summary>
public sealed partial class RaftNode
{
    internal RaftOptions Options { get; }

    internal NodeId Id => Options.Id;

    internal Term Term { get; private set; }

    internal NodeId VotedFor { get; private set; }

    internal MembershipConfig Config { get; private set; }

    /// <summary>
    /// A write has waited for longer than an election timeout. Whoever leads so can replicate and even commit, by the
    /// others' disks, but applies nothing any more: it answers no read, renews no lease, and in the end revokes leases
    /// whose clients have asked for renewal all the time.
    /// </summary>
    public bool DiskHangs => Disk.OldestWait > Options.ElectionTimeoutTicks;

    /// <summary>
    /// A voter does not campaign while it recovers, while its disk hangs, or before it has applied every committed
    /// membership change: it would count votes in an outdated configuration, whose quorums need not overlap.
    /// </summary>
    internal bool MayStand => Config.Voters.Contains(Id) && !DiskHangs && !Disk.Recovering && IsConfigCurrent();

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

    /// <summary>This member has followed a leader, or led, since it started.</summary>
    internal bool LeaderSeen { get; set; }

    /// <summary>
    /// Ticks without a leader after which this member stands: one to two election timeouts, so that members seldom
    /// stand together (Raft §5.2). The only voter waits for nobody. Until a member has heard of a leader, the whole
    /// cluster is probably starting, and it stands sooner. If it only comes back to a cluster that works, its pre-vote
    /// is refused and disturbs nobody.
    /// </summary>
    internal int DrawElectionTimeout()
    {
        if (Config.Voters.Count == 1 && Config.Voters.Contains(Id))
            return 1;
        return LeaderSeen
            ? random.Next(Options.ElectionTimeoutTicks, 2 * Options.ElectionTimeoutTicks)
            : random.Next(1, Options.ElectionTimeoutTicks);
    }

    /// <summary>Once the leader's process has ended. The first tick passes in any case, so that the others know it,
    /// too.</summary>
    internal int DrawTimeoutWithoutLeader() => random.Next(2, Math.Max(3, Options.ElectionTimeoutTicks));

    /// <summary>Starts an election, where this member may stand: with a pre-vote, or at once when the leader itself
    /// hands over.</summary>
    internal void Campaign(bool transfer)
    {
        if (!MayStand)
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
        LeaderSeen = true;
        Become(new Leader(this));
    }

    internal void BecomeFollower(Term term, NodeId leader)
    {
        Invariant.Require(term >= Term);
        if (term > Term)
            (Term, VotedFor) = (term, NodeId.None);
        LeaderSeen |= !leader.IsNone;
        Become(new Follower(this, leader));
    }

    /// <summary>Somebody leads this term: follows, and takes what it sent.</summary>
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
    /// Takes over a later term, where it is a real one. False when the message is to be ignored: while this member
    /// hears a leader, nobody may unseat it (dissertation §4.2.3), unless the leader itself asked for the election.
    /// </summary>
    bool AdmitLaterTerm(Message message)
    {
        switch (message)
        {
            case Message.PreVote:
                // A leader that asks for a pre-vote has stepped down.
                return !role.HearsLeader || message.From == role.LeaderId;
            case Message.PreVoteReply { Granted: true }:
                // Speaks of a term that nobody has entered yet.
                return true;
            case Message.RequestVote { Transfer: false } when role.HearsLeader:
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
    /// A leader or candidate of the past hears of the present and steps down. This also frees a member that is stuck in
    /// a later term than its leader: votes it asks for are ignored by those who hear the leader, so the leader itself
    /// must learn of the term.
    /// </summary>
    void AnswerOldTerm(Message message)
    {
        if (role.IsSilent)
            return;
        switch (message)
        {
            case Message.AppendEntries or Message.Heartbeat:
                Send(new Message.HeartbeatReply(Id, message.From, Term, ReadContext: 0));
                break;
            case Message.PreVote:
                Send(new Message.PreVoteReply(Id, message.From, Term, Granted: false));
                break;
            case Message.RequestVote:
                Send(new Message.VoteReply(Id, message.From, Term, Granted: false));
                break;
        }
    }

    /// <summary>
    /// A grant is not a promise, but it moves this member to the sender's current term, durably. No election is
    /// therefore more than one term ahead of a quorum, which gives a recovering member a bound on its lost votes.
    /// </summary>
    void OnPreVote(Message.PreVote request)
    {
        var free = request.Term > Term || VotedFor == request.From || (VotedFor.IsNone && role.LeaderId.IsNone);
        if (!free || !IsUpToDate(request.LastIndex, request.LastTerm))
        {
            Send(new Message.PreVoteReply(Id, request.From, Term, Granted: false));
            return;
        }
        if (request.Term > Term.Next)
            BecomeFollower(new(request.Term.Value - 1), NodeId.None);
        SendWhenDurable(new Message.PreVoteReply(Id, request.From, request.Term, Granted: true));
    }

    /// <summary>One vote a term, and only for a log that is not behind (Raft §5.2, §5.4.1). A learner votes too: the
    /// candidate may know that it was promoted.</summary>
    void OnRequestVote(Message.RequestVote request)
    {
        var free = VotedFor == request.From || (VotedFor.IsNone && role.LeaderId.IsNone);
        if (!free || !IsUpToDate(request.LastIndex, request.LastTerm))
        {
            Send(new Message.VoteReply(Id, request.From, Term, Granted: false));
            return;
        }
        VotedFor = request.From;
        role.VoteGranted();
        SendWhenDurable(new Message.VoteReply(Id, request.From, Term, Granted: true));
    }
}
