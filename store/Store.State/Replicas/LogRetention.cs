using Store.Raft;
using Store.Raft.Consensus;

namespace Store.State.Replicas;

/// <summary>
/// Decides how many applied entries to retain in the Raft log. Retained entries let a briefly disconnected follower
/// catch up without a snapshot. They also let a follower catch up after it has received a snapshot. This retention is
/// limited by entry count and by size. Entries that the storage engine has not flushed are always retained, because a
/// restart must replay them.
/// </summary>
/// <remarks>
/// The backlog consists of the entries that cannot be compacted yet. Backpressure limits the backlog to about half of
/// <see cref="ReplicaOptions.LogMemoryBytes"/>, and older entries can use the remainder.
/// </remarks>
sealed class LogRetention(RaftNode raft, ReplicaOptions options)
{
    /// <summary>
    /// Each compaction has a fixed cost, so it is deferred until it would remove a tenth of the entry limit or an
    /// eighth of the byte limit.
    /// </summary>
    readonly ulong entriesStep = Math.Max(1, options.CatchUpEntries / 10);
    readonly long bytesStep = Math.Max(1, options.CatchUpBytes / 8);

    /// <summary>
    /// The size of the unflushed entries that triggers an engine flush. It is capped at 64 MiB, which a restart replays
    /// in well under a second.
    /// </summary>
    readonly long flushBytes = Math.Min(options.LogMemoryBytes / 6, 64 << 20);

    LogIndex flushed;
    bool isFlushRequested;

    /// <summary>Whether the backlog is so large that a leader must stop appending client requests.</summary>
    public bool IsBacklogFull => Backlog >= options.LogMemoryBytes / 2;

    /// <summary>
    /// Whether the backlog is so large that a follower must stop accepting entries. The threshold is higher than the
    /// leader's threshold, because a follower normally has about the same backlog as the leader. The limit does not
    /// apply if the backlog has no committed entries. In that case, the follower must accept more entries for the
    /// commit index to advance.
    /// </summary>
    public bool IsBacklogOverfull => Backlog >= options.LogMemoryBytes / 8 * 5 && raft.CommitIndex > Durable;

    LogIndex Durable => LogIndex.Max(flushed, raft.LogStart);

    long Backlog => raft.LogMemoryAfter(Durable);

    public void EngineFlushed(LogIndex index) => (flushed, isFlushRequested) = (LogIndex.Max(flushed, index), false);

    /// <summary>
    /// Returns whether flushing the storage engine would reduce a large backlog. The decision is based on the size of
    /// the log, because rejected writes and overwrites grow the log without growing the state.
    /// </summary>
    public bool NeedsFlush(LogIndex applied) =>
        !isFlushRequested
        && applied > Durable
        && (IsBacklogFull || Backlog - raft.LogMemoryAfter(applied) >= flushBytes);

    /// <summary>
    /// Returns whether to request a flush. Returns <c>true</c> at most once until <see cref="EngineFlushed"/> is
    /// called.
    /// </summary>
    public bool TryRequestFlush(LogIndex applied) => NeedsFlush(applied) && (isFlushRequested = true);

    /// <summary>
    /// Returns the index up to which the log should be compacted, or <c>null</c> if compaction is not worthwhile yet.
    /// </summary>
    public LogIndex? NextCompactionIndex()
    {
        if (flushed <= raft.LogStart)
            return null;
        var compactable = raft.CompactableUpTo(
            options.CatchUpEntries,
            options.CatchUpBytes,
            options.LaggingFollowerLogBytes
        );
        var isTooLarge = raft.LogMemoryAfter(raft.LogStart) > options.LogMemoryBytes;
        if (isTooLarge)
            compactable = LogIndex.Max(compactable, raft.LogStartWithin(options.LogMemoryBytes / 8 * 7));
        var target = LogIndex.Min(compactable, flushed);
        var isWorthwhile =
            isTooLarge || target >= raft.LogStart + entriesStep || raft.LogBytesUpTo(target) >= bytesStep;
        return target > raft.LogStart && isWorthwhile ? target : null;
    }
}
