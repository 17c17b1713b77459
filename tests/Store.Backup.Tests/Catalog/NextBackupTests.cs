using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Planning;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

/// <summary>Tests which backup is due and which agent takes it.</summary>
public sealed class NextBackupTests
{
    static readonly BackupSchedule Schedule = new(TimeSpan.FromHours(6), TimeSpan.FromSeconds(2));

    static MemberStatus Member(
        ulong id,
        long revision = 100,
        ulong? applied = null,
        bool isLeader = false,
        bool hasLeader = true,
        bool isLearner = false
    ) => new(BackedUpMachine.ClusterId, id, revision, applied ?? (ulong)revision, hasLeader, isLeader, isLearner);

    static NextBackup Decide(MemberStatus member, double secondsLater, params Manifest[] backups) =>
        NextBackup.Decide(backups, member, Schedule, Time(0).AddSeconds(secondsLater), isFullInProgress: false);

    [Fact]
    public void The_first_backup_is_a_full_backup() => Assert.IsType<NextBackup.Full>(Decide(Member(1), 0));

    [Fact]
    public void An_incremental_backup_is_due_after_a_write_once_the_interval_has_elapsed()
    {
        var full = Full(100);
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 100), 9, full));
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 101), 1, full));
        Assert.Equal(new NextBackup.Incremental(full), Decide(Member(1, 101), 2, full));
    }

    [Fact]
    public void An_incremental_backup_covers_the_revisions_that_a_full_backup_lacks_because_they_were_compacted()
    {
        Manifest[] earlier = [Full(90, at: -1), Incremental(90, 100, at: -0.5)];
        var (complete, compacted) = (Full(110, compacted: 100), Full(110, compacted: 105));
        Assert.Equal(new NextBackup.Incremental(complete), Decide(Member(1, 111), 2, [.. earlier, complete]));
        Assert.Equal(new NextBackup.Incremental(earlier[1]), Decide(Member(1, 110), 2, [.. earlier, compacted]));
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 110), 99, [.. earlier, compacted, Incremental(100, 110)]));
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 110), 99, earlier[0], compacted));
    }

    [Fact]
    public void A_change_without_a_new_revision_is_backed_up_after_a_longer_interval()
    {
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 100, applied: 101), 29, Full(100)));
        Assert.IsType<NextBackup.Incremental>(Decide(Member(1, 100, applied: 101), 30, Full(100)));
    }

    [Fact]
    public void A_full_backup_is_due_again_after_its_interval() =>
        Assert.IsType<NextBackup.Full>(Decide(Member(1, 100), 6 * 3600, Full(100)));

    [Fact]
    public void A_new_encryption_key_starts_one_full_backup()
    {
        static NextBackup DecideWithNewKey(params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 100), Schedule, Time(1), isFullInProgress: false, keyId: "new");
        var earlier = Full(100) with { KeyId = "old" };
        Assert.IsType<NextBackup.Full>(DecideWithNewKey(earlier));
        Assert.IsType<NextBackup.Nothing>(DecideWithNewKey(earlier, Full(100, at: 0.5) with { KeyId = "new" }));
    }

    [Fact]
    public void Incremental_backups_continue_while_a_full_backup_is_in_progress()
    {
        Assert.IsType<NextBackup.Incremental>(
            NextBackup.Decide([Full(100)], Member(1, 101), Schedule, Time(7), isFullInProgress: true)
        );
        Assert.IsType<NextBackup.Nothing>(
            NextBackup.Decide([], Member(1, 101), Schedule, Time(7), isFullInProgress: true)
        );
    }

    [Fact]
    public void Incremental_backups_continue_from_the_first_full_backup_while_it_is_still_in_progress()
    {
        var (inProgress, incremental) = (Full(100), Incremental(100, 110, at: 1));
        NextBackup DecideDuring(Manifest inProgress, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 120), Schedule, Time(7), isFullInProgress: true, inProgress);
        Assert.Equal(new NextBackup.Incremental(inProgress), DecideDuring(inProgress));
        Assert.Equal(new NextBackup.Incremental(incremental), DecideDuring(inProgress, incremental));
        // The agent never extends a backup chain that belongs to an earlier history.
        Assert.Equal(
            new NextBackup.Incremental(incremental),
            DecideDuring(inProgress, Full(90) with { History = "earlier" }, incremental)
        );
        Assert.Null(RecoveryPlan.Newest([incremental]));
    }

    /// <summary>Extending the existing chain ensures that no revision is lost if the full backup fails.</summary>
    [Fact]
    public void Incremental_backups_continue_the_existing_chain_while_a_later_full_backup_is_in_progress()
    {
        var (first, last) = (Full(100), Incremental(100, 110, at: 1));
        Assert.Equal(
            new NextBackup.Incremental(last),
            NextBackup.Decide(
                [first, last],
                Member(1, 130),
                Schedule,
                Time(7),
                isFullInProgress: true,
                inProgress: Full(120, at: 2)
            )
        );
    }

    [Fact]
    public void A_requested_full_backup_is_taken_once()
    {
        var (older, old, request) = (Full(90), Full(100, at: 1), new FullBackupRequest(Full(100, at: 1).Id, Time(1.5)));
        bool StartsFullBackup(FullBackupRequest request, double at, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 100), Schedule, Time(at), isFullInProgress: false, null, [request])
            is NextBackup.Full;
        Assert.True(StartsFullBackup(request, 2, older, old));
        Assert.False(StartsFullBackup(request, 2, older, old, Full(100, at: 1.7)));
        // A full backup that was already in progress satisfies the request.
        Assert.False(StartsFullBackup(request, 2, older, old, Full(100, at: 1.4)));
        // If the latest full backup was deleted, its predecessor does not satisfy the request.
        Assert.True(StartsFullBackup(request, 2, older));
        Assert.False(StartsFullBackup(new FullBackupRequest("", Time(1.5)), 2, older));
    }

    /// <summary>The last backup was timestamped by a clock that was set too far ahead.</summary>
    [Fact]
    public void A_future_timestamp_neither_delays_backups_nor_repeats_a_requested_full_backup()
    {
        var (full, ahead) = (Full(100), Incremental(100, 110, at: 0.05));
        Assert.Equal(new NextBackup.Incremental(ahead), Decide(Member(1, 111), 3, full, ahead));
        NextBackup DecideWithRequest(double at, FullBackupRequest request, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 100), Schedule, Time(at), isFullInProgress: false, null, [request]);
        foreach (var at in new[] { 1.05, 9 })
        {
            var future = Full(100, at) with { Sequence = 1 };
            var request = new FullBackupRequest(future.Id, Time(1));
            Assert.IsType<NextBackup.Full>(DecideWithRequest(1, request, full, future));
            Assert.IsType<NextBackup.Nothing>(
                DecideWithRequest(1.02, request, full, future, Full(100, at: 1.01) with { Sequence = 2 })
            );
        }
    }

    [Fact]
    public void Followers_rank_before_the_leader()
    {
        MemberStatus[] members =
        [
            Member(1, isLeader: true),
            Member(2),
            Member(3),
            Member(4, isLearner: true),
            Member(5, hasLeader: false),
        ];
        Assert.Equal(
            [2, 0, 1, null, null, null],
            new ulong[] { 1, 2, 3, 4, 5, 6 }.Select(id => AgentRanking.RankOf(id, AgentRanking.Order(members)))
        );
        Assert.Equal(0, AgentRanking.RankOf(1, AgentRanking.Order([Member(1, isLeader: true)])));
    }

    [Fact]
    public void A_standby_agent_takes_over_when_a_backup_is_overdue()
    {
        var incremental = new NextBackup.Incremental(Full(1));
        Assert.True(AgentRanking.ShouldTakeBackup(0, null, incremental));
        Assert.False(AgentRanking.ShouldTakeBackup(1, null, incremental));
        Assert.False(AgentRanking.ShouldTakeBackup(1, AgentRanking.TakeoverDelay / 2, incremental));
        Assert.True(AgentRanking.ShouldTakeBackup(1, AgentRanking.TakeoverDelay, incremental));
        Assert.False(AgentRanking.ShouldTakeBackup(1, AgentRanking.TakeoverDelay, new NextBackup.Full("")));
        Assert.True(
            AgentRanking.ShouldTakeBackup(
                1,
                AgentRanking.TakeoverDelay,
                new NextBackup.Full("") { StartsHistory = true }
            )
        );
        Assert.False(AgentRanking.ShouldTakeBackup(2, AgentRanking.TakeoverDelay, incremental));
        Assert.False(AgentRanking.ShouldTakeBackup(null, 100 * AgentRanking.TakeoverDelay, incremental));
    }
}
