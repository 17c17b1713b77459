using Microsoft.Extensions.Logging;
using Store.Node.Memory;
using Store.State.Quotas;
using Store.State.Views;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Node.Loop;

/// <summary>Logs while the state is full, and when the state limit of the cluster changes.</summary>
sealed partial class MemoryLogger(MemoryBudget budget, TimeProvider time, ILogger logger)
{
    readonly TokenBucket fullLimiter = TokenBucket.OncePer(TimeSpan.FromMinutes(5), time);
    long limit = budget.State;

    public void LogChanges(StateView view)
    {
        if (StatePressure.IsFull(view) && fullLimiter.TryAcquire())
            Full(logger, MemoryBudget.AdviceFor(view.ResidentBytes));
        if (view.Limits.StateBytes == limit)
            return;
        limit = view.Limits.StateBytes;
        LimitChanged(logger, ByteSize.FormatBinary(limit), ByteSize.FormatBinary(budget.State));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the state limit has been reached, so new keys are rejected until keys are deleted and compacted"
    )]
    static partial void Full(ILogger logger, string alternative);

    [LoggerMessage(Level = LogLevel.Warning, Message = "using the state limit of the member with the smallest budget")]
    static partial void LimitChanged(ILogger logger, string stateLimit, string localStateLimit);
}
