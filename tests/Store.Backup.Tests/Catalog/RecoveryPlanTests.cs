using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class RecoveryPlanTests
{
    static string Chain(IReadOnlyCollection<Manifest> backups, RecoveryTarget target) =>
        RecoveryPlan.Find(backups, target, out var reason) is { } plan
            ? $"{string.Join(' ', plan.Chain.Select(Format))} until {plan.Until}"
            : reason;

    static string Format(Manifest backup) => backup.IsFull ? $"{backup.To}" : $"{backup.From}-{backup.To}";

    static string At(long revision, params Manifest[] backups) => Chain(backups, new RecoveryTarget.Revision(revision));

    [Fact]
    public void A_chain_begins_at_the_newest_full_backup_before_the_revision() =>
        Assert.Equal(
            "200 200-210 210-220 until 215",
            At(
                215,
                Full(100),
                Incremental(100, 200),
                Full(200),
                Incremental(200, 210),
                Incremental(210, 220),
                Incremental(220, 230)
            )
        );

    [Fact]
    public void Incremental_backups_bridge_a_missing_full_backup() =>
        Assert.Equal("100 100-200 200-210 until 210", At(210, Full(100), Incremental(100, 200), Incremental(200, 210)));

    [Fact]
    public void Merged_incremental_backups_are_preferred_to_their_sources_and_may_overlap() =>
        Assert.Equal(
            "100 100-160 150-200 until 200",
            At(
                200,
                Full(100),
                Incremental(100, 110),
                Incremental(110, 150),
                Incremental(100, 160, level: 1),
                Incremental(150, 200)
            )
        );

    [Fact]
    public void A_gap_is_never_skipped_but_a_later_full_backup_may_contain_the_revision()
    {
        Assert.Equal(
            "200 until 150",
            At(150, Full(100), Incremental(100, 120), Incremental(130, 160), Full(200, compacted: 140))
        );
        Assert.Matches(
            "^no backup .*revision 125;.*latest.*revision 200 at ",
            At(125, Full(100), Incremental(100, 120), Full(200, compacted: 140))
        );
    }

    [Fact]
    public void The_latest_recovery_point_ignores_backups_after_a_gap() =>
        Assert.Equal(
            "100 100-120 until 120",
            Chain([Full(100), Incremental(100, 120), Incremental(130, 160)], new RecoveryTarget.Latest())
        );

    [Fact]
    public void A_point_in_time_resolves_to_the_last_recovery_point_at_or_before_it()
    {
        Manifest[] backups = [Full(100, at: 0), Incremental(100, 120, at: 1), Incremental(120, 140, at: 2)];
        Assert.Equal("100 100-120 until 120", Chain(backups, new RecoveryTarget.Time(Time(1.9))));
        Assert.Equal("100 100-120 120-140 until 140", Chain(backups, new RecoveryTarget.Time(Time(2))));
        Assert.Matches(
            "^no backup .*before 2026-11-23T00:29:00Z",
            Chain(backups, new RecoveryTarget.Time(Time(-1.0 / 60)))
        );
    }

    /// <summary>
    /// The backups from Monday 18:30 and Tuesday 18:30 are retained, and all backups between them have expired.
    /// </summary>
    [Fact]
    public void A_time_outside_the_recovery_window_is_rejected_with_the_two_nearest_recovery_points()
    {
        Manifest[] backups =
        [
            Full(100, at: 18),
            Full(200, at: 42),
            Incremental(200, 210, at: 43),
            Incremental(210, 220, at: 60),
        ];
        string ChainAt(double at) => Chain(backups, new RecoveryTarget.Time(Time(at)));
        Assert.Matches(
            "^2026-11-24T14:00:00Z .*recovery window.*2026-11-23T18:30:00Z.*2026-11-24T18:30:00Z",
            ChainAt(37.5)
        );
        Assert.Equal(("100 until 100", "200 until 200"), (ChainAt(18), ChainAt(42)));
        // A time that is specified only to the minute matches a backup whose timestamp has seconds.
        Assert.Equal("100 until 100", ChainAt(18.05));
        // No writes occurred between the two incremental backups or after the last one.
        Assert.Equal(("200 200-210 until 210", "200 200-210 210-220 until 220"), (ChainAt(50), ChainAt(99)));
    }

    [Fact]
    public void The_recovery_window_has_no_gap_between_two_full_backups_of_the_same_revision()
    {
        Manifest[] backups = [Full(100, at: 18), Full(100, at: 42), Full(200, at: 66)];
        Assert.Equal("100 until 100", Chain(backups, new RecoveryTarget.Time(Time(37.5))));
        Assert.Contains(
            "outside the recovery window",
            Chain(backups, new RecoveryTarget.Time(Time(50))),
            StringComparison.Ordinal
        );
        Assert.Equal([(Time(18), Time(42)), (Time(66), Time(66))], RecoveryWindow.FindAll(backups).Select(Bounds));
    }

    /// <summary>
    /// The last writes before a full backup may not be in any incremental backup. The recovery window has a gap only if
    /// those revisions were compacted before the full backup.
    /// </summary>
    [Fact]
    public void A_pause_between_incremental_backups_and_the_next_full_backup_is_not_a_gap()
    {
        Manifest[] Of(long compacted) => [Full(100), Incremental(100, 110, at: 1), Full(112, at: 6, compacted)];
        Assert.Equal([(Time(0), Time(6))], RecoveryWindow.FindAll(Of(compacted: 110)).Select(Bounds));
        Assert.Equal(
            [(Time(0), Time(1)), (Time(6), Time(6))],
            RecoveryWindow.FindAll(Of(compacted: 111)).Select(Bounds)
        );
        Assert.Equal("100 100-110 until 110", Chain(Of(compacted: -1), new RecoveryTarget.Time(Time(5))));
    }

    /// <summary>No agent was running during the gap, so the next backup could not extend the existing chain.</summary>
    [Fact]
    public void A_history_that_begins_after_a_compaction_leaves_a_gap_before_it()
    {
        Manifest[] Of(long compacted) =>
            [Full(100), Incremental(100, 110, at: 1), Full(130, at: 6, compacted) with { History = "after" }];
        Assert.Equal([(Time(0), Time(6))], RecoveryWindow.FindAll(Of(compacted: 110)).Select(Bounds));
        Assert.Equal(
            [(Time(0), Time(1)), (Time(6), Time(6))],
            RecoveryWindow.FindAll(Of(compacted: 111)).Select(Bounds)
        );
        Assert.Matches(
            "^2026-11-23T05:30:00Z .*recovery window",
            Chain(Of(compacted: 111), new RecoveryTarget.Time(Time(5)))
        );
    }

    [Fact]
    public void The_reported_start_of_a_recovery_window_can_be_restored()
    {
        var fractional = Time(18).AddMilliseconds(123.4);
        Manifest[] backups = [Full(100) with { Points = [new(100, fractional)] }, Full(200, at: 42)];
        var (from, until) = Bounds(RecoveryWindow.FindAll(backups)[0]);
        Assert.Equal((Time(18).AddSeconds(1), from), (from, until));
        Assert.Equal("100 until 100", Chain(backups, new RecoveryTarget.Time(from)));
    }

    [Fact]
    public void A_plan_reports_its_recovery_time()
    {
        Manifest[] backups =
        [
            Full(100, at: 0),
            Incremental(100, 140, at: 2) with
            {
                Points = [new(120, Time(1)), new(140, Time(2))],
            },
            Incremental(140, 140, at: 5) with
            {
                AppliedIndex = 999,
            },
        ];
        DateTimeOffset RecoveryTimeOf(RecoveryTarget target) => RecoveryPlan.Find(backups, target, out _)!.RecoveryTime;
        Assert.Equal(Time(1), RecoveryTimeOf(new RecoveryTarget.Time(Time(1.5))));
        Assert.Equal(Time(2), RecoveryTimeOf(new RecoveryTarget.Time(Time(3))));
        Assert.Equal(Time(1), RecoveryTimeOf(new RecoveryTarget.Revision(130)));
        Assert.Equal(Time(5), RecoveryTimeOf(new RecoveryTarget.Latest()));
    }

    static (DateTimeOffset, DateTimeOffset) Bounds(RecoveryWindow kept) => (kept.From, kept.Until);

    [Fact]
    public void A_merged_incremental_backup_preserves_its_recovery_points()
    {
        var merged = Incremental(100, 140, at: 2) with
        {
            Points = MergePolicy.Points([Incremental(100, 120, at: 1), Incremental(120, 140, at: 2)]),
        };
        Assert.Equal("100 100-140 until 120", Chain([Full(100), merged], new RecoveryTarget.Time(Time(1.5))));
    }

    [Fact]
    public void The_fallback_for_a_damaged_backup_is_the_intact_part_of_the_chain()
    {
        Manifest[] backups = [Full(50), Full(100), Incremental(100, 120), Incremental(120, 140), Incremental(140, 160)];
        string Without(params int[] damaged) =>
            RecoveryPlan.Newest(backups)!.FindFallback([.. damaged.Select(index => backups[index])], backups)
                is { } plan
                ? $"{plan.Chain[^1].From}-{plan.Chain[^1].To} until {plan.Until}"
                : "nothing";
        Assert.Equal("120-140 until 140", Without(4));
        Assert.Equal("100-120 until 120", Without(3));
        Assert.Equal("0-100 until 100", Without(2));
        Assert.Equal("0-50 until 50", Without(1));
        Assert.Equal("nothing", Without(0, 1));
    }

    [Fact]
    public void A_damaged_backup_with_only_lease_changes_falls_back_to_the_previous_state()
    {
        var leaseOnly = Incremental(120, 120, at: 2) with { AppliedIndex = 999 };
        Manifest[] backups = [Full(100), Incremental(100, 120, at: 1), leaseOnly];
        Assert.Equal(120, RecoveryPlan.Newest(backups)!.FindFallback([leaseOnly], backups)!.Until);
    }

    [Fact]
    public void Sources_left_over_from_a_merge_provide_a_fallback_for_a_damaged_merged_backup()
    {
        Manifest[] backups = [Full(100), Incremental(100, 110), Incremental(110, 130), Incremental(100, 130, level: 1)];
        Assert.Equal(110, RecoveryPlan.Newest(backups)!.FindFallback([backups[3]], backups)!.Until);
    }

    [Fact]
    public void A_backup_without_a_new_revision_is_last_in_the_chain()
    {
        var leaseOnly = Incremental(120, 120, at: 2) with { AppliedIndex = 999 };
        Assert.Equal(
            "100 100-120 120-120 until 120",
            Chain([Full(100), Incremental(100, 120, at: 1), leaseOnly], new RecoveryTarget.Latest())
        );
    }

    [Fact]
    public void A_chain_never_combines_backups_of_two_histories()
    {
        Manifest[] backups =
        [
            Full(100, at: 0),
            Incremental(100, 120, at: 1),
            Full(90, at: 2) with
            {
                History = "restored",
            },
            Incremental(90, 100, at: 3) with
            {
                History = "restored",
            },
            Incremental(100, 130, at: 4) with
            {
                History = "restored",
            },
        ];
        Assert.Equal("90 90-100 100-130 until 130", Chain(backups, new RecoveryTarget.Latest()));
        Assert.Equal("90 90-100 100-130 until 120", At(120, backups));
        Assert.Equal("100 100-120 until 120", Chain(backups, new RecoveryTarget.Time(Time(1.5))));
        Assert.Equal("90 until 90", Chain(backups, new RecoveryTarget.Time(Time(2.5))));
    }

    [Fact]
    public void No_recovery_plan_exists_without_a_full_backup() =>
        Assert.StartsWith(
            "no full backup",
            Chain([Incremental(1, 2)], new RecoveryTarget.Latest()),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_run_of_32_consecutive_incremental_backups_of_the_same_level_is_merged()
    {
        var incrementals = Enumerable
            .Range(0, MergePolicy.RunLength)
            .Select(i => Incremental(100 + i, 101 + i))
            .ToList();
        Assert.Null(MergePolicy.Next(incrementals.Skip(1)));
        Assert.Equal(incrementals, MergePolicy.Next([.. incrementals, Incremental(500, 501), Full(100)])!.Incrementals);
        // Only consecutive incremental backups count toward a merge.
        Assert.Null(MergePolicy.Next(incrementals.Where(incremental => incremental.From != 110)));
        Assert.Null(MergePolicy.Next(incrementals.Select((incremental, i) => incremental with { Level = i % 2 })));
    }

    [Fact]
    public void Large_incremental_backups_are_packed_only_once_and_later_small_ones_are_still_merged()
    {
        IEnumerable<Manifest> Incrementals(int level, int from, int count, long bytes) =>
            Enumerable.Range(from, count).Select(i => Incremental(i, i + 1, level: level) with { PlainBytes = bytes });
        Assert.True(
            MergePolicy.Next(Incrementals(0, 100, MergePolicy.RunLength, 10), maxRewriteBytes: 320)!.IsRewritten
        );
        Assert.False(
            MergePolicy.Next(Incrementals(0, 100, MergePolicy.RunLength, 11), maxRewriteBytes: 320)!.IsRewritten
        );
        Assert.Null(MergePolicy.Next(Incrementals(1, 100, 2 * MergePolicy.RunLength, 11), maxRewriteBytes: 320));
        var laterRun = MergePolicy.Next(
            [.. Incrementals(1, 100, 5, 300), .. Incrementals(1, 105, MergePolicy.RunLength, 10)],
            maxRewriteBytes: 320
        );
        Assert.Equal((105, true), (laterRun!.Incrementals[0].From, laterRun.IsRewritten));
    }
}
