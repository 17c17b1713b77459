using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Time;
using Store.State.Views;

namespace Store.Node.Maintenance;

/// <summary>
/// Removes compacted history when its retention period ends, and earlier if <see cref="RetentionPolicy"/> requires it.
/// It runs on every member, but only the leader proposes commands.
/// </summary>
/// <param name="freeDiskBytes">Returns the free space on this member's disk, excluding its reserve.</param>
sealed class HistoryTrimmer(
    NodeOptions options,
    INode loop,
    Func<long> freeDiskBytes,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    static readonly TimeSpan FollowerTick = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    static readonly TimeSpan RecentAge = TimeSpan.FromSeconds(10);
    static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(10);

    /// <summary>History expires in steps, so it is kept for up to a twelfth longer than the retention period.</summary>
    readonly TimeSpan expiryInterval = TimeSpan.FromSeconds(
        Math.Clamp(options.HistoryRetention.TotalSeconds / 12, 1, 300)
    );
    long? expiredAt;
    long? warnedAt;

    /// <summary>The state that last needed no trim. Keeping its view would keep a replaced state in memory.</summary>
    (LogIndex Applied, bool IsCompacting)? relieved;

    /// <summary>
    /// If the link is faster than the writes, less is written during a copy than it contains. A limit of one quota
    /// therefore lets every such copy converge.
    /// </summary>
    long StandbyBytes =>
        options.StandbyRetentionBytes > 0 ? options.StandbyRetentionBytes
        : options.QuotaBytes > 0 ? options.QuotaBytes
        : long.MaxValue;

    public Task RunAsync(CancellationToken stopping) =>
        PollingThread.RunAsync("history trimmer", () => Poll(stopping), stopping);

    TimeSpan Poll(CancellationToken stopping)
    {
        if (!loop.IsLeader || !loop.View.ClusterKeyspace.ServesLocalReads)
            return FollowerTick;
        if (Next(loop.View) is not { } trim)
            return Tick;
        var reply = loop.ProposeAsync(new() { Trim = trim }).WaitAsync(stopping).GetAwaiter().GetResult();
        return reply.Error == StoreError.None ? Tick : RetryDelay;
    }

    TrimHistory? Next(StateView view)
    {
        var isDue = expiredAt is not { } last || time.GetElapsedTime(last) >= expiryInterval;
        if (isDue)
        {
            expiredAt = time.GetTimestamp();
            if (
                RetentionPolicy.Expire(view, view.Revision.Value) is not null
                && RetentionPolicy.Expire(view, RevisionAt(view, options.HistoryRetention)) is { } expired
            )
                return expired;
        }
        return (view.Applied, view.IsCompacting) == relieved && !isDue ? null : TrimUnderPressure(view);
    }

    TrimHistory? TrimUnderPressure(StateView view)
    {
        var policy = new RetentionPolicy(
            MaxBytes(view),
            view.Limits.StateBytes,
            options.AutoCompactionMode != AutoCompactionMode.Off
        )
        {
            StandbyBytes = Math.Min(StandbyBytes, freeDiskBytes() / 2),
        };
        var trim = policy.TrimUnderPressure(view, () => RevisionAt(view, RecentAge));
        relieved =
            trim is null
            && RetentionPolicy.RetainedBytes(view) <= policy.MaxBytes
            && StatePressure.CanRetainHistory(view, policy.MaxResidentBytes)
                ? (view.Applied, view.IsCompacting)
                : null;
        foreach (var slot in view.Replication.Record.Slots.Where(slot => slot.Revision < trim?.ReleaseSlotsBelow))
            MaintenanceLog.ReleasingSlot(logger, slot.Site, slot.Revision, policy.StandbyBytes);
        if (trim is not null && (warnedAt is not { } last || time.GetElapsedTime(last) >= WarningInterval))
        {
            warnedAt = time.GetTimestamp();
            var tenant = view.Auth.Tenants.Find(trim.Keyspace)?.Name ?? "";
            MaintenanceLog.TrimmingEarly(logger, tenant, policy.MaxBytes, policy.MaxResidentBytes);
        }
        return trim;
    }

    /// <summary>
    /// Returns the limit for retained history. Disks are sized for the quota, so history may only use the part of the
    /// quota that is free. It also leaves most of the free disk space unused, because deleted rows are reclaimed
    /// lazily.
    /// </summary>
    long MaxBytes(StateView view)
    {
        var configured =
            options.HistoryRetentionBytes > 0 ? options.HistoryRetentionBytes
            : options.QuotaBytes > 0 ? options.QuotaBytes / 4
            : 1L << 30;
        var freeQuota = options.QuotaBytes > 0 ? options.QuotaBytes - view.LiveBytes : long.MaxValue;
        return Math.Max(0, Math.Min(configured, Math.Min(freeQuota, freeDiskBytes() / 2)));
    }

    /// <summary>
    /// Returns the revision that was current at the given age. If the clock has jumped, returns the oldest candidate.
    /// </summary>
    long RevisionAt(StateView view, TimeSpan age)
    {
        if (age == TimeSpan.Zero)
            return view.Revision.Value;
        try
        {
            var now = loop.Clock;
            var found = view.RevisionTimes.At(
                now.WallMs - (long)age.TotalMilliseconds,
                isAge: true,
                view.Revision,
                now
            );
            var oldest = found.Select(range => range.First).DefaultIfEmpty().Min();
            return oldest is > 0 and not RevisionTimeReader.Future ? oldest : RevisionMap.Never;
        }
        catch (Exception e) when (e is ObjectDisposedException or EngineException { IsCorruption: true })
        {
            // A snapshot has replaced the state, or is about to.
            return RevisionMap.Never;
        }
    }
}
