using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Protocol.History;

namespace Store.Backup.Queries;

/// <summary>
/// Finds the backup sets that a restored cluster had before. A restore also changes the cluster ID, so the whole
/// location must be searched.
/// </summary>
sealed class EarlierSets(
    BackupCatalog catalog,
    Ancestry? ancestry,
    string? clusterName,
    Func<CatalogContent, BackupHistoryReader> open,
    TimeProvider time
)
{
    /// <summary>Opens the set from which the cluster was restored, which continues in its own former set.</summary>
    public async Task<RestoredHistoryReader?> OpenFormerAsync(CancellationToken cancellationToken) =>
        AncestorsIn(await ReadAsync(cancellationToken))
            .TakeWhile(set => set is not null)
            .Reverse()
            .Aggregate(default(RestoredHistoryReader), (former, set) =>
                new(open(set!.Content), set.Ancestry?.Restore, () => Task.FromResult(former))
            );

    /// <summary>Opens the set that has a point in time from before the last restore.</summary>
    public async Task<BackupHistoryReader?> OpenAtAsync(PointInTime point, CancellationToken cancellationToken)
    {
        var sets = await ReadAsync(cancellationToken);
        var ancestors = AncestorsIn(sets).ToList();
        var now = time.GetUtcNow();
        DateTimeOffset? at = point.HasTimeMs ? DateTimeOffset.FromUnixTimeMilliseconds(point.TimeMs) : null;
        var found = ancestors.OfType<BackupSet>().FirstOrDefault(Has)
            ?? (sets.Where(IsAbandoned).Where(Has).ToList() is [var only] ? only : null)
            // A removed set may have been running soon after the last backup of the one before it.
            ?? ancestors.TakeWhile(set => set is not null || at is null).OfType<BackupSet>().FirstOrDefault(MayHave)
            ?? ancestors[0];
        if (at is { } asked && found?.WasSucceededBy(asked) is true)
            throw new BackupException(BackupFailure.NotRecoverable, "the backup set of that time has been removed");
        return found is null ? null : open(found.Content);

        bool Has(BackupSet set) =>
            at is { } wanted
                ? set.Covers(wanted, now)
                : set.Windows(now)
                    .Any(window => window.FirstRevision <= point.Revision && point.Revision <= window.LastRevision);

        // Only the last ancestor is sure to have had no successor between its last backup and the restore.
        bool MayHave(BackupSet set) =>
            at is { } wanted
                ? set.Began <= wanted && (set == ancestors[0] || wanted < set.Ended + RecoveryWindow.MinGap)
                : open(set.Content).CanRead(point.Revision);
    }

    /// <summary>Returns whether the cluster has left a set by going back to an earlier one.</summary>
    bool IsAbandoned(BackupSet set) =>
        ancestry!.Incarnations.Any(set.DescendsFrom)
        && set.ClusterName == clusterName
        && set.Ended <= ancestry.Restore?.Time;

    async Task<IReadOnlyList<BackupSet>> ReadAsync(CancellationToken cancellationToken) =>
        BackupSet.FindAll(await catalog.ReadAsync("", cancellationToken));

    /// <summary>
    /// Returns the set of each former incarnation, newest first, or <c>null</c> where the location lacks it. Of several
    /// clones, only one may have the restored revision.
    /// </summary>
    IEnumerable<BackupSet?> AncestorsIn(IReadOnlyList<BackupSet> sets)
    {
        var restore = ancestry!.Restore;
        foreach (var incarnation in ancestry.Incarnations)
        {
            var candidates = sets.Where(set =>
                set.Incarnation == incarnation
                && (!set.HasClone || (restore is not null && open(set.Content).CanRead(restore.SharedRevision)))
            );
            var found = candidates.ToList() is [var only] ? only : null;
            yield return found;
            restore = found?.Ancestry?.Restore;
        }
    }
}
