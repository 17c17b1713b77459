using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// The base class for follower, candidate and leader behavior. Each role owns its role-specific state, which is
/// discarded on a role change. A follower therefore does not track replication progress, and a reelected leader starts
/// without any state from its previous term.
/// </summary>
abstract class Role(RaftNode node)
{
    protected RaftNode Node { get; } = node;

    public abstract RaftRole Kind { get; }

    public virtual NodeId LeaderId => NodeId.None;

    /// <summary>
    /// Whether this member has heard from a leader within the minimum election timeout, in which case it ignores vote
    /// requests (Raft dissertation §4.2.3).
    /// </summary>
    public virtual bool HasLeaderContact => false;

    public virtual NodeId TransferTarget => NodeId.None;

    /// <summary>Called once, immediately after the member enters the role.</summary>
    public virtual void Enter() { }

    public abstract void Tick();

    /// <summary>Processes a message from the current term, or a granted pre-vote for the next term.</summary>
    public abstract void Step(Message message);

    public virtual ProposeError Propose(IReadOnlyList<ProposedEntry> entries) => ProposeError.NoLeader;

    /// <summary>Handles entries that a follower forwarded in the current term. Only a leader accepts them.</summary>
    public virtual void ProposeForwarded(IReadOnlyList<ProposedEntry> entries) { }

    /// <summary>Handles a read index request.</summary>
    /// <param name="term">The requesting member's term when it sent the request.</param>
    public virtual void ReadIndex(NodeId from, Term term, ulong context) { }

    public virtual void TransferLeadership(NodeId target) { }

    /// <summary>Called after this member has granted its vote.</summary>
    public virtual void VoteGranted() { }

    /// <summary>Whether the next call to <see cref="Flush"/> may have messages to send.</summary>
    public virtual bool NeedsFlush => false;

    /// <summary>
    /// Emits the messages that result from all inputs since the last call. This batches replication, so that an append
    /// is sent once per iteration of the host's loop instead of once per input.
    /// </summary>
    public virtual void Flush() { }

    /// <summary>Called when more of the local log has become durable.</summary>
    public virtual void LogPersisted() { }

    /// <summary>Whether the current term must not be revealed to other members yet.</summary>
    public virtual bool HidesTerm => false;

    /// <summary>Called when the applied index has advanced.</summary>
    public virtual void Applied() { }

    public virtual void ConfigChanged() { }

    /// <summary>
    /// Returns the index after which applied entries must be retained because another member still needs them.
    /// </summary>
    public virtual LogIndex RetainAfter(long maxBytes) => Node.AppliedIndex;

    public virtual void ReportUnreachable(NodeId id) { }

    public virtual void ReportLogRead(LogRead read, IReadOnlyList<Entry> entries) { }

    public virtual void ReportSnapshotCreated(NodeId id, LogIndex index) { }

    public virtual void ReportSnapshot(NodeId id, LogIndex index, bool delivered) { }

    public virtual IReadOnlyList<FollowerStatus> Followers => [];

    public virtual void CheckInvariants() { }
}
