using Store.Protocol.Replicated;

namespace Store.State;

/// <summary>One reading of a member's clocks. The monotonic clock tells a step of the wall clock from elapsed
/// time.</summary>
/// <param name="WallMs">Milliseconds since 1970; zero if the member has no clock.</param>
/// <param name="MonotonicMs">Milliseconds since an origin that is the same for all readings with this boot id.</param>
/// <param name="BootId">Identifies the machine and its current boot; zero if unknown.</param>
public readonly record struct ClockReading(long WallMs, long MonotonicMs = 0, ulong BootId = 0)
{
    /// <summary>Null if this member has not observed the clock of an earlier leader.</summary>
    public ClockEstimate? Estimate { get; init; }

    /// <summary>The command that records this reading as the time of the newest revision.</summary>
    internal Command ToCommand() =>
        new()
        {
            RevisionTime = new()
            {
                WallMs = WallMs,
                BootId = BootId,
                MonotonicMs = MonotonicMs,
                EstimateEpoch = Estimate?.Epoch ?? 0,
                EstimateOriginMs = Estimate?.OriginMs ?? 0,
            },
        };

    internal static ClockReading Of(RevisionTime clock) =>
        new(clock.WallMs, clock.MonotonicMs, clock.BootId)
        {
            Estimate = clock.EstimateEpoch == 0 ? null : new(clock.EstimateEpoch, clock.EstimateOriginMs),
        };
}

/// <summary>Relates a member's monotonic clock to the revision times of one epoch.</summary>
/// <param name="OriginMs"><see cref="TimedRevision.SteadyMs"/> at the origin of the monotonic clock.</param>
public sealed record ClockEstimate(uint Epoch, long OriginMs);
