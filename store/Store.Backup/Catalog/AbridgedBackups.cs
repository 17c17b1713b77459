using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>Determines which abridged manifests a restore needs in full. See <see cref="Manifest.Abridge"/>.</summary>
static class AbridgedBackups
{
    /// <summary>
    /// Plans with the boundary points first. An omitted point lies between the boundaries of its backup, so a better
    /// one can only be in a backup that has the revision of that plan, or a candidate for an ambiguous time.
    /// </summary>
    public static IReadOnlyList<Manifest> Around(CatalogContent content, RecoveryTarget target) =>
        content.Backups.Any(backup => backup.IsAbridged)
            ?
            [
                .. BackupSet
                    .FindAll(content)
                    .SelectMany(set => Around(set.Backups, target))
                    .DistinctBy(BackupName.ForManifest),
            ]
            : [];

    static IEnumerable<Manifest> Around(IReadOnlyList<Manifest> backups, RecoveryTarget target)
    {
        var revision = target is RecoveryTarget.Revision(var at)
            ? at
            : RecoveryPlan.Find(backups, target, out _)?.Until;
        var ambiguous =
            revision is null && target is RecoveryTarget.Time(var wanted)
                ? AmbiguousPeriod
                    .FindAll(backups, TimeProvider.System.GetUtcNow())
                    .FirstOrDefault(period => period.From <= wanted && wanted <= period.Until)
                : null;
        return backups.Where(backup =>
            backup.IsAbridged
            && (
                (backup.From <= revision && revision <= backup.To)
                || (backup.From <= ambiguous?.LastRevision && ambiguous.FirstRevision <= backup.To)
                || (target is RecoveryTarget.Time(var time) && backup.Points[0].Time <= time && time <= backup.Time)
            )
        );
    }
}
