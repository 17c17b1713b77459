namespace Store.State.Mvcc;

/// <summary>
/// Bounds how far the revision can be raised without writes. It can never be lowered again, and a snapshot above
/// <see cref="Revision.MaxValue"/> cannot be read, so every jump must end far below that value.
/// </summary>
public static class RevisionLimits
{
    /// <summary>
    /// The default limit for the source of a tenant's import or move. It covers the revisions that the failovers of
    /// a cluster with sites skip in 30 years.
    /// </summary>
    public const long DefaultMaxSource = 1_000_000_000_000_000;

    /// <summary>The highest revision that an administrator can select.</summary>
    public const long MaxTarget = 2_000_000_000_000_000_000;

    /// <summary>
    /// The jump that is allowed above <see cref="MaxTarget"/>, so that a cluster there can still be restored and fail
    /// over. The remaining revisions suffice for two million such jumps.
    /// </summary>
    const long MaxStep = 1_000_000_000_000;

    /// <summary>Returns the highest revision to which a restore or failover may raise the given one.</summary>
    internal static long HighestAfter(long revision) => Math.Clamp(revision + MaxStep, MaxTarget, Revision.MaxValue);
}
