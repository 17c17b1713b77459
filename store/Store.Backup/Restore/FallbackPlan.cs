using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Backup.Restore;

/// <summary>
/// Finds an older recovery point to restore when a backup is damaged. It reads the candidate backups, so that it never
/// suggests another damaged backup.
/// </summary>
public static class FallbackPlan
{
    /// <summary>Finds the latest recovery point that does not depend on a damaged backup.</summary>
    /// <param name="backups">All backups of the same cluster.</param>
    /// <returns>The plan for the latest earlier recovery point, or <c>null</c> if none can be restored.</returns>
    public static async Task<RecoveryPlan?> FindAsync(
        RecoveryPlan failed,
        string damagedId,
        IReadOnlyCollection<Manifest> backups,
        BackupReader reader,
        CancellationToken cancellationToken
    )
    {
        var damaged = backups.Where(backup => backup.Id == damagedId).ToList();
        HashSet<string> intact = [];
        while (failed.FindFallback(damaged, backups) is { } other)
        {
            try
            {
                foreach (var (backup, content) in UnpackedBackups.RequiredContents(other))
                    if (!intact.Contains($"{backup.Id}/{content.FirstPart}"))
                    {
                        await reader.CheckAsync(backup, content, cancellationToken);
                        intact.Add($"{backup.Id}/{content.FirstPart}");
                    }
                return other;
            }
            catch (BackupException e) when (e.BackupId is { } id)
            {
                damaged.AddRange(backups.Where(backup => backup.Id == id));
            }
            catch (BackupException)
            {
                // The backup is currently unreadable, so its integrity cannot be checked until it is restored.
                return other;
            }
        }
        return null;
    }
}
