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

    const int MaxPauses = 16;

    readonly Lock gate = new();

    /// <summary>The pauses that were longer than all later ones, oldest first.</summary>
    readonly List<TimeInterval> pauses = [];
    long lastCheck = time.GetTimestamp();

    /// <summary>
    /// Returns the longest pause that ended after a timestamp, or <see cref="TimeInterval.None"/>. The call checks for
    /// a pause immediately instead of waiting for the next periodic check.
    /// </summary>
    public TimeInterval LongestSince(long timestamp)
    {
        Check();
        lock (gate)
            return pauses.Find(pause => pause.End > timestamp) ?? TimeInterval.None;
    }

    public void Check()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            var late = time.GetElapsedTime(lastCheck, now) - interval;
            lastCheck = now;
            if (late >= MinPause)
                Add(new(now - (long)(late.TotalSeconds * time.TimestampFrequency), now));
        }
    }

    void Add(TimeInterval pause)
    {
        pauses.RemoveAll(earlier => earlier.End - earlier.Start <= pause.End - pause.Start);
        if (pauses.Count == MaxPauses)
            pauses.RemoveAt(0);
        pauses.Add(pause);
    }
}
