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

/// <summary>
/// Tests rolling updates that are caused by an operator upgrade and not by a change to the cluster spec.
/// </summary>
public sealed class RolloutTests
{
    const string NewerImage = "localhost/store:v2";

    [Fact]
    public void The_default_image_is_recorded_once_a_cluster_has_bootstrapped()
    {
        var diagnosis = Planner.Diagnose(Stable().View());
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(World.Image, status.DefaultImage);
        var bootstrapping = Planner.Diagnose(new World().TokenAssigned().View());
        Assert.Null(StatusReport.Build(bootstrapping, Planner.Decide(bootstrapping), error: null).DefaultImage);
    }

    [Fact]
    public void A_new_default_image_waits_for_a_rollout_slot_while_the_cluster_stays_ready()
    {
        var view = (Stable().View() with { DefaultImage = NewerImage }).With(
            new RolloutObservation { IsAdmitted = false }
        );
        var diagnosis = Planner.Diagnose(view);
        var plan = Planner.Decide(diagnosis);
        Assert.Null(plan.Step);
        Assert.Equal(Reason.RolloutThrottled, Assert.Single(plan.Blocked).Reason);
        var ready = StatusReport.Build(diagnosis, plan, error: null).Conditions!.Single(one => one.Type == "Ready");
        Assert.Equal("True", ready.Status);
        Assert.Equal(
            new AdoptDefaultImage(NewerImage),
            Planner.Decide(Planner.Diagnose(view.With(new RolloutObservation { IsAdmitted = true }))).Step
        );
    }

    [Fact]
    public void An_unhealthy_cluster_does_not_adopt_a_new_default_image()
    {
        var world = Stable().Member(2, member => member.Starting());
        var plan = Planner.Decide(Planner.Diagnose(world.View() with { DefaultImage = NewerImage }));
        Assert.Equal((null, 0), (plan.Step, plan.Blocked.Count(blocked => blocked.Rule == RuleId.RollingUpdate)));
    }

    /// <summary>
    /// The chart specified a default image that does not exist, and the chart was then corrected. The cluster would
    /// never become healthy with the previous default image.
    /// </summary>
    [Fact]
    public void A_default_image_that_cannot_start_is_replaced_without_waiting_for_a_rollout_slot()
    {
        const string MistypedImage = "localhost/store:typo";
        var world = Stable().DefaultImage(MistypedImage).Status(status => status with { DefaultImage = MistypedImage });
        foreach (var number in new[] { 1, 2 })
            world.Member(number, member => member.SetImage = World.Image);
        world.Member(3, member => member.WaitingWithReason("ErrImagePull", "no such image"));
        Assert.Null(world.Plan().Step);
        var corrected = (world.View() with { DefaultImage = NewerImage }).With(
            new RolloutObservation { IsAdmitted = false }
        );
        Assert.Equal(new AdoptDefaultImage(NewerImage), Planner.Decide(Planner.Diagnose(corrected)).Step);
    }

