using Microsoft.Extensions.Logging;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>
/// Shares the health of the state machine with other threads, and reports its changes in the log and the metrics. Only
/// the replica thread publishes.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The token source has no timer, and streams still use its token after it has been replaced."
)]
sealed class PublishedCondition(ILogger logger)
{
    volatile StateCondition current;
    volatile bool isUnrepairable;
    CancellationTokenSource invalidated = new();

    public StateCondition Current => current;

    /// <inheritdoc cref="Replica.IsUnrepairable"/>
    public bool IsUnrepairable => isUnrepairable;

    /// <inheritdoc cref="INode.StateInvalidated"/>
    public CancellationToken Invalidated => Volatile.Read(ref invalidated).Token;

    /// <summary>
    /// Call this method only after the new view is published. Otherwise, the member could resume serving requests from
    /// the state that was just replaced.
    /// </summary>
    public void Publish(StateCondition condition, bool unrepairable)
    {
        var previous = current;
        if (condition == previous && unrepairable == isUnrepairable)
            return;
        isUnrepairable = unrepairable;
        current = condition;
        LoopMetrics.StateCorrupt.Set(condition == StateCondition.Healthy ? 0 : 1);
        LoopMetrics.StateUnrepairable.Set(unrepairable ? 1 : 0);
        if (unrepairable && condition == StateCondition.Halted)
            LoopLog.StateHalted(logger);
        else if (unrepairable)
            LoopLog.StateUnrepairable(logger);
        if (condition == previous)
            return;
        LogTransition(previous, condition);
        // The callbacks run on the thread pool.
        if (condition is StateCondition.Rebuilding or StateCondition.Halted)
            _ = Interlocked.Exchange(ref invalidated, new CancellationTokenSource()).CancelAsync();
    }

    void LogTransition(StateCondition from, StateCondition to)
    {
        if (to == StateCondition.Healthy)
            LoopLog.StateHealthy(logger);
        else if (to == StateCondition.Rebuilding)
            LoopLog.StateRebuilding(logger);
        else if (to == StateCondition.Degraded && from == StateCondition.Rebuilding)
            LoopLog.RebuildPostponed(logger);
    }
}
