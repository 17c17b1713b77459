using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>Finds the objects in a backup set's directory that belong to no backup.</summary>
static class Orphans
{
    /// <summary>
    /// Returns the oldest first, because a write-once policy releases those first. A listing is not atomic, so it can
    /// have the parts of a backup without its manifest. That is harmless, because those parts are still within their
    /// grace period.
    /// </summary>
    /// <param name="content">The backups, read after the objects were listed.</param>
    public static IReadOnlyList<string> Find(IReadOnlyList<StoredObject> objects, CatalogContent content)
    {
        var readable = content.All.Select(BackupName.ForManifest).ToHashSet();
        var unreadable = content
            .Unusable.Select(problem => problem.ManifestName)
            .OfType<string>()
            .Except(readable)
            .ToHashSet();
        var histories = content.All.Select(backup => backup.History).ToHashSet();
        var ids = objects
            .Where(stored => BackupName.IsManifest(stored.Name))
            .Select(stored => BackupName.IdOf(stored.Name))
            .Concat(content.All.Select(backup => backup.Id))
            .ToHashSet();
        // Only its manifest shows which parts belong to a backup in the log.
        var keepsParts = objects.Any(stored => IsKeptInLog(stored.Name) && !readable.Contains(stored.Name));
        var index = CatalogIndex.Newest(objects)?.Name;
        var check = objects.Select(stored => stored.Name).Where(BackupName.IsCheck).Max(StringComparer.Ordinal);
        return
        [
            .. objects.OrderBy(stored => stored.Modified).Select(stored => stored.Name).Where(name => !IsKept(name)),
        ];

        bool IsKept(string name) =>
            BackupName.IsManifest(name)
            || BackupName.IsVerification(name)
            || BackupName.ParseSuccessor(name) is not null
            || name == index
            || name == check
            || name == LogName.ProbeOf(BackupName.DirectoryOfObject(name))
            || IsKeptInLog(BackupName.ParseDamage(name)?.Manifest ?? name)
            || (BackupName.IdOf(name) is { } id && (keepsParts || ids.Contains(id)));

        // The log of an unknown history may belong to a manifest that needs another key.
        bool IsKeptInLog(string name) =>
            LogName.Parse(name) is { } log
            && (
                readable.Contains(name)
                || unreadable.Contains(name)
                || (unreadable.Count > 0 && !histories.Contains(log.History))
            );
    }
}
