using Store.Agent.Catalog;
using Store.Agent.Format;
using Xunit;
using static Store.Agent.Tests.ManifestOf;

namespace Store.Agent.Tests;

public sealed class RecoveryPlanTests
{
    static string Chain(IReadOnlyCollection<Manifest> backups, RecoveryTarget target) =>
        RecoveryPlan.Find(backups, target, out var why) is { } plan
            ? $"{string.Join(' ', plan.Chain.Select(Words))} until {plan.Until}"
            : why;

    static string Words(Manifest backup) => backup.IsFull ? $"{backup.To}" : $"{backup.From}-{backup.To}";

    static string At(long revision, params Manifest[] backups) => Chain(backups, new RecoveryTarget.Revision(revision));

    [Fact]
    public void A_chain_begins_at_the_newest_full_backup_before_the_revision() =>
        Assert.Equal(
            "200 200-210 210-220 until 215",
            At(215, Full(100), Delta(100, 200), Full(200), Delta(200, 210), Delta(210, 220), Delta(220, 230))
        );

    [Fact]
    public void A_full_backup_that_is_missing_is_bridged_by_deltas() =>
        Assert.Equal("100 100-200 200-210 until 210", At(210, Full(100), Delta(100, 200), Delta(200, 210)));

    [Fact]
    public void Merged_deltas_are_preferred_to_what_they_were_made_of_and_overlaps_do_no_harm() =>
        Assert.Equal(
            "100 100-160 150-200 until 200",
            At(200, Full(100), Delta(100, 110), Delta(110, 150), Delta(100, 160, level: 1), Delta(150, 200))
        );

