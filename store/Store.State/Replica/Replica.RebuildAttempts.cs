namespace Store.State;

/// <content>
/// A rebuilding member does not apply, so its log fills up and it stops acknowledging entries. That must not last if
/// the rebuild cannot finish. An attempt fails when no transfer begins in time, or one ends without a usable state.
/// A member that can still apply then continues as degraded until the next attempt.
/// </content>
public sealed partial class Replica
{
    /// <summary>Long enough to take part in a hash comparison. Doubles with every failed attempt.</summary>
    const long RebuildPauseMillisecondsMin = 2_000;
    const long RebuildPauseMillisecondsMax = 120_000;

    long rebuildPauseMilliseconds = RebuildPauseMillisecondsMin;
    long nextAttemptTick;
    long attemptStartTick;
    bool isReceivingSnapshot;

    bool IsRebuildPaused => !halted && now < nextAttemptTick;

    /// <summary>A snapshot is arriving. The caller ends a transfer that stalls, and then calls
    /// <see cref="ReportReceiveEnded"/>. One transfer runs at a time.</summary>
    public void ReportReceiveStarted() => isReceivingSnapshot = true;

    /// <summary>The transfer has failed, or its snapshot was offered and the resulting effects were taken.</summary>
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
        nextAttemptTick = now + options.Ticks(rebuildPauseMilliseconds);
        rebuildPauseMilliseconds = Math.Min(2 * rebuildPauseMilliseconds, RebuildPauseMillisecondsMax);
        FollowCorruption();
    }

    void ResetAttempts() => (nextAttemptTick, rebuildPauseMilliseconds) = (now, RebuildPauseMillisecondsMin);
}
