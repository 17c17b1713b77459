using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Membership;
using Store.State.Membership;
using Xunit;

namespace Store.State.Tests;

public sealed class DiskSpaceTests
{
    readonly Machine machine = new();

    public DiskSpaceTests()
    {
        for (ulong id = 1; id <= 3; id++)
            machine.Change(ConfigChangeKind.AddVoter, id);
        machine.Put("old");
    }

    [Fact]
    public void Writes_stop_only_when_a_quorum_depends_on_a_full_disk()
    {
        Assert.Equal(DiskLevel.Low, Report(1, isLow: true));
        Assert.Equal(StoreError.None, machine.Put("a").Error);
        Assert.Empty(machine.View.Cluster.Alarms);

        Assert.Equal(DiskLevel.Full, Report(2, isLow: true));
        machine.Reopen();
        Assert.Null(Report(2, isLow: true));
        Assert.Equal((StoreError.NoSpace, StoreError.NoSpace), (machine.Put("a").Error, machine.Grant(1).Error));
        Assert.Equal((StoreError.None, StoreError.None), (machine.Delete("old").Error, machine.Compact(3).Error));

        Assert.Equal(DiskLevel.Sufficient, Report(1, isLow: false));
        Assert.Equal(DiskLevel.Low, Report(3, isLow: false, isLeader: true));
        Assert.Equal(StoreError.None, machine.Put("a").Error);
    }

    [Fact]
    public void An_unreachable_member_does_not_count_toward_the_quorum() =>
        Assert.Equal(DiskLevel.Full, Report(1, isLow: true, unreachable: 3));

    [Fact]
    public void The_leader_clears_the_alarm_of_a_member_that_went_down_with_a_full_disk()
    {
        Report(1, isLow: true, unreachable: 3);

        Assert.Equal(DiskLevel.Low, Report(2, isLow: false, unreachable: 1, isLeader: true));
        Assert.Equal(StoreError.None, machine.Put("a").Error);
        Assert.Empty(machine.View.Cluster.Alarms);
    }

    [Fact]
    public void A_follower_with_fewer_connections_does_not_override_the_leader()
    {
        Report(1, isLow: true, unreachable: 3);
        Assert.Equal(DiskLevel.Low, Report(2, isLow: false, isLeader: true));

        Assert.Null(Report(1, isLow: true, unreachable: 3));
        Assert.Null(Report(2, isLow: false, isLeader: true));
        Assert.Equal(DiskLevel.Full, Report(2, isLow: false, unreachable: 3, isLeader: true));
    }

    [Fact]
    public void A_disk_alarm_is_unaffected_by_the_quota_and_returns_after_a_disarm_on_the_next_report()
    {
        machine.Run(
            new()
            {
                Put = new() { Key = Machine.Text("a") },
                QuotaBytes = 1,
            }
        );
        Report(1, isLow: true, unreachable: 3);
        Assert.True(machine.View.Cluster.IsFull);

        machine.Run(
            new()
            {
                Alarm = new()
                {
                    Action = AlarmRequest.Types.AlarmAction.Deactivate,
                    MemberID = 1,
                    Alarm = AlarmType.Nospace,
                },
            }
        );
        Assert.Equal(StoreError.None, machine.Put("a").Error);
        Assert.Equal(DiskLevel.Full, Report(1, isLow: true, unreachable: 3, isLeader: true));
        Assert.True(machine.View.Cluster.IsFull);
    }

    [Fact]
    public void Removing_the_member_with_the_full_disk_clears_its_alarm()
    {
        Report(1, isLow: true, unreachable: 3);
        machine.Change(ConfigChangeKind.Remove, 1);
        machine.Reopen();

        Assert.Equal(StoreError.None, machine.Put("a").Error);
    }

    DiskLevel? Report(ulong member, bool isLow, ulong unreachable = 0, bool isLeader = false)
    {
        var report = DiskSpaceRule.NextReport(new(member), isLow, isLeader, machine.View.Cluster, id =>
            id.Value != unreachable && id.Value != member
        );
        if (report is not null)
            machine.Run(new() { DiskSpace = report });
        return report?.Level;
    }
}
