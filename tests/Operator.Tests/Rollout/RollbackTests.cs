using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>spec.update.onFailure: Rollback, step by step.</summary>
public sealed class RollbackTests
{
    const string Good = "localhost/store:good";
    const string Bad = "localhost/store:bad";

    [Fact]
    public void The_spec_from_which_all_serve_is_kept()
    {
        var update = Report(World(Good)).Update!;
        Assert.Equal(Good, update.StableImage);
        Assert.Equal(SpecRevisions.NameOf(World(Good).Cluster()), update.StableRevision);
        Assert.Null(update.Failed);
    }

    [Fact]
    public void Where_nobody_asked_for_it_nothing_is_rolled_back_or_stays_so()
    {
        static World Pausing(World world) =>
            world.Spec(spec => spec with { Update = spec.Update with { OnFailure = UpdateSpec.Pause } });
        Assert.Equal(Good, Report(Pausing(World(Good))).Update!.StableImage);
        Assert.Null(Pausing(Failing(seconds: 600)).Plan().Step);
        var (stopped, update) = (Pausing(RolledBack()), Report(Pausing(RolledBack())).Update!);
        Assert.Equal((Good, null, null), (update.StableImage, update.Failed, update.Message));
        Assert.Null(stopped.Plan().Step);
    }

    [Fact]
    public void While_it_is_paused_nothing_new_is_taken_for_good() =>
        Assert.Null(Report(World(Good).Spec(spec => spec with { Paused = true })).Update);

    [Fact]
    public void A_spec_that_does_not_serve_yet_is_not_taken_for_a_good_one() =>
        Assert.Equal(Good, Report(Failing(seconds: 10)).Update!.StableImage);

    [Fact]
    public void An_update_that_does_not_serve_in_time_is_rolled_back()
    {
        Assert.Null(Failing(seconds: 599).Plan().Step);
        var step = Assert.IsType<RollBack>(Failing(seconds: 600).Plan().Step);
        Assert.Contains("orders-3 did not serve", step.Why, StringComparison.Ordinal);
    }

    /// <summary>It has served since yesterday, while the others wait for their window.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_late_answer_or_a_moment_without_a_leader_is_no_failed_update(bool ready)
    {
        World Unready(int seconds) =>
            Failing(seconds: 80_000)
                .Member(3, member =>
                {
                    member.Container = null;
                    member.Started = true;
                    (member.PodReady, member.UnreadyFor) = (ready, TimeSpan.FromSeconds(seconds));
                });
        Assert.Null(Unready(seconds: 599).Plan().Step);
        Assert.Equal(ready, Unready(seconds: 600).Plan().Step is not RollBack);
    }

    [Fact]
    public void A_member_that_crashes_again_and_again_has_failed_though_it_is_ready_in_between() =>
        Assert.IsType<RollBack>(
            Failing(seconds: 600)
                .Member(3, member =>
                {
                    member.WaitsWith("CrashLoopBackOff", "back-off");
                    (member.LastExit, member.UnreadyFor) = (new(1, "out of luck"), TimeSpan.FromSeconds(5));
                })
                .Plan()
                .Step
        );

    [Fact]
    public void The_last_member_and_a_single_one_are_rolled_back_as_well()
    {
        var world = Failing(seconds: 600);
        for (var number = 1; number <= 2; number++)
            world.Member(number, member => member.PodImage = Bad);
        Assert.IsType<RollBack>(world.Plan().Step);
        Assert.IsType<RollBack>(world.NoQuorum().Plan().Step);
    }

    [Fact]
    public void A_lost_node_is_no_failed_update() =>
        Assert.IsNotType<RollBack>(
            Failing(seconds: 600)
                .Member(3, member =>
                {
                    member.Container = null;
                    member.LosesItsNode(seconds: 300);
                })
                .Plan()
                .Step
        );

    [Fact]
    public void After_it_the_former_template_is_applied_and_the_stuck_pod_restarted()
    {
        var world = RolledBack();
        var set = Assert.IsType<k8s.Models.V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(Good, set.Spec.Template.Spec.Containers[0].Image);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = Good);
        Assert.Equal(
            "orders-3-0",
            Assert.IsType<Step.DeletePod>(world.Member(3, member => member.PodImage = Bad).Plan().Step).Pod
        );
    }

    [Fact]
    public void When_all_serve_again_status_says_that_it_is_not_what_was_asked_for()
    {
        var world = RolledBack();
        for (var number = 1; number <= 3; number++)
        {
            world.Member(number, member =>
                (member.SetImage, member.PodImage, member.PodReady, member.Answers, member.Container) = (
                    Good,
                    Good,
                    true,
                    true,
                    null
                )
            );
        }

        var status = Report(world);
        Assert.Equal("RolledBack", status.Phase);
        foreach (var (type, value) in new[] { ("Ready", "False"), ("Stalled", "True") })
        {
            var condition = status.Conditions!.Single(condition => condition.Type == type);
            Assert.Equal((value, "RolledBack"), (condition.Status, condition.Reason));
            Assert.Contains("orders-3 did not serve", condition.Message, StringComparison.Ordinal);
        }

        Assert.Equal(Reason.RolledBack, Assert.Single(status.Blocked!).Reason);
        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void Another_spec_is_tried()
    {
        var world = RolledBack().Spec(spec => spec with { Image = "localhost/store:better" });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => (member.SetImage, member.PodImage) = (Good, number == 3 ? Bad : Good));
        Assert.Equal(
            "localhost/store:better",
            Assert
                .IsType<k8s.Models.V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object)
                .Spec.Template.Spec.Containers[0]
                .Image
        );
        Assert.Null(Report(world).Update!.Failed);
    }

    /// <summary>Three members that serve from this image, rolling back by itself.</summary>
    static World World(string image) => Asking(new World().Formed(3), image);

    static World Asking(World world, string image) =>
        world.Spec(spec => spec with { Update = spec.Update with { OnFailure = UpdateSpec.Rollback }, Image = image });

    /// <summary>The third member runs the bad image for so long, and does not serve; the others have the good
    /// one.</summary>
    static World Failing(int seconds)
    {
        var stable = Report(World(Good)).Update;
        var world = World(Bad).Revision(World(Good)).Status(status => status with { Update = stable });
        for (var number = 1; number <= 2; number++)
            world.Member(number, member => member.PodImage = Good);
        return world.Member(3, member =>
        {
            member.WaitsWith("ImagePullBackOff", "no such image");
            member.PodAge = TimeSpan.FromSeconds(seconds);
        });
    }

    static World RolledBack()
    {
        var world = Failing(seconds: 600);
        var step = (RollBack)world.Plan().Step!;
        return world.Status(status => step.Record(status, Operator.Tests.World.Now));
    }

    static StoreClusterStatus Report(World world)
    {
        var diagnosis = Planner.Diagnose(world.View());
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }
}
