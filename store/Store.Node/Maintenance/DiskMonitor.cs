using Microsoft.Extensions.Logging;
using Store.Node.Replication;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Maintenance;

/// <summary>
/// Watches the free space of a member's file systems. It keeps the reserves filled, reports a shortage to the cluster,
/// and returns the space of compacted history to the file system while the shortage lasts.
/// </summary>
/// <param name="isEngineBusy">Whether RocksDB is flushing or compacting.</param>
/// <param name="defragment">Blocks until the engine has released what deleted rows occupy.</param>
sealed class DiskMonitor(
    IReadOnlyList<DiskReserve> reserves,
    ReplicaLoop loop,
    Func<NodeId, bool> isReachable,
    Func<bool> isEngineBusy,
    Func<StoreSize> size,
    Action defragment,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    bool isLow;

    /// <summary>The compacted revision whose space was last reclaimed during the current shortage.</summary>
    Revision? reclaimed;

    /// <summary>The compacted revision before the current shortage.</summary>
    Revision compactedBefore = loop.View.Compacted;
    Task reclaiming = Task.CompletedTask;

    public async Task RunAsync(CancellationToken stopping)
    {
        // A shortage that began before a restart ends only at the upper threshold, too.
        isLow = loop.View.Cluster.Disks.ContainsKey(loop.Status.Id);
        for (; ; await Task.Delay(Interval, time, stopping))
        {
            Measure();
            if (isLow)
                await ReclaimAsync(stopping);
            else
                compactedBefore = loop.View.Compacted;
            if (loop.HasLeader && NextReport() is { } report)
                await loop.ProposeAsync(new() { DiskSpace = report }).WaitAsync(stopping);
        }
    }

    DiskSpace? NextReport() =>
        DiskSpaceRule.ReportOf(loop.Status.Id, isLow, loop.IsLeader, loop.View.Cluster, isReachable);

    void Measure()
    {
        foreach (var reserve in reserves)
            reserve.Refill(IsEngineBusy);
        var headrooms = reserves.Select(reserve => reserve.Measure()).ToList();
        var wasLow = isLow;
        isLow = isLow ? !headrooms.TrueForAll(each => each.IsAmple) : headrooms.Exists(each => each.IsLow);
        var tightest = headrooms.MinBy(each => each.Bytes);
        DiskMetrics.SpaceLow.Set(isLow ? 1 : 0);
        DiskMetrics.ReserveBytes.Set(reserves.Sum(reserve => reserve.HeldBytes));
        if (isLow && !wasLow)
            MaintenanceLog.DiskSpaceLow(
                logger,
                tightest.ReserveBytes / 2 - tightest.Bytes,
                headrooms.Min(each => each.Inodes)
            );
        if (wasLow && !isLow)
        {
            MaintenanceLog.DiskSpaceSufficient(logger);
            reclaimed = null;
        }
    }

    bool IsEngineBusy()
    {
        try
        {
            return isEngineBusy();
        }
        catch (ObjectDisposedException)
        {
            // A snapshot is replacing the engine.
            return true;
        }
    }

    async Task ReclaimAsync(CancellationToken stopping)
    {
        var compacted = loop.View.Compacted;
        if (!reclaiming.IsCompleted || reclaimed == compacted)
            return;
        await reclaiming;
        if (await loop.IsCompactingAsync().WaitAsync(stopping))
            return;
        var isFirst = reclaimed is null && compacted == compactedBefore;
        reclaimed = compacted;
        // Defragmenting releases reserve, which a process that is still filling the disk would take.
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
            // The engine was replaced, or it has failed in a way that the flusher and the replica report.
        }
    }
}
