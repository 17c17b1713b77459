using System.Globalization;
using Store.Backup.Format;
using Store.State.Time;

namespace Store.Backup.Catalog;

/// <summary>
/// The backups that reconstruct the state at a revision: a full backup followed by a gapless chain of incremental
/// backups.
/// </summary>
/// <param name="Chain">The backups to apply, starting with the full backup.</param>
/// <param name="Until">The revision to restore, which is not later than the end of the last backup.</param>
public sealed record RecoveryPlan(IReadOnlyList<Manifest> Chain, long Until)
{
    /// <summary>
    /// The state in the last backup that provides the leases, users, roles and tenants. By default, it is the first one
    /// that has the revision.
    /// </summary>
    public RecoveryPoint State
    {
        get =>
            field != default
                ? field
                : BackupStates
                    .Of(Chain[^1])
                    .FirstOrDefault(state => state.Revision >= Until, BackupStates.Last(Chain[^1]));
        init;
    }

    /// <summary>
    /// The recovery point of the restored revision. For a revision between two points, this is the earlier one, and for
    /// a revision before the first point, a later one.
    /// </summary>
    public RecoveryPoint Point
    {
        get =>
            field != default ? field
            : State.Revision == Until ? State
            : Chain
                .SelectMany(backup => backup.Points)
                .Where(point => point.Revision <= Until)
                .DefaultIfEmpty(State)
                .MaxBy(point => point.Time);
        private init;
    }

    /// <summary>Whether <see cref="State"/> is from the same point in time as the keys.</summary>
    public bool IsExact => State.Revision == Until && Point.Position == State.Position;

    /// <summary>The value of --backup-set that selects the plan's backups.</summary>
    public string BackupSet
    {
        get => field ?? Chain[0].Incarnation;
        init;
    }

    /// <summary>Whether the revision alone would select another state.</summary>
    public bool NeedsAsOf { get; private init; }

    /// <summary>The flags that select this recovery point again within its backup set.</summary>
    public string PointFlags => $"--at {Until}" + (NeedsAsOf ? $" --as-of {FormatTime(State.Time)}" : "");

    /// <summary>The best known estimate of the time at which the restored revision was the latest revision.</summary>
    public DateTimeOffset RecoveryTime => Point.Time;

    /// <summary>
    /// Finds the plan for a recovery target among the backups of one cluster. If no plan exists, returns <c>null</c>
    /// and sets <paramref name="reason"/> to a message that explains why and lists the available alternatives.
    /// </summary>
    public static RecoveryPlan? Find(IReadOnlyCollection<Manifest> backups, RecoveryTarget target, out string reason)
    {
        reason = "";
        var plan = target switch
        {
            RecoveryTarget.Latest => Newest(backups),
            RecoveryTarget.Time(var at) => AtTime(backups, at, out reason),
            RecoveryTarget.Revision wanted => AtRevision(backups, wanted.At, wanted.AsOf),
        };
        if (plan is null && target is not RecoveryTarget.Time)
            reason = target is RecoveryTarget.Revision(var revision)
                ? DescribeMissing(backups, revision)
                : "no full backup exists";
        return plan?.Among(backups);
    }

    /// <summary>Returns the plan for the latest recovery point, or <c>null</c> if nothing can be restored.</summary>
    public static RecoveryPlan? Newest(IReadOnlyCollection<Manifest> backups) =>
        Histories(backups).Select(history => history.Newest()).FirstOrDefault(plan => plan is not null);

    /// <summary>
    /// Returns a plan that contains every revision from <paramref name="since"/> through <paramref name="until"/>, or
    /// <c>null</c> if any of those revisions are missing. Most revisions come from incremental backups. The last few
    /// revisions before a full backup may exist only in that full backup.
    /// </summary>
    public static RecoveryPlan? Covering(IReadOnlyCollection<Manifest> backups, long since, long until) =>
        Histories(backups).Select(history => history.Covering(since, until)).FirstOrDefault(plan => plan is not null);

    /// <summary>
    /// Returns a plan for the same state that uses only some backups, or <c>null</c> if there is none.
    /// </summary>
    public RecoveryPlan? Within(IEnumerable<Manifest> backups) =>
        new BackupChains([.. backups.Where(backup => backup.History == Chain[0].History)]).AtRevision(Until, State.Time)
            is { } other
        && other.State.Position == State.Position
            ? this with
            {
                Chain = other.Chain,
                State = other.State,
                Point = Point,
                BackupSet = BackupSet,
            }
            : null;

