using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>Reads the sets that <see cref="FormerSetRetention"/> judges, and clears those that have expired.</summary>
sealed class FormerSets(IBackupTarget target, BackupCatalog catalog, FormerSetRetention retention)
{
    /// <summary>Younger objects without a manifest may be the first backup of a cluster that still runs.</summary>
    static readonly TimeSpan MinLeftoverAge = TimeSpan.FromDays(1);

    readonly Dictionary<string, CatalogContent> found = [];

    public async Task<IReadOnlyList<Manifest>> FindExpiredAsync(CancellationToken cancellationToken)
    {
        if (!retention.Applies)
            return [];
        foreach (
            var directory in (await BackupSet.DirectoriesAsync(target, cancellationToken)).Where(retention.IsFormer)
        )
            found[directory] = await catalog.ReadAsync(directory, cancellationToken);
        // The other sets can only prevent an expiry, so they are read only before one.
        return retention.Expired(CatalogContent.Combine([.. found.Values])) is []
            ? []
            : retention.Expired(await catalog.ReadAsync("", cancellationToken));
    }

    /// <summary>Removes the remaining objects of the sets that have no backup left.</summary>
    /// <param name="removed">The backups that have just been removed.</param>
    public async Task RemoveLeftoversAsync(
        IReadOnlyList<Manifest> removed,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        foreach (var (directory, content) in found)
        {
            if (content.Replace(removed, []) is not { Backups: [], Unusable: [] })
                continue;
            var objects = await target.ListAsync(directory + "/", cancellationToken);
            if (
                !objects.Any(stored => BackupName.IsManifest(stored.Name))
                && (content.All.Any() || objects.All(stored => now - stored.Modified > MinLeftoverAge))
            )
                await catalog.RemoveAllAsync(objects, advanced: _ => { }, cancellationToken);
        }
    }
}
