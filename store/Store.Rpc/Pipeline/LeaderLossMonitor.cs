namespace Store.Rpc.Pipeline;

/// <summary>
/// Signals streams with the "hasleader" metadata after three election timeouts without a leader, as etcd does. Their
/// clients then fail over to another member.
/// </summary>
public sealed class LeaderLossMonitor : IDisposable
{
    const int MissesMax = 3;

    readonly ITimer timer;
    CancellationTokenSource lost = new();
    int misses;

    public LeaderLossMonitor(Func<bool> hasLeader, TimeSpan electionTimeout, TimeProvider time) =>
        timer = time.CreateTimer(_ => Look(hasLeader()), null, electionTimeout, electionTimeout);

    /// <summary>Cancelled when the leader has been missed for too long; ask again for every stream.</summary>
    public CancellationToken Lost => Volatile.Read(ref lost).Token;

    public void Dispose() => timer.Dispose();

    void Look(bool hasLeader)
    {
        if (hasLeader)
        {
            misses = 0;
            // The source that was cancelled is left to the collector: streams may still hold its token.
            if (lost.IsCancellationRequested)
                Volatile.Write(ref lost, new());
        }
        else if (++misses == MissesMax)
        {
            lost.Cancel();
        }
    }
}
