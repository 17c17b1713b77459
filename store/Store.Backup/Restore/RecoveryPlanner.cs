using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Backup.Restore;

/// <summary>
/// Selects the backups to restore from among all clusters at a location. The content must have been expanded for the
/// target with <see cref="BackupCatalog.ExpandAsync(CatalogContent, RecoveryTarget, CancellationToken)"/>.
/// </summary>
public static class RecoveryPlanner
{
    /// <summary>
    /// The tolerance for comparing the time in a backup name with the time in a manifest. Names use the agent's clock,
    /// and manifests use the member's clock. The interval between incremental backups of the same revision is always
    /// longer than this tolerance.
    /// </summary>
    static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>Finds the plan for a recovery target.</summary>
    /// <param name="cluster">
    /// A value for <see cref="BackupSet.Matches"/>, or <c>null</c> if the location contains only one backup set.
    /// </param>
    /// <exception cref="BackupException">No backup matches. The message lists the available alternatives.</exception>
    public static RecoveryPlan Find(CatalogContent content, string? cluster, RecoveryTarget target)
    {
        var sets = BackupSet.FindAll(content).Where(set => cluster is null || set.Matches(cluster)).ToList();
        if (cluster is null && ChooseByTime(sets, target) is { } plan)
            return plan;
        return sets is [] ? throw NotFound(content, cluster) : Choose(sets, isSelected: cluster is not null, target);
    }

    /// <summary>Returns <c>null</c> unless the target is a time, and the sets belong to one cluster.</summary>
    static RecoveryPlan? ChooseByTime(List<BackupSet> sets, RecoveryTarget target)
    {
        if (
            target is not RecoveryTarget.Time(var at)
            || sets.DistinctBy(set => set.Incarnation).Count() < 2
            || SetSelection.RelativesOf(sets[0], sets).Count < sets.Count
        )
            return null;
        var selected = SetSelection.At(sets, at, TimeProvider.System.GetUtcNow());
        // Outside the windows, an unusable backup of another set may be the right one.
        var isInWindow = selected.Exists(set => set.Covers(at, TimeProvider.System.GetUtcNow()));
        try
        {
            return Choose(selected, isSelected: isInWindow, target);
        }
        catch (BackupException e) when (selected is [var only])
        {
            throw new BackupException(
                e.Failure,
                $"backup set {only.Id}: {e.Message}. The cluster's other sets are"
                    + $" {string.Join(", ", sets.Except(selected).Select(Describe))}",
                e
            );
        }
    }

    /// <summary>
    /// Finds the plan in the only set. Among clones, a recovery point from before their fork needs no choice either.
    /// </summary>
    static RecoveryPlan Choose(List<BackupSet> sets, bool isSelected, RecoveryTarget target)
    {
        var areClones = sets.Count > 1 && sets.TrueForAll(set => set.Incarnation == sets[0].Incarnation);
        if (sets.Count > 1 && !(areClones && HaveSamePlan(sets, target)))
            throw new BackupException(
                BackupFailure.NotRecoverable,
                "the location contains backups of multiple "
                    + (areClones ? "histories, because the cluster was cloned" : "clusters or timelines")
                    + $": {string.Join(", ", sets.Select(Describe))}; select one with --backup-set (backupSetID with"
                    + " the operator)"
                    + (areClones ? ". An agent's /status reports the set of its member as backupSet" : "")
            );
        if (!isSelected && target is RecoveryTarget.Time(var at) && sets[0].WasSucceededBy(at))
            throw new BackupException(
                BackupFailure.NotRecoverable,
                "the backup set of that time has been removed; to restore the last state before it, specify"
                    + $" --backup-set {sets[0].Id} (backupSetID with the operator)"
            );
        var plan = FindIn(sets[0].Content, target) with { BackupSet = sets[0].Id };
        return !isSelected && FindUnusableInOtherCluster(sets[0].Content, plan) is { } other
            ? throw new BackupException(
                other.Failure,
                $"{other.Message}. That backup belongs to a different cluster and is newer than all usable backups; to"
                    + $" restore the usable backups, specify --backup-set {plan.BackupSet}"
                    + $" (backupSetID with the operator)"
            )
            : plan;
    }

