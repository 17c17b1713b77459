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
    bool hasTicked;

    public ClockEstimate? Estimate { get; private set; }

    /// <summary>Called at every tick.</summary>
    public void Observe(TimedRevision? newest, long monotonicMs)
    {
        // The time that a member starts with comes from its disk, and may be of any age.
        if (!hasTicked)
            (seen, hasTicked) = (newest, true);
        if (newest is not { } time || time.Revision == seen?.Revision)
            return;
        var observed = new ClockEstimate(time.Epoch, time.SteadyMs - monotonicMs);
        if (ConfirmsCandidate(time, observed) || HasLessDelay(observed))
            Estimate = observed;
        (seen, candidate) = (time, observed);
    }

    /// <summary>A time that is applied late, after a restart or a partition, says nothing about the current time. So
    /// two consecutive times must agree.</summary>
    bool ConfirmsCandidate(TimedRevision time, ClockEstimate observed) =>
        candidate?.Epoch == observed.Epoch
        && time.SteadyMs - seen?.SteadyMs > 2 * AgreementMs
        && Math.Abs(observed.OriginMs - candidate.OriginMs) <= AgreementMs;

    /// <summary>No time is applied before it was read. A single one that seems early therefore proves that the estimate
    /// came from delayed times.</summary>
    bool HasLessDelay(ClockEstimate observed) =>
        Estimate?.Epoch == observed.Epoch && observed.OriginMs > Estimate.OriginMs;
}
