namespace Store.State.Replicas;

/// <content>
/// Times out rebuild attempts that cannot complete. A timeout is needed because a rebuilding member does not apply
/// entries, so its log eventually fills up and it stops acknowledging new entries. An attempt fails if no snapshot
/// transfer starts in time, or if a transfer ends without a usable state. After a failed attempt, a member that can
/// still apply entries runs in degraded mode until the next attempt.
/// </content>
public sealed partial class Replica
{
    /// <summary>
    /// The initial backoff between rebuild attempts. It is long enough for the member to take part in a hash
    /// comparison, and it doubles after each failed attempt.
    /// </summary>
    const long MinRebuildBackoffMilliseconds = 2_000;
    const long MaxRebuildBackoffMilliseconds = 120_000;

    long rebuildBackoffMilliseconds = MinRebuildBackoffMilliseconds;
    long nextAttemptTick;
    long attemptStartTick;
    bool isReceivingSnapshot;

    bool IsRebuildPaused => !halted && now < nextAttemptTick;

    /// <summary>
    /// Reports that a snapshot transfer has started. Only one transfer runs at a time. The caller must cancel a stalled
    /// transfer and then call <see cref="ReportReceiveEnded"/>.
    /// </summary>
    public void ReportReceiveStarted() => isReceivingSnapshot = true;

    /// <summary>
    /// Reports that a snapshot transfer has ended. After a successful transfer, call this method only when the snapshot
    /// has been passed to the replica and the resulting <see cref="Effects"/> have been collected.
    /// </summary>
    public void ReportReceiveEnded()
    {
        isReceivingSnapshot = false;
        FailAttempt();
    }

    void ExpireAttempt()
    {
        if (!isReceivingSnapshot && now - attemptStartTick > options.RequestTimeoutTicks)
            FailAttempt();
    }

    void FailAttempt()
    {
        if (!rebuilding || untrusted || halted || restoring is not null)
            return;
        nextAttemptTick = now + options.Ticks(rebuildBackoffMilliseconds);
        rebuildBackoffMilliseconds = Math.Min(2 * rebuildBackoffMilliseconds, MaxRebuildBackoffMilliseconds);
        UpdateCorruptionState();
    }

    void ResetAttempts() => (nextAttemptTick, rebuildBackoffMilliseconds) = (now, MinRebuildBackoffMilliseconds);
}
