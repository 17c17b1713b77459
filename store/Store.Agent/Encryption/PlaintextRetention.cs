using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Targets;

namespace Store.Agent.Encryption;

/// <summary>
/// Lets the unencrypted backups of a set expire after a key was added. Anyone with write access can forge their
/// manifests, so they never affect which encrypted backups are retained.
/// </summary>
sealed class PlaintextRetention(IBackupTarget target)
{
    readonly BackupCatalog plaintext = new(target, key: null);

    /// <summary>Returns the unencrypted backups that would have expired if all backups had the same key.</summary>
    /// <param name="content">The backup set as the agent has read it, which lists those backups as unusable.</param>
    public async Task<IReadOnlyList<Manifest>> FindExpiredAsync(
        string directory,
        CatalogContent content,
        RetentionPolicy policy,
        TimeSpan fullInterval,
        CancellationToken cancellationToken
    )
    {
        if (
            content.Unusable.Count == 0
            || content.Unusable.Any(problem => problem.IsTemporarilyUnreadable)
            || !content.Backups.Any(backup => backup is { IsFull: true, KeyId: not null })
        )
            return [];
        var unencrypted = (await plaintext.ReadAsync(directory, cancellationToken)).All.ToList();
        return Expired(unencrypted, content.Backups, policy, fullInterval);
    }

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