    [Fact]
    public void Template_changes_from_an_operator_upgrade_are_throttled_but_spec_changes_are_not()
    {
        var world = Stable();
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.PodImage = "localhost/store:previous-operator");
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
    public void A_change_of_a_setting_that_is_never_rolled_back_needs_no_rollout_slot()
    {
        var world = Stable();
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.PodImage = "localhost/store:previous-spec");
        world.Spec(spec => spec with { Replication = Site.Sites });
        var plan = Planner.Decide(Planner.Diagnose(world.View().With(new RolloutObservation { IsAdmitted = false })));
        Assert.Equal((RuleNames.RollingUpdate, 0), (plan.Rule, plan.Blocked.Count));
    }

    [Fact]
    public void A_rolling_update_in_progress_continues_after_an_operator_restart()
    {
        var world = Stable();
        world.Member(1, member => member.PodImage = "localhost/store:previous-operator");
        Assert.NotNull(
            Planner.Decide(Planner.Diagnose(world.View().With(new RolloutObservation { IsAdmitted = false }))).Step
        );
    }

    [Fact]
    public void Rollout_slots_are_limited_and_expire()
    {
        var time = new FakeTimeProvider();
        var limiter = new RolloutLimiter(maxClusters: 2, time);
        ObjectKey[] keys = [new("a", "1"), new("a", "2"), new("a", "3")];
        Assert.Equal([true, true, false], keys.Select(key => limiter.Update(key, isWaiting: true, isDone: false)));
        limiter.Update(keys[0], isWaiting: false, isDone: true);
        Assert.True(limiter.Update(keys[2], isWaiting: true, isDone: false));
        Assert.False(limiter.Update(keys[0], isWaiting: true, isDone: false));
        time.Advance(TimeSpan.FromHours(1));
        Assert.True(limiter.Update(keys[0], isWaiting: true, isDone: false));
        Assert.Equal([true, false, false], keys.Select(limiter.HasSlot));
    }

    [Fact]
    public void Setting_the_clock_back_does_not_delay_slot_expiry()
    {
        var time = new SettableClock();
        var limiter = new RolloutLimiter(maxClusters: 1, time);
        Assert.True(limiter.Update(new("a", "1"), isWaiting: true, isDone: false));
        time.Ahead = -TimeSpan.FromDays(1);
        time.Advance(TimeSpan.FromHours(1));
        Assert.True(limiter.Update(new("a", "2"), isWaiting: true, isDone: false));
    }

    /// <summary>A clock whose monotonic timestamps are not affected by wall clock changes.</summary>
    sealed class SettableClock : FakeTimeProvider
    {
        public TimeSpan Ahead { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;

        public override long GetTimestamp() => base.GetUtcNow().Ticks;
    }

    [Fact]
    public void A_tenant_whose_updates_never_finish_occupies_only_one_slot()
    {
        var limiter = new RolloutLimiter(maxClusters: 2, new FakeTimeProvider());
        ObjectKey[] tenant = [new("tenant", "1"), new("tenant", "2")];
        Assert.All(tenant, key => Assert.True(limiter.Update(key, isWaiting: true, isDone: false)));
        Assert.True(limiter.Update(new("other", "1"), isWaiting: true, isDone: false));
        Assert.Single(tenant, limiter.HasSlot);
        Assert.All(tenant, key => Assert.False(limiter.Update(key, isWaiting: true, isDone: false)));
        Assert.False(limiter.Update(new("third", "1"), isWaiting: true, isDone: false));
    }

    [Fact]
    public void Updates_that_never_finish_do_not_starve_other_clusters_however_many_namespaces_they_use()
    {
        var time = new FakeTimeProvider();
        var limiter = new RolloutLimiter(maxClusters: 3, time);
        string[] tenant = ["tenant-1", "tenant-2", "tenant-3"];
        Assert.All(tenant, name => Assert.True(limiter.Update(new(name, "1"), isWaiting: true, isDone: false)));
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.True(limiter.Update(new("other", "1"), isWaiting: true, isDone: false));
        limiter.Update(new("other", "1"), isWaiting: false, isDone: true);

        // The tenant's other clusters acquire the free rollout slots first, but must give them up to namespaces that
        // have no slot.
        Assert.All(tenant, name => Assert.True(limiter.Update(new(name, "2"), isWaiting: true, isDone: false)));
        foreach (var name in (string[])["other", "third", "fourth"])
            Assert.True(limiter.Update(new(name, "2"), isWaiting: true, isDone: false));
        Assert.All(tenant, name => Assert.False(limiter.HasSlot(new(name, "2"))));
        Assert.All(tenant, name => Assert.True(limiter.HasSlot(new(name, "1"))));
    }

    [Fact]
    public void An_image_that_fails_on_every_cluster_reaches_only_one_more_cluster_every_five_minutes()
    {
        var time = new FakeTimeProvider();
        var limiter = new RolloutLimiter(maxClusters: 3, time);
        var next = 0;
        for (var minute = 0; minute < 30; minute += 5)
        {
            for (var attempt = 0; attempt < 10; attempt++)
            {
                if (limiter.Update(new($"team-{next}", "1"), isWaiting: true, isDone: false))
                    next++;
            }
            time.Advance(TimeSpan.FromMinutes(5));
        }
        Assert.Equal(3 + 5, next);
    }

    /// <summary>
    /// Returns a three-member cluster whose current spec is recorded as stable, which means that all members have
    /// served with it.
    /// </summary>
    static World Stable()
    {
        var world = new World().Bootstrapped(3);
        return world
            .Revision(world)
            .Status(status =>
                status with
                {
                    DefaultImage = World.Image,
                    Update = new UpdateStatus
                    {
                        Stable = "the previous template",
                        StableImage = World.Image,
                        StableRevision = SpecRevisions.NameOf(world.Cluster()),
                    },
                }
            );
    }
}
