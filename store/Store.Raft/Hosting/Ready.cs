using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.Raft.Recovery;

namespace Store.Raft.Hosting;

/// <summary>
/// A batch of work that the host must perform for the Raft core. The parts of the batch can be processed independently.
/// This is safe because the core withholds any output that depends on a disk write until
/// <see cref="RaftNode.Persisted"/> reports that the write is durable.
/// </summary>
public sealed record Ready
{
    /// <summary>
    /// The state to write and sync, in <see cref="PersistRequest.Sequence"/> order, or <c>null</c> if there is nothing
    /// to write.
    /// </summary>
    public PersistRequest? Persist { get; init; }

    /// <summary>
    /// The messages to send immediately. They may be reordered or dropped, but must be sent at most once.
    /// </summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>
    /// The entries that are committed and locally durable. The host applies them in order and then calls
    /// <see cref="RaftNode.Applied"/>.
    /// </summary>
    public IReadOnlyList<Entry> Committed { get; init; } = [];

    /// <summary>
    /// The results of <see cref="RaftNode.ReadIndex"/> calls. A read can be served once its index has been applied.
    /// </summary>
    public IReadOnlyList<ReadState> Reads { get; init; } = [];

    /// <summary>
    /// The compacted entries that followers need. The host looks for them on disk, and must then call
    /// <see cref="RaftNode.ReportLogRead"/>.
    /// </summary>
    public IReadOnlyList<LogRead> LogReads { get; init; } = [];

    /// <summary>
    /// The followers that need entries that are no longer in the log. For each of them, the host creates and streams a
    /// snapshot and then calls <see cref="RaftNode.ReportSnapshot"/>.
    /// </summary>
    public IReadOnlyList<NodeId> SnapshotsNeeded { get; init; } = [];

    /// <summary>
    /// An accepted snapshot from which the host must restore the state machine. No further committed entries are
    /// returned until the host calls <see cref="RaftNode.Applied"/> with the snapshot index. The log now starts after
    /// that index. The member may crash after restoring the state machine but before persisting this batch. In that
    /// case, it must restart with an empty log and with the state machine's position as
    /// <see cref="RaftStart.Snapshot"/>. Discarding the old log is safe, because each of its entries either precedes
    /// the snapshot or was never committed.
    /// </summary>
    public SnapshotMetadata? Restore { get; init; }
}

/// <summary>
/// A batch of state to persist. Sequence numbers increase by one, and a request is durable only when all earlier
/// requests are durable.
/// </summary>
/// <param name="HardState">The new hard state, or <c>null</c> if it is unchanged.</param>
/// <param name="Entries">
/// The entries to append. If the first index is already in the on-disk log, the log is first truncated at that index.
/// </param>
/// <param name="Snapshot">
/// If set, the log is reset to start after this snapshot, and all older records on disk become obsolete.
/// </param>
public sealed record PersistRequest(
    ulong Sequence,
    HardState? HardState,
    IReadOnlyList<Entry> Entries,
    SnapshotMetadata? Snapshot
);

/// <summary>The result of a read index request.</summary>
/// <param name="Context">The context that was passed to <see cref="RaftNode.ReadIndex"/>.</param>
public readonly record struct ReadState(ulong Context, LogIndex Index);

/// <summary>A request for committed entries, starting at <paramref name="First"/>.</summary>
public readonly record struct LogRead(NodeId Follower, LogIndex First);

public enum RaftRole
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

/// <summary>A copy of the Raft node's current state, for status reporting and for use by the host.</summary>
public sealed record RaftStatus(
    NodeId Id,
    RaftRole Role,
    Term Term,
    NodeId Leader,
    LogIndex Commit,
    LogIndex Applied,
    LogIndex FirstIndex,
    LogIndex LastIndex,
    Term LastTerm,
    NodeId TransferTarget,
    MembershipConfig Config,
    IReadOnlyList<FollowerStatus> Followers,
    RecoveryPhase Recovery = RecoveryPhase.None
)
{
    /// <summary>
    /// The index up to which all members are known to have had the log. It never decreases, so it is not affected by a
    /// member that joins or loses its log. Such a member starts from a snapshot.
    /// </summary>
    public LogIndex Replicated { get; init; }

    /// <summary>
    /// Returns the keepalive messages that can be sent on the member's behalf while it is too busy applying entries to
    /// process input. The messages are safe even if this status is outdated, because they carry no commit index and no
    /// read round. Like delayed heartbeats, they only prevent other members from starting an election.
    /// </summary>
    public IReadOnlyList<Message> KeepAlives() =>
        Role switch
        {
            RaftRole.Leader =>
            [
                .. Config
                    .Voters.Union(Config.Learners)
                    .Where(id => id != Id)
                    .Select(id => new Message.Heartbeat(Id, id, Term, LogIndex.Zero, 0)),
            ],
            RaftRole.Follower when !Leader.IsNone => [new Message.HeartbeatReply(Id, Leader, Term, 0)],
            _ => [],
        };
}

/// <summary>The leader's view of one follower.</summary>
/// <param name="Active">
/// Whether the follower has responded since the last quorum check, which runs once per election timeout.
/// </param>
/// <param name="Unreachable">
/// Whether the follower has never responded, or has not responded since its connection was lost.
/// </param>
public sealed record FollowerStatus(
    NodeId Id,
    LogIndex Match,
    LogIndex Next,
    bool IsLearner,
    bool Active,
    bool Unreachable,
    string State
);

/// <summary>
/// The reason why a proposal was rejected. <see cref="None"/> means that the proposal was accepted, but not necessarily
/// committed.
/// </summary>
public enum ProposeError
{
    None,
    NoLeader,

    /// <summary>The leader is transferring leadership and does not accept new proposals.</summary>
    TransferInProgress,

    /// <summary>The uncommitted entries would exceed their size limit.</summary>
    TooManyUncommitted,

    /// <summary>An earlier membership change has not been applied yet (Raft dissertation §4.1).</summary>
    ConfigChangePending,

    /// <summary>This member is no longer part of the cluster.</summary>
    NotMember,
}
