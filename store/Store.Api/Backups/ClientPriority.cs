namespace Store.Api.Backups;

/// <summary>
/// Paces the scan of a full backup. The scan pauses after each slice in which the member had other work, so it runs at
/// full speed on an idle member, and for about a third of the time on a busy one.
/// </summary>
/// <param name="activity">Returns a count that rises with each request and each applied entry.</param>
public sealed class ClientPriority(Func<long> activity, TimeProvider time)
{
    /// <summary>The longest time for which the scan competes with a request.</summary>
    static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(2);
    static readonly TimeSpan Pause = 2 * Slice;

    long sliceStart = time.GetTimestamp();
    long seen = activity();

    /// <summary>Returns how long the scan must pause before it continues.</summary>
    public TimeSpan NextPause()
    {
        if (time.GetElapsedTime(sliceStart) < Slice)
            return TimeSpan.Zero;
        var current = activity();
        var pause = current == seen ? TimeSpan.Zero : Pause;
        seen = current;
        sliceStart = time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);
        return pause;
    }
}
