using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.Raft.Hosting;

/// <summary>
/// The settings of a Raft node. Durations are measured in ticks, and one tick is the host's heartbeat interval.
/// </summary>
public sealed record RaftOptions
{
    public required NodeId Id { get; init; }
    public int ElectionTimeoutTicks { get; init; } = 10;
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>The maximum total size of the entries in one append message, in bytes.</summary>
    public int MaxAppendBytes { get; init; } = 1 << 20;

    /// <summary>
    /// The maximum number of in-flight append messages per follower. The leader pauses replication at this limit.
    /// </summary>
    public int MaxInflightAppends { get; init; } = 512;

    /// <summary>
    /// The maximum total size of the in-flight append messages per follower, in bytes. A reconnecting follower receives
    /// this amount of data in one burst, so a higher limit would delay heartbeats. The default allows a throughput of
    /// 80 MB/s at a latency of 100 ms.
    /// </summary>
    public long MaxInflightBytes { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum total size of uncommitted entries, in bytes. Proposals that would exceed it are rejected.
    /// </summary>
    public long MaxUncommittedBytes { get; init; } = 256 << 20;

    /// <summary>The maximum total size of the committed entries in one <see cref="Ready"/>, in bytes.</summary>
    public int MaxCommittedBytes { get; init; } = 16 << 20;

    /// <summary>Whether the host serves <see cref="Ready.LogReads"/>, which can make a snapshot unnecessary.</summary>
    public bool ReadsCompactedEntries { get; init; }

    /// <summary>
    /// Injects a bug that the simulator must detect: the leader commits entries from earlier terms by counting replicas
    /// (Raft, figure 8).
    /// </summary>
    internal bool InjectOldTermCommitBug { get; init; }

    /// <summary>
    /// Injects a bug that the simulator must detect: the leader drops forwarded proposals during a leadership transfer.
    /// </summary>
    internal bool InjectTransferDropBug { get; init; }
}

/// <summary>The persisted state from which a Raft node starts.</summary>
/// <param name="Snapshot">
/// The position after which the log starts. For a new member, this is index 0 and term 0 with the initial
/// configuration.
/// </param>
/// <param name="Entries">The contiguous entries that follow the snapshot.</param>
/// <param name="Applied">
/// The state machine's applied index. It must be at or after the snapshot index and within the log.
/// </param>
/// <param name="Config">
/// The configuration at the applied index, if the state machine stores it. If <c>null</c>, the configuration is derived
/// from the snapshot and the membership changes up to that index. The derived configuration is correct only if the
/// state machine rejected none of those changes.
/// </param>
public sealed record RaftStart(
    HardState HardState,
    SnapshotMetadata Snapshot,
    IReadOnlyList<Entry> Entries,
    LogIndex Applied,
    MembershipConfig? Config = null
);
