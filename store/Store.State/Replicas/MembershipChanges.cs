using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <summary>
/// Queues membership changes on the leader and proposes them one at a time. Each change is validated against the
/// current state, because an earlier change may have made it invalid.
/// </summary>
sealed class MembershipChanges(
    ReplicaOptions options,
    RaftNode raft,
    LocalState state,
    LeaderTracker leader,
    PeerTracker peers,
    LeaderHandover handover
)
{
    readonly Queue<(ConfigChangeKind Kind, MemberChange Change)> queue = new();

    /// <summary>
    /// The index of the last change that this leader proposed. The next change is validated only after that index has
    /// been applied.
    /// </summary>
    LogIndex lastProposed;

    public bool IsEmpty => queue.Count == 0;

    public IEnumerable<ulong> RequestIds => queue.Select(waiting => waiting.Change.RequestId);

    public void Enqueue(ConfigChangeKind kind, MemberChange change) => queue.Enqueue((kind, change));

    public void Clear() => queue.Clear();

    public void OnLeadershipChanged() => lastProposed = LogIndex.Zero;

    public void DropExpired(Func<ulong, bool> isAwaited)
    {
        while (queue.TryPeek(out var oldest) && !isAwaited(oldest.Change.RequestId))
            queue.Dequeue();
    }

    /// <summary>
    /// Proposes or rejects the oldest change. Returns <c>null</c> if there is none or it must stay queued, in which
    /// case it is retried on the next tick.
    /// </summary>
    public (ulong RequestId, StoreError Error)? ProposeNext()
    {
        if (!queue.TryPeek(out var next) || state.Applied < lastProposed)
            return null;
        if (Propose(next.Kind, next.Change) is not { } error)
            return null;
        queue.Dequeue();
        return (next.Change.RequestId, error);
    }

    StoreError? Propose(ConfigChangeKind kind, MemberChange change)
    {
        if (!leader.IsSelf)
            return StoreError.NotLeader;
        var error = new MembershipRules(state.View.Cluster, raft.Status, peers.ConnectivityOf, options).Check(
            kind,
            change
        );
        if (error != StoreError.None)
            return error;
        // A leader transfers leadership instead of removing itself, and then rejects the removal with NotLeader so that
        // the new leader performs it. Otherwise the removed leader could be the only member that knows that the removal
        // is committed.
        var member = new NodeId(change.Member.ID);
        if (kind == ConfigChangeKind.Remove && member == peers.Self && handover.TryTransfer())
            return null;
        var data = new ConfigChange(kind, member, change.ToByteArray()).Encode();
        switch (raft.Propose([new ProposedEntry(EntryKind.ConfigChange, data)]))
        {
            case ProposeError.None:
                lastProposed = raft.LastIndex;
                return StoreError.None;
            case ProposeError.ConfigChangePending or ProposeError.TransferInProgress or ProposeError.NoLeader:
                return null;
            case ProposeError.TooManyUncommitted:
                return StoreError.TooManyRequests;
            default:
                return StoreError.Stopped;
        }
    }
}
