using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Applies a retention policy once, to one cluster's current and former sets, as its agent does.</summary>
static class BackupExpiry
{
    const uint MaxCount = 100_000;

    /// <summary>Younger objects without a manifest may belong to a backup in progress.</summary>
    static readonly TimeSpan MinOrphanAge = TimeSpan.FromDays(1);

    public static async Task<AdministerResponse> RunAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    )
    {
        var policy = PolicyOf(request, location.Cluster?.Retention);
        var content = await location.ReadAsync(request, cancellationToken);
        var (directory, lineage) = location.Cluster is { } cluster
            ? (cluster.Member.DirectoryPath, cluster.Lineage)
            : CurrentSetOf(content);
        var now = location.Time.GetUtcNow();
        var scope = new CleanupScope(await location.Catalog.ReadAsync(directory, cancellationToken), lineage, now);
        var former = new FormerSets(
            location.Target,
            location.Catalog,
            new(scope.Content, lineage.Ancestry, policy, location.FullInterval)
        );
        List<Manifest> expired =
        [
            .. Retention
                .Expired(scope.Content, policy, location.FullInterval)
                .Where(scope.MayRemove)
                .OrderBy(backup => backup.IsFull)
                .ThenByDescending(backup => backup.Position),
            .. await former.FindExpiredAsync(cancellationToken),
        ];
        if (!request.DryRun)
        {
            expired = await RemoveAsync(location, expired, cancellationToken);
            await former.RemoveLeftoversAsync(expired, now, cancellationToken);
            await RemoveOrphansAsync(location, directory, cancellationToken);
        }
        var result = await BackupListing.DescribeAsync(location, content, expired, cancellationToken);
        result.Summary = $"{(request.DryRun ? "would remove" : "removed")} {BackupListing.Count(expired)}";
        return result;
    }

    /// <summary>Returns the backups that were removed.</summary>
    static async Task<List<Manifest>> RemoveAsync(
        ManagedLocation location,
        List<Manifest> expired,
        CancellationToken cancellationToken
    )
    {
        List<Manifest> removed = [];
        var progress = new ProgressLine(location.Progress, "removed", expired.Sum(backup => backup.StoredBytes));
        foreach (var backup in expired)
        {
            if (await location.Catalog.RemoveAsync(backup, cancellationToken))
                removed.Add(backup);
            progress.Advance(backup.StoredBytes);
        }
        return removed;
    }

    /// <summary>A copy has no agent to collect its garbage. Only the server's clock counts.</summary>
    static async Task RemoveOrphansAsync(
        ManagedLocation location,
        string directory,
        CancellationToken cancellationToken
    )
    {
        var objects = await location.Target.ListAsync(directory + "/", cancellationToken);
        var orphans = Orphans.Find(objects, await location.Catalog.ReadAsync(directory, cancellationToken)).ToHashSet();
        var newest = objects.Select(stored => stored.Modified).DefaultIfEmpty().Max();
        var old = objects
            .Where(stored => orphans.Contains(stored.Name) && newest - stored.Modified > MinOrphanAge)
            .ToList();
        var progress = new ProgressLine(location.Progress, "removed leftovers:", old.Sum(stored => stored.Bytes));
        await location.Catalog.RemoveAllAsync(old, progress.Advance, cancellationToken);
    }

    /// <summary>Without a member, the current set is the one that followed all others and has no clone.</summary>
    static (string Directory, Lineage Lineage) CurrentSetOf(CatalogContent content)
    {
        var sets = BackupSet.FindAll(content);
        if (sets is not [{ Revision: not null } current, ..])
            throw new BackupException(BackupFailure.Damaged, "the latest backup set has no usable full backup");
        var histories = new Histories(current.Content.All);
        var history = histories.NewestFirst[0];
        if (current.HasClone || sets.Skip(1).Any(other => other.Ended > current.Began))
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"several clusters or clones wrote to {string.Join(", ", sets.Select(set => set.Id))};"
                    + " select one with --cluster-name, or omit --location to let its agent expire the backups"
            );
        var lineage = new Lineage(histories.EndOf(history), histories.ForksOf(history))
        {
            Checked = histories.NewestFirst,
            Ancestry = current.Ancestry,
        };
        return (current.Backups[0].DirectoryPath, lineage);
    }

    /// <summary>The location does not record its agents' policy, and the default one may be much shorter.</summary>
    static RetentionPolicy PolicyOf(AdministerRequest request, RetentionPolicy? agent)
    {
        if (
            agent is null
            && request
                is { HasPitrDays: false, HasHourly: false, HasDaily: false, HasWeekly: false, HasMinFullBackups: false }
        )
            throw new BackupException(
                BackupFailure.Misconfigured,
                "with --location, specify the retention policy with --pitr-retention-days or a --keep flag"
            );
        var policy = agent ?? RetentionPolicy.Default;
        return new(
            request.HasPitrDays ? Limit(request.PitrDays) : policy.PitrDays,
            request.HasHourly ? Limit(request.Hourly) : policy.Hourly,
            request.HasDaily ? Limit(request.Daily) : policy.Daily,
            request.HasWeekly ? Limit(request.Weekly) : policy.Weekly,
            request.HasMinFullBackups ? Limit(request.MinFullBackups) : policy.MinFullBackups
        );

        static int Limit(uint count) => (int)Math.Min(count, MaxCount);
    }
}
