using System.Collections.Immutable;

namespace Store.Raft;

/// <summary>What members say to each other. A closed hierarchy: each message has just the fields that mean something in
/// it.</summary>
/// <param name="Term">The sender's term; for a pre-vote the term it would stand for.</param>
public abstract record Message(NodeId From, NodeId To, Term Term)
{
    /// <summary>Would you vote for me? Asked before any term is raised, so that a partitioned member disturbs nobody
    /// (dissertation §9.6).</summary>
    public sealed record PreVote(NodeId From, NodeId To, Term Term, LogIndex LastIndex, Term LastTerm)
        : Message(From, To, Term);

    public sealed record PreVoteReply(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

    /// <param name="Transfer">Set when the leader asked for this election (dissertation §3.10): heard leaders are then
    /// no reason to refuse.</param>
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

    /// <summary>Entries up to <paramref name="Match"/> are on the follower's disk.</summary>
    public sealed record AppendAccepted(NodeId From, NodeId To, Term Term, LogIndex Match) : Message(From, To, Term);

    /// <param name="Rejected">The previous index that did not fit.</param>
    /// <param name="HintIndex">The last index at which the logs may still agree, and the follower's term there.</param>
    public sealed record AppendRejected(
        NodeId From,
        NodeId To,
        Term Term,
        LogIndex Rejected,
        LogIndex HintIndex,
        Term HintTerm
    ) : Message(From, To, Term);

    /// <param name="ReadContext">Zero, or the read-index round that this heartbeat confirms leadership for
    /// (dissertation §6.4).</param>
    public sealed record Heartbeat(NodeId From, NodeId To, Term Term, LogIndex Commit, ulong ReadContext)
        : Message(From, To, Term);

    public sealed record HeartbeatReply(NodeId From, NodeId To, Term Term, ulong ReadContext) : Message(From, To, Term);

    /// <summary>
    /// The state up to <paramref name="Snapshot"/> has arrived beside this message and was verified. Good in any later
    /// term too, and from a sender that does not lead any more: what is committed stays so.
    /// </summary>
    public sealed record InstallSnapshot(NodeId From, NodeId To, Term Term, SnapshotMetadata Snapshot)
        : Message(From, To, Term);

    /// <summary>Sent by a member that has lost log entries or its vote. The recipient enters the term if it is later
    /// than its own, and responds unless it is recovering itself.</summary>
    public sealed record RecoveryRequest(NodeId From, NodeId To, Term Term, ulong Nonce) : Message(From, To, Term);

    /// <param name="End">The end of the sender's log, which is on its disk.</param>
    /// <param name="Voters">The sender's configuration; empty while it has a membership change to apply.</param>
    public sealed record RecoveryReply(
        NodeId From,
        NodeId To,
        Term Term,
        ulong Nonce,
        LogEnd End,
        ImmutableSortedSet<NodeId> Voters
    ) : Message(From, To, Term);

    /// <summary>Stand for election now: the leader hands over (dissertation §3.10).</summary>
    public sealed record TimeoutNow(NodeId From, NodeId To, Term Term) : Message(From, To, Term);

    /// <summary>A follower forwards commands to the leader. They are appended only in <paramref name="Term"/>, so the
    /// follower knows that they are lost once it has applied an entry of a later term without seeing them.</summary>
    public sealed record Propose(NodeId From, NodeId To, Term Term, IReadOnlyList<ProposedEntry> Entries)
        : Message(From, To, Term);

    /// <summary>A follower asks the leader for a read index.</summary>
    public sealed record ReadIndexRequest(NodeId From, NodeId To, Term Term, ulong Context) : Message(From, To, Term);

    public sealed record ReadIndexReply(NodeId From, NodeId To, Term Term, ulong Context, LogIndex Index)
        : Message(From, To, Term);

    /// <summary>A follower asks the leader to hand over to <paramref name="Target"/>.</summary>
    public sealed record TransferLeader(NodeId From, NodeId To, Term Term, NodeId Target) : Message(From, To, Term);

    /// <summary>A leader asks what the member's state was at the index. This and the next two are no part of the
    /// agreement: whoever drives the core answers them.</summary>
    public sealed record HashRequest(NodeId From, NodeId To, Term Term, LogIndex Index) : Message(From, To, Term);

    public sealed record HashReply(NodeId From, NodeId To, Term Term, LogIndex Index, ulong Hash)
        : Message(From, To, Term);

    /// <summary>A member whose state has proved wrong asks the leader for its own, applied at least up to the index.
    /// Where nobody leads it asks everybody.</summary>
    public sealed record StateRequest(NodeId From, NodeId To, Term Term, LogIndex Applied) : Message(From, To, Term);

    /// <summary>Reports that the state of <paramref name="Member"/> must be replaced. It is repeated for as long as it
    /// holds, so a lost report or a change of leader loses nothing.</summary>
    public sealed record CorruptionReport(NodeId From, NodeId To, Term Term, NodeId Member, CorruptionKind Kind)
        : Message(From, To, Term);
}

public enum CorruptionKind : byte
{
    /// <summary>The sender has corrupt files, but can still apply entries.</summary>
    Files,

    /// <summary>The sender cannot apply entries any more.</summary>
    Halted,

    /// <summary>A comparison by the sender found that the member differs from the majority. Without a member: there
    /// is no majority.</summary>
    Diverged,
}

/// <summary>An entry before it has a place in the log.</summary>
public readonly record struct ProposedEntry(EntryKind Kind, ReadOnlyMemory<byte> Data);
