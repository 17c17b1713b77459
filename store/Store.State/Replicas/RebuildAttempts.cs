namespace Store.State.Replicas;

/// <summary>
/// Times the attempts to rebuild a state. A timeout is needed because a rebuilding member does not apply entries, so
/// its log eventually fills up and it stops acknowledging new entries. An attempt fails if no snapshot transfer starts
/// in time, or if a transfer ends without a usable state.
/// </summary>
sealed class RebuildAttempts(TickClock clock)
{
    /// <summary>
    /// The initial backoff between attempts. It is long enough for the member to take part in a hash comparison, and it
    /// doubles after each failed attempt.
    /// </summary>
    const long MinBackoffMilliseconds = 2_000;
    const long MaxBackoffMilliseconds = 120_000;

    long backoffMilliseconds = MinBackoffMilliseconds;
    long nextAttemptTick;
    long startTick;

    public bool IsReceivingSnapshot { get; set; }

    public bool IsBackingOff => clock.Now < nextAttemptTick;

    public bool HasTimedOut => !IsReceivingSnapshot && clock.Since(startTick) > clock.RequestTimeout;

    public void Start() => startTick = clock.Now;

    public void BackOff()
    {
        nextAttemptTick = clock.After(backoffMilliseconds);
        backoffMilliseconds = Math.Min(2 * backoffMilliseconds, MaxBackoffMilliseconds);
    }

    public void ResetBackoff()
    {
        nextAttemptTick = clock.Now;
        backoffMilliseconds = MinBackoffMilliseconds;
    }
}
