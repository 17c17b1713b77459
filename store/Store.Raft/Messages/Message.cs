using System.Collections.Immutable;
using Store.Raft.Log;

namespace Store.Raft.Messages;

/// <summary>
/// The base type of all messages exchanged between members. The set of message types is fixed, and each type declares
/// only the fields that it uses.
/// </summary>
/// <param name="Term">The sender's term. In a pre-vote, this is the term in which the sender would campaign.</param>
public closed record Message(NodeId From, NodeId To, Term Term)
{
    /// <summary>
    /// Checks whether the recipient would vote for the sender. It is sent before the term is incremented, so that a
    /// partitioned member cannot disrupt the cluster (Raft dissertation §9.6).
    /// </summary>
    public sealed record PreVote(NodeId From, NodeId To, Term Term, LogIndex LastIndex, Term LastTerm)
        : Message(From, To, Term);

    /// <summary>The response to a <see cref="PreVote"/>.</summary>
    /// <param name="Committed">In a rejection, a committed entry that the recipient's log may contain.</param>
    public sealed record PreVoteReply(NodeId From, NodeId To, Term Term, bool Granted, LogEnd Committed = default)
        : Message(From, To, Term);

    /// <summary>Requests the recipient's vote in an election.</summary>
    /// <param name="Transfer">
    /// Whether the election is part of a leadership transfer (Raft dissertation §3.10). If so, the recipient may grant
    /// its vote even though it has recently heard from the leader.
    /// </param>
    public sealed record RequestVote(
        NodeId From,
        NodeId To,
        Term Term,
        LogIndex LastIndex,
        Term LastTerm,
        bool Transfer
    ) : Message(From, To, Term);

    public sealed record VoteReply(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

    public sealed record AppendEntries(
        NodeId From,
        NodeId To,
        Term Term,
        LogIndex PreviousIndex,
        Term PreviousTerm,
        LogIndex Commit,
        IReadOnlyList<Entry> Entries
    ) : Message(From, To, Term);

    /// <summary>Acknowledges that the entries up to <paramref name="Match"/> are durable on the follower.</summary>
    public sealed record AppendAccepted(NodeId From, NodeId To, Term Term, LogIndex Match) : Message(From, To, Term);

    /// <summary>Reports that an append did not match the follower's log.</summary>
    /// <param name="Rejected">The index of the entry that precedes the entries of the rejected append.</param>
    /// <param name="HintIndex">The last index at which the logs may still match.</param>
    /// <param name="HintTerm">The follower's term at the hint index.</param>
    public sealed record AppendRejected(
        NodeId From,
        NodeId To,
        Term Term,
        LogIndex Rejected,
        LogIndex HintIndex,
        Term HintTerm
    ) : Message(From, To, Term);

    /// <summary>Maintains the sender's leadership and propagates the commit index.</summary>
    /// <param name="ReadContext">
    /// The ReadIndex round for which this heartbeat confirms leadership (Raft dissertation §6.4), or zero.
    /// </param>
    public sealed record Heartbeat(NodeId From, NodeId To, Term Term, LogIndex Commit, ulong ReadContext)
        : Message(From, To, Term)
    {
        /// <summary>
        /// The leader's <see cref="Hosting.RaftStatus.Replicated"/>. Followers keep the later entries too, because any
        /// of them can be the leader when an absent member returns.
        /// </summary>
        public LogIndex Replicated { get; init; }
    }

    public sealed record HeartbeatReply(NodeId From, NodeId To, Term Term, ulong ReadContext) : Message(From, To, Term);

    /// <summary>
    /// Reports that the data of <paramref name="Snapshot"/> has been received out of band and verified. A snapshot
    /// contains only committed state, so it remains valid in later terms, even if the sender is no longer the leader.
    /// </summary>
    public sealed record InstallSnapshot(NodeId From, NodeId To, Term Term, SnapshotMetadata Snapshot)
        : Message(From, To, Term);

    /// <summary>
    /// Sent by a member that has lost log entries or its vote. The recipient advances to the request's term if that
    /// term is later than its own, and then responds. A recipient that is also recovering ignores the request.
    /// </summary>
    public sealed record RecoveryRequest(NodeId From, NodeId To, Term Term, ulong Nonce) : Message(From, To, Term);

    /// <summary>The response to a <see cref="RecoveryRequest"/>.</summary>
    /// <param name="End">The end of the sender's log. The log is durable up to this position.</param>
    /// <param name="Voters">
    /// The voters in the sender's configuration. The set is empty while the sender has an unapplied membership change.
    /// </param>
    public sealed record RecoveryReply(
        NodeId From,
        NodeId To,
        Term Term,
        ulong Nonce,
        LogEnd End,
        ImmutableSortedSet<NodeId> Voters
    ) : Message(From, To, Term);

    /// <summary>
    /// Instructs the target of a leadership transfer to start an election immediately (Raft dissertation §3.10).
    /// </summary>
    public sealed record TimeoutNow(NodeId From, NodeId To, Term Term) : Message(From, To, Term);

    /// <summary>
    /// Forwards proposals from a follower to the leader. The leader appends the proposals only if it is still in the
    /// term of this message. If the follower applies an entry from a later term without having seen its proposals, it
    /// therefore knows that they were lost.
    /// </summary>
    public sealed record Propose(NodeId From, NodeId To, Term Term, IReadOnlyList<ProposedEntry> Entries)
        : Message(From, To, Term);

    /// <summary>Requests a read index from the leader on behalf of a follower.</summary>
    public sealed record ReadIndexRequest(NodeId From, NodeId To, Term Term, ulong Context) : Message(From, To, Term);

    public sealed record ReadIndexReply(NodeId From, NodeId To, Term Term, ulong Context, LogIndex Index)
        : Message(From, To, Term);

    /// <summary>Requests that the leader transfer leadership to <paramref name="Target"/>.</summary>
    public sealed record TransferLeader(NodeId From, NodeId To, Term Term, NodeId Target) : Message(From, To, Term);

    /// <summary>
    /// Sent by the leader to request the hash of a member's state at the given index. This message,
    /// <see cref="HashReply"/> and <see cref="StateRequest"/> are not part of the consensus protocol and are handled by
    /// the host of the Raft core.
    /// </summary>
    public sealed record HashRequest(NodeId From, NodeId To, Term Term, LogIndex Index) : Message(From, To, Term);

    public sealed record HashReply(NodeId From, NodeId To, Term Term, LogIndex Index, ulong Hash)
        : Message(From, To, Term);

    /// <summary>
    /// Sent by a member with corrupt state to request a snapshot that covers at least the given index. The request is
    /// sent to the leader, or to all members if there is no leader.
    /// </summary>
    public sealed record StateRequest(NodeId From, NodeId To, Term Term, LogIndex Applied) : Message(From, To, Term);

    /// <summary>Reports a follower's applied index to the leader's host, which paces expensive commands.</summary>
    public sealed record ApplyReport(NodeId From, NodeId To, Term Term, LogIndex Applied) : Message(From, To, Term);

    /// <summary>
    /// Reports that the state of <paramref name="Member"/> must be replaced. The report is repeated for as long as the
    /// condition persists, so it survives message loss and leader changes.
    /// </summary>
    public sealed record CorruptionReport(NodeId From, NodeId To, Term Term, NodeId Member, CorruptionKind Kind)
        : Message(From, To, Term);
}

public enum CorruptionKind : byte
{
    /// <summary>The sender has corrupt files, but can still apply entries.</summary>
    Files,

    /// <summary>The sender can no longer apply entries.</summary>
    Halted,

    /// <summary>
    /// The sender compared the state hashes of all members and found that the reported member differs from the
    /// majority. A report that names no member means that no majority agrees on a hash.
    /// </summary>
    Diverged,
}

/// <summary>A proposed entry that has not been assigned a term and index yet.</summary>
public readonly record struct ProposedEntry(EntryKind Kind, ReadOnlyMemory<byte> Data);