    [Fact]
    public void A_gap_is_not_stepped_over_but_a_later_full_backup_may_hold_the_revision()
    {
        Assert.Equal("200 until 150", At(150, Full(100), Delta(100, 120), Delta(130, 160), Full(200, compacted: 140)));
        Assert.StartsWith(
            "no backup holds revision 125; the newest that can be restored is revision 200",
            At(125, Full(100), Delta(100, 120), Full(200, compacted: 140)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_latest_is_what_can_be_reached_however_much_lies_behind_a_gap() =>
        Assert.Equal(
            "100 100-120 until 120",
            Chain([Full(100), Delta(100, 120), Delta(130, 160)], new RecoveryTarget.Latest())
        );

    [Fact]
    public void A_moment_is_the_last_known_one_before_it()
    {
        Manifest[] backups = [Full(100, at: 0), Delta(100, 120, at: 1), Delta(120, 140, at: 2)];
        Assert.Equal("100 100-120 until 120", Chain(backups, new RecoveryTarget.Time(Time(1.9))));
        Assert.Equal("100 100-120 120-140 until 140", Chain(backups, new RecoveryTarget.Time(Time(2))));
        Assert.StartsWith(
            "no backup is from 2026-11-23T00:29:00Z or before",
            Chain(backups, new RecoveryTarget.Time(Time(-1.0 / 60))),
            StringComparison.Ordinal
        );
    }

    /// <summary>Monday 18:30 and Tuesday 18:30 are kept, and nothing in between.</summary>
    [Fact]
    public void A_moment_whose_deltas_are_gone_is_refused_and_the_nearest_two_are_named()
    {
        Manifest[] backups = [Full(100, at: 18), Full(200, at: 42), Delta(200, 210, at: 43), Delta(210, 220, at: 60)];
        string Then(double at) => Chain(backups, new RecoveryTarget.Time(Time(at)));
        Assert.Equal(
            "the state of 2026-11-24T14:00:00Z is not kept; the nearest that are, are of 2026-11-23T18:30:00Z"
                + " and 2026-11-24T18:30:00Z: ask for one of these two",
            Then(37.5)
        );
        Assert.Equal(("100 until 100", "200 until 200"), (Then(18), Then(42)));
        // Somebody who writes minutes only means the backup that has seconds.
        Assert.Equal("100 until 100", Then(18.05));
        // Nothing was written between two deltas, or since the last.
        Assert.Equal(("200 200-210 until 210", "200 200-210 210-220 until 220"), (Then(50), Then(99)));
    }

    [Fact]
    public void Where_nothing_was_written_between_two_full_backups_no_moment_is_missing()
    {
        Manifest[] backups = [Full(100, at: 18), Full(100, at: 42), Full(200, at: 66)];
        Assert.Equal("100 until 100", Chain(backups, new RecoveryTarget.Time(Time(37.5))));
        Assert.StartsWith("the state of", Chain(backups, new RecoveryTarget.Time(Time(50))), StringComparison.Ordinal);
        Assert.Equal([(Time(18), Time(42)), (Time(66), Time(66))], RecoveryWindow.Of(backups).Select(Ends));
    }

    /// <summary>The last writes before a full backup may be in no delta. Compaction is another matter: it leaves a
    /// hole.</summary>
    [Fact]
    public void Where_deltas_are_still_there_a_pause_before_a_full_backup_is_no_gap()
    {
        Manifest[] Of(long compacted) => [Full(100), Delta(100, 110, at: 1), Full(112, at: 6, compacted)];
        Assert.Equal([(Time(0), Time(6))], RecoveryWindow.Of(Of(compacted: 110)).Select(Ends));
        Assert.Equal([(Time(0), Time(1)), (Time(6), Time(6))], RecoveryWindow.Of(Of(compacted: 111)).Select(Ends));
        Assert.Equal("100 100-110 until 110", Chain(Of(compacted: -1), new RecoveryTarget.Time(Time(5))));
    }

    /// <summary>No agent ran meanwhile, and its next backup could not go on from the last.</summary>
    [Fact]
    public void A_history_that_begins_after_a_compaction_leaves_a_gap_before_it()
    {
        Manifest[] Of(long compacted) =>
            [Full(100), Delta(100, 110, at: 1), Full(130, at: 6, compacted) with { History = "after" }];
        Assert.Equal([(Time(0), Time(6))], RecoveryWindow.Of(Of(compacted: 110)).Select(Ends));
        Assert.Equal([(Time(0), Time(1)), (Time(6), Time(6))], RecoveryWindow.Of(Of(compacted: 111)).Select(Ends));
        Assert.StartsWith(
            "the state of 2026-11-23T05:30:00Z is not kept",
            Chain(Of(compacted: 111), new RecoveryTarget.Time(Time(5))),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void What_is_said_to_be_kept_is_found_by_the_time_that_is_said()
    {
        var odd = Time(18).AddMilliseconds(123.4);
        Manifest[] backups = [Full(100) with { Points = [new(100, odd)] }, Full(200, at: 42)];
        var (from, until) = Ends(RecoveryWindow.Of(backups)[0]);
        Assert.Equal((Time(18).AddSeconds(1), from), (from, until));
        Assert.Equal("100 until 100", Chain(backups, new RecoveryTarget.Time(from)));
    }

    [Fact]
    public void A_plan_tells_the_moment_that_it_takes()
    {
        Manifest[] backups =
        [
            Full(100, at: 0),
            Delta(100, 140, at: 2) with
            {
                Points = [new(120, Time(1)), new(140, Time(2))],
            },
            Delta(140, 140, at: 5) with
            {
                AppliedIndex = 999,
            },
        ];
        DateTimeOffset Moment(RecoveryTarget target) => RecoveryPlan.Find(backups, target, out _)!.Moment;
        Assert.Equal(Time(1), Moment(new RecoveryTarget.Time(Time(1.5))));
        Assert.Equal(Time(2), Moment(new RecoveryTarget.Time(Time(3))));
        Assert.Equal(Time(1), Moment(new RecoveryTarget.Revision(130)));
        Assert.Equal(Time(5), Moment(new RecoveryTarget.Latest()));
    }

    static (DateTimeOffset, DateTimeOffset) Ends(RecoveryWindow kept) => (kept.From, kept.Until);

    [Fact]
    public void A_merged_delta_still_knows_the_moments_in_it()
    {
        var merged = Delta(100, 140, at: 2) with
        {
            Points = MergePolicy.Points([Delta(100, 120, at: 1), Delta(120, 140, at: 2)]),
        };
        Assert.Equal("100 100-140 until 120", Chain([Full(100), merged], new RecoveryTarget.Time(Time(1.5))));
    }

    [Fact]
    public void In_place_of_a_damaged_one_the_chain_goes_as_far_as_it_is_sound()
    {
        Manifest[] backups = [Full(50), Full(100), Delta(100, 120), Delta(120, 140), Delta(140, 160)];
        string Without(params int[] damaged) =>
            RecoveryPlan.Newest(backups)!.Avoid([.. damaged.Select(index => backups[index])], backups) is { } plan
                ? $"{plan.Chain[^1].From}-{plan.Chain[^1].To} until {plan.Until}"
                : "nothing";
        Assert.Equal("120-140 until 140", Without(4));
        Assert.Equal("100-120 until 120", Without(3));
        Assert.Equal("0-100 until 100", Without(2));
        Assert.Equal("0-50 until 50", Without(1));
        Assert.Equal("nothing", Without(0, 1));
    }

    [Fact]
    public void Leases_alone_that_are_damaged_cost_the_revision_that_they_came_with()
    {
        var quiet = Delta(120, 120, at: 2) with { AppliedIndex = 999 };
        Manifest[] backups = [Full(100), Delta(100, 120, at: 1), quiet];
        Assert.Equal(119, RecoveryPlan.Newest(backups)!.Avoid([quiet], backups)!.Until);
    }

    [Fact]
    public void What_merging_left_behind_leads_around_a_damaged_one_as_far_as_it_is_chosen()
    {
        Manifest[] backups = [Full(100), Delta(100, 110), Delta(110, 130), Delta(100, 130, level: 1)];
        Assert.Equal(110, RecoveryPlan.Newest(backups)!.Avoid([backups[3]], backups)!.Until);
    }

    [Fact]
    public void What_changed_without_a_revision_comes_last()
    {
        var quiet = Delta(120, 120, at: 2) with { AppliedIndex = 999 };
        Assert.Equal(
            "100 100-120 120-120 until 120",
            Chain([Full(100), Delta(100, 120, at: 1), quiet], new RecoveryTarget.Latest())
        );
    }

    [Fact]
    public void Backups_of_two_histories_never_make_one_state()
    {
        Manifest[] backups =
        [
            Full(100, at: 0),
            Delta(100, 120, at: 1),
            Full(90, at: 2) with
            {
                History = "put back",
            },
            Delta(90, 100, at: 3) with
            {
                History = "put back",
            },
            Delta(100, 130, at: 4) with
            {
                History = "put back",
            },
        ];
        Assert.Equal("90 90-100 100-130 until 130", Chain(backups, new RecoveryTarget.Latest()));
        Assert.Equal("90 90-100 100-130 until 120", At(120, backups));
        Assert.Equal("100 100-120 until 120", Chain(backups, new RecoveryTarget.Time(Time(1.5))));
        Assert.Equal("90 until 90", Chain(backups, new RecoveryTarget.Time(Time(2.5))));
    }

    [Fact]
    public void Without_a_full_backup_there_is_nothing() =>
        Assert.Equal("there is no full backup", Chain([Delta(1, 2)], new RecoveryTarget.Latest()));

    [Fact]
    public void Thirty_two_deltas_of_a_level_in_a_row_are_merged()
    {
        var deltas = Enumerable.Range(0, MergePolicy.RunLength).Select(i => Delta(100 + i, 101 + i)).ToList();
        Assert.Null(MergePolicy.Next(deltas.Skip(1)));
        Assert.Equal(deltas, MergePolicy.Next([.. deltas, Delta(500, 501), Full(100)])!.Deltas);
        // With a gap the count begins anew.
        Assert.Null(MergePolicy.Next(deltas.Where(delta => delta.From != 110)));
        Assert.Null(MergePolicy.Next(deltas.Select((delta, i) => delta with { Level = i % 2 })));
    }

    [Fact]
    public void Long_deltas_are_put_together_once_and_short_ones_among_them_are_still_merged()
    {
        IEnumerable<Manifest> Deltas(int level, int from, int count, long bytes) =>
            Enumerable.Range(from, count).Select(i => Delta(i, i + 1, level: level) with { PlainBytes = bytes });
        Assert.True(MergePolicy.Next(Deltas(0, 100, MergePolicy.RunLength, 10), shortBytesMax: 320)!.IsRewritten);
        Assert.False(MergePolicy.Next(Deltas(0, 100, MergePolicy.RunLength, 11), shortBytesMax: 320)!.IsRewritten);
        Assert.Null(MergePolicy.Next(Deltas(1, 100, 2 * MergePolicy.RunLength, 11), shortBytesMax: 320));
        var behind = MergePolicy.Next(
            [.. Deltas(1, 100, 5, 300), .. Deltas(1, 105, MergePolicy.RunLength, 10)],
            shortBytesMax: 320
        );
        Assert.Equal((105, true), (behind!.Deltas[0].From, behind.IsRewritten));
    }
}
