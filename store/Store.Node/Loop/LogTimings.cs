using Store.Node.Clocks;
using Store.Raft;
using Store.Raft.Hosting;

namespace Store.Node.Loop;

/// <summary>
/// Records when entries were written to the local log, when they became durable, and when there was no leader. The
/// overhead is a few clock reads per loop iteration. Only the replica thread updates the timings, but any thread can
/// read them.
/// </summary>
public sealed class LogTimings(TimeProvider time)
{
    readonly Queue<LogWrite> pendingWrites = new();
    long oldest;
    ulong committed;
    volatile TimeInterval leaderless = new(0, TimeInterval.Ongoing);

    /// <summary>
    /// The time for which the oldest pending write has been waiting for the disk, or zero if no write is pending.
    /// </summary>
    public TimeSpan DiskWait =>
        Volatile.Read(ref oldest) is not 0 and var since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>The most recent interval without a leader.</summary>
    public TimeInterval Leaderless => leaderless;

    /// <summary>
    /// Returns whether a quorum has persisted the write, which means that it is being applied or has been applied.
    /// </summary>
    public bool IsCommitted(LogWrite write) => write.Last.Value <= Volatile.Read(ref committed);

    /// <summary>Records the start of a log write. Returns <c>null</c> if the request contains no entries.</summary>
    public LogWrite? RecordWrite(PersistRequest request)
    {
        if (request.Entries is not [.., var last])
            return null;
        var write = new LogWrite(last.Index, request.Sequence, time.GetTimestamp());
        pendingWrites.Enqueue(write);
        Volatile.Write(ref oldest, pendingWrites.Peek().Logged);
        return write;
    }

    /// <summary>Records the commit index and the completed syncs.</summary>
    /// <param name="syncs">The syncs that have completed since the last call.</param>
    public void Advance(LogIndex commit, IReadOnlyList<LogSync> syncs)
    {
        // Update the commit index first, so that a write in a single-member cluster never appears to be waiting for
        // other members.
        Volatile.Write(ref committed, commit.Value);
        if (syncs.Count == 0)
            return;
        var now = time.GetTimestamp();
        for (var i = 0; i < syncs.Count; i++)
        {
            while (pendingWrites.TryPeek(out var write) && write.Sequence <= syncs[i].Sequence)
            {
                pendingWrites.Dequeue();
                write.Observed = now;
                write.Persisted = syncs[i].Ended;
            }
        }
        Volatile.Write(ref oldest, pendingWrites.TryPeek(out var next) ? next.Logged : 0);
    }

    public void LeaderChanged(bool hasLeader)
    {
        var now = time.GetTimestamp();
        if (!hasLeader)
            leaderless = new(now, TimeInterval.Ongoing);
        else if (leaderless.IsOngoing)
            leaderless = leaderless with { End = now };
    }
}

/// <summary>A completed sync of the local log.</summary>
/// <param name="Sequence">The sequence number up to which all writes are durable.</param>
/// <param name="Ended">The timestamp at which the sync completed.</param>
public readonly record struct LogSync(ulong Sequence, long Ended);

/// <summary>The timestamps of a batch of entries that were written to the local log together.</summary>
/// <param name="Logged">
/// The timestamp at which the entries were passed to the log. On a follower, the leader has accepted them by then.
/// </param>
public sealed record LogWrite(LogIndex Last, ulong Sequence, long Logged)
{
    /// <summary>The timestamp at which the write became durable, or zero while it is pending.</summary>
    public long Persisted { get; set; }

    /// <summary>
    /// The timestamp at which the replica thread observed the completed sync. A large request may have kept the thread
    /// busy until then.
    /// </summary>
    public long Observed { get; set; }
}
