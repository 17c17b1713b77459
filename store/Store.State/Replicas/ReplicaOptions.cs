using Store.Raft.Hosting;
using Store.State.StateMachines;

namespace Store.State.Replicas;

/// <summary>
/// The settings of a replica. Durations are measured in Raft ticks (see <see cref="RaftOptions"/>), each of which lasts
/// <see cref="TickMilliseconds"/>.
/// </summary>
public sealed record ReplicaOptions
{
    public required RaftOptions Raft { get; init; }
    public required int TickMilliseconds { get; init; }
    public required StateOptions State { get; init; }

    /// <summary>
    /// The random value to propose as <see cref="ClusterView.Incarnation"/> if this member becomes the leader of a
    /// cluster that has no incarnation yet. Zero disables the proposal.
    /// </summary>
    public ulong Incarnation { get; init; }

    /// <summary>
    /// The Kubernetes namespace in which this member runs, or empty outside Kubernetes. See
    /// <see cref="IncarnationRule"/>.
    /// </summary>
    public string Namespace { get; init; } = "";

    public int MaxLearners { get; init; } = 1;
    public bool StrictReconfigCheck { get; init; } = true;

    /// <summary>The maximum number of pending proposals. Further proposals are rejected with TooManyRequests.</summary>
    public int MaxPendingProposals { get; init; } = 20_000;

    /// <summary>
    /// The maximum total size of pending proposals, in bytes. Further proposals are rejected with TooManyRequests.
    /// </summary>
    public long MaxPendingBytes { get; init; } = 32 << 20;

    /// <summary>
    /// The memory limit for the log, in bytes (see <see cref="LogRetention"/>). A single proposal batch or message may
    /// exceed it.
    /// </summary>
    public long LogMemoryBytes { get; init; } = 1L << 30;

    /// <summary>
    /// The maximum number of committed entries waiting to be applied. Above this limit, proposals are rejected with
    /// TooManyRequests.
    /// </summary>
    public ulong MaxApplyBacklog { get; init; } = 5_000;

    /// <summary>
    /// The maximum number of entries in one apply batch. Together with <see cref="MaxApplyBytes"/>, it limits a batch
    /// to a few milliseconds of work.
    /// </summary>
    public int MaxApplyEntries { get; init; } = 1_000;

    public long MaxApplyBytes { get; init; } = 256 << 10;

    /// <summary>
    /// The maximum number of key changes in one apply batch. A small entry can change many keys; for example, revoking
    /// a lease deletes all of its keys.
    /// </summary>
    public int MaxApplyChanges { get; init; } = 2_000;

    /// <summary>
    /// The number of applied entries to retain so that a briefly disconnected follower can catch up without a snapshot.
    /// </summary>
    public ulong CatchUpEntries { get; init; } = 5_000;

    /// <summary>
    /// The maximum total size of the retained applied entries, in bytes. The stricter of this limit and
    /// <see cref="CatchUpEntries"/> applies.
    /// </summary>
    public long CatchUpBytes { get; init; } = 32 << 20;

    /// <summary>
    /// The number of additional bytes of Raft log to retain, in memory and on disk, for members that are lagging or
    /// receiving a snapshot. A member that falls further behind is sent a new snapshot.
    /// </summary>
    public long LaggingFollowerLogBytes { get; init; } = 256 << 20;

    /// <summary>Converts milliseconds to ticks, rounding up to at least one tick.</summary>
    public long Ticks(long milliseconds) => Math.Max(1, (milliseconds + TickMilliseconds - 1) / TickMilliseconds);

    /// <summary>
    /// The maximum time that a request waits for its outcome, which is 5 s plus two election timeouts.
    /// </summary>
    public long RequestTimeoutTicks => Ticks(5_000) + 2 * Raft.ElectionTimeoutTicks;
}
