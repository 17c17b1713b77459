using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Protocol;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Node.Loop;

/// <summary>
/// Logs slow ReadIndex requests and late heartbeats with etcd's messages. It runs on the replica thread. Alerting rules
/// count these messages over several minutes, so logging one message every few seconds is enough.
/// </summary>
sealed class SlowLeaderLogger(TimeProvider time, NodeOptions options, ILogger logger)
{
    static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);

    readonly TokenBucket slowReads = TokenBucket.OncePer(LogInterval, time);
    readonly TokenBucket failedReads = TokenBucket.OncePer(LogInterval, time);
    readonly TokenBucket heartbeats = TokenBucket.OncePer(LogInterval, time);
    long retries;

    /// <summary>Logs a warning if a ReadIndex round was retried since the previous call.</summary>
    /// <param name="totalRetries">The total number of ReadIndex retries since startup.</param>
    public void LogSlowReads(long totalRetries, ulong readId)
    {
        if (totalRetries == retries)
            return;
        retries = totalRetries;
        if (slowReads.TryAcquire())
            LoopLog.ReadIndexSlow(logger, readId, "500ms");
    }

    public void LogFailedRead(StoreError error)
    {
        if (error is not (StoreError.Stopped or StoreError.MemberRebuilding) && failedReads.TryAcquire())
            LoopLog.ReadIndexTimedOut(logger, GoDuration.Format(options.RequestTimeout));
    }

    /// <summary>Logs a late heartbeat.</summary>
    /// <param name="skipped">The time by which the delay exceeded three heartbeat intervals.</param>
    public void LogLateHeartbeat(TimeSpan skipped)
    {
        if (!heartbeats.TryAcquire())
            return;
        var interval = options.HeartbeatInterval;
        LoopLog.HeartbeatLate(
            logger,
            GoDuration.Format(interval),
            GoDuration.Format(2 * interval),
            GoDuration.Format(skipped + interval)
        );
    }
}
