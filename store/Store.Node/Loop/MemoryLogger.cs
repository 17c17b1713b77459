using Microsoft.Extensions.Logging;
using Store.Node.Memory;
using Store.State.Membership;
using Store.State.Quotas;
using Store.State.Views;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Node.Loop;

/// <summary>Logs while the state is full, and when the state limit of the cluster changes.</summary>
sealed partial class MemoryLogger(MemberLimits limits, TimeProvider time, ILogger logger)
{
    readonly TokenBucket fullLimiter = TokenBucket.OncePer(TimeSpan.FromMinutes(5), time);

    /// <summary>The limit of another member that is in effect, or <c>null</c>.</summary>
    long? foreignLimit;

    public void LogChanges(StateView view)
    {
        if (StatePressure.IsFull(view) && fullLimiter.TryAcquire())
            Full(logger, MemoryBudget.AdviceFor(view));
        var (limit, own) = (view.Limits.StateBytes, limits.At(view.MemoryLevel).StateBytes);
        if (limit == (foreignLimit ?? own))
            return;
        foreignLimit = limit == own ? null : limit;
        LimitChanged(logger, ByteSize.FormatBinary(limit), ByteSize.FormatBinary(own));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the state limit has been reached, so new keys are rejected until keys are deleted and compacted"
    )]
    static partial void Full(ILogger logger, string alternative);

    [LoggerMessage(Level = LogLevel.Warning, Message = "using the state limit of the member with the smallest budget")]
    static partial void LimitChanged(ILogger logger, string stateLimit, string localStateLimit);
}
