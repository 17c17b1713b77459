namespace Store.Backup.Planning;

/// <summary>
/// How often an agent reads the target, which charges for each request. With slots, uploads and reads of the next slot
/// keep it informed of incremental backups, so a listing only has to reveal full backups, holds, clones and damage.
/// </summary>
static class ListingSchedule
{
    /// <summary>
    /// How long the sources of a merge stay. Until then, restores can read them, and their slots remain taken.
    /// </summary>
    public static readonly TimeSpan DeletionDelay = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The age up to which the agent trusts its knowledge of the log's end. An older one may be of a slot that was
    /// taken, merged and deleted since, so this must be shorter than <see cref="DeletionDelay"/>.
    /// </summary>
    public static readonly TimeSpan MaxUnconfirmed = TimeSpan.FromSeconds(90);

    static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);

    public static bool IsListingDue(AgentMemory memory, bool usesSlots, TimeSpan interval, TimeSpan uptime) =>
        usesSlots
            ? uptime - memory.ListedAt >= Clamp(150 * interval, TimeSpan.FromMinutes(5))
                || uptime - memory.ConfirmedAt >= Clamp(30 * interval, TimeSpan.FromMinutes(1))
            : uptime - memory.ListedAt >= MinInterval;

    public static bool IsFollowingDue(AgentMemory memory, TimeSpan interval, TimeSpan uptime) =>
        uptime - memory.ConfirmedAt >= (2.5 * interval < MinInterval ? 2.5 * interval : MinInterval);

    static TimeSpan Clamp(TimeSpan interval, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Clamp(interval.Ticks, MinInterval.Ticks, max.Ticks));
}
