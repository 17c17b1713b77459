using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Encryption;

/// <summary>
/// Lets the unencrypted backups of a set expire after a key was added, unless a clone may need them. Anyone with write
/// access can forge their manifests, so they never affect which encrypted backups are retained.
/// </summary>
/// <param name="compare">Compares a backup with the agent's member.</param>
sealed class PlaintextRetention(IBackupTarget target, Func<Manifest, CancellationToken, Task<Relation>> compare)
{
    readonly BackupCatalog plaintext = new(target, key: null);

    /// <summary>
    /// Rejects the first encrypted backup of a set that a clone shares without a key. That backup would stop the
    /// clone's backups, and the clone may be the original.
    /// </summary>
    /// <param name="content">The backup set as the agent has read it.</param>
    /// <exception cref="BackupException">The agent must not write to the backup set.</exception>
    public async Task RequireNoCloneAsync(string directory, CatalogContent content, CancellationToken cancellationToken)
    {
        if (content.Unusable.Count == 0 || content.All.Any())
            return;
        var unencrypted = await plaintext.ReadAsync(directory, cancellationToken);
        if (await HasCloneAsync(new(unencrypted.All), cancellationToken))
            throw new BackupException(BackupFailure.Misconfigured, $"{target.Location}: {EncryptionPolicy.Cloned}");
    }

    /// <summary>Returns the unencrypted backups that would have expired if all backups had the same key.</summary>
    /// <param name="scope">The backup set as the agent has read it, which lists those backups as unusable.</param>
    public async Task<IReadOnlyList<Manifest>> FindExpiredAsync(
        string directory,
        CleanupScope scope,
        RetentionPolicy policy,
        TimeSpan fullInterval,
        CancellationToken cancellationToken
    )
    {
        var content = scope.Content;
        if (
            scope.HasClone
            || content.Unusable.Count == 0
            || content.Unusable.Any(problem => problem.IsTemporarilyUnreadable)
            || !content.Backups.Any(backup => backup is { IsFull: true, KeyId: not null })
        )
            return [];
        var listed = await plaintext.ReadAsync(directory, cancellationToken);
        var unencrypted = listed.All.ToList();
        List<Manifest> expired =
        [
            .. Expired(unencrypted, content.Backups, policy, fullInterval)
                .Except(listed.Holds.Select(hold => hold.Backup)),
        ];
        var histories = new Histories(unencrypted);
        return
            expired is []
            || HasFallenBehind(histories, content.Backups)
            || await HasCloneAsync(histories, cancellationToken)
            ? []
            : expired;
    }

    async Task<bool> HasCloneAsync(Histories unencrypted, CancellationToken cancellationToken)
    {
        var search = new LineageSearch(unencrypted, Lineage.Unknown, backup => compare(backup, cancellationToken));
        return unencrypted.Clones() is not [] || (await search.RunAsync()).Forks.Any(fork => fork.IsClone);
    }

    /// <summary>
    /// Returns whether an unencrypted history was extended with a revision that the member had already passed. That
    /// reveals a clone even if the member no longer has the revision for a comparison.
    /// </summary>
    static bool HasFallenBehind(Histories unencrypted, IReadOnlyList<Manifest> encrypted) =>
        unencrypted
            .NewestFirst.Select(unencrypted.EndOf)
            .Any(end => encrypted.Any(own => own.To > end.To && own.Time < end.Time));

    static IReadOnlyList<Manifest> Expired(
        IReadOnlyList<Manifest> unencrypted,
        IReadOnlyList<Manifest> encrypted,
        RetentionPolicy policy,
        TimeSpan fullInterval
    )
    {
        // Each kind of backup has its own sequence, so only revisions and times can order all of them.
        List<Manifest> all = [.. unencrypted.Concat(encrypted).Select(backup => backup with { Sequence = 0 })];
        // An ID also names the parts, so a manifest that claims the ID of an encrypted backup must not be removed.
        var expired = Retention
            .Expired(all, policy, fullInterval)
            .Select(backup => backup.Id)
            .Except(encrypted.Select(backup => backup.Id))
            .ToHashSet();
        return [.. unencrypted.Where(backup => expired.Contains(backup.Id))];
    }
}
