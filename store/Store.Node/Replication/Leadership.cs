using Store.Raft;

namespace Store.Node.Replication;

/// <summary>
/// A period in which this member sees the same term and the same leader, or no leader. Everything that depends on
/// either one observes <see cref="Ended"/>: forwarded requests, content comparisons and snapshot transfers. So nothing
/// waits for a leader that has been replaced.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The source has no timer, and its token is used after the period has ended."
)]
sealed class Leadership(Term term, NodeId leader)
{
    readonly CancellationTokenSource ended = new();

    public Term Term => term;

    /// <summary>None while there is no leader.</summary>
    public NodeId Leader => leader;

    /// <summary>Canceled when the term or the leader changes. Callbacks run on the thread pool.</summary>
    public CancellationToken Ended => ended.Token;

    /// <summary>The timestamp at which an election replaced a known leader, as in a planned transfer. Null for any
    /// other period.</summary>
    public long? ElectionSince { get; private init; }

    /// <summary>The next period. Publish it before calling <see cref="End"/>, so that retries find it.</summary>
    public Leadership Next(RaftStatus status, long timestamp) =>
        new(status.Term, status.Leader)
        {
            ElectionSince = status.Leader.IsNone && !leader.IsNone && status.Term > term ? timestamp : null,
        };

    public void End() => _ = ended.CancelAsync();

    /// <summary>Completes when this period ends or the timeout elapses.</summary>
    /// <exception cref="OperationCanceledException">The caller's token was canceled.</exception>
    public async Task WaitForEndAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Ended, cancellationToken);
        await Task.Delay(timeout, time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
