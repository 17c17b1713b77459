using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>
/// Reads and changes the backups at a backup target. A backup exists only if it has a manifest. This class is
/// thread-safe.
/// </summary>
public sealed class BackupCatalog
{
    const int ParallelDeletions = 8;

    readonly IBackupTarget target;
    readonly BackupKey? key;
    readonly ManifestReader manifests;
    readonly ManifestCache cache;
    readonly CatalogIndex index;
    readonly DamagedParts damagedParts;
    readonly SetReader sets;

    /// <param name="usesIndex">Whether the <see cref="CatalogIndex"/> may stand in for the manifests.</param>
    public BackupCatalog(IBackupTarget target, BackupKey? key, bool usesIndex = true)
    {
        (this.target, this.key) = (target, key);
        manifests = new(target, key);
        cache = new(manifests);
        index = new(target, key, cache);
        damagedParts = new(target);
        sets = new(target, cache, usesIndex ? index : null, damagedParts);
    }

    /// <summary>
    /// Lists the backup target and returns its backups. Some of them are <see cref="Manifest.IsAbridged"/>.
    /// </summary>
    /// <param name="directory">The directory of one cluster, or an empty string for all clusters.</param>
    public async Task<CatalogContent> ReadAsync(string directory, CancellationToken cancellationToken)
    {
        if (directory.Length > 0)
            return await ReadAsync(directory, withAllLogs: true, newHistory: null, cancellationToken);
        List<CatalogContent> found = [];
        foreach (var batch in (await BackupSet.DirectoriesAsync(target, cancellationToken)).Chunk(ParallelDeletions))
            found.AddRange(await Task.WhenAll(batch.Select(each => ReadAsync(each, cancellationToken))));
        var content = CatalogContent.Combine(found);
        return content is { Backups: [], Unusable: [] } ? await FindMisplacedAsync(cancellationToken) : content;
    }

    /// <inheritdoc cref="SetReader.ReadAsync(string, bool, string?, CancellationToken)"/>
    internal Task<CatalogContent> ReadAsync(
        string directory,
        bool withAllLogs,
        string? newHistory,
        CancellationToken cancellationToken
    ) => sets.ReadAsync(directory, withAllLogs, newHistory, cancellationToken);

    /// <summary>
    /// Like <see cref="ReadAsync(string, CancellationToken)"/> for all clusters, and also checks that all parts exist.
    /// </summary>
    public Task<CatalogContent> InspectAsync(CancellationToken cancellationToken) =>
        InspectAsync("", cancellationToken);

    /// <summary>
    /// Reads the backups again if they look damaged, because a listing that overlaps with a merge can lack some.
    /// </summary>
    internal async Task<CatalogContent> InspectAsync(string directory, CancellationToken cancellationToken)
    {
        var content = await ReadAsync(directory, cancellationToken);
        var isComplete = true;
        foreach (var set in content.All.GroupBy(backup => backup.DirectoryPath))
            isComplete &= await damagedParts.FindIncompleteAsync(set.Key, set, cancellationToken) is [];
        return isComplete && ChainGap.FindAll(content) is [] ? content : await ReadAsync(directory, cancellationToken);
    }

    /// <summary>Replaces the abridged manifests around a recovery target with the whole ones.</summary>
    public async Task<CatalogContent> ExpandAsync(
        CatalogContent content,
        RecoveryTarget wanted,
        CancellationToken cancellationToken
    )
    {
        var needed = AbridgedBackups.Around(content, wanted);
        List<Manifest> whole = [];
        foreach (var batch in needed.Chunk(ManifestCache.ParallelReads))
            whole.AddRange(await Task.WhenAll(batch.Select(backup => ExpandAsync(backup, cancellationToken))));
        return content.Replace(needed, whole);
    }

    async Task<Manifest> ExpandAsync(Manifest abridged, CancellationToken cancellationToken) =>
        await manifests.ReadAsync(BackupName.ForManifest(abridged), cancellationToken)
        ?? throw new BackupException(
            BackupFailure.Unreachable,
            $"backup {abridged.Id} has just been removed; try again"
        );

    /// <summary>
    /// Returns the backup in the <see cref="Placement.Slot"/> after another, or <c>null</c> if it is free.
    /// </summary>
    /// <exception cref="BackupException">The backup is unusable, or the target has failed.</exception>
    internal async Task<Manifest?> FollowAsync(Manifest previous, CancellationToken cancellationToken)
    {
        var next = await manifests.ReadAsync(LogName.SlotAfter(previous), cancellationToken);
        if (next is not null)
            cache.Add(
                new(new(LogName.SlotAfter(previous), next.InlineOffset + next.Parts[^1].StoredBytes, default), next)
            );
        return next;
    }

