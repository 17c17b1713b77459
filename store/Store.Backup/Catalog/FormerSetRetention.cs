using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// Applies a cluster's retention policy to the sets of its former incarnations, as if all were one timeline. A cluster
/// that was restored for a test has the same ancestors as its original, so a set expires only if nothing suggests that
/// another cluster still uses it.
/// </summary>
/// <param name="Own">The backups of the current incarnation.</param>
sealed record FormerSetRetention(CatalogContent Own, Ancestry? Ancestry, RetentionPolicy Policy, TimeSpan FullInterval)
{
    static readonly TimeSpan Week = TimeSpan.FromDays(7);

    /// <summary>How long an idle original has to show with a full backup that it is still running.</summary>
    static readonly TimeSpan MinNoticePeriod = TimeSpan.FromDays(1);

    /// <summary>Whether the current incarnation has been backed up for long enough to judge the others.</summary>
    public bool Applies =>
        Ancestry?.Restore is { } restore
        && !Own.Unusable.Any(problem => problem.IsTemporarilyUnreadable)
        && Own.Backups.Any(backup =>
            backup.IsFull
            && backup.Time - restore.Time >= MinNoticePeriod
            && backup.Time - restore.Time >= 2 * FullInterval
        );

    public bool IsFormer(string directory) => Ancestry?.Incarnations.Contains(directory.Split('-')[^1]) is true;

    /// <summary>Returns the expired backups, each before those that it depends on.</summary>
    /// <param name="location">The backups of the former sets, and of any others.</param>
    public IReadOnlyList<Manifest> Expired(CatalogContent location)
    {
        if (!Applies)
            return [];
        var sets = BackupSet.FindAll(location);
        var former = sets.Where(set => MayExpire(set, sets)).ToList();
        var originals = OnOneTimeline(former);
        var damaged = location.Damaged.ToHashSet();
        var combined = Own with
        {
            Backups =
            [
                .. Own.Backups,
                .. originals.Where(each => !damaged.Contains(each.Value)).Select(each => each.Key),
            ],
            Damaged =
            [
                .. Own.Damaged,
                .. originals.Where(each => damaged.Contains(each.Value)).Select(each => each.Key),
            ],
        };
        return
        [
            .. Retention
                .Expired(combined, Policy, FullInterval)
                .Select(copy => originals.GetValueOrDefault(copy))
                .OfType<Manifest>()
                .Except(location.Holds.Select(hold => hold.Backup))
                .OrderBy(backup => backup.IsFull)
                .ThenByDescending(backup => backup.Position),
        ];
    }

    bool MayExpire(BackupSet set, IReadOnlyList<BackupSet> sets)
    {
        var (own, began, directory) = (new BackupSet(Own), Ancestry!.Restore!.Time, set.Backups[0].DirectoryPath);
        return IsFormer(directory)
            && set.Ended <= began
            && set.ClusterName == own.ClusterName
            && !set.HasClone
            && !set.Content.All.Any(backup => backup.Forks?.Any(fork => fork.IsClone) is true)
            && !set.Content.Unusable.Any(problem =>
                BackupName.DirectoryOfObject(problem.ManifestName ?? "") == directory
                && (problem.IsTemporarilyUnreadable || problem.Failure != BackupFailure.Damaged)
            )
            // Of two successors that cannot be distinguished, either may be the test, with a shorter policy.
            && !sets.Any(other =>
                other.Incarnation != own.Incarnation
                && other.DescendsFrom(set.Incarnation)
                && other.ClusterName == own.ClusterName
                && other.Ended > began
            );
    }

    /// <summary>
    /// Maps copies that precede the current set to their originals. <see cref="RetentionClock"/> would take a long gap
    /// between two sets for a clock error and keep the earlier one forever, so the gap is shortened by whole weeks.
    /// </summary>
    /// <param name="former">The sets, newest first.</param>
    Dictionary<Manifest, Manifest> OnOneTimeline(List<BackupSet> former)
    {
        var originals = new Dictionary<Manifest, Manifest>(ReferenceEqualityComparer.Instance);
        foreach (var set in former)
        {
            var backups = set.Content.All.Where(backup => backup.IsStreamed).ToList();
            if (backups is [])
                continue;
            var later = Own.All.Concat(originals.Keys).ToList();
            var gap = later.Min(backup => backup.Time) - set.Ended;
            var shift = Week * Math.Max(0, Math.Ceiling(gap / Week) - 2);
            var offset = later.Min(backup => backup.Sequence) - backups.Max(backup => backup.Sequence) - 1;
            foreach (var backup in backups)
            {
                var copy = backup with
                {
                    Sequence = backup.Sequence + offset,
                    Points = [.. backup.Points.Select(point => point with { Time = point.Time + shift })],
                };
                originals[copy] = backup;
            }
        }
        return originals;
    }
}
