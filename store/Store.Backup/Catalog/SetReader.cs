using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Client;

namespace Store.Backup.Catalog;

/// <summary>
/// Reads the backups in one cluster's directory. It lists the manifests, and then the log of each history from where
/// they end. Neither listing passes the objects and delete markers of the backups that were merged out of the log.
/// </summary>
sealed class SetReader(IBackupTarget target, ManifestCache cache, CatalogIndex? index, DamagedParts damagedParts)
{
    const int MaxListings = 5;

    /// <param name="withAllLogs">
    /// Whether a history can have a log without a manifest of feature level 2, as it does right after an upgrade.
    /// </param>
    /// <param name="newHistory">A history whose first full backup is in progress.</param>
    public async Task<CatalogContent> ReadAsync(
        string directory,
        bool withAllLogs,
        string? newHistory,
        CancellationToken cancellationToken
    )
    {
        List<string> before = [];
        for (var attempt = 1; ; attempt++)
        {
            var listing = await target.ListAsync(BackupName.ManifestsOf(directory), cancellationToken);
            cache.Retain(BackupName.ManifestsOf(directory), listing);
            if (index is not null)
                await index.LoadAsync(listing, cancellationToken);
            var found = await ReadAsync(
                listing.Where(stored => BackupName.IsManifest(stored.Name)),
                listing,
                cancellationToken
            );
            var histories = found
                .Where(each => each.Manifest is { } backup && (withAllLogs || backup.IsStreamed))
                .Select(each => each.Manifest!.History)
                .Concat(newHistory is null ? [] : [newHistory]);
            var log = await ReadLogsAsync(directory, histories, [.. Usable(found)], cancellationToken);
            cache.Retain(LogName.PrefixOf(directory), log.Select(each => each.Stored));
            found.AddRange(log);
            // A merge can remove incremental backups after they were listed, and the merged backup appears only in the
            // next listing. Some servers also keep listing objects that they have lost.
            List<string> missing =
            [
                .. found
                    .Where(each => each is { Manifest: null, Error: null })
                    .Select(each => each.Stored.Name)
                    .Order(StringComparer.Ordinal),
            ];
            if (missing.Count == 0 || missing.SequenceEqual(before) || attempt == MaxListings)
                return Build(found, listing, lost: missing.Intersect(before));
            before = missing;
        }
    }

    /// <summary>Reads manifests, and gives those with a damaged part its error.</summary>
    /// <param name="listing">The listing that has their markers.</param>
    async Task<List<ListedManifest>> ReadAsync(
        IEnumerable<StoredObject> manifests,
        IReadOnlyList<StoredObject> listing,
        CancellationToken cancellationToken
    )
    {
        var found = await cache.ReadAsync(manifests, cancellationToken);
        var errors = await damagedParts.CheckAsync(listing, found, cancellationToken);
        return found.ConvertAll(each =>
            errors.TryGetValue(each.Stored.Name, out var error) ? each with { Error = error } : each
        );
    }

    async Task<List<ListedManifest>> ReadLogsAsync(
        string directory,
        IEnumerable<string> histories,
        List<Manifest> catalog,
        CancellationToken cancellationToken
    )
    {
        List<ListedManifest> found = [];
        foreach (var batch in histories.Distinct().Where(LogName.IsValidHistory).Chunk(ManifestCache.ParallelReads))
        foreach (var log in await Task.WhenAll(batch.Select(ReadLogAsync)))
            found.AddRange(log);
        return found;

        async Task<List<ListedManifest>> ReadLogAsync(string history)
        {
            var end = catalog
                .Where(backup => backup.History == history && backup is { IsFull: false, IsStreamed: true })
                .Select(backup => backup.Position)
                .DefaultIfEmpty()
                .Max();
            var listing = await target.ListAsync(
                LogName.PrefixOf(directory, history),
                LogName.Before(directory, history, end),
                cancellationToken
            );
            var names = listing
                .Select(stored => (Stored: stored, Name: LogName.Parse(stored.Name)!))
                .Where(each => each.Name is not null && !(each.Name.To <= end && each.Name.From < end))
                .ToList();
            // The sources of a merge stay for a while. Only the merged backup has to be read, and it is never a slot.
            var named = await ReadAsync(
                names.Where(each => each.Name.To is not null).Select(each => each.Stored),
                listing,
                cancellationToken
            );
            var merged = Usable(named).Where(backup => backup.Level > 0).ToList();
            // Another agent's slot can extend past a merged backup. The next slot's name shows where it ends.
            var starts = names.Where(each => each.Name.To is null).Select(each => each.Name.From).ToList();
            names.RemoveAll(each =>
                IsMerged(
                    each.Name,
                    each.Name.To ?? starts.Where(start => start > each.Name.From).Min(start => (Position?)start)
                )
            );
            var slots = await ReadAsync(
                names.Where(each => each.Name.To is null).Select(each => each.Stored),
                listing,
                cancellationToken
            );
            slots.RemoveAll(each =>
                LogName.Parse(each.Stored.Name) is { } name && IsMerged(name, each.Manifest?.Position ?? name.From)
            );
            return [.. named.IntersectBy(names.Select(each => each.Stored.Name), each => each.Stored.Name), .. slots];

            bool IsMerged(LogName name, Position? to) =>
                merged.Exists(backup => name.IsCoveredBy(backup) && to <= backup.Position);
        }
    }

    static IEnumerable<Manifest> Usable(IEnumerable<ListedManifest> found) =>
        found.Where(each => each.Error is null).Select(each => each.Manifest).OfType<Manifest>();

    /// <param name="lost">The manifests that do not exist but still appeared in a repeated listing.</param>
    static CatalogContent Build(
        List<ListedManifest> found,
        IReadOnlyList<StoredObject> listing,
        IEnumerable<string> lost
    )
    {
        List<Manifest> backups = [.. Usable(found)];
        var errors = lost.Where(name => !backups.Any(backup => Covers(backup, name)))
            .Select(name => new BackupException(
                BackupFailure.Damaged,
                $"{UntrustedText.Name(name)}: the manifest is listed but does not exist; the backup is unusable"
            )
            {
                ManifestName = name,
            });
        return new(backups, [.. found.Select(each => each.Error).OfType<BackupException>(), .. errors])
        {
            Damaged = [.. found.Where(each => each.Error is not null).Select(each => each.Manifest).OfType<Manifest>()],
            Markers = [.. listing.Select(stored => stored.Name).Where(name => !BackupName.IsManifest(name))],
        };
    }

    /// <summary>
    /// Returns whether a later incremental backup covers the revisions of a missing backup. In that case, a merge
    /// removed the missing backup, and the server's listing is stale.
    /// </summary>
    static bool Covers(Manifest incremental, string removed)
    {
        var (from, to) = BackupName.RevisionsOf(removed);
        return !incremental.IsFull
            && (ulong)incremental.To >= to
            && (ulong)incremental.From <= from
            && string.CompareOrdinal(incremental.Id, BackupName.IdOf(removed)) > 0;
    }
}
