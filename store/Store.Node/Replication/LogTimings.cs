using Store.Node.Clocks;
using Store.Raft;

namespace Store.Node.Replication;

/// <summary>
/// Records when entries were written to the local log and became durable, and when there was no leader. The cost is a
/// few timestamps per iteration of the loop. The loop's thread writes, and any thread reads.
/// </summary>
public sealed class LogTimings(TimeProvider time)
{
    readonly Queue<LogWrite> underWay = new();
    long oldest;
    ulong committed;
    volatile TimeInterval leaderless = new(0, TimeInterval.Lasts);

    /// <summary>How long the oldest write has been on its way to the disk; zero when there is none.</summary>
    public TimeSpan DiskWait =>
        Volatile.Read(ref oldest) is not 0 and var since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>The last time without a leader.</summary>
    public TimeInterval Leaderless => leaderless;

    /// <summary>A majority has it: it is being applied, or has been.</summary>
    public bool IsCommitted(LogWrite write) => write.Last.Value <= Volatile.Read(ref committed);

    /// <summary>The entries are on their way to the disk. Null for a write without any.</summary>
    public LogWrite? Logged(PersistRequest request)
    {
        if (request.Entries is not [.., var last])
            return null;
        var write = new LogWrite(last.Index, request.Sequence, time.GetTimestamp());
        underWay.Enqueue(write);
        Volatile.Write(ref oldest, underWay.Peek().Logged);
        return write;
    }

    /// <param name="syncs">Those that have ended since the last call.</param>
    public void Advance(LogIndex commit, IReadOnlyList<LogSync> syncs)
    {
        // Before the writes: what a member that is alone has written never looks as if it waited for others.
        Volatile.Write(ref committed, commit.Value);
        if (syncs.Count == 0)
            return;
        var now = time.GetTimestamp();
        for (var i = 0; i < syncs.Count; i++)
        {
            while (underWay.TryPeek(out var write) && write.Sequence <= syncs[i].Sequence)
            {
                underWay.Dequeue();
                (write.Heard, write.Persisted) = (now, syncs[i].Ended);
            }
        }
        Volatile.Write(ref oldest, underWay.TryPeek(out var next) ? next.Logged : 0);
    }

    public void LeaderChanged(bool hasLeader)
    {
        var now = time.GetTimestamp();
        if (!hasLeader)
            leaderless = new(now, TimeInterval.Lasts);
        else if (leaderless.IsNow)
            leaderless = leaderless with { Ended = now };
    }
}

/// <summary>A sync of the own log.</summary>
/// <param name="Sequence">Up to this write all are durable.</param>
/// <param name="Ended">A timestamp.</param>
public readonly record struct LogSync(ulong Sequence, long Ended);

/// <summary>Entries that went to the own log together, in timestamps.</summary>
/// <param name="Logged">Handed to the log; on a follower the leader has taken them then.</param>
public sealed record LogWrite(LogIndex Last, ulong Sequence, long Logged)
{
    /// <summary>Durable; zero until then.</summary>
    public long Persisted { get; set; }

    /// <summary>When the replica's thread was told. It may have been busy with a large request until then.</summary>
    public long Heard { get; set; }
}
