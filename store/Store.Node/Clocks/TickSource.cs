namespace Store.Node.Clocks;

/// <summary>
/// Schedules the ticks of the replica loop with a monotonic clock. The first tick is due immediately, so that a single
/// voter becomes leader without delay. After a stall, such as SIGSTOP or a suspended machine, only a few of the missed
/// ticks are replayed. Replaying all of them would expire leases and trigger election timeouts before the queued
/// messages were processed.
/// </summary>
sealed class TickSource(TimeProvider time, TimeSpan interval)
{
    const int MaxTicksPerBatch = 3;

    long due = time.GetTimestamp();

    /// <summary>The time until the next tick. The value is zero or negative if a tick is due.</summary>
    public TimeSpan UntilNext => TimeSpan.FromSeconds((due - time.GetTimestamp()) / (double)time.TimestampFrequency);

    /// <summary>Consumes the ticks that are due and returns their number.</summary>
    /// <param name="skipped">The elapsed time for which ticks were dropped.</param>
    public int ConsumeDueTicks(out TimeSpan skipped)
    {
        skipped = TimeSpan.Zero;
        var now = time.GetTimestamp();
        if (now < due)
            return 0;
        var step = Math.Max(1, (long)(interval.TotalSeconds * time.TimestampFrequency));
        var ticks = (now - due) / step + 1;
        due += ticks * step;
        if (ticks <= MaxTicksPerBatch)
            return (int)ticks;
        skipped = interval * (ticks - MaxTicksPerBatch);
        return MaxTicksPerBatch;
    }
}