    static bool HaveSamePlan(List<BackupSet> sets, RecoveryTarget target) =>
        target is not RecoveryTarget.Latest
        && sets.Select(set => RecoveryPlan.Find(set.Backups, target, out _))
            .Select(plan => (plan?.Chain[^1].Id, plan?.Until, plan?.State))
            .Distinct()
            .ToList()
            is [{ Id: not null }];

    /// <summary>Finds the plan for a recovery target in backups that are known to belong to one set.</summary>
    /// <inheritdoc cref="Find" path="/exception"/>
    internal static RecoveryPlan FindIn(CatalogContent content, RecoveryTarget target)
    {
        if (content.Backups.Count == 0)
            throw NotFound(content, cluster: null);
        var own = content.Backups.ToList();
        var plan = RecoveryPlan.Find(own, target, out var reason)
            ?? throw new BackupException(BackupFailure.NotRecoverable, reason + DescribeUnusable(content));
        return
            target is not RecoveryTarget.Revision
            && (
                FindUnusableAfter(content, plan, target)
                ?? FindUnusableInLog(content, plan, target)
                ?? FindGapAfter(own, plan, target)
                ?? FindGapAt(own, plan, target)
            )
                is { } newer
            ? throw new BackupException(
                newer.Failure,
                $"{newer.Message}. The latest usable recovery point is"
                    + $" {plan.RecoveryTime.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}; to restore it, specify revision"
                    + $" {plan.Until}{(plan.NeedsAsOf ? $" ({plan.PointFlags})" : "")}"
            )
            : plan;
    }

