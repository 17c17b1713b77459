using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Targets;
using Store.Client;

namespace Store.Agent.Backups;

/// <summary>
/// Polls the newest backups of one cluster. A poll lists that cluster's manifests and downloads only the new ones. The
/// manifests of older incremental backups, of which there can be thousands, are never downloaded.
/// </summary>
/// <param name="cluster">The cluster's directory, or <c>null</c> to use the only one at the location.</param>
public sealed class BackupTail(IBackupTarget target, BackupKey? key, string? cluster)
{
    readonly BackupCatalog catalog = new(target, key);
    string? directory = cluster;

    /// <summary>The revision of the newest full backup at the last poll.</summary>
    long fullRevision = long.MaxValue;

    /// <summary>The size of the last listing, which determines the cost of a poll.</summary>
    public int ListedObjects { get; private set; }

    /// <summary>
    /// Returns the backups that lead from a revision, or from the newest full backup, to the latest state.
    /// </summary>
    /// <exception cref="BackupException">The location cannot be read, or has no usable latest state.</exception>
    public async Task<RecentBackups> ReadAsync(long revision, CancellationToken cancellationToken)
    {
        directory ??= await FindDirectoryAsync(cancellationToken);
        while (true)
        {
            var floor = Math.Min(revision, fullRevision);
            var listed = 0;
            var content = await catalog.ReadAsync(directory, IsNeeded, cancellationToken);
            fullRevision = NextBackup.NewestFull(content.Backups)?.To ?? long.MaxValue;
            ListedObjects = listed;
            if (fullRevision >= floor)
                return new(content.Backups, RecoveryPlanner.Find(content, directory, new RecoveryTarget.Latest()));

            bool IsNeeded(string name)
            {
                listed++;
                return BackupName.IsValidManifestName(name)
                    && BackupName.RevisionsOf(name) is var (from, to)
                    && (from == 0 || to >= (ulong)floor);
            }
        }
    }

    /// <summary>
    /// Never chooses among several clusters. The most recently backed up one could be a restored test cluster, an
    /// unrelated cluster, or the standby itself.
    /// </summary>
    async Task<string> FindDirectoryAsync(CancellationToken cancellationToken)
    {
        var objects = await target.ListAsync("", cancellationToken);
        ListedObjects = objects.Count;
        var clusters = objects
            .Where(stored => BackupName.IsValidManifestName(stored.Name))
            .GroupBy(stored => Path.GetDirectoryName(Path.GetDirectoryName(stored.Name))!, stored => stored.Modified)
            .OrderByDescending(each => each.Max())
            .ToList();
        if (clusters is [{ Key: var only }] && !only.Contains('/'))
            return only;
        var found = clusters
            .Take(CatalogContent.MaxReportedProblems)
            .Select(each =>
                $"{UntrustedText.Name(each.Key)} (last backed up"
                + $" {each.Max().UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'})"
            );
        throw new BackupException(
            BackupFailure.NotRecoverable,
            clusters.Count == 0
                ? $"{target.Location} has no backups; check the location, and that the primary's agents are running"
                : $"{target.Location} has backups in these directories: {string.Join(", ", found)}; append the"
                    + " primary's directory to the URL"
        );
    }
}
