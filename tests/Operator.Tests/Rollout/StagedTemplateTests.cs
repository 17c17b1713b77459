using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests which StatefulSet gets a new template, and when. By default, a member whose StatefulSet uses the
/// <see cref="OldImage"/> image also has a pod with that image.
/// </summary>
public sealed class StagedTemplateTests
{
    const string OldImage = "localhost/store:old";
    const string BadImage = "localhost/store:bad";

    [Fact]
    public void A_spec_change_updates_the_template_of_the_next_member_and_then_restarts_its_pod()
    {
        var world = Serving(OldImage, OldImage, OldImage);
        Assert.Equal("orders-3", AppliedStatefulSet(world));
        Assert.Equal(
            "orders-3-0",
            RestartedPod(world.Member(3, member => (member.SetImage, member.PodImage) = (null, OldImage)))
        );
        // The member has restarted and is ready.
        world.Member(3, member => (member.PodImage, member.ReadyFor) = (null, TimeSpan.FromMinutes(1)));
        Assert.Equal("orders-2", AppliedStatefulSet(world));
    }

    [Fact]
    public void The_leader_transfers_leadership_before_its_template_is_updated()
    {
        var world = Serving(OldImage, null, null);
        Assert.IsType<MoveLeader>(world.Plan().Step);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 2);
        Assert.Equal("orders-1", AppliedStatefulSet(world));
    }

    [Fact]
    public void A_member_that_already_has_the_new_template_is_restarted_first()
    {
        // The member was elected leader after its template was updated but before its restart.
        var world = Serving(OldImage, OldImage, OldImage)
            .Member(3, member => (member.SetImage, member.PodImage) = (null, OldImage));
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 3);
        Assert.Equal(new MemberName("orders", 3), Assert.IsType<MoveLeader>(world.Plan().Step).From);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 1);
        Assert.Equal(
            "orders-3-0",
            RestartedPod(world.Spec(spec => spec with { Update = spec.Update with { Order = UpdateSpec.ByNumber } }))
        );
    }

    static readonly Dictionary<string, Action<MemberBuilder>> PodStates = new()
    {
        ["missing"] = member => (member.HasPod, member.IsResponsive) = (false, false),
        ["terminating"] = member =>
        {
            member.Starting();
            member.PodDeleting = true;
        },
        ["starting"] = member => member.Starting(),
        ["unschedulable"] = member =>
        {
            member.Starting();
            member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
        },
        ["missed an operator request"] = member => member.IsResponsive = false,
        ["ready"] = _ => { },
    };

    static readonly Dictionary<string, Action<MemberBuilder>> Failures = new()
    {
        ["image pull failure"] = member =>
        {
            member.WaitingWithReason("ImagePullBackOff", "no");
            member.PodAge = TimeSpan.FromMinutes(1);
        },
        ["not ready in time"] = member =>
        {
            member.Starting();
            member.Started = true;
            member.PodAge = TimeSpan.FromMinutes(10);
        },
    };

    public static MatrixTheoryData<string, string, bool> FailuresAndPodStates =>
        new(Failures.Keys, PodStates.Keys, [true, false]);

    /// <summary>
    /// The third member fails with the desired template. If the pod of the second member restarts for any reason, it
    /// must use the last working template.
    /// </summary>
    [Theory]
    [MemberData(nameof(FailuresAndPodStates))]
    public void A_stopped_update_leaves_the_other_templates_unchanged(string failure, string podState, bool quorum)
    {
        var world = Serving(OldImage, OldImage, null).Member(2, PodStates[podState]).Member(3, Failures[failure]);
        if (!quorum)
            world.NoQuorum();
        Assert.Null(world.Plan().Step);
    }

    /// <summary>Simulates the deletion of all pods at once.</summary>
    [Fact]
    public void A_stopped_update_leaves_the_templates_unchanged_even_if_no_pod_exists() =>
        Assert.Null(WithoutPods(Serving(OldImage, OldImage, null).NoQuorum(), missing: [1, 2, 3]).Plan().Step);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Reverting_a_bad_template_restores_the_last_working_one(bool quorum)
    {
        // The first two members already run the desired template. Without a quorum, the state of the second member is
        // unknown.
        var world = Serving(null, null, BadImage)
            .Member(3, member => member.WaitingWithReason("ImagePullBackOff", "no"));
        if (!quorum)
            world
                .NoQuorum()
                .Member(1, member => member.Leader = 0)
                .Member(2, member => (member.HasPod, member.IsResponsive) = (false, false));
        Assert.Equal("orders-3", AppliedStatefulSet(world));
        Assert.Equal(
            "orders-3-0",
            RestartedPod(world.Member(3, member => (member.SetImage, member.PodImage) = (null, BadImage)))
        );
    }

    [Fact]
    public void A_template_that_is_reverted_before_its_pod_restarts_is_replaced_immediately()
    {
        Assert.Equal(
            "orders-3",
            AppliedStatefulSet(Serving(null, null, BadImage).Member(3, member => member.PodImage = World.Image))
        );
        // The template is also replaced immediately if the spec has changed again, because the pod would otherwise
        // restart with an untested template.
        Assert.Equal(
            "orders-3",
            AppliedStatefulSet(
                Serving(OldImage, OldImage, BadImage)
                    .Member(3, member => member.PodImage = OldImage)
                    .Member(1, member => member.IsResponsive = false)
            )
        );
    }

    [Fact]
    public void A_template_from_which_no_pod_can_be_created_is_replaced_out_of_order()
    {
        // Pod creation fails if the ServiceAccount is missing, for example. The template is replaced whether or not
        // there is a FailedCreate event.
        var world = WithoutPods(Serving(null, null, BadImage), missing: [3]);
        Assert.Equal("orders-3", AppliedStatefulSet(world));
        world = WithoutPods(Serving(OldImage, OldImage, OldImage), missing: [1, 2, 3]).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.WarningEvent($"set-{number}", "FailedCreate", "serviceaccount \"missing\" not found");
        Assert.Equal("orders-1", AppliedStatefulSet(world));
        Assert.Equal("orders-2", AppliedStatefulSet(world.Member(1, member => member.SetImage = null)));
    }

    [Fact]
    public void The_template_of_a_single_member_that_is_down_is_replaced_immediately() =>
        Assert.Equal(
            "orders-1",
            AppliedStatefulSet(
                new World()
                    .Bootstrapped(1)
                    .NoQuorum()
                    .Member(1, member =>
                    {
                        member.SetImage = BadImage;
                        member.HasPod = false;
                        member.IsResponsive = false;
                    })
            )
        );

    /// <summary>
    /// The bootstrap mode is part of the template, so the StatefulSet gets the entire desired template.
    /// </summary>
    [Fact]
    public void The_bootstrap_mode_switches_to_existing_immediately()
    {
        var world = Serving(OldImage, OldImage, OldImage)
            .Operation(Operations.Add, 3)
            .Member(3, member => (member.BootstrapMode, member.IsLearner) = (BootstrapKind.Join, true));
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(
            ("orders-3", "existing", World.Image),
            (
                set.Metadata.Name,
                set.Metadata.Annotations[Annotations.BootstrapMode],
                set.Spec.Template.Spec.Containers[0].Image
            )
        );
        Assert.Contains("--initial-cluster-state=existing", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Equal(
            "orders-1",
            AppliedStatefulSet(
                Serving(OldImage, OldImage, OldImage)
                    .Member(1, member => member.BootstrapMode = BootstrapKind.Seed)
                    .Member(2, member => member.IsResponsive = false)
            )
        );
    }

    [Fact]
    public void The_template_does_not_change_while_its_bootstrap_mode_is_still_needed() =>
        Assert.Null(
            Serving(OldImage, OldImage, OldImage)
                .Operation(Operations.Add, 3)
                .Member(3, member =>
                {
                    member.AddedToMemberListOnly();
                    (member.HasSet, member.BootstrapMode) = (true, BootstrapKind.Join);
                    member.HasPod = true;
                    member.Starting();
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_missing_StatefulSet_is_created_with_the_desired_template()
    {
        var world = Serving(OldImage, OldImage, OldImage)
            .Member(2, member => (member.HasSet, member.IsResponsive, member.HasPod) = (false, false, false));
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(("orders-2", World.Image), (set.Metadata.Name, set.Spec.Template.Spec.Containers[0].Image));
    }

    /// <summary>
    /// The member's template was deleted along with its StatefulSet, and the desired template fails on the third
    /// member.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_StatefulSet_lost_during_a_stopped_update_is_recreated_with_the_last_working_template(bool quorum)
    {
        var world = ServingWithStableOld(OldImage, OldImage, null)
            .Member(2, Lost)
            .Member(3, Failures["image pull failure"]);
        if (!quorum)
            world.NoQuorum();
        Assert.Equal(("orders-2", OldImage), AppliedNameAndImage(world));
        // The StatefulSet exists again, but its pod has not been created yet.
        world.Member(2, member => (member.HasSet, member.SetAge) = (true, TimeSpan.FromSeconds(2)));
        Assert.Null(world.Plan().Step);
        Assert.Null(
            world
                .Member(2, member =>
                {
                    member.HasPod = true;
                    member.Starting();
                })
                .Plan()
                .Step
        );
    }

    [Fact]
    public void If_all_StatefulSets_are_lost_they_are_recreated_with_the_last_working_template()
    {
        var world = ServingWithStableOld(OldImage, OldImage, OldImage).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.Member(number, Lost);
        for (var number = 1; number <= 3; number++)
        {
            Assert.Equal(($"orders-{number}", OldImage), AppliedNameAndImage(world));
            world.Member(number, member => (member.HasSet, member.SetAge) = (true, TimeSpan.FromSeconds(2)));
        }

        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_lost_StatefulSet_gets_the_desired_template_if_that_works_or_its_pod_already_runs_it()
    {
        Assert.Equal(
            ("orders-2", World.Image),
            AppliedNameAndImage(ServingWithStableOld(OldImage, OldImage, null).Member(2, Lost))
        );
        Assert.Equal(
            ("orders-3", World.Image),
            AppliedNameAndImage(
                ServingWithStableOld(OldImage, OldImage, null)
                    .Member(3, member =>
                    {
                        member.WaitingWithReason("ImagePullBackOff", "no");
                        member.HasSet = false;
                    })
            )
        );
    }

    /// <summary>
    /// No pod is created from the last working template, and no event reports the cause. The operator therefore waits
    /// one minute before it replaces the template.
    /// </summary>
    [Fact]
    public void The_last_working_template_is_replaced_if_it_no_longer_creates_a_pod()
    {
        var world = ServingWithStableOld(OldImage)
            .NoQuorum()
            .Member(1, member =>
                (member.HasPod, member.IsResponsive, member.SetAge) = (false, false, TimeSpan.FromSeconds(59))
            );
        Assert.Null(world.Plan().Step);
        Assert.Equal(
            "orders-1",
            AppliedStatefulSet(world.Member(1, member => member.SetAge = TimeSpan.FromSeconds(60)))
        );
    }

    /// <summary>The stable spec renders differently after a change of spec.auth or of the operator's version.</summary>
    [Fact]
    public void A_recreated_StatefulSet_keeps_the_last_working_template_although_its_fingerprint_is_new()
    {
        const string RenderedEarlier = "localhost/store:earlier";
        var world = ServingWithStableOld(RenderedEarlier, OldImage, null)
            .Status(status => status with { Update = status.Update! with { Stable = "earlier" } })
            .Member(2, member => member.PodImage = RenderedEarlier)
            .Member(2, PodStates["terminating"])
            .Member(3, Failures["image pull failure"]);

        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_change_that_needs_no_restart_is_applied_immediately()
    {
        var world = Serving(null, null, null).Member(2, member => member.IsResponsive = false);
        Assert.Null(world.Plan().Step);
        Assert.Equal(
            "orders-1",
            AppliedStatefulSet(world.Status(status => status with { Incarnation = 2 }), view =>
                view with
                {
                    StatefulSets = new World().Bootstrapped(3).View().StatefulSets,
                }
            )
        );
    }

    [Fact]
    public void Pods_are_compared_with_the_desired_template_and_not_with_their_StatefulSet()
    {
        var diagnosis = Planner.Diagnose(Serving(OldImage, OldImage, null).View());
        Assert.Equal([true, true, false], diagnosis.Members.Select(member => member.Outdated));
        Assert.NotNull(UpdatePendingCondition.Evaluate(diagnosis, Planner.Decide(diagnosis)));
        Assert.False(
            PodHealth.IsOverdue(
                Planner.Diagnose(
                    Serving(OldImage, OldImage, null)
                        .Member(1, member =>
                        {
                            member.Starting();
                            member.PodAge = TimeSpan.FromHours(1);
                        })
                        .View()
                ),
                diagnosis.Members[0]
            )
        );
    }

    [Fact]
    public void No_member_is_outdated_while_the_spec_is_invalid()
    {
        var diagnosis = Planner.Diagnose(Serving(OldImage, OldImage, OldImage).Spec(InvalidSpecs.Of).View());
        Assert.All(diagnosis.Members, member => Assert.False(member.Outdated));
    }

    /// <summary>
    /// Returns a cluster with one member for each image. The member's StatefulSet and pod both use that image. A
    /// <c>null</c> entry stands for the desired image.
    /// </summary>
    static World Serving(params string?[] images)
    {
        var world = new World().Bootstrapped(images.Length);
        for (var number = 1; number <= images.Length; number++)
        {
            var image = images[number - 1];
            world.Member(number, member => member.SetImage = image);
        }

        return world;
    }

    /// <summary>
    /// Returns the same cluster as <see cref="Serving"/>, with <see cref="OldImage"/> recorded in status as the last
    /// working image.
    /// </summary>
    static World ServingWithStableOld(params string?[] images)
    {
        var before = Planner.Diagnose(new World().Bootstrapped(images.Length).DefaultImage(OldImage).View());
        var reported = StatusReport.Build(before, Planner.Decide(before), error: null);
        return Serving(images)
            .Revision(new World().Bootstrapped(images.Length))
            .Status(status => status with { Update = reported.Update, Members = reported.Members });
    }

    static void Lost(MemberBuilder member) =>
        (member.HasSet, member.HasPod, member.IsResponsive) = (false, false, false);

    static (string, string) AppliedNameAndImage(World world)
    {
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        return (set.Metadata.Name, set.Spec.Template.Spec.Containers[0].Image);
    }

    static World WithoutPods(World world, params int[] missing)
    {
        foreach (var number in missing)
            world.Member(number, member => (member.HasPod, member.IsResponsive) = (false, false));
        return world;
    }

    static string AppliedStatefulSet(World world, Func<ClusterView, ClusterView>? change = null) =>
        Assert
            .IsType<V1StatefulSet>(
                Assert
                    .IsType<Step.Apply>(
                        Planner.Decide(Planner.Diagnose(change is null ? world.View() : change(world.View()))).Step
                    )
                    .Object
            )
            .Metadata.Name;

    static string RestartedPod(World world) => Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod;
}
