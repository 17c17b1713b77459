using System.Globalization;
using Store.Agent.Format;
using Store.State.Time;

namespace Store.Agent.Catalog;

/// <summary>
/// The backups that reconstruct the state at a revision: a full backup followed by a gapless chain of incremental
/// backups.
/// </summary>
/// <param name="Chain">The backups to apply, starting with the full backup.</param>
/// <param name="Until">The revision to restore, which is not later than the end of the last backup.</param>
public sealed record RecoveryPlan(IReadOnlyList<Manifest> Chain, long Until)
{
    /// <summary>
    /// The recovery point of the restored revision. For a revision between two points, this is the earlier one, and for
    /// a revision before the first point, a later one.
    /// </summary>
    public RecoveryPoint Point
    {
        get =>
            field != default
                ? field
                : Chain
                    .SelectMany(backup => backup.Points)
                    .Where(point => point.Revision <= Until)
                    .DefaultIfEmpty(Chain[^1].Points[^1])
                    .MaxBy(point => point.Time);
        private init;
    }

    /// <summary>The best known estimate of the time at which the restored revision was the latest revision.</summary>
    public DateTimeOffset RecoveryTime => Point.Time;

    /// <summary>
    /// Finds the plan for a recovery target among the backups of one cluster. If no plan exists, returns <c>null</c>
    /// and sets <paramref name="reason"/> to a message that explains why and lists the available alternatives.
    /// </summary>
    public static RecoveryPlan? Find(IReadOnlyCollection<Manifest> backups, RecoveryTarget target, out string reason)
    {
        reason = "";
        switch (target)
        {
            case RecoveryTarget.Latest:
                if (Newest(backups) is { } newest)
                    return newest;
                reason = "no full backup exists";
                return null;
            case RecoveryTarget.Time(var at):
                return AtTime(backups, at, out reason);
            case RecoveryTarget.Revision(var revision):
                if (AtRevision(backups, revision) is { } plan)
                    return plan;
                reason = $"no backup contains revision {revision}{DescribeAvailable(backups)}";
                return null;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    /// <summary>Returns the plan for the latest recovery point, or <c>null</c> if nothing can be restored.</summary>
    public static RecoveryPlan? Newest(IReadOnlyCollection<Manifest> backups) =>
        Histories(backups).Select(NewestInHistory).FirstOrDefault(plan => plan is not null);

    /// <summary>
    /// Returns a plan that contains every revision from <paramref name="since"/> through <paramref name="until"/>, or
    /// <c>null</c> if any of those revisions are missing. Most revisions come from incremental backups. The last few
    /// revisions before a full backup may exist only in that full backup.
    /// </summary>
    public static RecoveryPlan? Covering(IReadOnlyCollection<Manifest> backups, long since, long until) =>
        Histories(backups)
            .SelectMany(history =>
                history
                    .Where(full => full.IsFull && full.Compacted <= since)
                    .OrderByDescending(full => (full.To, full.AppliedIndex))
                    .Select(full =>
                        Extend(full, history, until) ?? Extend(full, history, until, allowFullBackups: true)
                    )
            )
            .FirstOrDefault(chain => chain is not null)
            is { } found
            ? new(found, until)
            : null;

    /// <summary>
    /// Returns the plan for the latest earlier revision that does not depend on a damaged backup when it is restored by
    /// revision number.
    /// </summary>
    /// <remarks>
    /// For example, assume a full backup at revision 100 and incremental backups for revisions 100-120 and 120-140. If
    /// the last backup is damaged, the result is revision 120. Restoring a revision requires all incremental backups
    /// that end at that revision. If the damaged backup contains only lease changes (120-120), the result is therefore
    /// revision 119.
    /// </remarks>
    /// <param name="backups">All backups of the cluster, including the damaged backups.</param>
    public RecoveryPlan? FindFallback(IReadOnlyCollection<Manifest> damaged, IReadOnlyCollection<Manifest> backups) =>
        backups
            .SelectMany(backup => new[] { backup.To, backup.To - 1 })
            .Where(revision => revision > 0 && revision <= Until)
            .Distinct()
            .OrderDescending()
            .Select(revision => AtRevision(backups, revision))
            .FirstOrDefault(other => other is not null && !other.Chain.Any(damaged.Contains));

    static RecoveryPlan? NewestInHistory(IReadOnlyCollection<Manifest> history) =>
        history
            .OrderByDescending(backup => (backup.To, backup.AppliedIndex))
            .Select(end => AtRevisionInHistory(history, end.To))
            .FirstOrDefault(plan => plan is not null);

    static RecoveryPlan? AtTime(IReadOnlyCollection<Manifest> backups, DateTimeOffset at, out string reason)
    {
        var histories = backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.IsFull))
            .ToDictionary(history => history.Key, history => history.ToList());
        var points = BackupTimeline.Points(histories.Values.SelectMany(history => history));
        // The clock of the restoring host may also be wrong, so it is used only to rule out future times.
        var now = TimeProvider.System.GetUtcNow();
        var found = BackupTimeline
            .Build(points, now)
            .Resolve(at.ToUnixTimeMilliseconds(), isAge: false, static (index, _) => index + 1);
        (string History, long Revision) StateAt(long position) =>
            position == 0
                ? ("", 0)
                : (points[(int)position - 1].Backup.History, points[(int)position - 1].Point.Revision);
        if (found.SelectMany(range => new[] { StateAt(range.First), StateAt(range.Last) }).Distinct().Count() > 1)
        {
            var revisions = found.Select(range => new PositionRange(
                StateAt(range.First).Revision,
                StateAt(range.Last).Revision
            ));
            reason =
                AmbiguousTime.Explain(FormatTime(at), [.. revisions.Distinct()])
                + ". Specify a revision instead of a time, with --at (spec.revision in a StoreRestore)";
            return null;
        }
        var plan = points
            .Take((int)found[0].Last)
            .Reverse()
            .Select(each =>
                AtRevisionInHistory(histories[each.Backup.History], each.Point.Revision) is { } chain
                    ? chain with
                    {
                        Point = each.Point,
                    }
                    : null
            )
            .FirstOrDefault(reachable => reachable is not null);
        reason = plan is null
            ? $"no backup was taken at or before {FormatTime(at)}{DescribeAvailable(backups)}"
            : DescribeGap(BackupTimeline.WithCorrectedTimes(backups, at > now ? at : now), at, plan.RecoveryTime) ?? "";
        return reason.Length == 0 ? plan : null;
    }

