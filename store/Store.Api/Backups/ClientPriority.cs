namespace Store.Api.Backups;

/// <summary>
/// Paces the scan of a full backup. After each slice, the scan pauses in proportion to the member's other work. It runs
/// at full speed on an idle member, and for a tenth of the time on one with a thousand requests per second.
/// </summary>
/// <param name="activity">Returns a count that rises with each request and each applied entry.</param>
public sealed class ClientPriority(Func<long> activity, TimeProvider time)
{
    /// <summary>The longest time for which the scan competes with a request.</summary>
    static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(2);

    /// <summary>About the CPU time that a request takes on all members together.</summary>
    static readonly TimeSpan PausePerRequest = TimeSpan.FromMilliseconds(1);

    /// <summary>Lets a backup finish under any load.</summary>
    static readonly TimeSpan MaxPause = 9 * Slice;

    long sliceStart = time.GetTimestamp();
    long seen = activity();

    /// <summary>Returns how long the scan must pause before it continues.</summary>
    public TimeSpan NextPause()
    {
        if (time.GetElapsedTime(sliceStart) < Slice)
            return TimeSpan.Zero;
        var current = activity();
        var pause = TimeSpan.FromTicks(Math.Min(MaxPause.Ticks, (current - seen) * PausePerRequest.Ticks));
        seen = current;
        sliceStart = time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);
        return pause;
    }
}
