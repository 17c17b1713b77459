using System.Collections.Concurrent;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Client;

namespace Store.Backup.Catalog;

/// <summary>
/// Tracks the backups at a backup target. The manifests are the only index, so a backup exists only if it has a
/// manifest. Manifests are immutable, so each manifest is read only once unless a listing shows that it has changed.
/// This class is thread-safe.
/// </summary>
public sealed class BackupCatalog(IBackupTarget target, BackupKey? key)
{
    const int MaxListings = 5;

    /// <summary>
    /// The cached manifests, each with the listing entry that it had when it was read. A manifest that this agent wrote
    /// has no modification time until it appears in a listing.
    /// </summary>
    readonly ConcurrentDictionary<string, (Manifest Manifest, StoredObject Stored)> cache = new(StringComparer.Ordinal);

    /// <summary>The errors of the cached manifests whose parts are missing or truncated.</summary>
    readonly ConcurrentDictionary<string, BackupException> incomplete = new(StringComparer.Ordinal);

    /// <summary>
    /// The manifests that were read and found to be unusable, each with its listing entry. Because they may have been
    /// corrupted in transit, they are read again after the next garbage collection.
    /// </summary>
    readonly ConcurrentDictionary<string, (StoredObject Stored, BackupException Error)> rejected = new(
        StringComparer.Ordinal
    );

    readonly DamagedParts damagedParts = new(target);

    /// <summary>Lists the backup target and returns its backups.</summary>
    /// <param name="directory">The directory of one cluster, or an empty string for all clusters.</param>
    public async Task<CatalogContent> ReadAsync(string directory, CancellationToken cancellationToken)
    {
        var prefix = directory.Length == 0 ? "" : BackupName.ManifestsOf(directory);
        List<string> before = [];
        for (var attempt = 1; ; attempt++)
        {
            List<BackupException> unusable = [];
            var listing = await target.ListAsync(prefix, cancellationToken);
            var missingNames = await RefreshAsync(prefix, listing, unusable, cancellationToken);
            // A merge can remove incremental backups after they were listed, and the merged backup appears only in the
            // next listing. Some servers also keep listing objects that they have lost.
            if (missingNames.Count == 0 || missingNames.SequenceEqual(before) || attempt == MaxListings)
            {
                var damaged = await damagedParts.CheckAsync(listing, Cached, cancellationToken);
                return BuildContent(prefix, unusable, damaged, [.. missingNames.Intersect(before)]);
            }
            before = missingNames;
        }
    }

    /// <summary>Like <see cref="ReadAsync"/> for all clusters, and also checks that all parts exist.</summary>
    public async Task<CatalogContent> InspectAsync(CancellationToken cancellationToken)
    {
        await ReadAsync("", cancellationToken);
        await FindIncompleteAsync("", cancellationToken);
        return await ReadAsync("", cancellationToken);
    }

    /// <summary>Marks a published backup as unusable, also for other processes.</summary>
    internal Task ReportDamageAsync(Manifest backup, int part, CancellationToken cancellationToken) =>
        Cached(BackupName.ForManifest(backup)) is null
            ? Task.CompletedTask
            : damagedParts.ReportAsync(backup, part, cancellationToken);

    Manifest? Cached(string name) => cache.GetValueOrDefault(name).Manifest;

