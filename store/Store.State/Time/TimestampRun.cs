namespace Store.State.Time;

/// <summary>A run of consecutive history positions, such as revisions, whose recorded times do not decrease.</summary>
/// <param name="FirstMs">The first recorded time, in milliseconds since the Unix epoch.</param>
/// <param name="LastMs">The last recorded time.</param>
/// <param name="LastPosition">
/// The last position in the run. It is positive and not less than the last position of the previous run.
/// </param>
/// <param name="Era">See <see cref="TimedRevision.Era"/>.</param>
/// <param name="OffsetMs">See <see cref="TimedRevision.OffsetMs"/>.</param>
public readonly record struct TimestampRun(long FirstMs, long LastMs, long LastPosition, uint Era, long OffsetMs);

/// <summary>
/// A range of history positions, such as revisions, to which a given time may refer. Position 0 denotes any time before
/// the start of the history.
/// </summary>
public readonly record struct PositionRange(long First, long Last)
{
    public static PositionRange Single(long position) => new(position, position);
}
