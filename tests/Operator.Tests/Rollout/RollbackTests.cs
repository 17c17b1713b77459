using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests each step of an automatic rollback, which is enabled by setting spec.update.onFailure to Rollback.
/// </summary>
public sealed class RollbackTests
{
    const string GoodImage = "localhost/store:good";
    const string BadImage = "localhost/store:bad";

    [Fact]
    public void The_spec_with_which_all_members_are_ready_is_recorded_as_stable()
    {
        var update = Report(World(GoodImage)).Update!;
        Assert.Equal(GoodImage, update.StableImage);
        Assert.Equal(SpecRevisions.NameOf(World(GoodImage).Cluster()), update.StableRevision);
        Assert.Null(update.Failed);
    }

    [Fact]
    public void Without_the_Rollback_policy_no_rollback_starts_or_remains_in_effect()
    {
        static World WithPausePolicy(World world) =>
            world.Spec(spec => spec with { Update = spec.Update with { OnFailure = UpdateSpec.Pause } });
        Assert.Equal(GoodImage, Report(WithPausePolicy(World(GoodImage))).Update!.StableImage);
        Assert.Null(WithPausePolicy(Failing(seconds: 600)).Plan().Step);
        var (stopped, update) = (WithPausePolicy(RolledBack()), Report(WithPausePolicy(RolledBack())).Update!);
        Assert.Equal((GoodImage, null, null), (update.StableImage, update.Failed, update.Message));
        Assert.Null(stopped.Plan().Step);
    }

    [Fact]
    public void A_paused_cluster_does_not_record_a_new_stable_spec() =>
        Assert.Null(Report(World(GoodImage).Spec(spec => spec with { Paused = true })).Update);

    [Fact]
    public void A_spec_is_not_recorded_as_stable_until_all_members_are_ready() =>
        Assert.Equal(GoodImage, Report(Failing(seconds: 10)).Update!.StableImage);

    [Fact]
    public void An_update_that_does_not_become_ready_in_time_is_rolled_back()
    {
        Assert.Null(Failing(seconds: 599).Plan().Step);
        var step = Assert.IsType<RollBack>(Failing(seconds: 600).Plan().Step);
        Assert.Contains("orders-3 did not become ready", step.Cause, StringComparison.Ordinal);
    }

    /// <summary>
    /// The member has run the new template since yesterday, while the others wait for the next update window.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_late_response_or_a_brief_loss_of_the_leader_does_not_fail_the_update(bool ready)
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
    public void A_crash_looping_member_fails_the_update_even_if_it_is_ready_between_crashes() =>
        Assert.IsType<RollBack>(
            Failing(seconds: 600)
                .Member(3, member =>
                {
                    member.WaitingWithReason("CrashLoopBackOff", "back-off");
                    (member.LastExit, member.UnreadyFor) = (new(1, "fatal error"), TimeSpan.FromSeconds(5));
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_rollback_also_applies_to_the_last_member_and_without_a_quorum()
    {
        var world = Failing(seconds: 600);
        for (var number = 1; number <= 2; number++)
            world.Member(number, member => member.PodImage = BadImage);
        Assert.IsType<RollBack>(world.Plan().Step);
        Assert.IsType<RollBack>(world.NoQuorum().Plan().Step);
    }

    [Fact]
    public void A_lost_node_does_not_fail_the_update() =>
        Assert.IsNotType<RollBack>(
            Failing(seconds: 600)
                .Member(3, member =>
                {
                    member.Container = null;
                    member.LoseNode(seconds: 300);
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_rollback_applies_the_previous_template_and_restarts_the_stuck_pod()
    {
        var world = RolledBack();
        var set = Assert.IsType<k8s.Models.V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(GoodImage, set.Spec.Template.Spec.Containers[0].Image);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = GoodImage);
        Assert.Equal(
            "orders-3-0",
            Assert.IsType<Step.DeletePod>(world.Member(3, member => member.PodImage = BadImage).Plan().Step).Pod
        );
    }

    [Fact]
    public void After_a_rollback_status_reports_that_the_desired_spec_is_not_in_effect()
    {
        var world = RolledBack();
        for (var number = 1; number <= 3; number++)
        {
            world.Member(number, member =>
                (member.SetImage, member.PodImage, member.PodReady, member.IsResponsive, member.Container) = (
                    GoodImage,
                    GoodImage,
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
            Assert.Contains("orders-3 did not become ready", condition.Message, StringComparison.Ordinal);
        }

        Assert.Equal(Reason.RolledBack, Assert.Single(status.Blocked!).Reason);
        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_new_spec_is_tried_after_a_rollback()
    {
        var world = RolledBack().Spec(spec => spec with { Image = "localhost/store:better" });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member =>
                (member.SetImage, member.PodImage) = (GoodImage, number == 3 ? BadImage : GoodImage)
            );
        Assert.Equal(
            "localhost/store:better",
            Assert
                .IsType<k8s.Models.V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object)
                .Spec.Template.Spec.Containers[0]
                .Image
        );
        Assert.Null(Report(world).Update!.Failed);
    }

    /// <summary>Returns three ready members that run the image, with automatic rollback enabled.</summary>
    static World World(string image) => WithRollback(new World().Bootstrapped(3), image);

    static World WithRollback(World world, string image) =>
        world.Spec(spec => spec with { Update = spec.Update with { OnFailure = UpdateSpec.Rollback }, Image = image });

    /// <summary>
    /// Returns a cluster whose third member has been unready with the bad image for the given time. The others run the
    /// good image.
    /// </summary>
    static World Failing(int seconds)
    {
        var stable = Report(World(GoodImage)).Update;
        var world = World(BadImage).Revision(World(GoodImage)).Status(status => status with { Update = stable });
        for (var number = 1; number <= 2; number++)
            world.Member(number, member => member.PodImage = GoodImage);
        return world.Member(3, member =>
        {
            member.WaitingWithReason("ImagePullBackOff", "no such image");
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
