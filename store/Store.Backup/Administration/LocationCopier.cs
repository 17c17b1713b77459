using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Adds the backups of one location to another. It never deletes, and needs no key.</summary>
/// <remarks>
/// An agent writes a manifest after its parts, and deletes it before them. A backup is therefore complete if its
/// manifest is listed before the parts are, and can still be read after they were copied. A merge that removes backups
/// meanwhile leaves a gap, which the next pass closes with the merged backup.
/// </remarks>
sealed class LocationCopier(IBackupTarget source, Func<IBackupTarget> openDestination, Action<string> report)
{
    const int MaxPasses = 20,
        ParallelObjects = 4,
        MaxObjectBytes = ManifestValidator.MaxBytes + ManifestValidator.MaxPartBytes;

    int copiedObjects;
    long copiedBytes;

    public async Task<AdministerResponse> RunAsync(CancellationToken cancellationToken)
    {
        using var destination = openDestination();
        if (source.Location == destination.Location)
            throw new BackupException(BackupFailure.Misconfigured, "the two locations must differ");
        var sets = await LatestBackup.FindAllAsync(source, cancellationToken);
        if (sets is [])
            throw new BackupException(BackupFailure.NotRecoverable, $"{source.Location}: no backups found");
        var marker = await source.GetAsync(EncryptionMarker.Name, EncryptionMarker.MaxBytes, cancellationToken);
        var isEncrypted = marker is not null || sets.Any(set => set.IsEncrypted);
        var isMarked =
            await destination.GetAsync(EncryptionMarker.Name, from: 0, bytes: 1, cancellationToken) is not null;
        if (isEncrypted && !isMarked)
            await RequireNoPlaintextClusterAsync(destination, sets, cancellationToken);
        // The marker would reject the sets from before the source had a key.
        foreach (var set in sets.Where(set => !set.IsEncrypted))
            await CopyAsync(set, cancellationToken);
        if (marker is not null && !isMarked)
            await destination.PutNewAsync(EncryptionMarker.Name, marker, cancellationToken);
        foreach (var set in sets.Where(set => set.IsEncrypted))
            await CopyAsync(set, cancellationToken);
        return new()
        {
            Summary =
                $"copied {copiedObjects} objects of {sets.Count} backup sets,"
                + $" {BackupAdministration.FormatSize(copiedBytes)}",
        };
    }

    static async Task RequireNoPlaintextClusterAsync(
        IBackupTarget destination,
        IReadOnlyList<LatestBackup> sets,
        CancellationToken cancellationToken
    )
    {
        var existing = await LatestBackup.FindAllAsync(destination, cancellationToken);
        if (existing.Any(other => !other.IsEncrypted && sets.All(set => set.Directory != other.Directory)))
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{destination.Location}: the location has unencrypted backups of another cluster, which encrypted ones"
                    + " would stop; use another location"
            );
    }

    async Task CopyAsync(LatestBackup set, CancellationToken cancellationToken)
    {
        using var guarded = new EncryptionGuard(openDestination(), set.IsEncrypted, allowsUnencrypted: true);
        var directory = set.Directory;
        var existing = await guarded.ListAsync(directory + "/", cancellationToken);
        var damaged = existing.SelectMany(stored => MarkedBy(stored.Name)).ToHashSet();
        var done = existing.Where(stored => !damaged.Contains(stored.Name)).Select(KeyOf).ToHashSet();
        var manifests = await MissingManifestsAsync();
        for (var pass = 0; pass < MaxPasses; pass++)
        {
            var parts = Missing(await source.ListAsync(BackupName.PartsOf(directory), cancellationToken));
            var progress = new ProgressLine(report, "copied", parts.Concat(manifests).Sum(stored => stored.Bytes));
            await CopyAsync(parts, guarded, progress, cancellationToken);
            await CopyAsync(manifests, guarded, progress, cancellationToken);
            done.UnionWith(parts.Concat(manifests).Select(KeyOf));
            var reached = manifests.Max(StartOf);
            manifests = await MissingManifestsAsync();
            if (!manifests.Exists(stored => StartOf(stored) < reached))
                return;
        }
        throw new BackupException(
            BackupFailure.Unreachable,
            $"{directory}: merges keep overtaking the copy, so it may have a gap; run the command again"
        );

        // In this order, an interrupted copy has no gap, and no backup without its hold.
        async Task<List<StoredObject>> MissingManifestsAsync()
        {
            var catalog = await source.ListAsync(BackupName.ManifestsOf(directory), cancellationToken);
            var log = await source.ListAsync(LogName.PrefixOf(directory), cancellationToken);
            return Missing(
                catalog
                    .Where(stored => BackupName.IsOwnManifest(stored.Name) || IsLastingMarker(stored.Name))
                    .Concat(log.Where(stored => LogName.Parse(stored.Name) is not null))
                    .OrderBy(stored => (!IsLastingMarker(stored.Name), StartOf(stored)))
            );
        }

        List<StoredObject> Missing(IEnumerable<StoredObject> listing) =>
            [.. listing.Where(stored => !done.Contains(KeyOf(stored)))];
    }

    /// <summary>Returns the objects that a damage marker may mean, so that they are copied again.</summary>
    static IEnumerable<string> MarkedBy(string marker) =>
        BackupName.ParseDamage(marker) is not var (manifest, part) ? []
        : BackupName.IdOf(manifest) is { } id ? [BackupName.ForPart(BackupName.DirectoryOfObject(manifest), id, part)]
        : [manifest];

    static (string Name, long Bytes) KeyOf(StoredObject stored) => (stored.Name, stored.Bytes);

    /// <summary>Returns the revision that an incremental backup depends on, or <c>null</c> for other objects.</summary>
    static ulong? StartOf(StoredObject stored) =>
        !IsLastingMarker(stored.Name) && BackupName.RevisionsOf(stored.Name).From is > 0 and var from ? from : null;

    static bool IsLastingMarker(string name) =>
        BackupName.ParseHold(name) is not null || BackupName.ParseSuccessor(name) is not null;

    Task CopyAsync(
        List<StoredObject> objects,
        EncryptionGuard guarded,
        ProgressLine progress,
        CancellationToken cancellationToken
    ) =>
        Parallel.ForEachAsync(
            objects,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelObjects, CancellationToken = cancellationToken },
            async (stored, token) =>
            {
                if (await source.GetAsync(stored.Name, MaxObjectBytes, token) is { } content)
                {
                    await guarded.PutAsync(stored.Name, content, token);
                    Interlocked.Increment(ref copiedObjects);
                    Interlocked.Add(ref copiedBytes, content.Length);
                }
                progress.Advance(stored.Bytes);
            }
        );
}
