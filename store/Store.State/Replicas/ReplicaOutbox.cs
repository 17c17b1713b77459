using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Messages;

namespace Store.State.Replicas;

/// <summary>Collects the outgoing messages that bypass the Raft core.</summary>
sealed class ReplicaOutbox(NodeId self, RaftNode raft)
{
    readonly EffectBuffer<Message> messages = new();

    /// <summary>The members whose request for this member's state was accepted.</summary>
    readonly EffectBuffer<NodeId> snapshotTargets = new();

    public bool IsEmpty => messages.IsEmpty && snapshotTargets.IsEmpty;

    public void RequestHash(NodeId to, LogIndex index) =>
        messages.Add(new Message.HashRequest(self, to, raft.CurrentTerm, index));

    public void SendHash(NodeId to, LogIndex index, ulong hash) =>
        messages.Add(new Message.HashReply(self, to, raft.CurrentTerm, index, hash));

    public void ReportCorruption(NodeId to, NodeId affected, CorruptionKind kind) =>
        messages.Add(new Message.CorruptionReport(self, to, raft.CurrentTerm, affected, kind));

    public void RequestState(NodeId to, LogIndex oldestUsable) =>
        messages.Add(new Message.StateRequest(self, to, raft.CurrentTerm, oldestUsable));

    public void ReportApplied(NodeId to, LogIndex applied) =>
        messages.Add(new Message.ApplyReport(self, to, raft.CurrentTerm, applied));

    public void SendState(NodeId to) => snapshotTargets.Add(to);

    /// <summary>Returns the messages of the Raft core followed by the collected messages, which are removed.</summary>
    public IReadOnlyList<Message> TakeMessages(Ready ready) =>
        messages.IsEmpty ? ready.Messages : [.. ready.Messages, .. messages.Take()];

    /// <summary>Returns the members that need a snapshot, according to the Raft core or their own request.</summary>
    public IReadOnlyList<NodeId> TakeSnapshotTargets(Ready ready) =>
        snapshotTargets.IsEmpty ? ready.SnapshotsNeeded : [.. ready.SnapshotsNeeded.Union(snapshotTargets.Take())];
}
