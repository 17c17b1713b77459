using Store.Raft.Hosting;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// The role of a member that replicates the leader's log, votes, and starts an election when it loses contact with the
/// leader. Learners and removed members are followers that never campaign.
/// </summary>
sealed class Follower(RaftNode node, NodeId leader) : Role(node)
{
    /// <summary>
    /// The maximum size in bytes of the proposals forwarded in one message, unless a single entry is larger.
    /// </summary>
    const int MaxProposeBytes = 4 << 20;

    ElectionTimer timer = new(node.RandomElectionTimeout());
    NodeId leader = leader;

    /// <summary>
    /// Whether the connection to the leader was lost and no message from the leader has arrived since.
    /// </summary>
    bool isLeaderLost;

    public override RaftRole Kind => RaftRole.Follower;

    public override NodeId LeaderId => leader;

    public override bool HasLeaderContact =>
        !leader.IsNone && !isLeaderLost && timer.Elapsed < Node.Options.ElectionTimeoutTicks;

    public override void Tick()
    {
        if (timer.Tick())
            Node.Campaign(transfer: false);
    }

    /// <summary>
    /// Recomputes the election timeout if there is no leader. A starting member learns the cluster size from the first
    /// log entries. If it turns out to be the only voter, it can start an election without waiting for the original
    /// timeout.
    /// </summary>
    public override void ConfigChanged()
    {
        if (leader.IsNone)
            timer = new(Node.RandomElectionTimeout());
    }

    public override void VoteGranted() => timer.Reset();

    /// <summary>
    /// Shortens the election timeout when the connection to the leader is lost. The operating system closes the
    /// connections of a process that exits, so followers detect a crashed leader sooner than an unresponsive leader. A
    /// false alarm is harmless. If the leader is still running, its next heartbeat restores the normal timeout. Members
    /// that are still in contact with the leader also reject this member's pre-vote.
    /// </summary>
    public override void ReportUnreachable(NodeId id)
    {
        if (id != leader || isLeaderLost)
            return;
        isLeaderLost = true;
        timer = new(Node.RandomLeaderLostTimeout());
    }

    public override void Step(Message message)
    {
        switch (message)
        {
            case Message.AppendEntries append:
                RecordLeaderContact(append);
                Node.HandleAppend(append);
                break;
            case Message.Heartbeat heartbeat:
                RecordLeaderContact(heartbeat);
                Node.HandleHeartbeat(heartbeat);
                break;
            case Message.TimeoutNow:
                Node.Campaign(transfer: true);
                break;
            case Message.ReadIndexReply reply:
                Node.CompleteRead(reply.Context, reply.Index);
                break;
        }
    }

    public override ProposeError Propose(IReadOnlyList<ProposedEntry> entries)
    {
        if (leader.IsNone)
            return ProposeError.NoLeader;
        // Split large batches, because a message that exceeds the transport's size limit would be dropped with all of
        // its proposals.
        for (var first = 0; first < entries.Count; )
        {
            var next = first;
            var bytes = 0L;
            while (next < entries.Count && (next == first || bytes + entries[next].Data.Length <= MaxProposeBytes))
                bytes += entries[next++].Data.Length;
            var part = next - first == entries.Count ? entries : [.. entries.Skip(first).Take(next - first)];
            Node.Send(new Message.Propose(Node.Id, leader, Node.Term, part));
            first = next;
        }

        return ProposeError.None;
    }

    public override void ReadIndex(NodeId from, Term term, ulong context)
    {
        // Forward a request only once. Otherwise it could loop between two members that each consider the other the
        // leader.
        if (leader.IsNone || from != Node.Id)
            return;
        Node.Send(new Message.ReadIndexRequest(Node.Id, leader, Node.Term, context));
    }

    public override void TransferLeadership(NodeId target)
    {
        if (!leader.IsNone)
            Node.Send(new Message.TransferLeader(Node.Id, leader, Node.Term, target));
    }

    void RecordLeaderContact(Message message)
    {
        Invariant.Require(leader.IsNone || leader == message.From, "a term has at most one leader");
        leader = message.From;
        // Keep the shortened timeout, because the leader may have sent this message just before it exited.
        if (isLeaderLost && timer.Elapsed == 0)
            return;
        if (isLeaderLost || !Node.HasKnownLeader)
        {
            isLeaderLost = false;
            Node.HasKnownLeader = true;
            timer = new(Node.RandomElectionTimeout());
        }
        timer.Reset();
    }
}
