namespace Store.Backup.Verification;

/// <summary>Schedules restore verifications: one after the first full backup, and then one per interval.</summary>
public static class VerificationSchedule
{
    /// <summary>Returns whether a verification is due, provided that a full backup exists.</summary>
    /// <param name="last">
    /// The time of the last verification recorded at the backup target, or <c>null</c> if none has run.
    /// </param>
    /// <param name="interval">The interval, or zero if verifications run only on request.</param>
    public static bool IsDue(DateTimeOffset? last, TimeSpan interval, DateTimeOffset now) =>
        interval > TimeSpan.Zero
        // A timestamp more than one interval in the future came from a wrong clock. Waiting for that time could
        // postpone verification indefinitely.
        && (last is null || now - last >= interval || last - now > interval);
}
