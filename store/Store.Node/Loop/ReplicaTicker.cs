using Microsoft.Extensions.Logging;
using Store.Node.Clocks;
using Store.Node.Configuration;
using Store.State.Replicas;
using Store.State.Time;

namespace Store.Node.Loop;

/// <summary>
/// Delivers ticks and clock readings to the replica, and reports late ticks and a stalled disk. It runs on the replica
/// thread.
/// </summary>
sealed class ReplicaTicker(
    Replica replica,
    SlowLeaderLogger slowLeaderLog,
    NodeOptions options,
    TimeProvider time,
    ILogger logger
)
{
    readonly TickSource ticks = new(time, options.HeartbeatInterval);
    readonly MemberClock clock = new(time, KernelClocks.SinceBoot, logger);

    /// <summary>The current time. This property can be read from any thread.</summary>
    public ClockReading Clock => clock.Read() with { Estimate = replica.ClockEstimate };

    public TimeSpan UntilNext => ticks.UntilNext;

    /// <summary>Whether the disk was stalled at the last tick.</summary>
    public bool IsDiskStalled { get; private set; }

    /// <summary>Delivers the ticks that are due. Returns <c>false</c> if there were none.</summary>
    /// <param name="lastReadId">The ID of the latest read, for the log message about slow reads.</param>
    public bool TryDeliver(ulong lastReadId)
    {
        var due = ticks.ConsumeDueTicks(out var skipped);
        if (due == 0)
            return false;
        replica.Clock = clock.ReadForTick();
        for (var i = 0; i < due; i++)
            replica.Tick();
        LoopMetrics.SlowReadIndexes.Set(replica.ReadIndexRetries);
        slowLeaderLog.LogSlowReads(replica.ReadIndexRetries, lastReadId);
        LoopMetrics.LeasesExpired.Set(replica.LeasesExpired);
        ReportDiskStall();
        ReportDelay(skipped);
        return true;
    }

    void ReportDiskStall()
    {
        if (replica.IsDiskStalled == IsDiskStalled)
            return;
        IsDiskStalled = replica.IsDiskStalled;
        if (IsDiskStalled)
            LoopLog.DiskStalled(logger);
        else
            LoopLog.DiskRecovered(logger);
    }

    void ReportDelay(TimeSpan skipped)
    {
        if (skipped > TimeSpan.Zero && replica.IsLeader)
        {
            LoopMetrics.HeartbeatSendFailures.Add();
            slowLeaderLog.LogLateHeartbeat(skipped);
        }
        if (skipped > options.HeartbeatInterval * 10)
            LoopLog.LoopStalled(logger, (long)skipped.TotalMilliseconds);
    }
}
