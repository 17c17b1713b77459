namespace Store.State.Time;

/// <summary>
/// Estimates the leader's clock by comparing the revision timestamps that this member applies with the local monotonic
/// clock. If this member later becomes the leader, it uses the estimate to distinguish elapsed time from clock skew
/// between itself and the previous leader.
/// </summary>
sealed class ClockObserver
{
    /// <summary>
    /// The maximum difference between two observations that are considered to agree. Time records are normally created
    /// at least one second apart, so two old records that are replayed together exceed this tolerance.
    /// </summary>
    const long AgreementMs = 400;

    TimedRevision? lastObserved;
    ClockEstimate? candidate;
    bool hasTicked;

    public ClockEstimate? Estimate { get; private set; }

    /// <summary>Updates the estimate from the latest time record. Called on every tick.</summary>
    public void Observe(TimedRevision? newest, long monotonicMs)
    {
        // Ignore the time record that is loaded from disk at startup, because its age is unknown.
        if (!hasTicked)
        {
            lastObserved = newest;
            hasTicked = true;
        }
        if (newest is not { } time || time.Revision == lastObserved?.Revision)
            return;
        var observed = new ClockEstimate(time.Era, time.SteadyMs - monotonicMs);
        if (ConfirmsCandidate(time, observed) || HasLessDelay(observed))
            Estimate = observed;
        lastObserved = time;
        candidate = observed;
    }

    /// <summary>
    /// Returns whether two consecutive time records yield the same estimate. A single record is not sufficient, because
    /// it may be applied late after a restart or network partition and would then not reflect the current time.
    /// </summary>
    bool ConfirmsCandidate(TimedRevision time, ClockEstimate observed) =>
        candidate?.Era == observed.Era
        && time.SteadyMs - lastObserved?.SteadyMs > 2 * AgreementMs
        && Math.Abs(observed.OriginMs - candidate.OriginMs) <= AgreementMs;

    /// <summary>
    /// Returns whether the new observation was less delayed than those behind the current estimate. A time record
    /// cannot be applied before it is created. A single record that arrives earlier than the estimate predicts
    /// therefore proves that the estimate was based on delayed records.
    /// </summary>
    bool HasLessDelay(ClockEstimate observed) => Estimate?.Era == observed.Era && observed.OriginMs > Estimate.OriginMs;
}