    /// <summary>
    /// Returns whether the server rejects the creation of an existing object. Some ignore the condition.
    /// </summary>
    internal async Task<bool> HasConditionalWritesAsync(string directory, CancellationToken cancellationToken) =>
        !await target.PutNewAsync(LogName.ProbeOf(directory), "\n"u8.ToArray(), cancellationToken)
        || !await target.PutNewAsync(LogName.ProbeOf(directory), "\n"u8.ToArray(), cancellationToken);

    /// <summary>Returns whether a backup's manifest exists, which costs less than a listing.</summary>
    internal async Task<bool> ExistsAsync(Manifest backup, CancellationToken cancellationToken) =>
        await target.GetAsync(BackupName.ForManifest(backup), from: 0, bytes: 1, cancellationToken) is not null;

    /// <summary>Marks a published backup as unusable, also for other processes.</summary>
    internal Task ReportDamageAsync(Manifest backup, int part, CancellationToken cancellationToken) =>
        cache.Find(BackupName.ForManifest(backup)) is null
            ? Task.CompletedTask
            : damagedParts.ReportAsync(backup, part, cancellationToken);

    /// <summary>
    /// Publishes a backup by writing its manifest. If an identical object already exists, an earlier attempt succeeded
    /// even though it reported an error.
    /// </summary>
    /// <param name="lastPart">The part that a backup in the log has in the manifest's object.</param>
    /// <returns>The published manifest, or <c>null</c> if another agent has taken its slot.</returns>
    internal async Task<Manifest?> PublishAsync(
        Manifest manifest,
        ReadOnlyMemory<byte> lastPart,
        CancellationToken cancellationToken
    )
    {
        var name = BackupName.ForManifest(manifest);
        var text = ManifestSerializer.Write(manifest, key);
        byte[] content = manifest.IsInLog ? [.. text, 0, .. lastPart.Span] : text;
        if (
            !await target.PutNewAsync(name, content, cancellationToken)
            && !(await target.GetAsync(name, from: 0, text.Length, cancellationToken)).AsSpan().SequenceEqual(text)
        )
            return manifest.Placement == Placement.Slot
                ? null
                : throw new BackupException(
                    BackupFailure.Damaged,
                    $"{target.Location}: a different object already exists at {name}; the backup was not published"
                );
        var published = manifest with { InlineOffset = manifest.IsInLog ? text.Length + 1 : 0 };
        cache.Add(new(new(name, content.Length, default), published.Abridge()));
        return published;
    }

    /// <summary>Removes a backup. The manifest is deleted first, so a listed backup is always complete.</summary>
    /// <returns><c>false</c> if a full backup has just received a hold, or another process is removing it.</returns>
    internal async Task<bool> RemoveAsync(Manifest manifest, CancellationToken cancellationToken)
    {
        var name = BackupName.ForManifest(manifest);
        if (!manifest.IsFull)
            await DeleteAsync([name], cancellationToken);
        else if (!await DeleteUnlessHeldAsync(name, cancellationToken))
            return false;
        cache.Remove(name);
        await DeleteAsync(
            Enumerable
                .Range(0, manifest.Parts.Length)
                .Where(number => !manifest.IsInline(number))
                .Select(number => BackupName.Locate(manifest, number).Name),
            cancellationToken
        );
        return true;
    }

    /// <summary>
    /// A hold counts if the manifest still exists after it was written. The listing after the deletion has every such
    /// hold, so neither side needs a lock.
    /// </summary>
    async Task<bool> DeleteUnlessHeldAsync(string manifest, CancellationToken cancellationToken)
    {
        if (
            await target.GetAsync(manifest, ManifestValidator.MaxBytes, cancellationToken) is not { } content
            || await IsHeldAsync()
        )
            return false;
        await DeleteAsync([manifest], cancellationToken);
        if (!await IsHeldAsync())
            return true;
        await target.PutAsync(manifest, content, cancellationToken);
        return false;

        async Task<bool> IsHeldAsync() =>
            (await target.ListAsync(BackupName.HoldsOf(manifest), cancellationToken)).Any(stored =>
                BackupName.ParseHold(stored.Name) is not null
            );
    }

    /// <summary>Removes all objects of a set, beginning with the manifests that no other one depends on.</summary>
    /// <param name="advanced">Receives the number of bytes that have been removed.</param>
    internal async Task RemoveAllAsync(
        IReadOnlyList<StoredObject> objects,
        Action<long> advanced,
        CancellationToken cancellationToken
    )
    {
        foreach (var stage in objects.GroupBy(stored => StageOf(stored.Name)).OrderBy(stage => stage.Key))
        foreach (var batch in stage.OrderByDescending(stored => stored.Name, StringComparer.Ordinal).Chunk(64))
        {
            await DeleteAsync(batch.Select(stored => stored.Name), cancellationToken);
            advanced(batch.Sum(stored => stored.Bytes));
        }

        static int StageOf(string name) =>
            name switch
            {
                _ when LogName.Parse(name) is not null => 0,
                _ when BackupName.IsManifest(name) => 1,
                _ => 2,
            };
    }

