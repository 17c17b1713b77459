using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Commands;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class QuotaTests
{
    const long Limit = 10_000;

    static ApplyResult Put(Machine machine, string key, int valueBytes, long quota = Limit) =>
        machine.Run(
            new()
            {
                QuotaBytes = quota,
                Put = new() { Key = Machine.Text(key), Value = Machine.Text(new string('x', valueBytes)) },
            }
        );

    static Machine CreateFullMachine()
    {
        var machine = new Machine();
        for (var i = 0; i < 4; i++)
            Assert.Equal(StoreError.None, Put(machine, "a", 2000).Error);
        Assert.Equal(StoreError.NoSpace, Put(machine, "a", 2000).Error);
        return machine;
    }

    static Command Deletion =>
        new()
        {
            QuotaBytes = Limit,
            DeleteRange = new() { Key = Machine.Text("a") },
        };

    static Command Compaction(long revision) =>
        new()
        {
            QuotaBytes = Limit,
            Compaction = new() { Revision = revision },
        };

    [Fact]
    public void A_write_that_exceeds_the_quota_is_rejected_entirely_and_raises_the_alarm()
    {
        var machine = CreateFullMachine();
        Assert.Equal(new Revision(5), machine.View.Revision);
        Assert.Equal(AlarmType.Nospace, Assert.Single(machine.View.Cluster.Alarms).Alarm);
        Assert.Equal(StoreError.NoSpace, Put(machine, "small", 1).Error);
        Assert.Equal(
            StoreError.NoSpace,
            machine
                .Run(
                    new()
                    {
                        QuotaBytes = Limit,
                        LeaseGrant = new() { ID = 1, TTL = 5 },
                    }
                )
                .Error
        );
        Assert.Equal(
            StoreError.NoSpace,
            machine
                .Run(
                    new()
                    {
                        QuotaBytes = Limit,
                        Txn = new() { Failure = { new RequestOp { RequestPut = new() { Key = Machine.Text("b") } } } },
                    }
                )
                .Error
        );
    }

    [Fact]
    public void Leases_count_toward_the_quota_until_they_are_revoked()
    {
        var machine = new Machine();
        StoreError grant(long id) =>
            machine
                .Run(
                    new()
                    {
                        QuotaBytes = Limit,
                        LeaseGrant = new() { ID = id, TTL = 9_000_000_000 },
                    }
                )
                .Error;

        var id = 1L;
        while (id < Limit && grant(id) == StoreError.None)
            id++;
        Assert.InRange(id, 2, Limit / 100);
        Assert.InRange(machine.View.LiveBytes, 1, Limit);
        Assert.Equal(StoreError.NoSpace, Put(machine, "a", 1).Error);

        var full = machine.View.LiveBytes;
        machine.Reopen();
        Assert.Equal(full, machine.View.LiveBytes);
        Assert.Equal(StoreError.NoSpace, grant(id));

        for (var revoked = 1; revoked < id; revoked++)
            machine.Run(
                new()
                {
                    QuotaBytes = Limit,
                    LeaseRevoke = new() { ID = revoked },
                }
            );
        Assert.Equal(0, machine.View.LiveBytes);
        Assert.Empty(machine.View.Cluster.Alarms);
        Assert.Equal(StoreError.None, grant(id));
    }

    [Fact]
    public void Deletes_and_compaction_succeed_over_quota_and_clear_the_alarm()
    {
        var machine = CreateFullMachine();
        Assert.Equal(StoreError.None, machine.Run(Deletion).Error);
        Assert.Single(machine.View.Cluster.Alarms);
        Assert.Equal(StoreError.None, machine.Run(Compaction(3)).Error);
        Assert.Empty(machine.View.Cluster.Alarms);
        Assert.Equal(StoreError.None, Put(machine, "b", 500).Error);
    }

    [Fact]
    public void A_larger_quota_clears_the_alarm_with_the_next_command()
    {
        var machine = CreateFullMachine();
        Assert.Equal(StoreError.None, Put(machine, "b", 1, quota: 2 * Limit).Error);
        Assert.Empty(machine.View.Cluster.Alarms);
    }

    [Fact]
    public void Every_rejected_write_raises_the_alarm_even_a_put_larger_than_the_quota()
    {
        var machine = new Machine();
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal(StoreError.NoSpace, Put(machine, "huge", 2 * (int)Limit).Error);
            Assert.Single(machine.View.Cluster.Alarms);
        }
        Assert.Equal(StoreError.None, Put(machine, "small", 1).Error);
        Assert.Empty(machine.View.Cluster.Alarms);
    }

    [Fact]
    public void The_alarm_and_its_reason_survive_a_restart()
    {
        var machine = CreateFullMachine();
        machine.Reopen();
        Assert.Single(machine.View.Cluster.Alarms);
        machine.Run(Compaction(5));
        Assert.Empty(machine.View.Cluster.Alarms);
        machine.Reopen();
        Assert.Empty(machine.View.Cluster.Alarms);
    }

    [Fact]
    public void A_manually_raised_alarm_remains_until_it_is_disarmed()
    {
        var machine = new Machine();
        AlarmRequest alarm(AlarmRequest.Types.AlarmAction action) =>
            new()
            {
                Action = action,
                MemberID = 5,
                Alarm = AlarmType.Nospace,
            };
        var raised = (AlarmResponse)
            machine.Run(new() { Alarm = alarm(AlarmRequest.Types.AlarmAction.Activate) }).Response!;
        Assert.Equal(5UL, Assert.Single(raised.Alarms).MemberID);
        var again = (AlarmResponse)
            machine.Run(new() { Alarm = alarm(AlarmRequest.Types.AlarmAction.Activate) }).Response!;
        Assert.Equal(raised.Alarms, again.Alarms);
        Assert.Equal(StoreError.NoSpace, Put(machine, "a", 1).Error);
        Assert.Single(((AlarmResponse)machine.Run(new() { Alarm = new() }).Response!).Alarms);
        var cleared = (AlarmResponse)
            machine.Run(new() { Alarm = alarm(AlarmRequest.Types.AlarmAction.Deactivate) }).Response!;
        Assert.Single(cleared.Alarms);
        Assert.Equal(StoreError.None, Put(machine, "a", 1).Error);
    }

    [Fact]
    public void A_cluster_with_a_CORRUPT_alarm_accepts_only_alarm_requests()
    {
        var machine = new Machine();
        machine.Run(
            new()
            {
                Alarm = new()
                {
                    Action = AlarmRequest.Types.AlarmAction.Activate,
                    MemberID = 5,
                    Alarm = AlarmType.Corrupt,
                },
            }
        );
        Assert.Equal(StoreError.CorruptCluster, Put(machine, "a", 1).Error);
        Assert.Equal(StoreError.CorruptCluster, machine.Delete("a").Error);
        Assert.Equal(StoreError.None, machine.Run(new() { Alarm = new() }).Error);
    }
}
