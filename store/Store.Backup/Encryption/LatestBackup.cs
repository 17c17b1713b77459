using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Encryption;

/// <summary>What the latest backup of a backup set reveals without a key.</summary>
/// <param name="Timestamp">See <see cref="BackupName.TimestampOf"/>.</param>
sealed record LatestBackup(string Directory, string Timestamp, bool IsEncrypted)
{
    /// <summary>Returns the latest of several backups. Within one second, an encrypted one counts as later.</summary>
    public static LatestBackup? Of(IEnumerable<LatestBackup> backups) =>
        backups
            .OrderBy(backup => backup.Timestamp, StringComparer.Ordinal)
            .ThenBy(backup => backup.IsEncrypted)
            .LastOrDefault();

    /// <summary>Returns the latest backup of one backup set, or <c>null</c> if it has none.</summary>
    public static async Task<LatestBackup?> FindAsync(
        IBackupTarget target,
        string directory,
        CancellationToken cancellationToken
    ) =>
        await ReadLatestAsync(
            target,
            (await target.ListAsync(BackupName.ManifestsOf(directory), cancellationToken))
                .Select(stored => stored.Name)
                .Where(BackupName.IsOwnManifest),
            cancellationToken
        );

    /// <summary>Returns the latest backup of each set. Other locations below this one do not count.</summary>
    public static async Task<IReadOnlyList<LatestBackup>> FindAllAsync(
        IBackupTarget target,
        CancellationToken cancellationToken
    )
    {
        List<LatestBackup> found = [];
        foreach (var directory in await BackupSet.DirectoriesAsync(target, cancellationToken))
            if (await FindAsync(target, directory, cancellationToken) is { } latest)
                found.Add(latest);
        return found;
    }

    static async Task<LatestBackup?> ReadLatestAsync(
        IBackupTarget target,
        IEnumerable<string> manifests,
        CancellationToken cancellationToken
    )
    {
        foreach (
            var second in manifests.GroupBy(TimestampOf).OrderByDescending(each => each.Key, StringComparer.Ordinal)
        )
        {
            List<LatestBackup> found = [];
            foreach (var name in second)
                if (await IsEncryptedAsync(target, name, cancellationToken) is { } isEncrypted)
                    found.Add(new(BackupName.DirectoryOfObject(name), second.Key, isEncrypted));
            if (Of(found) is { } latest)
                return latest;
        }
        return null;
    }

    /// <summary>Returns <c>null</c> for a manifest that is missing, damaged or archived.</summary>
    static async Task<bool?> IsEncryptedAsync(IBackupTarget target, string name, CancellationToken cancellationToken)
    {
        try
        {
            if (await target.GetAsync(name, ManifestValidator.MaxBytes, cancellationToken) is not { } content)
                return null;
            var text = SignedJson.Read(content);
            return text.HasMac || text.Verify(key: null) ? text.HasMac : null;
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            return null;
        }
    }

    static string TimestampOf(string manifest) => BackupName.TimestampOf(BackupName.IdOf(manifest)!);
}