    /// <summary>Finds the plan for a recovery target in a named cluster's latest set, or in that of a time.</summary>
    /// <exception cref="BackupException">No backup matches, or the order of the sets is in doubt.</exception>
    public static RecoveryPlan FindByName(CatalogContent content, string name, RecoveryTarget target)
    {
        var sets = BackupSet.FindAll(content).Where(set => set.ClusterName == name).ToList();
        if (sets is not [var latest, ..])
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"no usable backup belongs to cluster {name}{DescribeUnusable(content)}"
            );
        if (ChooseByTime(sets, target) is { } plan)
            return plan;
        var clones = sets.FindAll(set => set.Incarnation == latest.Incarnation);
        // Every restore raises the revision. If the times disagree, a clock was wrong, two clusters share the name, or
        // an empty cluster was started in between.
        if (sets.Except(clones).FirstOrDefault(set => set.Revision > latest.Revision) is { } ahead)
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"backup set {latest.Id} of cluster {name} is the latest, but {ahead.Id} has a higher revision; select"
                    + " one with --backup-set (backupSetID with the operator)"
            );
        return Choose(clones, isSelected: false, target);
    }

    /// <summary>
    /// Finds an unusable backup that is newer than the plan. Newer backups may be damaged or require a different key.
    /// Without this check, a user could then restore a state that is weeks old and mistake it for the latest state.
    /// </summary>
    /// <returns>The error of the newer backup, or <c>null</c> if no such backup exists.</returns>
    static BackupException? FindUnusableAfter(CatalogContent content, RecoveryPlan plan, RecoveryTarget target)
    {
        var manifests = BackupName.ManifestsOf(plan.Chain[0].DirectoryPath);
        var last = (ulong)plan.Until;
        var from = TimestampOf(plan.RecoveryTime);
        var quietFrom = TimestampOf(LastCoveredTime(content, plan) + ClockTolerance);
        var until = TimestampOf(target is RecoveryTarget.Time(var at) ? at : DateTimeOffset.MaxValue);
        return content.Unusable.FirstOrDefault(problem =>
            problem.ManifestName is { } name
            && name.StartsWith(manifests, StringComparison.Ordinal)
            && BackupName.RevisionsOf(name) is var revisions
            && (revisions.To > last || (revisions.To == last && MayHaveUnversionedChanges(revisions)))
            && BackupName.IdOf(name) is { } id
            && (
                string.CompareOrdinal(BackupName.TimestampOf(id), revisions.To > last ? from : quietFrom) >= 0
                // A backup that starts at the plan's last revision is newer, even if the timestamp in its name came
                // from a clock that was behind.
                || (target is RecoveryTarget.Latest && revisions.From == last && revisions.To > last)
            )
            && string.CompareOrdinal(BackupName.TimestampOf(id), until) <= 0
        );
    }

    /// <summary>
    /// Like <see cref="FindUnusableAfter"/> for the log, whose names have no time. Such a backup may be the one to
    /// restore, unless a usable one before it is already too late.
    /// </summary>
    static BackupException? FindUnusableInLog(CatalogContent content, RecoveryPlan plan, RecoveryTarget target)
    {
        var (last, state) = (plan.Chain[^1], plan.State.Position);
        var until = target is RecoveryTarget.Time(var at) ? at : DateTimeOffset.MaxValue;
        var tooLate = content
            .All.Where(backup => backup.History == last.History && backup.Position > state && backup.Time > until)
            .MinBy(backup => backup.Position);
        return content.Unusable.FirstOrDefault(problem =>
            LogName.Parse(problem.ManifestName ?? "") is { } name
            && (name.Directory, name.History) == (last.DirectoryPath, last.History)
            && (name.From >= state || MayEndAfter(content, name, state))
            && (
                tooLate is null
                || name.From < tooLate.Start
                || (name.From == tooLate.Start && tooLate.Points[0].Time <= until)
            )
        );
    }

    /// <summary>
    /// Returns whether an unusable backup that starts before a state may end after it, because the log continues past
    /// full backups. A slot's name has no end, so only a backup that continues or replaces it can rule that out.
    /// </summary>
    static bool MayEndAfter(CatalogContent content, LogName name, Position state) =>
        name.To is { } to
            ? to > state
            : !content.Backups.Any(backup =>
                backup.History == name.History
                && (
                    backup.IsFull
                        ? backup.Previous > name.From.Revision && backup.Position <= state
                        : backup.Position > name.From && backup.Start <= state
                )
            );

    /// <summary>
    /// Returns whether a backup may contain changes that have no revision, such as changes to users and leases. This
    /// applies to full backups and to incremental backups with an empty revision range.
    /// </summary>
    static bool MayHaveUnversionedChanges((ulong From, ulong To) revisions) =>
        revisions.From == revisions.To || revisions.From == 0;

    /// <summary>
    /// Returns the time of the last backup that the plan fully covers. Each backup contains all users and leases that
    /// existed when it was taken.
    /// </summary>
    static DateTimeOffset LastCoveredTime(CatalogContent content, RecoveryPlan plan) =>
        content
            .Backups.Where(backup =>
                backup.DirectoryPath == plan.Chain[0].DirectoryPath
                && backup.History == plan.Chain[0].History
                && backup.To == plan.Until
            )
            .Concat(plan.Chain)
            .Max(backup => backup.Time);

    /// <summary>
    /// Finds a newer unusable backup that belongs to a different cluster. After a restore, the backup location also
    /// contains the backups of the previous cluster. Those backups must not be selected just because none of the new
    /// cluster's backups are usable. A backup with a mismatched key also counts as unusable, because the mismatch may
    /// be the result of tampering.
    /// </summary>
    static BackupException? FindUnusableInOtherCluster(CatalogContent content, RecoveryPlan plan)
    {
        var manifests = BackupName.ManifestsOf(plan.Chain[0].DirectoryPath);
        var from = TimestampOf(plan.RecoveryTime);
        return content.Unusable.FirstOrDefault(problem =>
            problem is { ActualLocation: null, ManifestName: { } name }
            && !name.StartsWith(manifests, StringComparison.Ordinal)
            && BackupName.IdOf(name) is { } id
            && string.CompareOrdinal(BackupName.TimestampOf(id), from) >= 0
        );
    }

    /// <summary>
    /// Detects a gap between the plan and newer incremental backups, which are unusable without their predecessors.
    /// Histories that have no full backup yet are ignored, because it is normal for the first full backup to be in
    /// progress or to have failed.
    /// </summary>
    /// <returns>An error that describes the missing backups, or <c>null</c> if there is no gap.</returns>
    static BackupException? FindGapAfter(List<Manifest> backups, RecoveryPlan plan, RecoveryTarget target)
    {
        var until = target is RecoveryTarget.Time(var at) ? at : DateTimeOffset.MaxValue;
        var historiesWithFull = backups.Where(backup => backup.IsFull).Select(full => full.History).ToHashSet();
        var stranded = backups
            .Where(backup =>
                historiesWithFull.Contains(backup.History)
                && backup.Points.Any(point =>
                    point.Revision > plan.Until
                    && point.Time <= until
                    && (
                        point.Time > plan.RecoveryTime
                        || (target is RecoveryTarget.Latest && backup.History == plan.Chain[0].History)
                    )
                )
            )
            // The timeline can skip an intact backup, because it orders the points of concurrent agents by revision.
            .Where(backup => backup.History != plan.Chain[0].History || !IsRestorable(backups, backup))
            .MinBy(backup => backup.From);
        return stranded is null ? null
            : IsRestorable(backups, stranded)
                ? new(
                    BackupFailure.NotRecoverable,
                    $"backup {stranded.Id} has a later time, but belongs to another history, whose writes the cluster"
                        + $" may have discarded; to restore it, specify revision {stranded.To}"
                )
            : new(
                BackupFailure.Damaged,
                $"newer backups exist but cannot be restored: the backups of revisions {plan.Until + 1} to"
                    + $" {stranded.From} are missing, and backup {stranded.Id} depends on them; recover the deleted"
                    + $" objects from the bucket's version history or from a copy of the backup location"
            );
    }

    /// <summary>
    /// Detects a time among missing backups: the backup after the plan's state does not start with that state. The end
    /// of a <see cref="RecoveryWindow"/> is rounded up, so the first second does not count.
    /// </summary>
    static BackupException? FindGapAt(List<Manifest> backups, RecoveryPlan plan, RecoveryTarget target)
    {
        if (target is not RecoveryTarget.Time(var at) || at - plan.State.Time < TimeSpan.FromSeconds(1))
            return null;
        var state = plan.State.Position;
        var later = backups.FindAll(backup => backup.History == plan.Chain[0].History && backup.Position > state);
        return
            later.MinBy(backup => backup.Position) is { IsFull: false } next
            && later.TrueForAll(backup => backup.IsFull ? backup.To > next.To : backup.Start > state)
            ? new(
                BackupFailure.Damaged,
                $"the backups between revision {plan.Until} and backup {next.Id} are missing, and may have that time;"
                    + $" recover the deleted objects from the bucket's version history or from a copy of the backup"
                    + $" location"
            )
            : null;
    }

    static bool IsRestorable(List<Manifest> backups, Manifest backup) =>
        RecoveryPlan.Find(
            [.. backups.Where(other => other.History == backup.History)],
            new RecoveryTarget.Revision(backup.To),
            out _
        )
            is not null;

    static string TimestampOf(DateTimeOffset time) => BackupName.TimestampOf(BackupName.NewId(time, 0));

    static string Describe(BackupSet set) =>
        $"{set.Id} (last backed up {set.Backups.Max(backup => backup.Time).UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'},"
        + $" revision {set.Revision ?? set.Backups.Max(backup => backup.To)})";

    static BackupException NotFound(CatalogContent content, string? cluster) =>
        new(
            BackupFailure.NotRecoverable,
            content.Backups.Count > 0
                    ? $"backup set {cluster} was not found; the backup sets are:"
                        + $" {string.Join(", ", BackupSet.FindAll(content).Select(set => set.Id))}"
                        + DescribeUnusable(content)
                : content.Unusable.Select(problem => problem.ActualLocation).OfType<string>().Distinct().ToList()
                    is { Count: > 0 } locations
                    ? $"no backups found at this location, but backups exist at"
                        + $" {string.Join(", ", locations.Take(CatalogContent.MaxReportedProblems))}; specify that"
                        + $" location instead"
                : content.Unusable is [var first, ..]
                    ? $"none of the {content.Unusable.Count} backups can be read; first error: {first.Message}"
                : "no backups found"
        );

    static string DescribeUnusable(CatalogContent content) =>
        content.Unusable.Count == 0
            ? ""
            : $" ({content.Unusable.Count} backups are unusable; first error: {content.Unusable[0].Message})";
}
