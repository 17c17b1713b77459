using Microsoft.Extensions.Logging;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Monitoring;
using Store.Telemetry.Throttling;

namespace Store.Agent.Loops;

/// <summary>
/// Applies retention, merges incremental backups and collects garbage. Two agents may run it concurrently.
/// </summary>
sealed class BackupCleanup(AgentOptions options, AgentServices services, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan InspectionIntervalMax = TimeSpan.FromMinutes(10);

    readonly long startTimestamp = time.GetTimestamp();
    readonly OrphanTracker grace = new(options.GarbageGrace, time);
    TimeSpan nextInspection;

    public async Task RunAsync(string folder, CancellationToken stopping)
    {
        var content = await services.Catalog.ReadAsync(folder, stopping);
        foreach (var expired in Expired(content, options.Retention, options.Schedule.FullInterval))
        {
            await services.Catalog.RemoveAsync(expired, stopping);
            AgentLog.Removed(logger, expired.Id, expired.To);
        }
        if (
            MergePolicy.Next((await services.Catalog.ReadAsync(folder, stopping)).Backups, services.Reader.Opens) is
            { } run
        )
        {
            var merged = await services.Merge.RunAsync(
                run,
                BackupCreator.NewId(time.GetUtcNow()),
                TokenBucket.ForBytes(options.FullRateLimit, burst: TimeSpan.FromSeconds(1), time),
                stopping
            );
            AgentLog.Merged(logger, run.Deltas.Count, merged.From, merged.To, merged.StoredBytes);
        }
        // The wall clock may be set meanwhile.
        var running = time.GetElapsedTime(startTimestamp);
        if (running < nextInspection)
            return;
        var interval = options.GarbageGrace / 4;
        nextInspection = running + (interval < InspectionIntervalMax ? interval : InspectionIntervalMax);
        var collected = await services.Catalog.CollectGarbageAsync(folder, grace, stopping);
        if (collected > 0)
            AgentLog.CollectedGarbage(logger, collected);
    }

    /// <summary>None while a backup cannot be read that may be readable again: it would need the deltas behind
    /// it.</summary>
    internal static IReadOnlyList<Manifest> Expired(
        CatalogContent content,
        RetentionPolicy retention,
        TimeSpan fullInterval = default
    ) => content.Unusable.Any(one => one.MayReturn) ? [] : Retention.Expired(content.Backups, retention, fullInterval);
}
