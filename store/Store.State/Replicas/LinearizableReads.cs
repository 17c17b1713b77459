using Store.Raft;
using Store.Raft.Consensus;
using Store.Raft.Hosting;

namespace Store.State.Replicas;

/// <summary>Sends the ReadIndex requests of <see cref="WaitingReads"/> and collects the replies to the reads.</summary>
sealed class LinearizableReads(RaftNode raft, TickClock clock, LeaderTracker leader, ulong firstContext)
{
    const long RetryMilliseconds = 500;

    readonly WaitingReads waiting = new(firstContext, clock.RequestTimeout, clock.Ticks(RetryMilliseconds));
    readonly EffectBuffer<ReadReply> replies = new();

    /// <inheritdoc cref="Replica.ReadIndexRetries"/>
    public long Retries { get; private set; }

    public bool HasWork => !replies.IsEmpty || CanStartRound;

    bool CanStartRound => waiting.NeedsRound && leader.IsKnown;

    public void Add(ulong readId) => waiting.Add(readId, clock.Now);

    public void Reject(ulong readId, StoreError error) => replies.Add(new ReadReply(readId, error));

    public void StartRound()
    {
        if (CanStartRound)
            raft.ReadIndex(waiting.NextContext(clock.Now));
    }

    public void Confirm(ReadState response) => waiting.Confirm(response);

    /// <inheritdoc cref="WaitingReads.Release"/>
    public void Release(LogIndex applied) => waiting.Release(applied, replies);

    public void Tick()
    {
        waiting.Expire(clock.Now, leader.SinceTick, replies);
        if (waiting.Retry(clock.Now, immediately: false) is not { } context)
            return;
        Retries++;
        raft.ReadIndex(context);
    }

    /// <summary>
    /// Retries the pending reads immediately. etcd instead fails them with "leader changed". That error reaches users
    /// of Kubernetes versions before 1.25, whose API servers do not retry reads.
    /// </summary>
    public void OnLeaderElected()
    {
        if (waiting.Retry(clock.Now, immediately: true) is { } context)
            raft.ReadIndex(context);
    }

    public void FailAll(StoreError error) => waiting.FailAll(error, replies);

    public IReadOnlyList<ReadReply> TakeReplies() => replies.Take();
}