    /// <summary>
    /// Returns the plan for the latest state up to this plan's that does not depend on a damaged backup.
    /// </summary>
    /// <param name="backups">All backups of the cluster, including the damaged backups.</param>
    public RecoveryPlan? FindFallback(IReadOnlyCollection<Manifest> damaged, IReadOnlyCollection<Manifest> backups) =>
        backups
            .SelectMany(backup =>
                new RecoveryTarget.Revision[]
                {
                    new(backup.To) { AsOf = backup.Time },
                    new(backup.To - 1),
                }
            )
            .Where(target => target.At > 0 && target.At <= Until)
            .Distinct()
            .OrderByDescending(target => (target.At, target.AsOf))
            .Select(target => AtRevision(backups, target.At, target.AsOf))
            .FirstOrDefault(other =>
                other is not null
                && !other.Chain.Any(damaged.Contains)
                && (other.Until < Until || other.State.Position <= State.Position)
            )
            ?.Among(backups);

    RecoveryPlan Among(IReadOnlyCollection<Manifest> backups) =>
        this with
        {
            NeedsAsOf = AtRevision(backups, Until, asOf: null)?.State.Position != State.Position,
        };

    static RecoveryPlan? AtTime(IReadOnlyCollection<Manifest> backups, DateTimeOffset at, out string reason)
    {
        var histories = backups
            .GroupBy(backup => backup.History)
            .Where(history => history.Any(backup => backup.IsFull))
            .ToDictionary(history => history.Key, history => history.ToList());
        var points = BackupTimeline.Points(histories.Values.SelectMany(history => history), backup =>
            BackupStates.Points(backup)
        );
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
        var chains = histories.ToDictionary(history => history.Key, history => new BackupChains(history.Value));
        var plan = points
            .Take((int)found[0].Last)
            .Reverse()
            .Select(each =>
                chains[each.Backup.History].AtRevision(each.Point.Revision, each.Point.Time) is { } chain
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
        var isInHole = RecoveryHole.FindAll(windows).Any(hole => found <= hole.From && hole.From < at);
        return
            (isInHole || (at - found).Duration() >= RecoveryWindow.MinGap)
            && !windows.Any(part => part.From <= at && at <= part.Until)
            && windows.LastOrDefault(part => part.Until < at) is { } before
            && windows.FirstOrDefault(part => part.From > at) is { } after
            ? $"{FormatTime(at)} is outside the recovery window; the nearest recovery points are"
                + $" {FormatTime(before.Until)} and {FormatTime(after.From)}: specify one of them"
            : null;
    }

    /// <summary>
    /// Uses the latest history that has the revision. If that history began at the revision and continues an earlier
    /// one, the earlier one has the revision's first state.
    /// </summary>
    static RecoveryPlan? AtRevision(IReadOnlyCollection<Manifest> backups, long revision, DateTimeOffset? asOf)
    {
        RecoveryPlan? found = null;
        foreach (var history in Histories(backups))
        {
            found = history.AtRevision(revision, asOf) ?? found;
            if (found is not null && (!(found.Chain[0].Previous >= revision) || found.State.Time <= asOf))
                break;
        }
        return found;
    }

    /// <summary>Groups backups by history, starting with the most recently extended history.</summary>
    static IEnumerable<BackupChains> Histories(IReadOnlyCollection<Manifest> backups) =>
        backups
            .GroupBy(backup => backup.History)
            .OrderByDescending(history => history.Max(backup => (backup.Sequence, backup.Time)))
            .Select(history => new BackupChains([.. history]));

    static string DescribeMissing(IReadOnlyCollection<Manifest> backups, long revision) =>
        AtRevision(backups, revision, DateTimeOffset.MaxValue) is { } later
            ? $"the backup of revision {revision} has expired or is damaged; to restore its keys with the leases, users"
                + $" and roles of a later backup, add --as-of {FormatTime(later.State.Time)}"
            : $"no backup contains revision {revision}{DescribeAvailable(backups)}";

    static string DescribeAvailable(IReadOnlyCollection<Manifest> backups) =>
        Newest(backups) is not { } newest
            ? "; no full backup exists"
            : $"; the latest recovery point is revision {newest.Until} at {FormatTime(newest.Chain[^1].Time)}, and the"
                + $" oldest is revision {backups.Where(backup => backup.IsFull).Min(backup => backup.To)}"
                + $" at {FormatTime(RecoveryWindow.FindAll(backups)[0].From)}";

    static string FormatTime(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);
}
