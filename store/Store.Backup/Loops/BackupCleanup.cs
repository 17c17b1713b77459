using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Store.Backup.Planning;
using Store.Telemetry.Throttling;

namespace Store.Backup.Loops;

/// <summary>How a cleanup has changed the backups.</summary>
/// <param name="NeedsListing">Whether the target must be listed to see all of it.</param>
sealed record CleanupResult(IReadOnlyList<Manifest> Removed, IReadOnlyList<Manifest> Added, bool NeedsListing);

/// <summary>
/// Applies retention, merges incremental backups and collects garbage. It is safe for two agents to run the cleanup
/// concurrently.
/// </summary>
sealed class BackupCleanup(AgentOptions options, AgentServices services, TimeProvider time, ILogger logger)
{
    /// <summary>Lets retention and the inspection have their turn while merges catch up.</summary>
    const int MaxMerges = 16;

    static readonly TimeSpan MaxInspectionInterval = TimeSpan.FromMinutes(10);

    /// <summary>How long nothing is deleted after a write-once policy has rejected a deletion.</summary>
    static readonly TimeSpan LockedDelay = TimeSpan.FromHours(1);

    static readonly TimeSpan FormerSetInterval = TimeSpan.FromHours(1);

    readonly long startTimestamp = time.GetTimestamp();
    readonly OrphanTracker orphans = new(options.GarbageGracePeriod, time);

    /// <summary>The sources of merges in the log. After a crash, garbage collection finds them.</summary>
    readonly Queue<(Manifest Backup, TimeSpan DeleteAt)> merged = [];
    TimeSpan nextInspection;
    TimeSpan nextCollection;
    TimeSpan nextDeletion;
    TimeSpan nextFormerSets;

    TimeSpan Uptime => time.GetElapsedTime(startTimestamp);

    /// <param name="known">The backups as the agent knows them.</param>
    /// <param name="usesSlots">Whether that is sure to include every backup of the member's log.</param>
    public async Task<CleanupResult> RunAsync(
        MemberStatus member,
        CatalogContent known,
        bool usesSlots,
        CancellationToken stopping
    )
    {
        var directory = member.DirectoryPath;
        var needsListing = Uptime >= nextDeletion && await FindExpiredAsync(directory, known, stopping) is not [];
        if (needsListing)
            await DeleteAsync(() => ExpireAsync(directory, stopping));
        // Uploads would keep succeeding in a location that has been emptied or replaced.
        else if (usesSlots && NextBackup.NewestFull(known.Backups) is { } full)
            needsListing = !await services.Catalog.ExistsAsync(full, stopping);
        var content =
            needsListing || !usesSlots
                ? await services.Catalog.ReadAsync(directory, member.IsStreamed, newHistory: null, stopping)
                : known;
        List<Manifest> removed = [];
        List<Manifest> added = [];
        for (var count = 0; count < MaxMerges && NextMerge(directory, content) is { } run; count++)
        {
            var result = await MergeAsync(run, stopping);
            content = content.Replace(run.Incrementals, [result]);
            added = [.. added.Except(run.Incrementals), result];
            removed.AddRange(run.Incrementals);
        }
        await DeleteAsync(() => DeleteMergedAsync(stopping));
        needsListing |= await InspectAsync(member, content, stopping);
        if (member.Ancestry is not null && Uptime >= nextFormerSets && Uptime >= nextDeletion)
        {
            nextFormerSets = Uptime + FormerSetInterval;
            await DeleteAsync(() => ExpireFormerSetsAsync(member, content, stopping));
        }
        return new(removed, added, needsListing);
    }

    async Task ExpireFormerSetsAsync(MemberStatus member, CatalogContent content, CancellationToken stopping)
    {
        var retention = new FormerSetRetention(
            ScopeOf(member.DirectoryPath, content).Content,
            member.Ancestry,
            options.Retention,
            options.Schedule.FullInterval
        );
        var former = new FormerSets(services.Encryption, services.Catalog, retention);
        var expired = await former.FindExpiredAsync(stopping);
        foreach (var backup in expired)
            await RemoveAsync(backup, stopping);
        await former.RemoveLeftoversAsync(expired, time.GetUtcNow(), stopping);
    }

    async Task ExpireAsync(string directory, CancellationToken stopping)
    {
        // Only a new listing is sure to have all holds and clones.
        foreach (
            var expired in await FindExpiredAsync(
                directory,
                await services.Catalog.ReadAsync(directory, stopping),
                stopping
            )
        )
            await RemoveAsync(expired, stopping);
    }

