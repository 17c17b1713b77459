using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Xunit;
using static Store.Agent.Tests.TestManifests;

namespace Store.Agent.Tests;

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
