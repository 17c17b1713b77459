namespace Store.Node.Replication;

/// <summary>
/// Measures how long the replica loop has made no progress. Progress is a finished turn, or CPU time used within a
/// turn: a long apply keeps using CPU, and a thread that is blocked on a disk or a lock does not. Time is counted in
/// timer callbacks, so a pause of the whole process does not count.
/// </summary>
sealed class LoopWatchdog : IDisposable
{
    /// <summary>A blocked thread that is woken only to wait again uses less.</summary>
    static readonly TimeSpan CpuProgressMin = TimeSpan.FromMilliseconds(1);

    /// <summary>A turn that takes longer is an endless loop, and its CPU time is no longer progress.</summary>
    internal static readonly TimeSpan TurnMax = TimeSpan.FromMinutes(5);

    readonly TimeSpan interval;
    readonly Func<TimeSpan> cpuTime;
    readonly ITimer timer;
    readonly Lock gate = new();
    long turns;
    long turnsSeen;
    TimeSpan inTurn;
    TimeSpan cpuSeen;
    TimeSpan stalled;

    /// <param name="interval">The longest that an idle loop waits between two turns.</param>
    /// <param name="cpuTime">The CPU time of the loop's thread.</param>
    public LoopWatchdog(TimeProvider time, TimeSpan interval, Func<TimeSpan> cpuTime)
    {
        (this.interval, this.cpuTime) = (interval, cpuTime);
        timer = time.CreateTimer(_ => Check(), null, interval, interval);
    }

    public TimeSpan Stalled
    {
        get
        {
            lock (gate)
                return stalled;
        }
    }

    /// <summary>Called only by the loop's thread.</summary>
    public void TurnEnded() => Volatile.Write(ref turns, turns + 1);

    void Check()
    {
        lock (gate)
        {
            var (turnsNow, cpuNow) = (Volatile.Read(ref turns), cpuTime());
            inTurn = turnsNow == turnsSeen ? inTurn + interval : TimeSpan.Zero;
            if (turnsNow != turnsSeen || (cpuNow - cpuSeen >= CpuProgressMin && inTurn < TurnMax))
                (turnsSeen, cpuSeen, stalled) = (turnsNow, cpuNow, TimeSpan.Zero);
            else
                stalled += interval;
        }
    }

    public void Dispose() => timer.Dispose();
}
