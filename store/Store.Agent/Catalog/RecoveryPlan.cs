using System.Globalization;
using Store.Agent.Format;
using Store.State;

namespace Store.Agent.Catalog;

/// <summary>Which backups make the state of a revision: a full one, and deltas after it that leave no gap.</summary>
/// <param name="Chain">The full one first.</param>
/// <param name="Until">At most the end of the last.</param>
public sealed record RecoveryPlan(IReadOnlyList<Manifest> Chain, long Until)
{
    /// <summary>When this was the newest state, as far as that is known: of a revision between two known moments, the
    /// first of them.</summary>
    public DateTimeOffset Moment
    {
        get =>
            field != default
                ? field
                : Chain
                    .SelectMany(backup => backup.Points)
                    .Where(point => point.Revision <= Until)
                    .Select(point => point.Time)
                    .DefaultIfEmpty(Chain[^1].Time)
                    .Max();
        private init;
    }

    /// <summary>Over the manifests of one cluster. A value, or why there is none, with what there is instead.</summary>
    public static RecoveryPlan? Find(IReadOnlyCollection<Manifest> backups, RecoveryTarget target, out string why)
    {
        why = "";
        switch (target)
        {
            case RecoveryTarget.Latest:
                if (Newest(backups) is { } newest)
                    return newest;
                why = "there is no full backup";
                return null;
            case RecoveryTarget.Time(var at):
                return AtTime(backups, at, out why);
            case RecoveryTarget.Revision(var revision):
                if (To(backups, revision) is { } plan)
                    return plan;
                why = $"no backup holds revision {revision}{Instead(backups)}";
                return null;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    /// <summary>The furthest moment that can be reached.</summary>
    public static RecoveryPlan? Newest(IReadOnlyCollection<Manifest> backups) =>
        Histories(backups).Select(NewestOf).FirstOrDefault(plan => plan is not null);

    /// <summary>What holds every revision from one to another, and the state at the first; null where something is
    /// missing. Deltas do, but for a few revisions before a full backup that no delta was needed for.</summary>
    public static RecoveryPlan? Covering(IReadOnlyCollection<Manifest> backups, long since, long until) =>
        Histories(backups)
            .SelectMany(history =>
                history
                    .Where(full => full.IsFull && full.Compacted <= since)
                    .OrderByDescending(full => (full.To, full.AppliedIndex))
                    .Select(full => Extend(full, history, until) ?? Extend(full, history, until, throughFulls: true))
            )
            .FirstOrDefault(chain => chain is not null)
            is { } found
            ? new(found, until)
            : null;

    /// <summary>The newest earlier state that needs none of the damaged backups when people ask for its
    /// revision.</summary>
    /// <remarks>
    /// Full 100, deltas 100-120 and 120-140, and the last is damaged: 120. The state of a revision takes all deltas
    /// that end with it, so where one that only has leases (120-120) is the damaged one, 119 is as far as one comes.
    /// </remarks>
    /// <param name="backups">Those of the cluster, the damaged among them.</param>
    public RecoveryPlan? Avoid(IReadOnlyCollection<Manifest> damaged, IReadOnlyCollection<Manifest> backups) =>
        backups
            .SelectMany(backup => new[] { backup.To, backup.To - 1 })
            .Where(revision => revision > 0 && revision <= Until)
            .Distinct()
            .OrderDescending()
            .Select(revision => To(backups, revision))
            .FirstOrDefault(other => other is not null && !other.Chain.Any(damaged.Contains));

    static RecoveryPlan? NewestOf(IReadOnlyCollection<Manifest> history) =>
        history
            .OrderByDescending(backup => (backup.To, backup.AppliedIndex))
            .Select(end => ToIn(history, end.To))
            .FirstOrDefault(plan => plan is not null);

    static RecoveryPlan? AtTime(IReadOnlyCollection<Manifest> backups, DateTimeOffset at, out string why)
    {
        var histories = backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.IsFull))
            .ToDictionary(history => history.Key, history => history.ToList());
        var points = BackupTimeline.Points(histories.Values.SelectMany(history => history));
        // The clock of the machine that restores may be wrong too. It only serves to rule out future times.
        var now = TimeProvider.System.GetUtcNow();
        var found = BackupTimeline
            .Of(points, now)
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
            why =
                AmbiguousTime.Explain(Text(at), [.. revisions.Distinct()])
                + ". Request one of them by revision instead: --to-revision, or spec.revision of a StoreRestore";
            return null;
        }
        var plan = points
            .Take((int)found[0].Last)
            .Reverse()
            .Select(each =>
                ToIn(histories[each.Backup.History], each.Point.Revision) is { } chain
                    ? chain with
                    {
                        Moment = each.Point.Time,
                    }
                    : null
            )
            .FirstOrDefault(reachable => reachable is not null);
        why = plan is null
            ? $"no backup is from {Text(at)} or before{Instead(backups)}"
            : GapAt(BackupTimeline.Corrected(backups, at > now ? at : now), at, plan.Moment) ?? "";
        return why.Length == 0 ? plan : null;
    }

    /// <summary>What to say where a moment was asked for that is not kept; null where it is. Nobody is to get the
    /// evening before without having asked for it.</summary>
    /// <param name="found">The last known moment before.</param>
    static string? GapAt(IReadOnlyCollection<Manifest> backups, DateTimeOffset at, DateTimeOffset found)
    {
        var kept = RecoveryWindow.Of(backups);
        return
            (at - found).Duration() >= RecoveryWindow.GapMin
            && !kept.Any(part => part.From <= at && at <= part.Until)
            && kept.LastOrDefault(part => part.Until < at) is { } before
            && kept.FirstOrDefault(part => part.From > at) is { } after
            ? $"the state of {Text(at)} is not kept; the nearest that are, are of {Text(before.Until)} and"
                + $" {Text(after.From)}: ask for one of these two"
            : null;
    }

    static RecoveryPlan? To(IReadOnlyCollection<Manifest> backups, long revision) =>
        Histories(backups).Select(history => ToIn(history, revision)).FirstOrDefault(plan => plan is not null);

    /// <summary>The one that was gone on with last is the first.</summary>
    static IEnumerable<IReadOnlyCollection<Manifest>> Histories(IReadOnlyCollection<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .OrderByDescending(history => history.Max(backup => (backup.Sequence, backup.Time)))
            .Select(history => history.ToList());

    /// <summary>From the newest full one before it, or else from a later one, which holds all that compaction had
    /// left.</summary>
    static RecoveryPlan? ToIn(IReadOnlyCollection<Manifest> backups, long revision)
    {
        var fulls = backups
            .Where(backup => backup.IsFull)
            .OrderByDescending(backup => (backup.To, backup.AppliedIndex))
            .ToList();
        foreach (var full in fulls.Where(full => full.To <= revision))
            if (Extend(full, backups, revision) is { } chain)
                return new(chain, revision);
        return
            fulls.Where(full => full.To > revision && full.Compacted <= revision && revision > 0).MinBy(full => full.To)
                is { } later
            ? new([later], revision)
            : null;
    }

    /// <summary>Each step takes the delta that leads furthest, up to the first that holds the revision, and what
    /// changed without a revision only where the end is the revision. Null where nothing leads on.</summary>
    /// <param name="throughFulls">A full backup, too, leads on from where its member was compacted.</param>
    static List<Manifest>? Extend(
        Manifest full,
        IReadOnlyCollection<Manifest> backups,
        long revision,
        bool throughFulls = false
    )
    {
        List<Manifest> chain = [full];
        while (true)
        {
            var (to, index) = (chain[^1].To, chain[^1].AppliedIndex);
            var next = backups
                .Where(delta => delta.IsFull ? throughFulls && delta.Compacted <= to : delta.From <= to)
                .Where(delta => (delta.To, delta.AppliedIndex).CompareTo((to, index)) > 0)
                .Where(delta => to < revision || (to == revision && delta.To == to))
                .MaxBy(delta =>
                    delta.To < revision ? (0, delta.To, delta.AppliedIndex)
                    : delta.To == revision ? (2, delta.To, delta.AppliedIndex)
                    : (1, -delta.To, delta.AppliedIndex)
                );
            if (next is null)
                return to >= revision ? chain : null;
            chain.Add(next);
        }
    }

    static string Instead(IReadOnlyCollection<Manifest> backups) =>
        Newest(backups) is not { } newest
            ? "; there is no full backup at all"
            : $"; the newest that can be restored is revision {newest.Until} of {Text(newest.Chain[^1].Time)},"
                + " the oldest full one holds revision"
                + $" {backups.Where(backup => backup.IsFull).Min(backup => backup.To)}";

    static string Text(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
}
