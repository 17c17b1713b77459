using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.State;
using Store.Telemetry.Logging;
using Store.Telemetry.Throttling;

namespace Store.Node.Replication;

/// <summary>
/// Logs slow read index requests and late heartbeats with etcd's messages, on the replica thread. Alerts count these
/// lines over minutes, so one every few seconds is enough.
/// </summary>
sealed class SlowLeaderLogger(TimeProvider time, NodeOptions options, ILogger logger)
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    readonly TokenBucket slowReads = TokenBucket.OncePer(Pause, time);
    readonly TokenBucket failedReads = TokenBucket.OncePer(Pause, time);
    readonly TokenBucket heartbeats = TokenBucket.OncePer(Pause, time);
    long retries;

    /// <param name="now">How often a round of reads was asked again since the start.</param>
    public void LogSlowReads(long now, ulong readId)
    {
        if (now == retries)
            return;
        retries = now;
        if (slowReads.TryAcquire())
            ReplicationLog.ReadIndexSlow(logger, readId, "500ms");
    }

    public void LogFailedRead(StoreError error)
    {
        if (error is not (StoreError.Stopped or StoreError.MemberRebuilding) && failedReads.TryAcquire())
            ReplicationLog.ReadIndexTimedOut(logger, GoDuration.Format(options.RequestTimeout));
    }

    /// <param name="skipped">So much later than three intervals.</param>
    public void LogLateHeartbeat(TimeSpan skipped)
    {
        if (!heartbeats.TryAcquire())
            return;
        var interval = options.HeartbeatInterval;
        ReplicationLog.HeartbeatLate(
            logger,
            GoDuration.Format(interval),
            GoDuration.Format(2 * interval),
            GoDuration.Format(skipped + interval)
        );
    }
}
