namespace Store.Node.Loop;

/// <summary>
/// Measures how long the replica loop has made no progress. The loop makes progress when it completes an iteration or
/// uses CPU time. CPU time distinguishes a thread that is applying a large entry from a thread that is blocked on a
/// disk or a lock. Time is measured by counting checks, so a pause of the whole process does not count as a stall.
/// </summary>
/// <param name="interval">
/// The time between two calls of <see cref="Check"/>, and the longest that an idle loop waits between two iterations.
/// </param>
/// <param name="cpuTime">Returns the CPU time of the replica thread.</param>
sealed class LoopWatchdog(TimeSpan interval, Func<TimeSpan> cpuTime)
{
    /// <summary>
    /// The minimum CPU time that counts as progress. A blocked thread that wakes up briefly and blocks again stays
    /// below this threshold.
    /// </summary>
    static readonly TimeSpan MinCpuProgress = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// The duration after which an iteration is treated as an infinite loop, and its CPU time no longer counts as
    /// progress.
    /// </summary>
    internal static readonly TimeSpan MaxIterationTime = TimeSpan.FromMinutes(5);

    readonly Lock gate = new();
    long iterations;
    long lastIterations;
    TimeSpan inIteration;
    TimeSpan lastCpuTime;
    TimeSpan stalled;

    public TimeSpan Stalled
    {
        get
        {
            lock (gate)
                return stalled;
        }
    }

    /// <summary>Records a completed iteration. Must be called only on the replica thread.</summary>
    public void IterationCompleted() => Volatile.Write(ref iterations, iterations + 1);

    public void Check()
    {
        lock (gate)
        {
            var iterationsNow = Volatile.Read(ref iterations);
            var cpuNow = cpuTime();
            inIteration = iterationsNow == lastIterations ? inIteration + interval : TimeSpan.Zero;
            if (
                iterationsNow != lastIterations
                || (cpuNow - lastCpuTime >= MinCpuProgress && inIteration < MaxIterationTime)
            )
            {
                lastIterations = iterationsNow;
                lastCpuTime = cpuNow;
                stalled = TimeSpan.Zero;
            }
            else
                stalled += interval;
        }
    }
}
