using Store.Raft;

namespace Store.Startup;

/// <summary>
/// Decides how long a starting member keeps clients out. A member that is far behind rejects writes, which clients do
/// not repeat, whereas they use the other members as long as they cannot connect.
/// </summary>
/// <param name="timeout">How long the member may apply nothing.</param>
sealed class CatchUpWait(TimeSpan timeout, LogIndex initial, TimeProvider time)
{
    /// <summary>Leaves room for a startup probe on the client port, even if the member never catches up.</summary>
    public static readonly TimeSpan MaxExtension = TimeSpan.FromMinutes(1);

    /// <summary>Well below the backlog at which a member rejects writes.</summary>
    const ulong MaxBacklog = 1_000;

    readonly long startedAt = time.GetTimestamp();
    LogIndex applied = initial;
    TimeSpan extension;

    /// <summary>
    /// Returns whether the member was nearly current when a linearizable read began. Otherwise, it has missed further
    /// writes during that read.
    /// </summary>
    public static bool WasCurrent(LogIndex beforeRead, LogIndex afterRead) => afterRead <= beforeRead + MaxBacklog;

    /// <summary>Returns the time until the member gives up, unless it applies more entries.</summary>
    public TimeSpan Remaining(LogIndex current)
    {
        var elapsed = time.GetElapsedTime(startedAt);
        if (current > applied)
            (applied, extension) = (current, elapsed < MaxExtension ? elapsed : MaxExtension);
        return elapsed < timeout + extension ? timeout + extension - elapsed : TimeSpan.Zero;
    }
}
