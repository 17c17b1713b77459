namespace Store.State.Mvcc;

/// <summary>
/// Derives revisions from the time, so that clusters that start from the same data use different ones without knowing
/// of each other. The clock revision counts the microseconds since 2025. It grows faster than any cluster writes, so a
/// cluster that starts at it is above all that started earlier, whichever backups they were restored from.
/// </summary>
public static class ClockRevisions
{
    /// <summary>Separates data from its cluster's later writes, for a week at 1,500 writes a second.</summary>
    public const long Bump = 1_000_000_000;

    /// <summary>
    /// Replaces <see cref="Bump"/> for data that already follows the clock. It is one second, whereas the full amount
    /// would put each restore of such data 17 minutes ahead of the clock, and so above the next one.
    /// </summary>
    const long SmallBump = 1_000_000;

    /// <summary>Writes alone do not reach this revision, and the clock passed it in April 2025.</summary>
    const long Lowest = 10_000_000_000_000;

    /// <summary>2025-01-01T00:00:00Z.</summary>
    const long OriginMs = 1_735_689_600_000;

    const long PerMs = 1_000;

    /// <summary>The rate without a usable clock. It is lower, because such starts add up.</summary>
    const long FallbackPerMs = 10;

    /// <summary>About 31 years. Any tenant can be imported from below that limit, which is also below 2^53.</summary>
    const long PeriodMs = RevisionLimits.DefaultMaxSource / PerMs;

    /// <summary>Returns the amount that a restore adds to a revision by default.</summary>
    public static long BumpFor(long revision) => revision < Lowest ? Bump : SmallBump;

    /// <summary>
    /// Returns the revision at which a cluster starts with data of the given revision. If the clock is implausible or
    /// behind the data, the result is relative to the data, and still grows with the time.
    /// </summary>
    public static long Above(long revision, long nowMs)
    {
        var elapsedMs = nowMs - OriginMs;
        if (elapsedMs is >= 0 and < PeriodMs && elapsedMs * PerMs > revision - SmallBump)
            return Math.Max(elapsedMs * PerMs, revision + 1);
        var wrappedMs = (elapsedMs % PeriodMs + PeriodMs) % PeriodMs;
        return Math.Min(revision + Bump + wrappedMs * FallbackPerMs, RevisionLimits.HighestAfter(revision));
    }
}
