using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Xunit;

namespace Store.Backup.Tests;

public sealed class AgentStateTests
{
    readonly AgentState state = new();

    [Theory]
    [InlineData(918, 918)]
    [InlineData(5_000, 1_000)]
    public void The_recovery_window_never_starts_after_its_end(int nowMs, int expectedStartMs)
    {
        var backup = TestManifests.Full(to: 10, at: TimeSpan.FromMilliseconds(100).TotalHours);

        state.Observe(MemberAt(backup), new([backup], []), Lineage.Unknown, At(nowMs));

        Assert.Equal((At(expectedStartMs), At(nowMs)), (state.Status.RecoverableFrom, state.Status.RecoverableTo));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(11, true)]
    public void A_standby_without_its_source_keeps_only_a_failure_that_is_unresolved(int revision, bool isKept)
    {
        var backup = TestManifests.Full(to: 10, at: 0) with { Points = [new(10, At(5_000)) { LagMs = 3_000 }] };
        state.RecordFailure(new(BackupFailure.Unreachable, "the bucket did not respond"), At(6_000));

        state.Observe(MemberAt(backup) with { Revision = revision }, new([backup], []), Lineage.Unknown, At(9_000));

        Assert.Equal((At(2_000), isKept), (state.Status.RecoverableTo, state.Status.LastFailure is not null));
    }

    [Fact]
    public void The_status_follows_a_new_lineage_although_the_backups_are_the_same()
    {
        var (full, next) = (TestManifests.Full(to: 10), TestManifests.Incremental(from: 10, to: 20));
        var content = new CatalogContent([full, next], []);
        var lineage = new Lineage(next, Forks: []) { Checked = [full.History] };
        state.Observe(MemberAt(next), content, lineage, At(1_000));
        Assert.Equal(20, state.Status.RecoverableRevision);

        var forked = lineage with { Forks = [new(full.History, Shared: full.Position, IsClone: false)] };
        state.Observe(MemberAt(next), content, forked, At(1_000));

        Assert.Equal(10, state.Status.RecoverableRevision);
    }

    static DateTimeOffset At(int milliseconds) => TestManifests.Time(0).AddMilliseconds(milliseconds);

    static MemberStatus MemberAt(Manifest backup) =>
        new("1", 1, backup.To, backup.AppliedIndex, HasLeader: true, IsLeader: true, IsLearner: false);
}
