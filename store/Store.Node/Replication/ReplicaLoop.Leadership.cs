using Store.Raft.Hosting;

namespace Store.Node.Replication;

/// <content>Tracks leader changes and cancels the requests that depend on the previous leader.</content>
public sealed partial class ReplicaLoop
{
    static readonly TimeSpan LeaderRetryDelay = TimeSpan.FromMilliseconds(50);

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

    void PublishStatus()
    {
        var now = replica.Status;
        UpdateLeadership(now);
        status = now;
    }

    void UpdateLeadership(RaftStatus now)
    {
        var previous = leadership;
        if (now.Term == previous.Term && now.Leader == previous.Leader)
            return;
        leadership = previous.Next(now, time.GetTimestamp());
        previous.End();
    }

    /// <summary>Runs an operation and cancels it when the leadership period ends.</summary>
    /// <returns>The result of the operation, or <c>false</c> if the leadership period ended first.</returns>
    static async Task<bool> RunDuringLeadershipAsync(
        Leadership current,
        Func<CancellationToken, Task<bool>> work,
        CancellationToken cancellationToken
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(current.Ended, cancellationToken);
        try
        {
            return await work(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
