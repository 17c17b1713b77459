using Store.Raft;
using Store.Raft.Consensus;

namespace Store.State.Replicas;

/// <summary>Runs the leadership transfer that a client has requested. At most one is in progress.</summary>
sealed class RequestedTransfer(
    NodeId self,
    RaftNode raft,
    TickClock clock,
    LeaderTracker leader,
    EffectBuffer<Reply> replies
)
{
    (ulong RequestId, NodeId Target, long DeadlineTick)? current;

    public void Start(ulong requestId, NodeId target)
    {
        var error = Validate(target);
        if (error != StoreError.None || target == self)
        {
            replies.Add(new Reply(requestId, error, Result: null));
            return;
        }

        // Allow one election timeout for the Raft core to complete the transfer and another for the target's election.
        current = (requestId, target, clock.Now + 2 * clock.ElectionTimeout);
        raft.TransferLeadership(target);
    }

    public void Tick()
    {
        if (current is { } transfer && clock.Now >= transfer.DeadlineTick)
            Finish(transfer.RequestId, StoreError.Timeout);
    }

    public void OnLeaderChanged()
    {
        if (current is { } transfer && leader.IsKnown && leader.Id != self)
            Finish(transfer.RequestId, leader.Id == transfer.Target ? StoreError.None : StoreError.LeaderChanged);
    }

    StoreError Validate(NodeId target)
    {
        if (!leader.IsSelf)
            return StoreError.NotLeader;
        if (!raft.Status.Config.Voters.Contains(target))
            return StoreError.BadLeaderTransferee;
        return current is null ? StoreError.None : StoreError.TooManyRequests;
    }

    void Finish(ulong requestId, StoreError error)
    {
        replies.Add(new Reply(requestId, error, Result: null));
        current = null;
    }
}
