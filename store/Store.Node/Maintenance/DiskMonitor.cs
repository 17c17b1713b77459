using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.Storage;
using Store.Storage.Files;

namespace Store.Node.Maintenance;

/// <summary>
/// Monitors the free space of a member's file systems. It replenishes the disk reserves, reports low disk space to the
/// cluster, and reclaims the space of compacted history while disk space is low.
/// </summary>
/// <param name="isEngineBusy">Returns whether RocksDB is flushing or compacting.</param>
/// <param name="defragment">Blocks until the engine has released the space of deleted rows.</param>
/// <param name="limitLog">Receives the free bytes of the WAL's file system after each measurement.</param>
sealed class DiskMonitor(
    IReadOnlyList<DiskReserve> reserves,
    ReplicaLoop loop,
    Func<NodeId, bool> isReachable,
    Func<bool> isEngineBusy,
    Func<StoreSize> size,
    Action defragment,
    Action<long> limitLog,
    ListingWatcher listings,
    ILogger logger
)
{
    static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// If disk space was low before the restart, it is still considered low until free space reaches the upper
    /// threshold.
    /// </summary>
    bool isLow = loop.View.Cluster.Disks.ContainsKey(loop.Status.Id);

    /// <summary>The last history floors for which disk space was reclaimed since disk space became low.</summary>
    RevisionMap? reclaimed;

    /// <summary>The history floors at the time when disk space became low.</summary>
    RevisionMap compactedBefore = loop.View.HistoryFloors;
    Task reclaiming = Task.CompletedTask;

    /// <summary>The free space on the fullest file system, excluding the reserve, in bytes.</summary>
    public long FreeBytes { get; private set; } = long.MaxValue;

    public Task RunAsync(CancellationToken stopping) =>
        PollingThread.RunAsync("disk monitor", () => Poll(stopping), stopping);

    TimeSpan Poll(CancellationToken stopping)
    {
        var lowest = Measure();
        if (isLow)
            ReclaimAsync(stopping).GetAwaiter().GetResult();
        else
            compactedBefore = loop.View.HistoryFloors;
        if (loop.HasLeader && NextReport() is { } report)
            loop.ProposeAsync(new() { DiskSpace = report }).Wait(stopping);
        // Writes can use up a small disk's reserve within the usual interval, before the alarm stops them.
        return isLow || lowest.TimeUntilReserve > MaxInterval ? MaxInterval : lowest.TimeUntilReserve;
    }

    DiskSpace? NextReport() =>
        DiskSpaceRule.NextReport(loop.Status.Id, isLow, loop.IsLeader, loop.View.Cluster, isReachable);

    /// <returns>The headroom of the fullest file system.</returns>
    DiskHeadroom Measure()
    {
        foreach (var reserve in reserves)
            reserve.Refill(IsEngineBusy);
        var headrooms = reserves.Select(reserve => reserve.Measure()).ToList();
        limitLog(headrooms[^1].Bytes);
        var wasLow = isLow;
        isLow = isLow ? !headrooms.TrueForAll(each => each.IsSufficient) : headrooms.Exists(each => each.IsLow);
        var lowest = headrooms.MinBy(each => each.Bytes);
        // Held files count as free, because they must not cause history to be trimmed.
        FreeBytes = lowest.Bytes + listings.Review(headrooms);
        DiskMetrics.SpaceLow.Set(isLow ? 1 : 0);
        DiskMetrics.ReserveBytes.Set(reserves.Sum(reserve => reserve.ReservedBytes));
        if (isLow && !wasLow)
            MaintenanceLog.DiskSpaceLow(
                logger,
                lowest.ReserveBytes / 2 - lowest.Bytes,
                headrooms.Min(each => each.Inodes)
            );
        if (wasLow && !isLow)
        {
            MaintenanceLog.DiskSpaceSufficient(logger);
            reclaimed = null;
        }
        return lowest;
    }

    bool IsEngineBusy()
    {
        try
        {
            return isEngineBusy();
        }
        catch (ObjectDisposedException)
        {
            // Treat the storage engine as busy, because a snapshot is replacing it.
            return true;
        }
    }

    async Task ReclaimAsync(CancellationToken stopping)
    {
        var compacted = loop.View.HistoryFloors;
        if (!reclaiming.IsCompleted || reclaimed == compacted)
            return;
        await reclaiming;
        if (await loop.IsCompactingAsync().WaitAsync(stopping))
            return;
        var isFirst = reclaimed is null && compacted == compactedBefore;
        reclaimed = compacted;
        // Skip defragmentation if there is little to reclaim. It releases the disk reserve, and another process that is
        // still filling the disk would consume that space.
        if (isFirst && !HasGarbage())
            return;
        reclaiming = Task.Factory.StartNew(
            Defragment,
            stopping,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    bool HasGarbage()
    {
        try
        {
            return size() is var bytes && bytes.AllocatedBytes - bytes.InUseBytes > reserves[0].Layout.ReserveBytes / 2;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    void Defragment()
    {
        try
        {
            defragment();
        }
        catch (Exception e) when (e is StorageException or ObjectDisposedException)
        {
            // The engine was either replaced or has failed. The flusher and the replica already report engine failures.
        }
    }
}
