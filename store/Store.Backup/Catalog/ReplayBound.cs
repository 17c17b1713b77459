using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// Bounds the incremental backups that a restore replays after its full backup, so that no restore takes more than
/// about two and a half times as long as that backup's. The agent takes a full backup at the bound, and retention keeps
/// it.
/// </summary>
static class ReplayBound
{
    /// <summary>
    /// About two seconds of replay. Without a minimum, a small database would be copied all the time.
    /// </summary>
    const long MinBytes = 256 << 20;

    /// <summary>Returns whether the changes between a full backup and a later revision exceed the bound.</summary>
    /// <param name="history">The backups of the full backup's history.</param>
    public static bool IsExceeded(Manifest full, long revision, IEnumerable<Manifest> history)
    {
        var (bytes, reached) = (0.0, full.To);
        var steps = history.Where(backup => !backup.IsFull && backup.To > full.To && backup.From < revision);
        foreach (var step in steps.OrderBy(backup => (backup.From, -backup.To)))
        {
            var end = Math.Min(step.To, revision);
            if (end <= reached || step.To == step.From)
                continue;
            bytes += (double)step.PlainBytes * (end - Math.Max(reached, step.From)) / (step.To - step.From);
            reached = end;
        }
        return bytes > Math.Max(MinBytes, 1.5 * full.PlainBytes);
    }

    /// <summary>
    /// Returns the further full backups that keep the bound, in the period that starts with the kept ones.
    /// </summary>
    public static IEnumerable<Manifest> Needed(IEnumerable<Manifest> backups, IReadOnlySet<Manifest> kept)
    {
        foreach (var history in backups.GroupBy(backup => backup.History))
        {
            var fullBackups = history.Where(backup => backup.IsFull).OrderBy(full => full.Position).ToList();
            Manifest? last = null;
            foreach (var (i, full) in fullBackups.Index())
            {
                var next = fullBackups.ElementAtOrDefault(i + 1)?.To ?? long.MaxValue;
                if (kept.Contains(full) || (last is not null && IsExceeded(last, next, history)))
                    yield return last = full;
            }
        }
    }
}
