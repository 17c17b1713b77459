using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// The role of a member that checks whether it could win an election before it increments its term (Raft dissertation
/// §9.6). This lets a partitioned member rejoin without disrupting the leader.
/// </summary>
sealed class PreCandidate(RaftNode node) : Role(node)
{
    readonly Ballot ballot = new();
    ElectionTimer timer = new(node.RandomElectionTimeout());

    public override RaftRole Kind => RaftRole.PreCandidate;

    public override void Enter()
    {
        foreach (var voter in Node.Config.Voters)
        {
            if (voter == Node.Id)
                continue;
            Node.Send(new Message.PreVote(Node.Id, voter, Node.Term.Next, Node.Log.LastIndex, Node.Log.LastTerm));
        }
        Count(Node.Id, granted: true);
    }

    public override void Tick()
    {
        if (timer.Tick())
            Node.Campaign(transfer: false);
    }

    public override void Step(Message message)
    {
        switch (message)
        {
            case Message.PreVoteReply { Granted: false } reply:
                Count(reply.From, granted: false);
                break;
            case Message.PreVoteReply reply when reply.Term == Node.Term.Next:
                Count(reply.From, granted: true);
                break;
            case Message.AppendEntries or Message.Heartbeat:
                Node.FollowAndStep(message);
                break;
            case Message.TimeoutNow:
                Node.Campaign(transfer: true);
                break;
        }
    }

    void Count(NodeId voter, bool granted)
    {
        ballot.Record(voter, granted);
        switch (ballot.Outcome(Node.Config))
        {
            case VoteOutcome.Won:
                Node.BecomeCandidate(transfer: false);
                break;
            case VoteOutcome.Lost:
                Node.BecomeFollower(Node.Term, NodeId.None);
                break;
        }
    }
}