    /// <summary>Keeps a full backup, whatever the retention policy, until the hold is released.</summary>
    internal Task HoldAsync(Manifest full, string name, CancellationToken cancellationToken) =>
        target.PutNewAsync(BackupName.ForHold(BackupName.ForManifest(full), name), "\n"u8.ToArray(), cancellationToken);

    /// <summary>Removes the holds with a name, but not those of other clusters that share the location.</summary>
    /// <param name="incarnations">The cluster's current and former incarnations.</param>
    /// <param name="clusterName">Selects its other sets too, such as that of a restore that was undone.</param>
    internal async Task ReleaseAsync(
        string name,
        IEnumerable<string> incarnations,
        string? clusterName,
        CancellationToken cancellationToken
    )
    {
        var content = await ReadAsync("", cancellationToken);
        var named = content.All.Where(backup => clusterName is not null && backup.ClusterName == clusterName);
        var own = incarnations.Concat(named.Select(backup => backup.Incarnation)).ToHashSet();
        var markers = content.Markers.Where(marker =>
            BackupName.ParseHold(marker)?.Hold == name
            && own.Contains(BackupName.DirectoryOfObject(marker).Split('-')[1])
        );
        await DeleteAsync(markers, cancellationToken);
    }

    /// <summary>Replaces the <see cref="CatalogIndex"/> of a set if it is out of date.</summary>
    internal async Task UpdateIndexAsync(
        string directory,
        CatalogContent content,
        string id,
        CancellationToken cancellationToken
    )
    {
        if (await index.UpdateAsync(directory, id, cancellationToken))
            await DeleteAsync(content.Markers.Where(BackupName.IsIndex), cancellationToken);
    }

    /// <summary>Marks the backups with missing or truncated parts as unusable, and reads known damage again.</summary>
    internal async Task CheckPartsAsync(string directory, CancellationToken cancellationToken)
    {
        cache.ForgetErrors();
        damagedParts.ForgetResults();
        // Parts are written before their manifest, so a later listing must have every part of these backups.
        var backups = cache.Below(directory + "/").Select(entry => entry.Manifest).OfType<Manifest>().ToList();
        var defects = await damagedParts.FindIncompleteAsync(directory, backups, cancellationToken);
        if (defects is [])
            return;
        // This drops the backups that another agent was removing meanwhile.
        await ReadAsync(directory, cancellationToken);
        foreach (var (backup, part) in defects)
            await ReportDamageAsync(backup, part, cancellationToken);
    }

    /// <summary>
    /// Removes orphaned objects, such as those left by a crash. Objects are removed only after a grace period, which
    /// protects a backup that another agent is still writing.
    /// </summary>
    internal async Task<int> CollectGarbageAsync(
        string directory,
        OrphanTracker grace,
        CancellationToken cancellationToken
    )
    {
        var objects = await target.ListAsync(directory + "/", cancellationToken);
        var orphans = grace.Expired(Orphans.Find(objects, await ReadAsync(directory, cancellationToken)));
        await DeleteAsync(orphans, cancellationToken);
        return orphans.Count;
    }

    /// <summary>
    /// Reports the manifests in other directories, which show that the user has specified a parent of the location or
    /// has renamed a set. One manifest per directory is enough for that.
    /// </summary>
    async Task<CatalogContent> FindMisplacedAsync(CancellationToken cancellationToken)
    {
        var listing = (await target.ListAsync("", cancellationToken))
            .Where(stored => BackupName.IsManifest(stored.Name))
            .DistinctBy(stored => Path.GetDirectoryName(stored.Name));
        var found = await new ManifestCache(manifests).ReadAsync(listing, cancellationToken);
        return new([], [.. found.Select(each => each.Error).OfType<BackupException>()]);
    }

    /// <summary>
    /// Deletes objects. An explanation is added to permission errors, because a plain "access denied" is confusing
    /// when new backups can still be written.
    /// </summary>
    async Task DeleteAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        try
        {
            await Parallel.ForEachAsync(
                names,
                new ParallelOptions
                {
                    MaxDegreeOfParallelism = ParallelDeletions,
                    CancellationToken = cancellationToken,
                },
                async (name, token) => await target.DeleteAsync(name, token)
            );
        }
        catch (BackupException e) when (e is { Failure: BackupFailure.Denied, IsLocked: false })
        {
            throw new BackupException(
                e.Failure,
                $"{e.Message}; cannot remove old backups: grant the permission to delete objects. To protect deleted"
                    + $" objects, enable versioning or Object Lock on the bucket",
                e
            );
        }
    }
}
