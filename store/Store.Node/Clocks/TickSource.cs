namespace Store.Node.Clocks;

/// <summary>
/// When the loop's next ticks are due, by a clock that only runs forward. The first is due at once: it makes the only
/// voter a leader. Ticks that were missed are made up for, but only a few: after a stall (SIGSTOP, a suspended machine)
/// a burst of ticks would let leases and leaders run out before the messages that have queued meanwhile were read.
/// </summary>
sealed class TickSource(TimeProvider time, TimeSpan interval)
{
    const int TicksAtOnceMax = 3;

    long due = time.GetTimestamp();

    /// <summary>Zero or less: a tick is due.</summary>
    public TimeSpan UntilNext => TimeSpan.FromSeconds((due - time.GetTimestamp()) / (double)time.TimestampFrequency);

    /// <param name="skipped">Time that no tick is given for.</param>
    public int Take(out TimeSpan skipped)
    {
        skipped = TimeSpan.Zero;
        var now = time.GetTimestamp();
        if (now < due)
            return 0;
        var step = Math.Max(1, (long)(interval.TotalSeconds * time.TimestampFrequency));
        var ticks = (now - due) / step + 1;
        due += ticks * step;
        if (ticks <= TicksAtOnceMax)
            return (int)ticks;
        skipped = interval * (ticks - TicksAtOnceMax);
        return TicksAtOnceMax;
    }
}
