using Store.Raft;

namespace Store.State;

/// <summary>
/// How much of the log stays behind the applied index: enough that a follower that was away for a moment needs no
/// snapshot, and that one that takes a snapshot finds there what has been written since; bounded in entries and in
/// bytes. And never less than what a restart must replay, because the engine has not made it durable yet.
/// </summary>
/// <remarks>
/// The entries that cannot be cut yet are the backlog. It is bounded by backpressure, at about half of
/// <see cref="ReplicaOptions.LogMemoryBytes"/>. The older entries get the rest.
/// </remarks>
sealed class LogRetention(RaftNode raft, ReplicaOptions options)
{
    /// <summary>Cutting costs a little every time: it waits until a tenth of the entries or an eighth of the bytes
    /// would go.</summary>
    readonly ulong entriesStep = Math.Max(1, options.CatchUpEntries / 10);
    readonly long bytesStep = Math.Max(1, options.CatchUpBytes / 8);

    /// <summary>At most 64 MiB, which a restart replays in well under a second.</summary>
    readonly long flushBytes = Math.Min(options.LogMemoryBytes / 6, 64 << 20);

    LogIndex flushed;
    bool isFlushRequested;

    /// <summary>A leader appends no client requests while this is true.</summary>
    public bool IsBacklogFull => Backlog >= options.LogMemoryBytes / 2;

    /// <summary>A follower accepts no entries while this is true. It tolerates more than a leader, whose backlog it
    /// normally mirrors. If it has nothing committed to work off, only further entries can lead to a commit.</summary>
    public bool IsBacklogOverfull => Backlog >= options.LogMemoryBytes / 8 * 5 && raft.CommitIndex > Durable;

    LogIndex Durable => LogIndex.Max(flushed, raft.LogStart);

    long Backlog => raft.LogMemoryAfter(Durable);

    public void EngineFlushed(LogIndex index) => (flushed, isFlushRequested) = (LogIndex.Max(flushed, index), false);

    /// <summary>Whether a flush of the engine would shorten a long backlog. The log's own size decides: rejected writes
    /// and overwrites fill the log without making the state any larger.</summary>
    public bool WantsFlush(LogIndex applied) =>
        !isFlushRequested
        && applied > Durable
        && (IsBacklogFull || Backlog - raft.LogMemoryAfter(applied) >= flushBytes);

    /// <summary>True at most once until <see cref="EngineFlushed"/>.</summary>
    public bool TakeFlush(LogIndex applied) => WantsFlush(applied) && (isFlushRequested = true);

    /// <summary>The log may now be cut after this index; null when it is not worth it yet.</summary>
    public LogIndex? TakeCut()
    {
        if (flushed <= raft.LogStart)
            return null;
        var forgettable = raft.ForgettableUpTo(options.CatchUpEntries, options.CatchUpBytes, options.AwaitedLogBytes);
        var isTooLarge = raft.LogMemoryAfter(raft.LogStart) > options.LogMemoryBytes;
        if (isTooLarge)
            forgettable = LogIndex.Max(forgettable, raft.LogStartWithin(options.LogMemoryBytes / 8 * 7));
        var target = LogIndex.Min(forgettable, flushed);
        var isWorthIt = isTooLarge || target >= raft.LogStart + entriesStep || raft.LogBytesUpTo(target) >= bytesStep;
        return target > raft.LogStart && isWorthIt ? target : null;
    }
}
