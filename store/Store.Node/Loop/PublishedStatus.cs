using Store.Raft.Hosting;

namespace Store.Node.Loop;

/// <summary>
/// Shares the Raft status and the current <see cref="Leadership"/> period with other threads. Only the replica thread
/// publishes.
/// </summary>
sealed class PublishedStatus(RaftStatus initial, TimeSpan electionTimeout, TimeProvider time)
{
    volatile RaftStatus current = initial;
    volatile Leadership leadership = new(initial.Term, initial.Leader);

    public RaftStatus Current => current;

    public Leadership Leadership => leadership;

    /// <inheritdoc cref="INode.ExpectsLeader"/>
    public bool ExpectsLeader
    {
        get
        {
            var period = leadership;
            return !period.Leader.IsNone
                || (period.ElectionSince is { } since && time.GetElapsedTime(since) < electionTimeout);
        }
    }

    /// <summary>Publishes a status, and cancels the requests that depend on a previous leader.</summary>
    public void Publish(RaftStatus status)
    {
        var previous = leadership;
        if (status.Term != previous.Term || status.Leader != previous.Leader)
        {
            leadership = previous.Next(status, time.GetTimestamp());
            previous.End();
        }
        current = status;
    }
}
