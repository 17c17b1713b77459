using System.Collections.Concurrent;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>
/// Shares the knowledge of damaged parts between agents and commands, through markers next to the manifests. A marker
/// only names a part, and every reader checks that part itself. A forged marker is therefore harmless, and a backup
/// becomes usable again when its part is repaired. This class is thread-safe.
/// </summary>
sealed class DamagedParts(IBackupTarget target)
{
    /// <summary>The markers that this process has written, or has failed to write.</summary>
    readonly ConcurrentDictionary<string, bool> reported = new(StringComparer.Ordinal);

    /// <summary>The error of each marker whose part was checked, or <c>null</c> if the part is intact.</summary>
    readonly ConcurrentDictionary<string, BackupException?> results = new(StringComparer.Ordinal);

    /// <summary>
    /// The errors of the backups whose parts are missing or truncated, by the names of their manifests.
    /// </summary>
    readonly ConcurrentDictionary<string, BackupException> incomplete = new(StringComparer.Ordinal);

    public async Task ReportAsync(Manifest backup, int part, CancellationToken cancellationToken)
    {
        var marker = BackupName.ForDamage(backup, part);
        results.TryRemove(marker, out _);
        if (reported.GetValueOrDefault(marker))
            return;
        reported[marker] = false;
        try
        {
            await target.PutNewAsync(marker, "\n"u8.ToArray(), cancellationToken);
            reported[marker] = true;
        }
        catch (BackupException)
        {
            // The caller reports the damage itself, and this process still avoids the backup.
        }
    }

    /// <summary>Checks the marked parts again when they are next needed.</summary>
    public void ForgetResults() => results.Clear();

    /// <summary>Returns the errors of the damaged backups, by the names of their manifests.</summary>
    /// <param name="listing">The listing that has the backups' markers.</param>
    public async Task<Dictionary<string, BackupException>> CheckAsync(
        IEnumerable<StoredObject> listing,
        IEnumerable<ListedManifest> backups,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, BackupException> damaged = [];
        Dictionary<string, Manifest> manifests = [];
        foreach (var (stored, backup, _) in backups)
        {
            if (backup is null)
                continue;
            manifests[stored.Name] = backup;
            if (incomplete.TryGetValue(stored.Name, out var error))
                damaged[stored.Name] = error;
            else if (
                backup.IsInLog
                && backup.InlineOffset + backup.Parts[^1].StoredBytes is var size
                && size != stored.Bytes
            )
                damaged[stored.Name] = Incomplete(backup, $"the object has {stored.Bytes} bytes instead of {size}");
        }
        foreach (var marker in listing.Select(stored => stored.Name).Concat(reported.Keys))
        {
            if (
                BackupName.ParseDamage(marker) is not var (name, part)
                || damaged.ContainsKey(name)
                || !manifests.TryGetValue(name, out var backup)
                || part >= backup.Parts.Length
            )
                continue;
            if (!results.TryGetValue(marker, out var error))
                error = results[marker] = await CheckAsync(backup, part, cancellationToken);
            if (error is not null)
                damaged[name] = error;
        }
        return damaged;
    }

    /// <summary>
    /// Checks the existence and size of the parts of a directory's backups, and remembers the result. The content of a
    /// part is checked whenever it is read.
    /// </summary>
    public async Task<List<(Manifest Backup, int Part)>> FindIncompleteAsync(
        string directory,
        IEnumerable<Manifest> backups,
        CancellationToken cancellationToken
    )
    {
        var objects = await target.ListAsync(BackupName.PartsOf(directory), cancellationToken);
        var sizes = objects.ToDictionary(stored => stored.Name, stored => stored.Bytes, StringComparer.Ordinal);
        List<(Manifest, int)> defects = [];
        foreach (var backup in backups)
        {
            if (FindIncomplete(backup, sizes) is var (part, defect))
            {
                incomplete[BackupName.ForManifest(backup)] = Incomplete(backup, defect);
                defects.Add((backup, part));
            }
            else
                incomplete.TryRemove(BackupName.ForManifest(backup), out _);
        }
        return defects;
    }

    static BackupException Incomplete(Manifest backup, string defect) =>
        new(BackupFailure.Damaged, $"{BackupName.ForManifest(backup)}: {defect}; the backup is unusable")
        {
            ManifestName = BackupName.ForManifest(backup),
        };

    static (int Part, string Defect)? FindIncomplete(Manifest manifest, Dictionary<string, long> sizes)
    {
        for (var number = 0; number < manifest.Parts.Length && !manifest.IsInline(number); number++)
        {
            var part = BackupName.ForPart(manifest.DirectoryPath, manifest.Id, number);
            var expected = manifest.Parts[number].StoredBytes;
            if (!sizes.TryGetValue(part, out var size))
                return (number, $"the object {part} is missing");
            if (size != expected)
                return (number, $"the object {part} has {size} bytes instead of {expected}");
        }
        return null;
    }

    async Task<BackupException?> CheckAsync(Manifest backup, int part, CancellationToken cancellationToken)
    {
        try
        {
            await StoredPart.ReadAsync(target, backup, part, cancellationToken);
            return null;
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            return new(e.Failure, e.Message, e) { ManifestName = BackupName.ForManifest(backup) };
        }
    }
}
