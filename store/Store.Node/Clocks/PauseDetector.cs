namespace Store.Node.Clocks;

/// <summary>
/// Detects from late timers that this process had no CPU: it was stopped, throttled by its CPU limit, or the machine is
/// overloaded. The slow request log would otherwise attribute that time to the disk or to another member.
/// </summary>
sealed class PauseDetector : IDisposable
{
    /// <summary>A pause for garbage, or a short burst of others' work, is none.</summary>
    static readonly TimeSpan Least = TimeSpan.FromMilliseconds(100);

    /// <summary>On a busy machine a long one is followed by short ones, and requests have waited for all.</summary>
    static readonly TimeSpan Remembered = TimeSpan.FromSeconds(5);

    readonly TimeProvider time;
    readonly TimeSpan interval;
    readonly ITimer timer;
    readonly Lock gate = new();
    long seen;
    TimeInterval last = TimeInterval.None;

    public PauseDetector(TimeProvider time, TimeSpan interval)
    {
        (this.time, this.interval, seen) = (time, interval, time.GetTimestamp());
        timer = time.CreateTimer(_ => Look(), null, interval, interval);
    }

    /// <summary>The last one, or a longer one a moment before it. Who asks right behind it need not wait for the
    /// timer.</summary>
    public TimeInterval Last
    {
        get
        {
            Look();
            return last;
        }
    }

    void Look()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            var late = time.GetElapsedTime(seen, now) - interval;
            seen = now;
            var began = now - (long)(late.TotalSeconds * time.TimestampFrequency);
            var isShorter = now - began < last.Ended - last.Began;
            if (late >= Least && !(isShorter && time.GetElapsedTime(last.Ended, now) < Remembered))
                last = new(began, now);
        }
    }

    public void Dispose() => timer.Dispose();
}
