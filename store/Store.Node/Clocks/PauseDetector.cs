namespace Store.Node.Clocks;

/// <summary>
/// Detects periods in which the process received no CPU time, by measuring how late periodic checks run. Such pauses
/// occur when the process is suspended, when it is throttled by its CPU limit, or when the machine is overloaded. The
/// slow request log would otherwise attribute that time to the disk or to another member.
/// </summary>
/// <param name="interval">The time between two calls of <see cref="Check"/>.</param>
sealed class PauseDetector(TimeProvider time, TimeSpan interval)
{
    /// <summary>
    /// The minimum delay that counts as a pause. It excludes garbage collections and short bursts of load from other
    /// processes.
    /// </summary>
    static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time for which a long pause is remembered before a shorter pause can replace it. On a busy machine, short
    /// pauses often follow a long pause, and pending requests were delayed by all of them.
    /// </summary>
    static readonly TimeSpan PauseRetention = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    long lastCheck = time.GetTimestamp();
    TimeInterval last = TimeInterval.None;

    /// <summary>
    /// The most recent pause. If a longer pause occurred within <see cref="PauseRetention"/> before it, the longer
    /// pause is returned instead. Reading the property checks for a pause immediately instead of waiting for the next
    /// periodic check.
    /// </summary>
    public TimeInterval Last
    {
        get
        {
            Check();
            return last;
        }
    }

    public void Check()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            var late = time.GetElapsedTime(lastCheck, now) - interval;
            lastCheck = now;
            var started = now - (long)(late.TotalSeconds * time.TimestampFrequency);
            var isShorter = now - started < last.End - last.Start;
            if (late >= MinPause && !(isShorter && time.GetElapsedTime(last.End, now) < PauseRetention))
                last = new(started, now);
        }
    }
}
