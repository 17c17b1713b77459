namespace Store.State;

/// <summary>
/// Compares the revision times that a member applies with its own monotonic clock. When the member becomes the leader,
/// the result separates the skew between the two leaders from the time that has elapsed.
/// </summary>
sealed class ClockObserver
{
    /// <summary>Times are applied at least a second apart. Two that were replayed differ by more than this.</summary>
    const long AgreementMs = 400;

    TimedRevision? seen;
    ClockEstimate? candidate;

    public ClockEstimate? Estimate { get; private set; }

    /// <summary>Called at every tick.</summary>
    public void Observe(TimedRevision? newest, long monotonicMs)
    {
        if (newest is not { } time || time.Revision == seen?.Revision)
            return;
        var observed = new ClockEstimate(time.Epoch, time.SteadyMs - monotonicMs);
        // A time that is applied late, after a restart or a partition, says nothing about the current time.
        if (
            candidate?.Epoch == observed.Epoch
            && time.SteadyMs - seen?.SteadyMs > 2 * AgreementMs
            && Math.Abs(observed.OriginMs - candidate.OriginMs) <= AgreementMs
        )
            Estimate = observed;
        (seen, candidate) = (time, observed);
    }
}