    async Task RemoveAsync(Manifest expired, CancellationToken stopping)
    {
        if (await services.Catalog.RemoveAsync(expired, stopping))
            AgentLog.Removed(logger, expired.Id, expired.To);
    }

    async Task<List<Manifest>> FindExpiredAsync(string directory, CatalogContent content, CancellationToken stopping)
    {
        var (scope, policy, fullInterval) = (
            ScopeOf(directory, content),
            options.Retention,
            options.Schedule.FullInterval
        );
        var plaintext = await services.PlaintextRetention.FindExpiredAsync(
            directory,
            scope,
            policy,
            fullInterval,
            stopping
        );
        return [.. plaintext, .. Retention.Expired(scope.Content, policy, fullInterval).Where(scope.MayRemove)];
    }

    MergeBatch? NextMerge(string directory, CatalogContent content)
    {
        // A merge past a backup that will be readable again would hide it.
        if (
            content.Unusable.Any(problem =>
                problem.IsTemporarilyUnreadable && LogName.Parse(problem.ManifestName ?? "") is not null
            )
        )
            return null;
        var done = merged.Select(each => each.Backup.Id).ToHashSet();
        var backups = ScopeOf(directory, content).Mergeable.Where(backup => !done.Contains(backup.Id)).ToList();
        return LogMergePolicy.Next(backups, time.GetUtcNow(), services.Reader.CanDecrypt)
            // At feature level 1, only deleting the sources ends a merge.
            ?? (Uptime < nextDeletion ? null : MergePolicy.Next(backups, services.Reader.CanDecrypt));
    }

    async Task<Manifest> MergeAsync(MergeBatch run, CancellationToken stopping)
    {
        var throttle = TokenBucket.ForBytes(options.FullRateLimit, burst: TimeSpan.FromSeconds(1), time);
        var result = await services.Merger.RunAsync(run, services.NewId(), throttle, stopping);
        services.Lineages.RecordMerge(result, run.Incrementals[^1]);
        foreach (var source in run.Incrementals)
            merged.Enqueue((source, source.IsInLog ? Uptime + ListingSchedule.DeletionDelay : Uptime));
        await DeleteAsync(() => DeleteMergedAsync(stopping));
        AgentLog.Merged(logger, run.Incrementals.Count, result.From, result.To, result.StoredBytes);
        return result.Abridge();
    }

    /// <summary>Garbage collection removes the sources whose deletion fails, so the queue stays short.</summary>
    async Task DeleteMergedAsync(CancellationToken stopping)
    {
        List<Manifest> due = [];
        while (merged.TryPeek(out var next) && next.DeleteAt <= Uptime)
            due.Add(merged.Dequeue().Backup);
        foreach (var source in Uptime < nextDeletion ? [] : due)
            await services.Catalog.RemoveAsync(source, stopping);
    }

    /// <summary>Checks the parts, updates the index and collects garbage. Returns whether that was due.</summary>
    async Task<bool> InspectAsync(MemberStatus member, CatalogContent content, CancellationToken stopping)
    {
        if (Uptime < nextInspection)
            return false;
        var (directory, interval) = (member.DirectoryPath, options.GarbageGracePeriod / 4);
        nextInspection = Uptime + (interval < MaxInspectionInterval ? interval : MaxInspectionInterval);
        await services.Catalog.CheckPartsAsync(directory, stopping);
        if (member.IsStreamed)
            await DeleteAsync(() => services.Catalog.UpdateIndexAsync(directory, content, services.NewId(), stopping));
        if (Uptime < nextCollection)
            return true;
        // Only this lists the whole directory, with all its delete markers.
        nextCollection = Uptime + interval;
        await DeleteAsync(async () =>
        {
            if (await services.Catalog.CollectGarbageAsync(directory, orphans, stopping) is > 0 and var count)
                AgentLog.CollectedGarbage(logger, count);
        });
        return true;
    }

    CleanupScope ScopeOf(string directory, CatalogContent content) =>
        new(content, services.Lineages.In(directory), time.GetUtcNow());

    /// <summary>
    /// Runs a step that deletes objects. A write-once policy is no failure: its objects are deleted later.
    /// </summary>
    async Task DeleteAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (BackupException e) when (e.IsLocked)
        {
            nextDeletion = Uptime + LockedDelay;
        }
    }
}
