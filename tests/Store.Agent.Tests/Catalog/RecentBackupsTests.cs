using Store.Agent.Catalog;
using Store.Agent.Format;
using Xunit;
using static Store.Agent.Tests.TestManifests;

namespace Store.Agent.Tests;

public sealed class RecentBackupsTests
{
    [Fact]
    public void A_full_backup_is_read_only_for_revisions_that_no_incremental_backup_has()
    {
        var (before, full, after) = (Incremental(10, 20), Full(23, at: 1, compacted: 15), Incremental(23, 30, at: 2));
        var backups = Of(Full(10), before, full, after);

        Assert.Same(before, backups.Next(17, 0));
        Assert.Same(full, backups.Next(20, 0));
        Assert.Same(after, backups.Next(23, 23));
        Assert.Null(backups.Next(30, 30));
    }

    [Fact]
    public void Revisions_that_were_compacted_before_a_full_backup_are_a_gap() =>
        Assert.Null(Of(Full(10), Full(23, at: 1, compacted: 15), Incremental(23, 30, at: 2)).Next(10, 10));

    [Fact]
    public void A_backup_without_revisions_is_read_for_its_users_and_leases()
    {
        var idle = Incremental(10, 10, at: 1) with { AppliedIndex = 12 };
        var backups = Of(Full(10), idle);

        Assert.Same(idle, backups.Next(10, 10));
        Assert.Null(backups.Next(10, 12));
        Assert.Equal(Time(1), backups.TimeOf(10));
    }

    [Fact]
    public void An_abandoned_history_is_never_continued()
    {
        var backups = Of(Full(10), Incremental(10, 20), Full(15, at: 1) with { History = "recovered", Sequence = 1 });

        Assert.Null(backups.Next(15, 15));
        Assert.True(backups.MayBeOfOtherHistory(20));
        Assert.False(backups.MayBeOfOtherHistory(21));
    }

    static RecentBackups Of(params Manifest[] backups) => new(backups, RecoveryPlan.Newest(backups)!);
}
