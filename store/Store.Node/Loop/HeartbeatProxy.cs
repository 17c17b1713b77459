using Store.Raft.Hosting;
using Store.Raft.Messages;

namespace Store.Node.Loop;

/// <summary>
/// Sends heartbeats on behalf of the replica thread while a single operation keeps that thread busy for longer than a
/// heartbeat interval. For example, a single log entry that deletes a million keys takes seconds to apply. Without
/// these heartbeats, members that apply the entry faster would elect a new leader. That would not help, because every
/// leader has to apply the same entry.
/// </summary>
/// <param name="interval">The heartbeat interval, at which <see cref="Check"/> is called.</param>
/// <param name="status">Returns the Raft status as of the last iteration of the replica loop.</param>
sealed class HeartbeatProxy(
    TimeProvider time,
    TimeSpan interval,
    Func<RaftStatus> status,
    Action<IReadOnlyList<Message>> send
)
{
    /// <summary>The time after which a busy replica thread is considered stuck and heartbeats stop.</summary>
    static readonly TimeSpan MaxBusyTime = TimeSpan.FromSeconds(10);

    long busySince;

    public void Begin() => Volatile.Write(ref busySince, Math.Max(1, time.GetTimestamp()));

    public void End() => Volatile.Write(ref busySince, 0);

    public void Check()
    {
        var since = Volatile.Read(ref busySince);
        if (since == 0)
            return;
        var busy = time.GetElapsedTime(since);
        if (busy >= interval && busy < MaxBusyTime)
            send(status().KeepAlives());
    }
}
