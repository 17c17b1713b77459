using Store.Protocol.History;
using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;

namespace Store.History.Health;

/// <summary>Decides what is known about each period of the past.</summary>
/// <param name="Oldest">The start of the history that the caller can read on this member.</param>
/// <param name="LastUndated">See <see cref="HistoryReader.LastUndated"/>.</param>
sealed record HistoryCoverage(
    HistoryScope Scope,
    ResolvedRevision Oldest,
    long LastUndated,
    ReplicationView Replication,
    long NowMs
)
{
    public const string NotBackedUp = "The single changes of this period are in no backup.";

    public bool MayReadCompacted { get; init; }

    public BackupState Backups { get; init; } = new(HasAgent: false, Status: null);

    /// <summary>Whether the member has every change since the caller's keyspace was created.</summary>
    public bool IsComplete => Oldest.Revision <= Math.Max(Revision.Initial.Value, Scope.Created);

    /// <summary>A shadow's epochs before its latest new timeline describe other data.</summary>
    IEnumerable<Epoch> Epochs =>
        Replication.Epochs.Skip(
            Replication.Epochs.ToList().FindLastIndex(epoch => epoch.Cause == EpochCause.NewTimeline)
        );

    /// <summary>Describes a shadow's gap or new timeline, or a restore.</summary>
    public static Period PeriodOf(Epoch epoch) =>
        new()
        {
            Kind = epoch.Cause == EpochCause.Gap ? PeriodKind.Gap : PeriodKind.EarlierSet,
            FromMs = epoch.StartRevisionTimeMs,
            UntilMs = epoch.PromotedTimeMs,
            FirstRevision = epoch.Cause == EpochCause.Gap ? epoch.StartRevision + 1 : 0,
            LastRevision = epoch.Cause == EpochCause.Gap ? epoch.InitialRevision : 0,
            Explanation = epoch.Cause switch
            {
                EpochCause.Gap => "etcd compacted changes before the shadow had received them. Only their net effect"
                    + " can be listed, from the backups.",
                EpochCause.NewTimeline => "etcd was restored or replaced. Its former history is not listed here, but"
                    + " in an earlier backup set; see 'store backup-sets'.",
                _ => $"The cluster was restored to revision {epoch.StartRevision}. The writes that this discarded are"
                    + " not listed here, but may be in an earlier backup set; see 'store backup-sets'.",
            },
        };

    public Coverage Describe()
    {
        var gaps = Gaps().Where(gap => gap.LastRevision > Scope.Created).ToList();
        var lag = StandbyLag.Of(Replication, NowMs);
        var replacements = Epochs
            .Where(epoch => epoch is { Cause: EpochCause.NewTimeline } or { Cause: EpochCause.Restore, Rank: null })
            .Where(epoch => epoch.Cause == EpochCause.NewTimeline || epoch.StartRevision >= Scope.Created)
            .Select(PeriodOf);
        var followsGap = gaps.Exists(gap => gap.LastRevision == Oldest.Revision);
        var coverage = new Coverage
        {
            BackupRevision = !IsComplete && MayReadCompacted && Backups.HasAgent ? Oldest.Revision : 0,
            FollowsGap = followsGap,
        };
        if (!IsComplete)
            coverage.Periods.Add(
                Compacted(gaps.Find(gap => gap.LastRevision == Oldest.Revision)?.FromMs ?? Oldest.TimeMs)
            );
        coverage.Periods.Add(gaps.Concat(replacements).OrderBy(period => period.UntilMs));
        if (LastUndated > Oldest.Revision)
            coverage.Periods.Add(Undated());
        coverage.Periods.Add(Retained(untilMs: lag is null ? 0 : Math.Max(Oldest.TimeMs, lag.SinceMs)));
        if (lag is not null)
            coverage.Periods.Add(
                new Period
                {
                    Kind = PeriodKind.Lag,
                    FromMs = lag.SinceMs,
                    Explanation = $"These changes have not arrived yet. {lag.Cause}",
                }
            );
        return coverage;
    }

    IEnumerable<Period> Gaps()
    {
        var missed = Epochs.Where(epoch => epoch.Cause == EpochCause.Gap).Select(PeriodOf).ToList();
        // etcd may have compacted again before it sent the copy, with which the history still starts.
        if (missed is [.., var latest] && LastUndated >= Scope.Floor)
            latest.LastRevision = Math.Max(latest.LastRevision, Scope.Floor);
        var holes =
            from hole in Backups.Status?.Holes ?? []
            where hole.FirstRevision <= Math.Min(hole.LastRevision, Oldest.Revision)
            where
                !missed.Exists(gap => gap.FirstRevision <= hole.LastRevision && hole.FirstRevision <= gap.LastRevision)
            select new Period
            {
                Kind = PeriodKind.Gap,
                FromMs = hole.FromMs,
                UntilMs = hole.LastRevision > Oldest.Revision ? Oldest.TimeMs : hole.UntilMs,
                FirstRevision = hole.FirstRevision,
                LastRevision = Math.Min(hole.LastRevision, Oldest.Revision),
                Explanation = NotBackedUp,
            };
        return missed.Concat(holes);
    }

    Period Compacted(long untilMs)
    {
        var period = new Period { UntilMs = untilMs };
        if (!MayReadCompacted && (Scope.Floor < Scope.Horizon || Backups.HasAgent))
            period.Explanation = $"Reading these changes requires the role {AuthView.History}.";
        else if (!Backups.HasAgent)
            period.Explanation = "This member does not have these changes, and no backup agent is connected to it.";
        else if (
            Backups.Status is { RecoverableFromMs: > 0 } status
            && status.RecoverableFromMs < untilMs
            && status.RecoverableRevision >= Oldest.Revision
        )
            (period.Kind, period.FromMs, period.Explanation) = (
                PeriodKind.Backups,
                status.RecoverableFromMs,
                "The backups have every change of this period, and may have earlier ones."
            );
        else
            (period.Kind, period.Explanation) = (PeriodKind.Backups, "The backups may have some of these changes.");
        if (period.Kind == PeriodKind.Backups && Backups.Status is { NeedsPrivateKey: true })
            period.Explanation += " Without the private key, the agent can read at most the last two hours.";
        return period;
    }

    Period Undated() =>
        new()
        {
            Kind = PeriodKind.Undated,
            UntilMs = Oldest.TimeMs,
            FirstRevision = Oldest.Revision + 1,
            LastRevision = LastUndated,
            Explanation = "This member has these changes, but not the times at which they were made.",
        };

    Period Retained(long untilMs) =>
        new()
        {
            Kind = PeriodKind.History,
            FromMs = Oldest.TimeMs,
            UntilMs = untilMs,
            Explanation = Replication.Cluster is { IsShadow: true }
                ? "This member has every change, with the time at which the shadow received it."
                : "This member has every change.",
        };
}
