using Store.State.Time;

namespace Store.Api.Backups;

/// <summary>
/// Selects the timestamps that become additional recovery points of a backup. Without them, a restore to a time during
/// an outage of the agent or the backup target would return the state from before the outage.
/// </summary>
public static class EarlierPoints
{
    /// <summary>Longer than the default backup interval, so that a punctual backup needs no further points.</summary>
    const long MinIntervalMs = 3_000;

    /// <summary>Limits the size of the manifest after an outage of more than three hours.</summary>
    const long MaxIntervals = 4_096;

    /// <summary>Divides the time before the backup into intervals, and returns the last timestamp of each.</summary>
    /// <param name="timestamps">The timestamps since the previous backup, in revision order.</param>
    /// <param name="backup">The backup's own timestamp, which is the last one of its interval.</param>
    public static IEnumerable<TimedRevision> Select(IEnumerable<TimedRevision> timestamps, TimedRevision backup)
    {
        long? intervalMs = null;
        (TimedRevision Timestamp, long Interval)? previous = null;
        foreach (var timestamp in timestamps.Append(backup))
        {
            var ageMs = backup.SteadyMs - timestamp.SteadyMs;
            intervalMs ??= Math.Max(MinIntervalMs, ageMs / MaxIntervals);
            var interval = ageMs / intervalMs.Value;
            if (previous is { } last && last.Interval != interval)
                yield return last.Timestamp;
            previous = (timestamp, interval);
        }
    }
}
