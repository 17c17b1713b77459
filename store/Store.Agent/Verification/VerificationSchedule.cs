namespace Store.Agent.Verification;

/// <summary>
/// Decides whether a restore verification is due. A verification is due one interval after the last verification. If no
/// verification has run yet, the interval is counted from the oldest backup.
/// </summary>
public static class VerificationSchedule
{
    /// <summary>Returns whether a verification is due.</summary>
    /// <param name="last">
    /// The time of the last verification recorded at the backup target, or <c>null</c> if none has run.
    /// </param>
    /// <param name="oldest">The time of the oldest full backup, or <c>null</c> if none exists.</param>
    public static bool IsDue(DateTimeOffset? last, DateTimeOffset? oldest, TimeSpan interval, DateTimeOffset now) =>
        (last ?? oldest) is { } from
        // A timestamp more than one interval in the future came from a wrong clock. Waiting for that time could
        // postpone verification indefinitely.
        && (now - from >= interval || from - now > interval);
}
