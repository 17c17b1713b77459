using Store.Raft;
using Store.Raft.Hosting;

namespace Store.State.Replicas;

/// <summary>
/// Batches linearizable reads into ReadIndex rounds (Raft dissertation §6.4). Only one round is in progress at a time.
/// A round covers all reads that were waiting when it started, so it serves many reads under load. Each ReadIndex
/// request is identified by a number called its context, and a lost request is retried with a new context. A response
/// to any request of the round is valid, because every request was sent after the round's reads arrived. Contexts start
/// at a random value and only increase, so responses to requests from before a restart are ignored.
/// </summary>
sealed class WaitingReads(ulong firstContext, long timeoutTicks, long retryTicks)
{
    readonly List<Waiter> confirmed = [];
    List<Waiter> waiting = [];
    List<Waiter> inFlight = [];
    ulong nextContext = firstContext;
    ulong roundFirstContext;
    long requestedTick;

    bool RoundInProgress => inFlight.Count > 0;

    /// <summary>Whether reads are waiting and <see cref="NextContext"/> can start a round.</summary>
    public bool NeedsRound => !RoundInProgress && waiting.Count > 0;

    public void Add(ulong readId, long now) => waiting.Add(new(readId, now, LogIndex.Zero));

    /// <summary>
    /// Starts a ReadIndex round for all waiting reads and returns the context that identifies the request.
    /// </summary>
    public ulong NextContext(long now)
    {
        Invariant.Require(NeedsRound);
        (inFlight, waiting) = (waiting, inFlight);
        roundFirstContext = FreshContext();
        requestedTick = now;
        return roundFirstContext;
    }

    /// <summary>
    /// Returns a new request context if the current ReadIndex request was lost or is overdue, or <c>null</c> if no
    /// retry is needed.
    /// </summary>
    public ulong? Retry(long now, bool immediately)
    {
        if (!RoundInProgress || (!immediately && now - requestedTick < retryTicks))
            return null;
        requestedTick = now;
        return FreshContext();
    }

    public void Confirm(ReadState response)
    {
        // Contexts are consecutive, so those of the current round are in the range [roundFirstContext, nextContext).
        // Comparing differences keeps the check correct when the counter wraps around.
        if (!RoundInProgress || response.Context - roundFirstContext >= nextContext - roundFirstContext)
            return;
        foreach (var waiter in inFlight)
            confirmed.Add(waiter with { Index = response.Index });
        inFlight.Clear();
    }

    /// <summary>Completes the reads whose read index has been applied.</summary>
    public void Release(LogIndex applied, EffectBuffer<ReadReply> replies)
    {
        if (confirmed.Count == 0)
            return;
        var kept = 0;
        for (var i = 0; i < confirmed.Count; i++)
        {
            if (confirmed[i].Index <= applied)
                replies.Add(new(confirmed[i].ReadId, StoreError.None));
            else
                confirmed[kept++] = confirmed[i];
        }
        confirmed.RemoveRange(kept, confirmed.Count - kept);
    }

    public void FailAll(StoreError error, EffectBuffer<ReadReply> replies) => Fail(long.MaxValue, _ => error, replies);

    /// <summary>
    /// Fails the reads that have timed out. A read fails with LeaderChanged if the leader changed while it was waiting.
    /// </summary>
    public void Expire(long now, long leaderSinceTick, EffectBuffer<ReadReply> replies) =>
        Fail(
            now - timeoutTicks,
            start => start < leaderSinceTick ? StoreError.LeaderChanged : StoreError.Timeout,
            replies
        );

    /// <summary>
    /// Fails the reads that started at or before the given tick, with an error that depends on each read's start tick.
    /// </summary>
    void Fail(long lastStartTick, Func<long, StoreError> errorOf, EffectBuffer<ReadReply> replies)
    {
        foreach (var waiters in (ReadOnlySpan<List<Waiter>>)[inFlight, waiting, confirmed])
        {
            foreach (var waiter in waiters)
                if (waiter.StartTick <= lastStartTick)
                    replies.Add(new(waiter.ReadId, errorOf(waiter.StartTick)));
            waiters.RemoveAll(waiter => waiter.StartTick <= lastStartTick);
        }
    }

    /// <summary>Returns the next context. Zero is skipped because the Raft core uses it to mean "no round".</summary>
    ulong FreshContext()
    {
        if (nextContext == 0)
            nextContext = 1;
        return nextContext++;
    }

    readonly record struct Waiter(ulong ReadId, long StartTick, LogIndex Index);
}
