using Store.Raft;
using Store.Raft.Hosting;

namespace Store.Node.Loop;

/// <summary>
/// Represents a period during which the term and the leader known to this member do not change. A period may also have
/// no leader. Forwarded requests, corruption checks and snapshot transfers observe the <see cref="Ended"/> token, so no
/// operation keeps waiting for a leader that has been replaced.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The token source has no timer, and its token is still used after the period has ended."
)]
sealed class Leadership(Term term, NodeId leader)
{
    /// <summary>The time after which a request for the leader is retried if the period has not ended.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    readonly CancellationTokenSource ended = new();

    public Term Term => term;

    /// <summary>The leader, or <see cref="NodeId.None"/> if there is no leader.</summary>
    public NodeId Leader => leader;

    /// <summary>
    /// A token that is canceled when the term or the leader changes. Callbacks run on the thread pool.
    /// </summary>
    public CancellationToken Ended => ended.Token;

    /// <summary>
    /// The timestamp at which the election started, if this period is an election to replace a known leader, as in a
    /// planned leadership transfer. Otherwise, the value is <c>null</c>.
    /// </summary>
    public long? ElectionSince { get; private init; }

    /// <summary>
    /// Creates the next leadership period. Publish the new period before calling <see cref="End"/> on the current
    /// period, so that retries use the new period.
    /// </summary>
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
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(Ended, cancellationToken);
        await Task.Delay(timeout, time, linked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Runs an operation and cancels it when this period ends.</summary>
    /// <returns>The result of the operation, or <c>false</c> if the period ended first.</returns>
    public async Task<bool> RunUntilEndAsync(
        Func<CancellationToken, Task<bool>> work,
        CancellationToken cancellationToken
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(Ended, cancellationToken);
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
