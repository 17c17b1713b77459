using Store.Raft;

namespace Store.State;

/// <summary>Times are in ticks of <see cref="RaftOptions"/>'s heartbeat; one tick is
/// <see cref="TickMilliseconds"/>.</summary>
public sealed record ReplicaOptions
{
    public required RaftOptions Raft { get; init; }
    public required int TickMilliseconds { get; init; }
    public required StateOptions State { get; init; }

    /// <summary>What a cluster that has none yet gets as <see cref="ClusterView.Incarnation"/> when this member leads
    /// it: random. 0 for none.</summary>
    public ulong Incarnation { get; init; }

    /// <summary>Of Kubernetes, where this member runs; empty elsewhere. See <see cref="CopiedClusters"/>.</summary>
    public string Namespace { get; init; } = "";

    public int LearnersMax { get; init; } = 1;
    public bool StrictReconfigCheck { get; init; } = true;

    /// <summary>Proposals waiting for their result before more are refused with TooManyRequests.</summary>
    public int PendingProposalsMax { get; init; } = 20_000;

    /// <summary>Bytes of proposals that wait for their result before more are rejected with TooManyRequests.</summary>
    public long PendingBytesMax { get; init; } = 32 << 20;

    /// <summary>Bytes of memory for the log, see <see cref="LogRetention"/>. One batch of proposals or one message may
    /// exceed it.</summary>
    public long LogMemoryBytes { get; init; } = 1L << 30;

    /// <summary>Committed entries that wait for being applied before proposals are refused with TooManyRequests
    ///.</summary>
    public ulong ApplyBacklogMax { get; init; } = 5_000;

    /// <summary>Entries that are applied at a time, and their bytes: some milliseconds of work.</summary>
    public int ApplyEntriesMax { get; init; } = 1_000;

    public long ApplyBytesMax { get; init; } = 256 << 10;

    /// <summary>The same bound in changes of keys. A small entry may make very many: the revocation of a lease deletes
    /// all of its keys.</summary>
    public int ApplyChangesMax { get; init; } = 2_000;

    /// <summary>Entries kept behind the applied index so that a follower that was away for a moment needs no
    /// snapshot.</summary>
    public ulong CatchUpEntries { get; init; } = 5_000;

    /// <summary>The same bound in bytes; the smaller of both holds.</summary>
    public long CatchUpBytes { get; init; } = 32 << 20;

    /// <summary>So many more bytes of the log stay, in memory and on disk, for members that are far behind or take a
    /// snapshot. Whoever needs more starts again with the next snapshot.</summary>
    public long AwaitedLogBytes { get; init; } = 256 << 20;

    /// <summary>How many ticks cover the time; at least one.</summary>
    public long Ticks(long milliseconds) => Math.Max(1, (milliseconds + TickMilliseconds - 1) / TickMilliseconds);

    /// <summary>The longest a request waits for its outcome: 5 s and two election timeouts.</summary>
    public long RequestTimeoutTicks => Ticks(5_000) + 2 * Raft.ElectionTimeoutTicks;
}
