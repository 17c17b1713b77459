using Microsoft.Extensions.Logging;
using Store.State;
using Store.Tls;

namespace Store.Server;

/// <summary>
/// Tells in etcd's words that reads wait for a leader, and that a leader is late. Alerts count such lines over minutes:
/// one each few seconds is enough, where etcd has two a second. For the loop's thread.
/// </summary>
sealed class SlowLeaderLogger(TimeProvider time, NodeOptions options, ILogger logger)
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    readonly TokenBucket slowReads = TokenBucket.OncePer(Pause, time);
    readonly TokenBucket failedReads = TokenBucket.OncePer(Pause, time);
    readonly TokenBucket heartbeats = TokenBucket.OncePer(Pause, time);
    long retries;

    /// <param name="now">How often a round of reads was asked again since the start.</param>
    public void TellReads(long now, ulong readId)
    {
        if (now == retries)
            return;
        retries = now;
        if (slowReads.TryAcquire())
            ReplicationLog.ReadIndexSlow(logger, readId, "500ms");
    }

    public void TellRead(StoreError error)
    {
        if (error is not (StoreError.Stopped or StoreError.MemberRebuilding) && failedReads.TryAcquire())
            ReplicationLog.ReadIndexTimedOut(logger, GoDuration.Format(options.RequestTimeout));
    }

    /// <param name="skipped">So much later than three intervals.</param>
    public void TellHeartbeat(TimeSpan skipped)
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
