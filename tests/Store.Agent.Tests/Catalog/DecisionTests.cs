using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Members;
using Xunit;
using static Store.Agent.Tests.ManifestOf;

namespace Store.Agent.Tests;

/// <summary>Which backup is due, and whose turn it is.</summary>
public sealed class DecisionTests
{
    static readonly BackupSchedule Schedule = new(TimeSpan.FromHours(6), TimeSpan.FromSeconds(2));

    static MemberStatus Member(
        ulong id,
        long revision = 100,
        ulong? applied = null,
        bool leads = false,
        bool hasLeader = true,
        bool learns = false
    ) => new(BackedUpMachine.ClusterId, id, revision, applied ?? (ulong)revision, hasLeader, leads, learns);

    static NextBackup Decide(MemberStatus member, double secondsLater, params Manifest[] backups) =>
        NextBackup.Decide(backups, member, Schedule, Time(0).AddSeconds(secondsLater), isFullUnderWay: false);

    [Fact]
    public void The_first_backup_is_a_full_one() => Assert.IsType<NextBackup.Full>(Decide(Member(1), 0));

    [Fact]
    public void A_delta_is_due_when_there_are_writes_and_the_interval_is_over()
    {
        var full = Full(100);
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 100), 9, full));
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 101), 1, full));
        Assert.Equal(new NextBackup.Delta(full), Decide(Member(1, 101), 2, full));
    }

    [Fact]
    public void A_change_without_a_revision_waits_longer()
    {
        Assert.IsType<NextBackup.Nothing>(Decide(Member(1, 100, applied: 101), 29, Full(100)));
        Assert.IsType<NextBackup.Delta>(Decide(Member(1, 100, applied: 101), 30, Full(100)));
    }

    [Fact]
    public void A_full_backup_is_due_again_after_its_interval() =>
        Assert.IsType<NextBackup.Full>(Decide(Member(1, 100), 6 * 3600, Full(100)));

    [Fact]
    public void Deltas_go_on_while_a_full_backup_is_under_way()
    {
        Assert.IsType<NextBackup.Delta>(
            NextBackup.Decide([Full(100)], Member(1, 101), Schedule, Time(7), isFullUnderWay: true)
        );
        Assert.IsType<NextBackup.Nothing>(
            NextBackup.Decide([], Member(1, 101), Schedule, Time(7), isFullUnderWay: true)
        );
    }

    [Fact]
    public void While_the_first_full_backup_of_a_history_is_stored_deltas_go_on_from_where_it_will_end()
    {
        var (begun, delta) = (Full(100), Delta(100, 110, at: 1));
        NextBackup While(Manifest begun, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 120), Schedule, Time(7), isFullUnderWay: true, begun);
        Assert.Equal(new NextBackup.Delta(begun), While(begun));
        Assert.Equal(new NextBackup.Delta(delta), While(begun, delta));
        // Of an earlier history nothing leads on.
        Assert.Equal(new NextBackup.Delta(delta), While(begun, Full(90) with { History = "earlier" }, delta));
        Assert.Null(RecoveryPlan.Newest([delta]));
    }

    /// <summary>Should the full one fail, no revision is missing.</summary>
    [Fact]
    public void While_a_later_full_backup_is_stored_deltas_go_on_from_what_is_there()
    {
        var (first, last) = (Full(100), Delta(100, 110, at: 1));
        Assert.Equal(
            new NextBackup.Delta(last),
            NextBackup.Decide(
                [first, last],
                Member(1, 130),
                Schedule,
                Time(7),
                isFullUnderWay: true,
                begun: Full(120, at: 2)
            )
        );
    }

    [Fact]
    public void A_full_backup_that_is_asked_for_is_taken_once()
    {
        var (older, old, wanted) = (Full(90), Full(100, at: 1), new FullBackupRequest(Full(100, at: 1).Id, Time(1.5)));
        bool IsTaken(FullBackupRequest wanted, double at, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 100), Schedule, Time(at), isFullUnderWay: false, null, wanted)
            is NextBackup.Full;
        Assert.True(IsTaken(wanted, 2, older, old));
        Assert.False(IsTaken(wanted, 2, older, old, Full(100, at: 1.7)));
        // One that was under way already.
        Assert.False(IsTaken(wanted, 2, older, old, Full(100, at: 1.4)));
        // The newest was deleted: the one before it is no newer one.
        Assert.True(IsTaken(wanted, 2, older));
        Assert.False(IsTaken(new FullBackupRequest("", Time(1.5)), 2, older));
    }

    /// <summary>The clock of the last backup was ahead.</summary>
    [Fact]
    public void After_a_clock_was_ahead_backups_go_on_at_once_and_one_that_is_asked_for_is_taken_once()
    {
        var (full, ahead) = (Full(100), Delta(100, 110, at: 0.05));
        Assert.Equal(new NextBackup.Delta(ahead), Decide(Member(1, 111), 3, full, ahead));
        NextBackup Asked(double at, FullBackupRequest wanted, params Manifest[] backups) =>
            NextBackup.Decide(backups, Member(1, 100), Schedule, Time(at), isFullUnderWay: false, null, wanted);
        foreach (var at in new[] { 1.05, 9 })
        {
            var future = Full(100, at) with { Sequence = 1 };
            var wanted = new FullBackupRequest(future.Id, Time(1));
            Assert.IsType<NextBackup.Full>(Asked(1, wanted, full, future));
            Assert.IsType<NextBackup.Nothing>(
                Asked(1.02, wanted, full, future, Full(100, at: 1.01) with { Sequence = 2 })
            );
        }
    }

    [Fact]
    public void Followers_come_first_and_the_leader_last()
    {
        MemberStatus[] members =
        [
            Member(1, leads: true),
            Member(2),
            Member(3),
            Member(4, learns: true),
            Member(5, hasLeader: false),
        ];
        Assert.Equal(
            [2, 0, 1, null, null, null],
            new ulong[] { 1, 2, 3, 4, 5, 6 }.Select(id => AgentRanking.RankOf(id, AgentRanking.Order(members)))
        );
        Assert.Equal(0, AgentRanking.RankOf(1, AgentRanking.Order([Member(1, leads: true)])));
    }

    [Fact]
    public void Who_is_behind_takes_the_turn_when_a_backup_stays_due()
    {
        var delta = new NextBackup.Delta(Full(1));
        Assert.True(AgentRanking.IsMine(0, null, delta));
        Assert.False(AgentRanking.IsMine(1, null, delta));
        Assert.False(AgentRanking.IsMine(1, AgentRanking.TakeoverDelay / 2, delta));
        Assert.True(AgentRanking.IsMine(1, AgentRanking.TakeoverDelay, delta));
        Assert.False(AgentRanking.IsMine(1, AgentRanking.TakeoverDelay, new NextBackup.Full("")));
        Assert.False(AgentRanking.IsMine(2, AgentRanking.TakeoverDelay, delta));
        Assert.False(AgentRanking.IsMine(null, 100 * AgentRanking.TakeoverDelay, delta));
    }
}
