using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Controllers;
using Operator.Controller.KubernetesApi;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>What comes with a new operator, and not by anybody's wish for this cluster.</summary>
public sealed class RolloutTests
{
    const string Newer = "localhost/store:v2";

    [Fact]
    public void The_default_image_is_settled_when_a_cluster_forms()
    {
        var diagnosis = Planner.Diagnose(Served().View());
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(World.Image, status.DefaultImage);
        var forming = Planner.Diagnose(new World().Named().View());
        Assert.Null(StatusReport.Build(forming, Planner.Decide(forming), error: null).DefaultImage);
    }

    [Fact]
    public void Another_default_waits_for_its_turn_and_the_cluster_is_ready_meanwhile()
    {
        var view = (Served().View() with { DefaultImage = Newer }).With(new RolloutObservation { IsAdmitted = false });
        var diagnosis = Planner.Diagnose(view);
        var plan = Planner.Decide(diagnosis);
        Assert.Null(plan.Step);
        Assert.Equal(Reason.RolloutThrottled, Assert.Single(plan.Blocked).Reason);
        var ready = StatusReport.Build(diagnosis, plan, error: null).Conditions!.Single(one => one.Type == "Ready");
        Assert.Equal("True", ready.Status);
        Assert.Equal(
            new TakeDefaultImage(Newer),
            Planner.Decide(Planner.Diagnose(view.With(new RolloutObservation { IsAdmitted = true }))).Step
        );
    }

    [Fact]
    public void Who_is_ill_takes_up_nothing_new()
    {
        var world = Served().Member(2, member => member.Starting());
        var plan = Planner.Decide(Planner.Diagnose(world.View() with { DefaultImage = Newer }));
        Assert.Equal((null, 0), (plan.Step, plan.Blocked.Count(blocked => blocked.Rule == RuleId.Roll)));
    }

    /// <summary>The chart named an image that nobody has, and was corrected. No member would ever be well from
    /// it.</summary>
    [Fact]
    public void A_default_from_which_nobody_can_start_is_left_without_a_turn()
    {
        const string Typo = "localhost/store:typo";
        var world = Served().DefaultImage(Typo).Status(status => status with { DefaultImage = Typo });
        foreach (var number in new[] { 1, 2 })
            world.Member(number, member => member.SetImage = World.Image);
        world.Member(3, member => member.WaitsWith("ErrImagePull", "no such image"));
        Assert.Null(world.Plan().Step);
        var corrected = (world.View() with { DefaultImage = Newer }).With(
            new RolloutObservation { IsAdmitted = false }
        );
        Assert.Equal(new TakeDefaultImage(Newer), Planner.Decide(Planner.Diagnose(corrected)).Step);
    }

