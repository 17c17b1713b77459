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
    /// <param name="manifestOf">Returns the manifest with a name, or <c>null</c> if it does not exist.</param>
    public async Task<Dictionary<string, BackupException>> CheckAsync(
        IEnumerable<StoredObject> listing,
        Func<string, Manifest?> manifestOf,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, BackupException> damaged = [];
        foreach (var marker in listing.Select(stored => stored.Name).Concat(reported.Keys))
        {
            if (
                BackupName.ParseDamage(marker) is not var (name, part)
                || damaged.ContainsKey(name)
                || manifestOf(name) is not { } backup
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
    /// Checks the existence and size of a backup's parts against a listing. The content of the parts is checked
    /// separately: after the upload, during restore verification and during a restore.
    /// </summary>
    public static (int Part, string Defect)? FindIncomplete(Manifest manifest, Dictionary<string, long> sizes)
    {
        for (var number = 0; number < manifest.Parts.Length; number++)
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
