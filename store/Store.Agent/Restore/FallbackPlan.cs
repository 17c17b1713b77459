using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Scratch;

namespace Store.Agent.Restore;

/// <summary>
/// Finds an older state to restore when a backup is damaged. It reads the candidates, so that it never suggests another
/// damaged backup.
/// </summary>
public static class FallbackPlan
{
    /// <param name="failed">Whose chain was read up to the damaged backup.</param>
    /// <param name="backups">Of the cluster that it is of.</param>
    /// <param name="scratch">Takes one backup at a time, unpacked.</param>
    /// <returns>The newest state before that of the plan; null when none can be restored.</returns>
    public static async Task<RecoveryPlan?> FindAsync(
        RecoveryPlan failed,
        string damagedId,
        IReadOnlyCollection<Manifest> backups,
        BackupReader reader,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    )
    {
        var damaged = backups.Where(backup => backup.Id == damagedId).ToList();
        var intact = failed.Chain.TakeWhile(backup => backup.Id != damagedId).ToList();
        while (failed.Avoid(damaged, backups) is { } other)
        {
            try
            {
                foreach (var backup in other.Chain.Except(intact).ToList())
                {
                    using var read = await UnpackedBackups.OpenAsync(
                        other with
                        {
                            Chain = [backup],
                        },
                        reader,
                        scratch,
                        cancellationToken
                    );
                    intact.Add(backup);
                }
                return other;
            }
            catch (BackupException e) when (e.BackupId is { } id)
            {
                damaged.AddRange(backups.Where(backup => backup.Id == id));
            }
            catch (BackupException)
            {
                // It cannot be read now: whether it is sound is seen when it is restored.
                return other;
            }
        }
        return null;
    }
}
