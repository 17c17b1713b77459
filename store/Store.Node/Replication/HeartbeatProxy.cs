using Store.Raft;

namespace Store.Node.Replication;

/// <summary>
/// Sends heartbeats for the replica thread while one operation keeps it busy for longer than a heartbeat interval.
/// Deleting a million keys is one entry and takes seconds. Members that finish it sooner would otherwise elect a new
/// leader, which has to apply the same entry.
/// </summary>
sealed class HeartbeatProxy : IDisposable
{
    /// <summary>Whoever is busy for longer is rather taken for broken.</summary>
    static readonly TimeSpan BusyMax = TimeSpan.FromSeconds(10);

    readonly TimeProvider time;
    readonly TimeSpan interval;
    readonly Func<RaftStatus> status;
    readonly Action<IReadOnlyList<Message>> send;
    readonly ITimer timer;
    long busySince;

    /// <param name="status">As of the replica's last turn.</param>
    /// <param name="send">Called on a thread of the pool.</param>
    public HeartbeatProxy(
        TimeProvider time,
        TimeSpan interval,
        Func<RaftStatus> status,
        Action<IReadOnlyList<Message>> send
    )
    {
        (this.time, this.interval, this.status, this.send) = (time, interval, status, send);
        timer = time.CreateTimer(_ => Look(), null, interval, interval);
    }

    public void Begin() => Volatile.Write(ref busySince, Math.Max(1, time.GetTimestamp()));

    public void End() => Volatile.Write(ref busySince, 0);

    void Look()
    {
        var since = Volatile.Read(ref busySince);
        if (since == 0)
            return;
        var busy = time.GetElapsedTime(since);
        if (busy >= interval && busy < BusyMax)
            send(status().KeepAlives());
    }

    public void Dispose() => timer.Dispose();
}
