namespace Store.Rpc.Pipeline;

/// <summary>
/// Terminates streams that require a leader ("hasleader" metadata) after three election timeouts without a leader, as
/// etcd does. The clients of those streams then fail over to another member.
/// </summary>
public sealed class LeaderLossMonitor : IDisposable
{
    const int MaxMissedChecks = 3;

    readonly ITimer timer;
    CancellationTokenSource lost = new();
    int misses;

    public LeaderLossMonitor(Func<bool> hasLeader, TimeSpan electionTimeout, TimeProvider time) =>
        timer = time.CreateTimer(_ => Check(hasLeader()), null, electionTimeout, electionTimeout);

    /// <summary>
    /// The token that is canceled when the member has been without a leader for too long. It is replaced after a leader
    /// is elected, so read this property for each new stream.
    /// </summary>
    public CancellationToken LeaderLost => Volatile.Read(ref lost).Token;

    public void Dispose() => timer.Dispose();

    void Check(bool hasLeader)
    {
        if (hasLeader)
        {
            misses = 0;
            // Do not dispose the canceled source, because streams may still hold its token.
            if (lost.IsCancellationRequested)
                Volatile.Write(ref lost, new());
        }
        else if (++misses == MaxMissedChecks)
        {
            lost.Cancel();
        }
    }
}