    /// <summary>
    /// Returns an error message if the requested time is outside the recovery windows, and <c>null</c> otherwise. This
    /// prevents a restore from silently falling back to a much older state.
    /// </summary>
    /// <param name="found">The latest recovery point before the requested time.</param>
    static string? DescribeGap(IReadOnlyCollection<Manifest> backups, DateTimeOffset at, DateTimeOffset found)
    {
        var windows = RecoveryWindow.FindAll(backups);
        return
            (at - found).Duration() >= RecoveryWindow.MinGap
            && !windows.Any(part => part.From <= at && at <= part.Until)
            && windows.LastOrDefault(part => part.Until < at) is { } before
            && windows.FirstOrDefault(part => part.From > at) is { } after
            ? $"{FormatTime(at)} is outside the recovery window; the nearest recovery points are"
                + $" {FormatTime(before.Until)} and {FormatTime(after.From)}: specify one of them"
            : null;
    }

    static RecoveryPlan? AtRevision(IReadOnlyCollection<Manifest> backups, long revision) =>
        Histories(backups)
            .Select(history => AtRevisionInHistory(history, revision))
            .FirstOrDefault(plan => plan is not null);

    /// <summary>Groups backups by history, starting with the most recently extended history.</summary>
    static IEnumerable<IReadOnlyCollection<Manifest>> Histories(IReadOnlyCollection<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .OrderByDescending(history => history.Max(backup => (backup.Sequence, backup.Time)))
            .Select(history => history.ToList());

    /// <summary>
    /// Builds a plan for a revision within one history. The plan starts from the latest usable full backup before the
    /// revision. If no such backup exists, the plan uses a later full backup, because a full backup contains all
    /// revisions that had not been compacted when it was taken.
    /// </summary>
    static RecoveryPlan? AtRevisionInHistory(IReadOnlyCollection<Manifest> backups, long revision)
    {
        var fullBackups = backups
            .Where(backup => backup.IsFull)
            .OrderByDescending(backup => (backup.To, backup.AppliedIndex))
            .ToList();
        foreach (var full in fullBackups.Where(full => full.To <= revision))
            if (Extend(full, backups, revision) is { } chain)
                return new(chain, revision);
        return
            fullBackups
                .Where(full => full.To > revision && full.Compacted <= revision && revision > 0)
                .MinBy(full => full.To)
                is { } later
            ? new([later], revision)
            : null;
    }

    /// <summary>
    /// Builds a chain of backups from a full backup to the target revision, or returns <c>null</c> if the chain has a
    /// gap. Each step adds the incremental backup that covers the most revisions, until the chain contains the target
    /// revision. A backup that contains only changes without a revision, such as lease changes, is added only if it
    /// ends exactly at the target revision.
    /// </summary>
    /// <param name="allowFullBackups">
    /// Whether a later full backup may also extend the chain. Such a backup provides the revisions since its compaction
    /// revision.
    /// </param>
    static List<Manifest>? Extend(
        Manifest full,
        IReadOnlyCollection<Manifest> backups,
        long revision,
        bool allowFullBackups = false
    )
    {
        List<Manifest> chain = [full];
        while (true)
        {
            var to = chain[^1].To;
            var index = chain[^1].AppliedIndex;
            var next = backups
                .Where(incremental =>
                    incremental.IsFull ? allowFullBackups && incremental.Compacted <= to : incremental.From <= to
                )
                .Where(incremental => (incremental.To, incremental.AppliedIndex).CompareTo((to, index)) > 0)
                .Where(incremental => to < revision || (to == revision && incremental.To == to))
                .MaxBy(incremental =>
                    incremental.To < revision ? (0, incremental.To, incremental.AppliedIndex)
                    : incremental.To == revision ? (2, incremental.To, incremental.AppliedIndex)
                    : (1, -incremental.To, incremental.AppliedIndex)
                );
            if (next is null)
                return to >= revision ? chain : null;
            chain.Add(next);
        }
    }

    static string DescribeAvailable(IReadOnlyCollection<Manifest> backups) =>
        Newest(backups) is not { } newest
            ? "; no full backup exists"
            : $"; the latest recovery point is revision {newest.Until} at {FormatTime(newest.Chain[^1].Time)}, and the"
                + $" oldest is revision {backups.Where(backup => backup.IsFull).Min(backup => backup.To)}"
                + $" at {FormatTime(RecoveryWindow.FindAll(backups)[0].From)}";

    static string FormatTime(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
}
