using System.Collections.Immutable;
using Store.Backup.Format;
using Store.Backup.Scratch;

namespace Store.Backup.Catalog;

/// <summary>A batch of incremental backups to merge into a single backup.</summary>
/// <param name="Incrementals">The consecutive backups, oldest first.</param>
/// <param name="IsRewritten">
/// Whether the backups are rewritten as a single snapshot file instead of being concatenated unchanged. Backups that
/// the agent cannot decrypt are concatenated. Large backups are also concatenated, because reducing 32 files to one is
/// not worth the cost of scanning their rows.
/// </param>
sealed record MergeBatch(IReadOnlyList<Manifest> Incrementals, bool IsRewritten)
{
    /// <summary>Where the merged backup is stored.</summary>
    public Placement Placement { get; init; }

    public long PlainBytes => Incrementals.Sum(incremental => incremental.PlainBytes);

    /// <summary>
    /// The merged backup from an earlier attempt that failed to remove the original backups, or <c>null</c> if there
    /// was no such attempt.
    /// </summary>
    public Manifest? Merged { get; init; }
}

/// <summary>
/// Selects the incremental backups of feature level 1 to merge; see <see cref="LogMergePolicy"/> for later ones. A
/// sequence of consecutive backups at one merge level is merged into a single backup at the next level. Large backups
/// are concatenated only once.
/// </summary>
/// <example>
/// An incremental backup every 2 s yields 43,200 backups per day. At 10 writes per second, they are merged into 42
/// backups, and the data is rewritten twice. At 2,000 writes per second, they are merged into 1,350 backups of 32 files
/// each, and the data is copied once.
/// </example>
static class MergePolicy
{
    public const int RunLength = 32;

    /// <summary>The maximum total size, in bytes, of a batch that is rewritten. Rewriting is done in memory.</summary>
    public const long MaxRewriteBytes = ScratchFile.MaxMemoryBytes;

    /// <summary>
    /// The number of recovery points above which merged backups are not merged again. A merge keeps every point, so
    /// their manifests would not become smaller.
    /// </summary>
    const int MaxPoints = 4096;

    /// <summary>Returns the oldest batch of backups to merge, or <c>null</c> if there is nothing to merge.</summary>
    /// <param name="canDecrypt">
    /// A function that returns whether an incremental backup can be decrypted, or <c>null</c> if all backups can be
    /// decrypted.
    /// </param>
    public static MergeBatch? Next(
        IEnumerable<Manifest> backups,
        Func<Manifest, bool>? canDecrypt = null,
        long maxRewriteBytes = MaxRewriteBytes
    )
    {
        var incrementals = backups
            .Where(backup => backup is { IsFull: false, IsStreamed: false, IsAbridged: false })
            .ToList();
        foreach (
            var level in incrementals
                .GroupBy(incremental => (incremental.History, incremental.Level, incremental.KeyId))
                .OrderBy(level => (level.Key.Level, level.Key.History))
        )
        {
            List<Manifest> run = [];
            foreach (
                var incremental in level.OrderBy(incremental =>
                    (incremental.Position, incremental.From, incremental.Time)
                )
            )
            {
                if (run.Count > 0 && incremental.From != run[^1].To)
                    run.Clear();
                run.Add(incremental);
                if (run.Count < RunLength)
                    continue;
                var isSmall = run.Sum(each => each.PlainBytes) <= maxRewriteBytes;
                if (incremental.Level == 0 || (isSmall && run.Sum(each => each.Points.Length) <= MaxPoints))
                    return new(run, isSmall && (canDecrypt is null || run.All(canDecrypt)))
                    {
                        Merged = incrementals.Find(other => IsMergeOf(other, run)),
                    };
                run.RemoveAt(0);
            }
        }
        return null;
    }

    /// <summary>
    /// Returns whether a backup is the result of merging the given backups. If the backup target denies deletion, every
    /// merge attempt would leave another copy without this check.
    /// </summary>
    static bool IsMergeOf(Manifest merged, List<Manifest> run) =>
        merged.History == run[^1].History
        && merged.Level == run[^1].Level + 1
        && merged.From == run[0].From
        && merged.To == run[^1].To
        && merged.AppliedIndex == run[^1].AppliedIndex;

    /// <summary>Returns the points in revision order, which differs from the run's if its backups overlap.</summary>
    public static ImmutableArray<RecoveryPoint> Points(IReadOnlyList<Manifest> run) =>
        [.. run.SelectMany(incremental => BackupStates.Points(incremental)).OrderBy(point => point.Revision)];
}
