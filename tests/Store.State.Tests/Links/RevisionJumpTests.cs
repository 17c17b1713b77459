using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft.Membership;
using Store.State.Links;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class RevisionJumpTests
{
    const long NowMs = 1_800_000_000_000;

    static readonly long Expected = ClockRevisions.Above(2, NowMs);

    [Fact]
    public void A_restored_cluster_continues_at_the_clock_revision_with_the_same_data()
    {
        var original = TenantSteps.Start();
        original.Create("shop");
        original.GrantAs("root", 7);
        original.PutAs("root", "key", lease: 7);
        var restored = Start(original.Restored());
        var (data, auth) = (restored.Dump(), restored.View.Auth);

        Jump(restored);

        Assert.Equal((Expected, data), (restored.View.Revision.Value, restored.Dump()));
        Assert.Same(auth, restored.View.Auth);
        Assert.NotNull(restored.State.FindLease(new(7)));
        Assert.Equal(Expected, restored.View.CompactionPoints.Lowest);
        Assert.Equal(
            Expected,
            RevisionJump.FirstRevision(restored.View.Replication, restored.View.Replication.Epochs[0])
        );
        Assert.Equal(StoreError.None, restored.PutAs("root", "key"));
        Assert.Equal(Expected + 1, restored.Restored(new(BumpRevision: 0, MarkCompacted: false)).View.Revision.Value);
    }

    [Fact]
    public void A_jump_survives_a_restart_and_a_repeated_command_at_every_step_and_reads_the_clock_once()
    {
        var machine = Start(WithKey().Restored());
        for (var nowMs = NowMs - 1; IsPending(machine); nowMs++)
        {
            var command = Next(machine, nowMs)!;
            Assert.Equal(StoreError.None, Run(machine, command));
            Run(machine, command);
            machine.Reopen();
            Assert.Equal(IsPending(machine), machine.Put("key").Error != StoreError.None);
        }
        Assert.Equal(Expected + 1, machine.View.Revision.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_delayed_first_command_does_not_leave_a_link_behind(bool hadSites)
    {
        var machine = Start((hadSites ? SiteMachine.Primary("a").Machine : WithKey()).Restored());
        var delayed = Next(machine, NowMs)!;
        Jump(machine);
        Run(machine, delayed);
        Jump(machine);
        Assert.Null(machine.View.Replication.Cluster);
        Assert.Equal(StoreError.None, machine.Put("key").Error);
    }

    [Fact]
    public void The_index_that_a_restore_saved_is_usable_after_the_jump()
    {
        var machine = Start(WithKey().Restored());
        var restored = machine.View.Revision;
        Jump(machine);
        var keys = machine.Dump();
        machine.Reopen();

        Assert.True(machine.View.Revision > restored);
        Assert.Equal((restored, 0), (machine.View.SavedIndexRevision, machine.View.RowsIndexed));
        Assert.Equal(keys, machine.Dump());
    }

    [Fact]
    public void Only_the_leader_begins_and_any_member_continues()
    {
        var machine = Start(WithKey().Restored());
        Assert.Null(RevisionJump.Next(machine.View, isLeader: false, SiteMachine.NewEpoch()));
        Run(machine, Next(machine, NowMs)!);
        Assert.NotNull(RevisionJump.Next(machine.View, isLeader: false, SiteMachine.NewEpoch()));
    }

    [Fact]
    public void A_restore_that_keeps_the_revision_does_not_jump() =>
        Assert.All([WithKey(), SiteMachine.Primary("a").Machine], machine =>
            Assert.False(IsPending(Start(machine.Restored(new(BumpRevision: 0, MarkCompacted: false)))))
        );

    [Fact]
    public void A_cluster_that_an_earlier_version_has_served_does_not_jump()
    {
        var machine = Start(WithKey().Restored());
        machine.Run(
            new()
            {
                MemberAttributes = new() { MemberId = 1, ClientUrls = { "http://a:2379" } },
            }
        );
        Assert.False(IsPending(machine));
        machine.Run(new() { Recovery = SiteMachine.NewEpoch() });
        Assert.False(IsPending(machine));
    }

    [Fact]
    public void A_recovery_jumps_once_the_CORRUPT_alarm_is_cleared()
    {
        var machine = Start(WithKey());
        SetAlarm(AlarmRequest.Types.AlarmAction.Activate);
        machine.Run(new() { Recovery = RevisionJump.Request(SiteMachine.NewEpoch()) });
        Assert.False(IsPending(machine));
        SetAlarm(AlarmRequest.Types.AlarmAction.Deactivate);
        Jump(machine);
        Assert.Equal(Expected, machine.View.Revision.Value);

        void SetAlarm(AlarmRequest.Types.AlarmAction action) =>
            machine.Run(
                new()
                {
                    Alarm = new() { Action = action, Alarm = AlarmType.Corrupt },
                }
            );
    }

    [Fact]
    public void A_clone_of_a_site_jumps_without_outranking_the_original()
    {
        var primary = SiteMachine.Primary("a");
        var clone = Start(primary.Machine.Restored());
        Assert.False(RevisionJump.IsPending(clone.View, hasSites: true));

        Jump(clone);

        Assert.Equal(Expected, clone.View.Revision.Value);
        Assert.True(Ranks.Outranks(primary.Own.Latest, clone.View.Replication.Latest));
        Assert.Empty(clone.View.Replication.Record.Slots);
        primary.Contact(new SiteMachine("b", clone));
        Assert.Equal(ClusterRole.Primary, primary.Own.Role);
    }

    [Fact]
    public void Data_that_never_had_sites_jumps_and_then_waits_for_its_sites()
    {
        var machine = Start(WithKey().Restored());
        while (RevisionJump.IsPending(machine.View, hasSites: true))
            Assert.Equal(StoreError.None, Run(machine, Next(machine, NowMs)!));
        Assert.Equal(Expected, machine.View.Revision.Value);
        Assert.Equal(ClusterRole.Waiting, new SiteMachine("a", machine).Own.Role);
    }

    [Fact]
    public void A_second_forced_promotion_of_the_same_data_is_above_the_first_without_a_jump()
    {
        var primary = SiteMachine.Primary("a");
        var (first, second) = (primary.AddStandby("b"), primary.AddStandby("c"));
        first.FailOver();
        var seen = first.Machine.Put("key").Revision;
        second.FailOver();
        Assert.False(IsPending(second.Machine));
        Assert.True(second.Machine.View.CompactionPoints.Lowest > seen.Next.Value);
    }

    [Fact]
    public void A_cluster_that_has_served_rises_above_a_floor_once_and_keeps_its_members()
    {
        var floor = Expected + ClockRevisions.Bump;
        var machine = Start(WithKey());
        machine.Change(ConfigChangeKind.AddVoter, 2, "http://b:2380");
        var data = machine.Dump();

        RiseAbove(machine, floor, hasSites: false);

        Assert.True(machine.View.CompactionPoints.Lowest > floor);
        Assert.Equal((data, 2), (machine.Dump(), machine.View.Cluster.Members.Count));
        Assert.Equal(StoreError.None, machine.Put("key").Error);
    }

    [Fact]
    public void A_primary_below_a_floor_waits_for_its_sites_and_forks_above_it()
    {
        var primary = SiteMachine.Primary("a");
        var standby = primary.AddStandby("b");
        Assert.False(RevisionJump.IsPending(standby.Machine.View, hasSites: true, Expected));

        RiseAbove(primary.Machine, Expected, hasSites: true);

        Assert.Equal(ClusterRole.Waiting, primary.Own.Role);
        var fork = new SiteSurvey([]).ForkFor(primary.Machine.View, SiteMachine.NewEpoch(), Expected);
        Assert.Equal(StoreError.None, primary.Run(new() { FailOver = fork }));
        Assert.True(primary.Machine.View.CompactionPoints.Lowest > Expected);
        Assert.False(RevisionJump.IsPending(primary.Machine.View, hasSites: true, Expected));
    }

    static void RiseAbove(Machine machine, long floor, bool hasSites)
    {
        while (RevisionJump.IsPending(machine.View, hasSites, floor))
        {
            var next = new Epoch(SiteMachine.NewEpoch()) { PromotedTimeMs = NowMs };
            Assert.Equal(StoreError.None, Run(machine, RevisionJump.Next(machine.View, isLeader: true, next, floor)!));
            machine.Reopen();
        }
    }

    static Machine WithKey()
    {
        var machine = new Machine();
        machine.Put("key");
        return machine;
    }

    static Machine Start(Machine machine)
    {
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://a:2380");
        machine.Run(new() { Incarnation = new() { Value = SiteMachine.NewEpoch().Id } });
        return machine;
    }

    static bool IsPending(Machine machine) => RevisionJump.IsPending(machine.View, hasSites: false);

    static Command? Next(Machine machine, long nowMs) =>
        RevisionJump.Next(machine.View, isLeader: true, new Epoch(SiteMachine.NewEpoch()) { PromotedTimeMs = nowMs });

    static StoreError Run(Machine machine, Command command) => machine.Run(command).Error;

    static void Jump(Machine machine)
    {
        while (IsPending(machine))
            Assert.Equal(StoreError.None, Run(machine, Next(machine, NowMs)!));
    }
}
