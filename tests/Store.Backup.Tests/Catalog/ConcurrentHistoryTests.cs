using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Planning;
using Store.Backup.Restore;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

/// <summary>Two agents can both consider themselves active, and each then starts a history.</summary>
public sealed class ConcurrentHistoryTests
{
    static readonly Manifest[] Continued =
    [
        Full(10, at: 0) with
        {
            Sequence = 1,
        },
        Incremental(10, 30, at: 2) with
        {
            Sequence = 1,
        },
        Full(50, at: 4) with
        {
            Sequence = 2,
        },
        Incremental(50, 60, at: 5) with
        {
            Sequence = 2,
        },
    ];

    /// <summary>The backup of a lagging member has a lower revision than another agent's, but a later time.</summary>
    [Fact]
    public void Overlapping_backups_of_one_history_are_not_reported_as_a_gap()
    {
        const double Second = 1.0 / 3600;
        Manifest[] backups =
        [
            Full(10, at: 0),
            Incremental(10, 20, at: 1),
            Incremental(10, 40, at: 1 + Second),
            Incremental(20, 30, at: 1 + 2.5 * Second),
        ];
        var target = new RecoveryTarget.Time(backups[2].Time.AddMilliseconds(500));
        Assert.Equal(20, RecoveryPlanner.Find(new(backups, []), cluster: null, target).Until);
    }

    /// <summary>Times cannot distinguish an agent that extended a superseded history from a reverted disk.</summary>
    [Fact]
    public void A_later_backup_of_a_superseded_history_is_offered_by_its_revision()
    {
        Manifest[] backups =
        [
            Full(10, at: 0),
            Full(30, at: 2) with
            {
                History = "next",
                Sequence = 1,
            },
            Incremental(10, 50, at: 4),
        ];
        var failure = Assert.Throws<BackupException>(() =>
            RecoveryPlanner.Find(new(backups, []), cluster: null, new RecoveryTarget.Latest())
        );
        Assert.Matches("another history.*revision 50.*revision 30$", failure.Message);
    }

    [Theory]
    [InlineData(0.5, 10)]
    [InlineData(1.5, 20)]
    [InlineData(2.5, 30)]
    [InlineData(3.5, 40)]
    [InlineData(4.5, 50)]
    [InlineData(5.5, 60)]
    public void An_abandoned_history_does_not_make_a_time_ambiguous(double at, long revision)
    {
        var backups = WithOtherHistory(sequence: 1);
        Assert.Equal(revision, RecoveryPlan.Find(backups, new RecoveryTarget.Time(Time(at)), out _)?.Until);
        Assert.Empty(AmbiguousPeriod.FindAll(backups, Time(6)));
    }

    /// <summary>Reverting a virtual machine to a snapshot sets back both the revision and the clock.</summary>
    [Fact]
    public void A_later_history_that_repeats_a_time_makes_it_ambiguous() =>
        Assert.Null(RecoveryPlan.Find(WithOtherHistory(sequence: 3), new RecoveryTarget.Time(Time(2.5)), out _));

    [Fact]
    public void An_agent_shares_the_sequence_of_a_history_whose_full_backup_is_still_in_progress()
    {
        var early = Incremental(70, 80) with { History = "in progress", Sequence = 3 };
        Assert.Equal(3, NextBackup.NextSequence([.. Continued, early]));
        Assert.Equal(1, NextBackup.NextSequence([early with { Sequence = 1 }]));
    }

    static Manifest[] WithOtherHistory(long sequence) =>
        [
            .. Continued,
            Full(20, at: 1) with
            {
                History = "other",
                Sequence = sequence,
            },
            Incremental(20, 40, at: 3) with
            {
                History = "other",
                Sequence = sequence,
            },
        ];
}
