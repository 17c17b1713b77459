using Store.Protocol.Replicated;

namespace Store.State.Time;

/// <summary>
/// A reading of a member's wall clock and monotonic clock. The monotonic clock distinguishes a wall clock jump from
/// elapsed time.
/// </summary>
/// <param name="WallMs">Milliseconds since the Unix epoch, or zero if the member has no clock.</param>
/// <param name="MonotonicMs">Milliseconds since an origin that is shared by all readings with the same boot ID.</param>
/// <param name="BootId">Identifies the machine and its current boot, or zero if unknown.</param>
public readonly record struct ClockReading(long WallMs, long MonotonicMs = 0, ulong BootId = 0)
{
    /// <summary>
    /// The estimate of the previous leader's clock, or <c>null</c> if this member has not observed an earlier leader.
    /// </summary>
    public ClockEstimate? Estimate { get; init; }

    /// <summary>Returns the command that records this reading as the time of the latest revision.</summary>
    internal Command ToCommand() =>
        new()
        {
            RevisionTime = new()
            {
                WallMs = WallMs,
                BootId = BootId,
                MonotonicMs = MonotonicMs,
                EstimateEra = Estimate?.Era ?? 0,
                EstimateOriginMs = Estimate?.OriginMs ?? 0,
            },
        };

    internal static ClockReading FromCommand(RevisionTime clock) =>
        new(clock.WallMs, clock.MonotonicMs, clock.BootId)
        {
            Estimate = clock.EstimateEra == 0 ? null : new(clock.EstimateEra, clock.EstimateOriginMs),
        };
}

/// <summary>Converts a member's monotonic clock to the time scale used for the revisions of one clock era.</summary>
/// <param name="OriginMs">
/// The value of <see cref="TimedRevision.SteadyMs"/> when the monotonic clock reads zero.
/// </param>
public sealed record ClockEstimate(uint Era, long OriginMs);
