using Store.Raft;

namespace Store.Node.Replication;

/// <content>Requests that only the leader can serve, and what a leader change does to them.</content>
public sealed partial class ReplicaLoop
{
    static readonly TimeSpan LeaderRetryPause = TimeSpan.FromMilliseconds(50);

    volatile Leadership leadership;

    internal Leadership Leadership => leadership;

    public bool ExpectsLeader
    {
        get
        {
            var current = leadership;
            return !current.Leader.IsNone
                || (current.ElectionSince is { } since && time.GetElapsedTime(since) < options.ElectionTimeout);
        }
    }

    void FollowLeadership(RaftStatus now)
    {
        var previous = leadership;
        if (now.Term == previous.Term && now.Leader == previous.Leader)
            return;
        leadership = previous.Next(now, time.GetTimestamp());
        previous.End();
    }

    /// <summary>Runs work that is pointless once the leadership has ended.</summary>
    /// <returns>False if the leadership ended first.</returns>
    static async Task<bool> DuringAsync(
        Leadership current,
        Func<CancellationToken, Task<bool>> work,
        CancellationToken cancellationToken
    )
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(current.Ended, cancellationToken);
        try
        {
            return await work(either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