    [Fact]
    public void Pods_that_a_new_operator_makes_otherwise_wait_and_those_of_a_new_spec_do_not()
    {
        var world = Served();
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.PodImage = "localhost/store:as-the-former-operator-made-it");
        Assert.Equal(
            Reason.RolloutThrottled,
            Planner
                .Decide(Planner.Diagnose(world.View().With(new RolloutObservation { IsAdmitted = false })))
                .Blocked.Single()
                .Reason
        );
        world.Spec(spec => spec with { Server = new ServerSpec { LogLevel = "Warn" } });
        Assert.NotNull(
            Planner.Decide(Planner.Diagnose(world.View().With(new RolloutObservation { IsAdmitted = false }))).Step
        );
    }

    [Fact]
    public void Who_has_begun_goes_on_after_the_operator_was_restarted()
    {
        var world = Served();
        world.Member(1, member => member.PodImage = "localhost/store:as-the-former-operator-made-it");
        Assert.NotNull(
            Planner.Decide(Planner.Diagnose(world.View().With(new RolloutObservation { IsAdmitted = false }))).Step
        );
    }

    [Fact]
    public void A_few_have_a_turn_and_none_for_ever()
    {
        var time = new FakeTimeProvider();
        var turns = new RolloutLimiter(maxClusters: 2, time);
        ObjectKey[] keys = [new("a", "1"), new("a", "2"), new("a", "3")];
        Assert.Equal([true, true, false], keys.Select(key => turns.Saw(key, waits: true, isDone: false)));
        turns.Saw(keys[0], waits: false, isDone: true);
        Assert.True(turns.Saw(keys[2], waits: true, isDone: false));
        Assert.False(turns.Saw(keys[0], waits: true, isDone: false));
        time.Advance(TimeSpan.FromHours(1));
        Assert.True(turns.Saw(keys[0], waits: true, isDone: false));
        Assert.Equal([true, false, false], keys.Select(turns.Has));
    }

    [Fact]
    public void A_clock_that_is_set_back_keeps_nobody_waiting()
    {
        var time = new SettableClock();
        var turns = new RolloutLimiter(maxClusters: 1, time);
        Assert.True(turns.Saw(new("a", "1"), waits: true, isDone: false));
        time.Ahead = -TimeSpan.FromDays(1);
        time.Advance(TimeSpan.FromHours(1));
        Assert.True(turns.Saw(new("a", "2"), waits: true, isDone: false));
    }

    /// <summary>Timestamps go on evenly whatever the wall clock is set to.</summary>
    sealed class SettableClock : FakeTimeProvider
    {
        public TimeSpan Ahead { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;

        public override long GetTimestamp() => base.GetUtcNow().Ticks;
    }

    [Fact]
    public void A_tenant_whose_clusters_never_get_done_holds_up_one_turn()
    {
        var turns = new RolloutLimiter(maxClusters: 2, new FakeTimeProvider());
        ObjectKey[] his = [new("his", "1"), new("his", "2")];
        Assert.All(his, key => Assert.True(turns.Saw(key, waits: true, isDone: false)));
        Assert.True(turns.Saw(new("other", "1"), waits: true, isDone: false));
        Assert.Single(his, turns.Has);
        Assert.All(his, key => Assert.False(turns.Saw(key, waits: true, isDone: false)));
        Assert.False(turns.Saw(new("third", "1"), waits: true, isDone: false));
    }

    [Fact]
    public void Nobody_waits_for_clusters_that_never_get_done_in_however_many_namespaces()
    {
        var time = new FakeTimeProvider();
        var turns = new RolloutLimiter(maxClusters: 3, time);
        string[] his = ["his-1", "his-2", "his-3"];
        Assert.All(his, name => Assert.True(turns.Saw(new(name, "1"), waits: true, isDone: false)));
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.True(turns.Saw(new("other", "1"), waits: true, isDone: false));
        turns.Saw(new("other", "1"), waits: false, isDone: true);

        // His others come first again, and give way to whoever has none.
        Assert.All(his, name => Assert.True(turns.Saw(new(name, "2"), waits: true, isDone: false)));
        foreach (var name in (string[])["other", "third", "fourth"])
            Assert.True(turns.Saw(new(name, "2"), waits: true, isDone: false));
        Assert.All(his, name => Assert.False(turns.Has(new(name, "2"))));
        Assert.All(his, name => Assert.True(turns.Has(new(name, "1"))));
    }

    [Fact]
    public void An_image_with_which_no_cluster_gets_done_comes_to_one_more_every_five_minutes()
    {
        var time = new FakeTimeProvider();
        var turns = new RolloutLimiter(maxClusters: 3, time);
        var next = 0;
        for (var minute = 0; minute < 30; minute += 5)
        {
            for (var tries = 0; tries < 10; tries++)
            {
                if (turns.Saw(new($"team-{next}", "1"), waits: true, isDone: false))
                    next++;
            }
            time.Advance(TimeSpan.FromMinutes(5));
        }
        Assert.Equal(3 + 5, next);
    }

    /// <summary>Three members, from whose spec all served.</summary>
    static World Served()
    {
        var world = new World().Formed(3);
        return world
            .Revision(world)
            .Status(status =>
                status with
                {
                    DefaultImage = World.Image,
                    Update = new UpdateStatus
                    {
                        Stable = "the former template",
                        StableImage = World.Image,
                        StableRevision = SpecRevisions.NameOf(world.Cluster()),
                    },
                }
            );
    }
}