    /// <summary>Updates the cache from a new listing.</summary>
    /// <returns>The names of manifests that are listed but do not exist.</returns>
    async Task<List<string>> RefreshAsync(
        string prefix,
        IReadOnlyList<StoredObject> listing,
        List<BackupException> unusable,
        CancellationToken cancellationToken
    )
    {
        List<string> missing = [];
        var names = listing
            .Where(stored => BackupName.IsManifest(stored.Name))
            .ToDictionary(stored => stored.Name, StringComparer.Ordinal);
        foreach (
            var missingNames in cache
                .Keys.Concat(rejected.Keys)
                .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !names.ContainsKey(name))
        )
            Evict(missingNames);
        foreach (var changed in names.Values.Where(WasChanged))
            Evict(changed.Name);
        var totalBytes = names.Where(stored => cache.ContainsKey(stored.Key)).Sum(stored => stored.Value.Bytes);
        // Read the newest manifests first, so that only the oldest are dropped if the memory limit is reached.
        foreach (
            var name in names
                .Keys.Where(name => !cache.ContainsKey(name))
                .OrderByDescending(BackupName.IdOf, StringComparer.Ordinal)
        )
        {
            var stored = names[name];
            if (rejected.TryGetValue(name, out var earlier) && earlier.Stored == stored)
            {
                unusable.Add(earlier.Error);
                continue;
            }
            totalBytes += stored.Bytes;
            if (FindDefect(stored, totalBytes) is { } defect)
            {
                totalBytes -= stored.Bytes;
                unusable.Add(
                    Unusable(
                        name,
                        new(BackupFailure.Damaged, $"{UntrustedText.Name(name)}: {defect}; the backup is unusable")
                    )
                );
                continue;
            }
            try
            {
                // Retention may have removed the manifest after it was listed.
                if (await DownloadManifestAsync(name, cancellationToken) is { } content)
                    cache[name] = (Read(name, content), stored);
                else
                    missing.Add(name);
            }
            catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
            {
                totalBytes -= stored.Bytes;
                var error = Unusable(name, e);
                rejected[name] = (stored, error);
                unusable.Add(error);
            }
        }
        return missing;
    }

    /// <summary>Returns whether the listing shows that a manifest has changed since it was read.</summary>
    bool WasChanged(StoredObject stored)
    {
        if (!cache.TryGetValue(stored.Name, out var read) || read.Stored == stored)
            return false;
        if (read.Stored.Modified != default || read.Stored.Bytes != stored.Bytes)
            return true;
        cache.TryUpdate(stored.Name, (read.Manifest, stored), read);
        return false;
    }

    /// <summary>
    /// Creates the error for an unusable manifest. If the object is an unrelated file at the backup location, the error
    /// has no manifest name, so the file is not reported as a missing backup.
    /// </summary>
    static BackupException Unusable(string name, BackupException error) =>
        new(error.Failure, error.Message, error)
        {
            ManifestName = BackupName.IsValidManifestName(name) ? name : null,
            ActualLocation = error.ActualLocation,
            IsTemporarilyUnreadable = error.IsTemporarilyUnreadable,
        };

    async Task<byte[]?> DownloadManifestAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await target.GetAsync(name, ManifestValidator.MaxBytes, cancellationToken);
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            throw new BackupException(e.Failure, e.Message, e) { IsTemporarilyUnreadable = true };
        }
    }

    /// <summary>Builds the result from the cache.</summary>
    /// <param name="unusable">The errors of the manifests that are already known to be unusable.</param>
    /// <param name="errors">The errors of the manifests that have a damaged part.</param>
    /// <param name="lost">The manifests that do not exist but still appeared in a repeated listing.</param>
    CatalogContent BuildContent(
        string prefix,
        List<BackupException> unusable,
        Dictionary<string, BackupException> errors,
        List<string> lost
    )
    {
        List<Manifest> backups = [];
        List<Manifest> damaged = [];
        foreach (
            var (name, (manifest, _)) in cache.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal))
        )
            if (incomplete.TryGetValue(name, out var error) || errors.TryGetValue(name, out error))
            {
                unusable.Add(error);
                damaged.Add(manifest);
            }
            else
                backups.Add(manifest);
        unusable.AddRange(
            lost.Where(name => !backups.Any(backup => Covers(backup, name)))
                .Select(name => new BackupException(
                    BackupFailure.Damaged,
                    $"{UntrustedText.Name(name)}: the manifest is listed but does not exist; the backup is unusable"
                )
                {
                    ManifestName = name,
                })
        );
        return new(backups, unusable) { Damaged = damaged };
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
            && string.CompareOrdinal(incremental.Id, BackupName.IdOf(removed)) > 0
            && removed.StartsWith(BackupName.ManifestsOf(incremental.DirectoryPath), StringComparison.Ordinal);
    }

    /// <summary>
    /// Returns a defect that can be detected without reading the manifest, or <c>null</c> if no such defect is found.
    /// </summary>
    /// <param name="totalBytes">The total size in bytes of all manifests, including this manifest.</param>
    static string? FindDefect(StoredObject stored, long totalBytes) =>
        !BackupName.IsValidManifestName(stored.Name) ? "not a valid manifest name"
        : stored.Bytes > ManifestValidator.MaxBytes ? $"{stored.Bytes} bytes is too large for a manifest"
        : totalBytes > ManifestValidator.MaxTotalBytes
            ? $"the manifests exceed {ManifestValidator.MaxTotalBytes >> 20} MiB in total; reduce --pitr-retention-days"
                + $" or remove the directories of deleted clusters"
        : null;

    void Evict(string name)
    {
        cache.TryRemove(name, out _);
        incomplete.TryRemove(name, out _);
        rejected.TryRemove(name, out _);
    }

    /// <summary>Parses a manifest and checks that it is stored under the name that its content implies.</summary>
    Manifest Read(string name, byte[] content)
    {
        var displayName = UntrustedText.Name(name);
        var manifest = ManifestSerializer.Read(displayName, content, key);
        var expectedName = BackupName.ForManifest(manifest);
        if (expectedName == name)
            return manifest;
        if (name.EndsWith("/" + expectedName, StringComparison.Ordinal))
        {
            var actualLocation =
                $"{target.Location.TrimEnd('/')}/{UntrustedText.Name(name[..^(expectedName.Length + 1)])}";
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{displayName}: the backup belongs to a different backup location, {actualLocation}"
            )
            {
                ActualLocation = actualLocation,
            };
        }
        throw new BackupException(
            BackupFailure.Damaged,
            $"{displayName}: the manifest is stored under the wrong name (expected {expectedName}); the backup is"
                + $" unusable"
        );
    }

    /// <summary>
    /// Publishes a backup by writing its manifest. If an identical object already exists, an earlier attempt succeeded
    /// even though it reported an error.
    /// </summary>
    internal async Task PublishAsync(Manifest manifest, CancellationToken cancellationToken)
    {
        var name = BackupName.ForManifest(manifest);
        var content = ManifestSerializer.Write(manifest, key);
        if (
            !await target.PutNewAsync(name, content, cancellationToken)
            && (await target.GetAsync(name, ManifestValidator.MaxBytes, cancellationToken))
                .AsSpan()
                .SequenceEqual(content)
                is false
        )
            throw new BackupException(
                BackupFailure.Damaged,
                $"{target.Location}: a different object already exists at {name}; the backup was not published"
            );
        cache[name] = (manifest, new(name, content.Length, default));
    }

    /// <summary>Removes a backup. The manifest is deleted first, so a listed backup is always complete.</summary>
    internal async Task RemoveAsync(Manifest manifest, CancellationToken cancellationToken)
    {
        await DeleteAsync(BackupName.ForManifest(manifest), cancellationToken);
        Evict(BackupName.ForManifest(manifest));
        for (var number = 0; number < manifest.Parts.Length; number++)
            await DeleteAsync(BackupName.ForPart(manifest.DirectoryPath, manifest.Id, number), cancellationToken);
    }

    /// <summary>
    /// Deletes an object. An explanation is added to permission errors, because a plain "access denied" is confusing
    /// when new backups can still be written.
    /// </summary>
    async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await target.DeleteAsync(name, cancellationToken);
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Denied)
        {
            throw new BackupException(
                e.Failure,
                $"{e.Message}; cannot remove old backups: grant the permission to delete objects. To protect deleted"
                    + $" objects, enable versioning or Object Lock on the bucket",
                e
            );
        }
    }

    /// <summary>
    /// Removes orphaned objects, such as those left by a crash, and marks backups with missing parts as unusable.
    /// Objects are removed only after a grace period, which protects a backup that another agent is still writing.
    /// </summary>
    internal async Task<int> CollectGarbageAsync(
        string directory,
        OrphanTracker grace,
        CancellationToken cancellationToken
    )
    {
        rejected.Clear();
        damagedParts.ForgetResults();
        var (objects, defects) = await FindIncompleteAsync(directory + "/", cancellationToken);
        foreach (var (backup, part) in defects)
            await ReportDamageAsync(backup, part, cancellationToken);
        var orphans = grace.Expired(FindOrphans(objects));
        foreach (var name in orphans)
            await DeleteAsync(name, cancellationToken);
        return orphans.Count;
    }

    /// <summary>Lists all objects, and marks the cached backups with missing or truncated parts as unusable.</summary>
    async Task<(IReadOnlyList<StoredObject> Objects, List<(Manifest Backup, int Part)> Defects)> FindIncompleteAsync(
        string prefix,
        CancellationToken cancellationToken
    )
    {
        // Copy the cached manifests before listing the objects. Parts are written before their manifest, so the listing
        // must contain every part of the copied manifests. A backup that is removed in the meantime is dropped at the
        // next refresh.
        var manifests = cache.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        var objects = await target.ListAsync(prefix, cancellationToken);
        var sizes = objects.ToDictionary(stored => stored.Name, stored => stored.Bytes, StringComparer.Ordinal);
        List<(Manifest, int)> defects = [];
        foreach (var (name, (manifest, _)) in manifests)
        {
            if (sizes.ContainsKey(name) && DamagedParts.FindIncomplete(manifest, sizes) is var (part, defect))
            {
                incomplete[name] = new(BackupFailure.Damaged, $"{name}: {defect}; the backup is unusable")
                {
                    ManifestName = name,
                };
                defects.Add((manifest, part));
            }
            else
                incomplete.TryRemove(name, out _);
        }
        return (objects, defects);
    }

    /// <summary>
    /// Returns the objects that belong to no manifest. A listing is not atomic, so it can miss a manifest that was
    /// published after the listing started. That is harmless, because the parts of such a manifest are still within
    /// their grace period.
    /// </summary>
    internal static IReadOnlyList<string> FindOrphans(IReadOnlyList<StoredObject> objects)
    {
        var listed = objects
            .Where(stored => BackupName.IsManifest(stored.Name))
            .Select(stored => BackupName.IdOf(stored.Name))
            .ToHashSet();
        return
        [
            .. objects
                .Where(stored =>
                    !BackupName.IsManifest(stored.Name)
                    && !BackupName.IsVerification(stored.Name)
                    && !listed.Contains(BackupName.IdOf(stored.Name))
                )
                .Select(stored => stored.Name),
        ];
    }
}
