namespace Store.Agent.Verification;

/// <summary>
/// Decides whether a restore verification is due: one interval after the last one, or after the oldest backup if there
/// was none.
/// </summary>
public static class VerificationSchedule
{
    /// <param name="last">When the last one was held, as the target tells it; null for never.</param>
    /// <param name="oldest">The oldest full backup; null while there is none.</param>
    public static bool IsDue(DateTimeOffset? last, DateTimeOffset? oldest, TimeSpan interval, DateTimeOffset now) =>
        (last ?? oldest) is { } from
        // A time so far ahead is that of a clock that was wrong; waiting for it could mean never.
        && (now - from >= interval || from - now > interval);
}
