using Microsoft.Extensions.Logging;
using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Telemetry.Throttling;

namespace Store.Backup.Loops;

/// <summary>
/// Applies retention, merges incremental backups and collects garbage. It is safe for two agents to run the cleanup
/// concurrently.
/// </summary>
sealed class BackupCleanup(AgentOptions options, AgentServices services, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan MaxInspectionInterval = TimeSpan.FromMinutes(10);

    readonly long startTimestamp = time.GetTimestamp();
    readonly OrphanTracker orphans = new(options.GarbageGracePeriod, time);
    TimeSpan nextInspection;

    public async Task RunAsync(string directory, CancellationToken stopping)
    {
        var scope = await ReadScopeAsync(directory, stopping);
        var content = scope.Content;
        var (policy, fullInterval) = (options.Retention, options.Schedule.FullInterval);
        var plaintext = await services.PlaintextRetention.FindExpiredAsync(
            directory,
            scope,
            policy,
            fullInterval,
            stopping
        );
        foreach (var expired in plaintext.Concat(Expired(content, policy, fullInterval).Where(scope.MayRemove)))
        {
            await services.Catalog.RemoveAsync(expired, stopping);
            AgentLog.Removed(logger, expired.Id, expired.To);
        }
        if (
            MergePolicy.Next((await ReadScopeAsync(directory, stopping)).Mergeable, services.Reader.CanDecrypt) is
            { } run
        )
        {
            var merged = await services.Merger.RunAsync(
                run,
                BackupCreator.NewId(time.GetUtcNow()),
                TokenBucket.ForBytes(options.FullRateLimit, burst: TimeSpan.FromSeconds(1), time),
                stopping
            );
            AgentLog.Merged(logger, run.Incrementals.Count, merged.From, merged.To, merged.StoredBytes);
        }
        // Use the monotonic clock, because the wall clock can be changed while the agent runs.
        var uptime = time.GetElapsedTime(startTimestamp);
        if (uptime < nextInspection)
            return;
        var interval = options.GarbageGracePeriod / 4;
        nextInspection = uptime + (interval < MaxInspectionInterval ? interval : MaxInspectionInterval);
        var collected = await services.Catalog.CollectGarbageAsync(directory, orphans, stopping);
        if (collected > 0)
            AgentLog.CollectedGarbage(logger, collected);
    }

    async Task<CleanupScope> ReadScopeAsync(string directory, CancellationToken stopping) =>
        new(await services.Catalog.ReadAsync(directory, stopping), services.Lineages.In(directory), time.GetUtcNow());

    /// <summary>
    /// Returns the expired backups. No backup expires while any backup is temporarily unreadable. Once the unreadable
    /// backup becomes available again, restores will need the incremental backups that follow it. A damaged backup
    /// expires when it would if it were intact, but never takes the place of an intact one.
    /// </summary>
    internal static IReadOnlyList<Manifest> Expired(
        CatalogContent content,
        RetentionPolicy retention,
        TimeSpan fullInterval = default
    ) =>
        content.Unusable.Any(one => one.IsTemporarilyUnreadable)
            ? []
            :
            [
                .. Retention.Expired(content.Backups, retention, fullInterval),
                .. content.Damaged is []
                    ? []
                    : Retention.Expired([.. content.All], retention, fullInterval).Intersect(content.Damaged),
            ];
}
