namespace Store.State;

/// <summary>Consecutive positions of a history, such as revisions, whose recorded times do not decrease.</summary>
/// <param name="FirstMs">The first recorded time, in milliseconds since 1970.</param>
/// <param name="LastMs">The last recorded time.</param>
/// <param name="LastPosition">Positive, and not less than that of the previous run.</param>
/// <param name="Epoch">See <see cref="TimedRevision.Epoch"/>.</param>
/// <param name="OffsetMs">See <see cref="TimedRevision.OffsetMs"/>.</param>
public readonly record struct ClockRun(long FirstMs, long LastMs, long LastPosition, uint Epoch, long OffsetMs);

/// <summary>Positions that may have been the newest at some time. Position 0 is the time before the history.</summary>
public readonly record struct PositionRange(long First, long Last)
{
    public static PositionRange Of(long position) => new(position, position);
}
