using Store.Agent.Catalog;
using Store.Agent.Format;

namespace Store.Agent.Restore;

/// <summary>Selects the backups to restore, among all clusters at a location.</summary>
public static class RecoveryPlanner
{
    /// <summary>Deltas without a revision are further apart. The names of backups have the agent's time, and their
    /// content the member's.</summary>
    static readonly TimeSpan QuietMin = TimeSpan.FromSeconds(5);

    /// <param name="cluster">Its id or its incarnation, in hexadecimal; null takes the only one.</param>
    /// <exception cref="BackupException">There is nothing like it: the message says what there is.</exception>
    public static RecoveryPlan Find(CatalogContent content, string? cluster, RecoveryTarget target)
    {
        var clusters = content
            .Backups.GroupBy(backup => backup.Folder)
            .Where(backups => cluster is null || IsOf(backups.First(), cluster))
            .ToList();
        if (clusters.Count == 0)
            throw NotFound(content, cluster);
        if (clusters.Count > 1)
        {
            var several = clusters.OrderByDescending(Last).Select(backups => Describe(content, backups));
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"there are backups of several clusters: {string.Join(", ", several)}; name one with"
                    + " --backup-cluster (on Kubernetes the field is backupSetID)"
            );
        }
        var own = clusters[0].ToList();
        var plan = RecoveryPlan.Find(own, target, out var why)
            ?? throw new BackupException(BackupFailure.NotRecoverable, why + Damage(content));
        if (cluster is null && DamagedElsewhere(content, plan) is { } other)
            throw new BackupException(
                other.Failure,
                $"{other.Message}. It is newer, and another cluster's than all that can be used: to have these, give"
                    + $" --backup-cluster {NameOf(content, plan.Chain[0])} (on Kubernetes the field is backupSetID)"
            );
        return
            target is not RecoveryTarget.Revision
            && (FindUnusableAfter(content, plan, target) ?? FindGapAfter(own, plan, target)) is { } newer
            ? throw new BackupException(
                newer.Failure,
                $"{newer.Message}. Without it the newest state is of"
                    + $" {plan.Moment.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}: to have that one, ask for revision"
                    + $" {plan.Until}"
            )
            : plan;
    }

    /// <summary>Where newer backups are damaged, or need another key than the given one, people would else get a state
    /// that is weeks old, and take it for the latest.</summary>
    /// <returns>Why a backup of what was written since cannot be used; null for none.</returns>
    static BackupException? FindUnusableAfter(CatalogContent content, RecoveryPlan plan, RecoveryTarget target)
    {
        var (manifests, last) = (BackupName.ManifestsOf(plan.Chain[0].Folder), (ulong)plan.Until);
        var (from, quietFrom, until) = (
            SecondOf(plan.Moment),
            SecondOf(LastOf(content, plan) + QuietMin),
            SecondOf(target is RecoveryTarget.Time(var at) ? at : DateTimeOffset.MaxValue)
        );
        return content.Unusable.FirstOrDefault(problem =>
            problem.ManifestName is { } name
            && name.StartsWith(manifests, StringComparison.Ordinal)
            && BackupName.RevisionsOf(name) is var revisions
            && (revisions.To > last || (revisions.To == last && IsQuiet(revisions)))
            && BackupName.IdOf(name) is { } id
            && (
                string.CompareOrdinal(BackupName.SecondOf(id), revisions.To > last ? from : quietFrom) >= 0
                // It continues the plan, so it is newer even if a clock that was behind has named it.
                || (target is RecoveryTarget.Latest && revisions.From == last && revisions.To > last)
            )
            && string.CompareOrdinal(BackupName.SecondOf(id), until) <= 0
        );
    }

    /// <summary>Users and leases change without a revision. Such a delta, or a full backup, may alone have
    /// that.</summary>
    static bool IsQuiet((ulong From, ulong To) revisions) => revisions.From == revisions.To || revisions.From == 0;

    /// <summary>When the last backup was taken that the plan has all of: each has all users and leases of its
    /// time.</summary>
    static DateTimeOffset LastOf(CatalogContent content, RecoveryPlan plan) =>
        content
            .Backups.Where(backup =>
                backup.Folder == plan.Chain[0].Folder
                && backup.History == plan.Chain[0].History
                && backup.To == plan.Until
            )
            .Concat(plan.Chain)
            .Max(backup => backup.Time);

    /// <summary>After a restore a location has backups of the former cluster, too. Where none of the newer one's can be
    /// used, the former is not the only one. That they need another key may be what somebody has written into
    /// them.</summary>
    static BackupException? DamagedElsewhere(CatalogContent content, RecoveryPlan plan)
    {
        var (manifests, from) = (BackupName.ManifestsOf(plan.Chain[0].Folder), SecondOf(plan.Moment));
        return content.Unusable.FirstOrDefault(problem =>
            problem is { BelongsTo: null, ManifestName: { } name }
            && !name.StartsWith(manifests, StringComparison.Ordinal)
            && BackupName.IdOf(name) is { } id
            && string.CompareOrdinal(BackupName.SecondOf(id), from) >= 0
        );
    }

    /// <summary>
    /// Deltas are of no use without those before them. Where a history has no full backup yet, its first one is still
    /// being stored, or never was: that happens without anybody's doing, and nothing is missed.
    /// </summary>
    /// <returns>That backups are gone which newer ones go on from; null where none are.</returns>
    static BackupException? FindGapAfter(List<Manifest> backups, RecoveryPlan plan, RecoveryTarget target)
    {
        var until = target is RecoveryTarget.Time(var at) ? at : DateTimeOffset.MaxValue;
        var begun = backups.Where(backup => backup.IsFull).Select(full => full.History).ToHashSet();
        var stranded = backups
            .Where(backup =>
                begun.Contains(backup.History)
                && backup.Points.Any(point =>
                    point.Revision > plan.Until
                    && point.Time <= until
                    && (
                        point.Time > plan.Moment
                        || (target is RecoveryTarget.Latest && backup.History == plan.Chain[0].History)
                    )
                )
            )
            .MinBy(backup => backup.From);
        return stranded is null
            ? null
            : new(
                BackupFailure.Damaged,
                $"there are newer backups, but those are missing of what was written from revision {plan.Until + 1}"
                    + $" to {stranded.From}, where backup {stranded.Id} goes on: look for deleted objects in the"
                    + $" location's versions, or in a copy of it"
            );
    }

    static string SecondOf(DateTimeOffset time) => BackupName.SecondOf(BackupName.NewId(time, 0));

    /// <summary>
    /// What to name a backup's cluster by. Clusters that were started with the same flags have the same id, as in etcd:
    /// where there are backups of several, each is named by its incarnation.
    /// </summary>
    public static string NameOf(CatalogContent content, Manifest backup) =>
        content.Backups.Any(other => other.ClusterId == backup.ClusterId && other.Folder != backup.Folder)
            ? backup.Incarnation
            : backup.ClusterId;

    static bool IsOf(Manifest backup, string cluster) =>
        cluster == backup.ClusterId || cluster == backup.Incarnation || cluster == backup.Folder;

    static DateTimeOffset Last(IEnumerable<Manifest> backups) => backups.Max(backup => backup.Time);

    static string Describe(CatalogContent content, IGrouping<string, Manifest> cluster) =>
        $"{NameOf(content, cluster.First())} (last backed up"
        + $" {Last(cluster).UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}, revision"
        + $" {cluster.Max(backup => backup.To)})";

    static BackupException NotFound(CatalogContent content, string? cluster) =>
        new(
            BackupFailure.NotRecoverable,
            content.Backups.Count > 0
                    ? $"there are no backups of cluster {cluster}; there are those of"
                        + $" {string.Join(", ", content.Backups.Select(backup => NameOf(content, backup)).Distinct())}"
                        + Damage(content)
                : content.Unusable.Select(problem => problem.BelongsTo).OfType<string>().Distinct().ToList()
                    is { Count: > 0 } places
                    ? "the backups are not here but at"
                        + $" {string.Join(", ", places.Take(CatalogContent.ReportedMax))}: give that location"
                : "there are no backups" + Damage(content)
        );

    static string Damage(CatalogContent content) =>
        content.Unusable.Count == 0
            ? ""
            : $" ({content.Unusable.Count} backups cannot be used, the first because of this:"
                + $" {content.Unusable[0].Message})";
}
