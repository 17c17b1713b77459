using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// The role of a member that has started a new term, voted for itself and is requesting votes (Raft §5.2).
/// </summary>
/// <remarks>
/// The candidate does not send vote requests or count its own vote until its term, vote and log are durable. Sending
/// the requests earlier would allow this sequence:
/// <list type="number">
/// <item>Member A has entry 9 only in memory and campaigns in term 4. Member B, which has entry 9 on disk, grants its
/// vote. Entry 9 is committed because B and the previous leader have stored it.</item>
/// <item>Member A crashes before entry 9 or term 4 reaches its disk.</item>
/// <item>Member A campaigns in term 4 again, this time without entry 9. Member C rejects the request, but B's delayed
/// vote from the first campaign elects A. The new leader then overwrites a committed entry.</item>
/// </list>
/// </remarks>
sealed class Candidate(RaftNode node, bool transfer) : Role(node)
{
    readonly Ballot ballot = new();
    ElectionTimer timer = new(node.RandomElectionTimeout());

    /// <summary>
    /// Whether the candidate's own vote is durable, which means that its vote requests have been sent.
    /// </summary>
    bool requestsSent;

    public override RaftRole Kind => RaftRole.Candidate;

    /// <summary>
    /// Hides the new term until the vote requests have been sent, which can take seconds on a slow disk. Revealing the
    /// term earlier would allow this sequence:
    /// <list type="number">
    /// <item>The leader transfers leadership to B, which starts the next term and waits for its disk.</item>
    /// <item>The leader sends a heartbeat, learns of the new term and steps down, leaving no leader.</item>
    /// <item>Another member campaigns in the following term, so leadership changes twice.</item>
    /// </list>
    /// </summary>
    public override bool HidesTerm => !requestsSent;

    public override void Enter()
    {
        foreach (var voter in Node.Config.Voters)
        {
            Node.SendWhenDurable(
                voter == Node.Id
                    ? new Message.VoteReply(Node.Id, Node.Id, Node.Term, Granted: true)
                    : new Message.RequestVote(
                        Node.Id,
                        voter,
                        Node.Term,
                        Node.Log.LastIndex,
                        Node.Log.LastTerm,
                        transfer
                    )
            );
        }
    }

    public override void Tick()
    {
        if (requestsSent && timer.Tick())
            Node.Campaign(transfer: false);
    }

    public override void Step(Message message)
    {
        switch (message)
        {
            case Message.VoteReply reply:
                Count(reply);
                break;
            case Message.AppendEntries or Message.Heartbeat:
                Node.FollowAndStep(message);
                break;
        }
    }

    void Count(Message.VoteReply reply)
    {
        requestsSent |= reply.From == Node.Id;
        ballot.Record(reply.From, reply.Granted);
        switch (ballot.Outcome(Node.Config))
        {
            case VoteOutcome.Won:
                Node.BecomeLeader();
                break;
            case VoteOutcome.Lost:
                Node.BecomeFollower(Node.Term, NodeId.None);
                break;
        }
    }
}
