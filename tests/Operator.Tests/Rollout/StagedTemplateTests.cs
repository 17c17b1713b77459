using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>Which StatefulSet is given a new template, and when. Members whose set is of <see cref="Old"/> have a pod
/// of it as well, unless a test says otherwise.</summary>
public sealed class StagedTemplateTests
{
    const string Old = "localhost/store:old";
    const string Bad = "localhost/store:bad";

    [Fact]
    public void A_wanted_change_reaches_the_template_of_the_next_member_and_then_its_pod()
    {
        var world = Serving(Old, Old, Old);
        Assert.Equal("orders-3", Given(world));
        Assert.Equal(
            "orders-3-0",
            Restarted(world.Member(3, member => (member.SetImage, member.PodImage) = (null, Old)))
        );
        // It is back, and serves.
        world.Member(3, member => (member.PodImage, member.ReadyFor) = (null, TimeSpan.FromMinutes(1)));
        Assert.Equal("orders-2", Given(world));
    }

    [Fact]
    public void The_leader_hands_over_before_it_is_given_its_template()
    {
        var world = Serving(Old, null, null);
        Assert.IsType<MoveLeader>(world.Plan().Step);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 2);
        Assert.Equal("orders-1", Given(world));
    }

    [Fact]
    public void Whoever_has_the_template_already_is_restarted_first()
    {
        // It was elected between its template and its restart.
        var world = Serving(Old, Old, Old).Member(3, member => (member.SetImage, member.PodImage) = (null, Old));
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 3);
        Assert.Equal(new MemberName("orders", 3), Assert.IsType<MoveLeader>(world.Plan().Step).From);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 1);
        Assert.Equal(
            "orders-3-0",
            Restarted(world.Spec(spec => spec with { Update = spec.Update with { Order = UpdateSpec.ByNumber } }))
        );
    }

    static readonly Dictionary<string, Action<MemberBuilder>> Goings = new()
    {
        ["it is gone"] = member => (member.HasPod, member.Answers) = (false, false),
        ["it ends"] = member =>
        {
            member.Starting();
            member.PodDeleting = true;
        },
        ["it starts"] = member => member.Starting(),
        ["no node has room"] = member =>
        {
            member.Starting();
            member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
        },
        ["it missed an answer"] = member => member.Answers = false,
        ["it serves"] = _ => { },
    };

    static readonly Dictionary<string, Action<MemberBuilder>> Failures = new()
    {
        ["its image cannot be pulled"] = member =>
        {
            member.WaitsWith("ImagePullBackOff", "no");
            member.PodAge = TimeSpan.FromMinutes(1);
        },
        ["it runs and does not serve in its time"] = member =>
        {
            member.Starting();
            member.Started = true;
            member.PodAge = TimeSpan.FromMinutes(10);
        },
    };

    public static MatrixTheoryData<string, string, bool> Gone => new(Failures.Keys, Goings.Keys, [true, false]);

    /// <summary>The third fails with what is wanted. Whatever becomes of the pod of the second, it comes back with what
    /// served.</summary>
    [Theory]
    [MemberData(nameof(Gone))]
    public void A_stopped_update_leaves_the_other_templates_as_they_were(string failure, string why, bool quorum)
    {
        var world = Serving(Old, Old, null).Member(2, Goings[why]).Member(3, Failures[failure]);
        if (!quorum)
            world.NoQuorum();
        Assert.Null(world.Plan().Step);
    }

    /// <summary>All pods were deleted at once.</summary>
    [Fact]
    public void A_stopped_update_leaves_them_even_when_no_pod_is_there() =>
        Assert.Null(Pods(Serving(Old, Old, null).NoQuorum(), missing: [1, 2, 3]).Plan().Step);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_bad_template_that_is_taken_back_gives_way_to_what_served(bool quorum)
    {
        // What is wanted is what the first two run; of the second nobody knows anything without a quorum.
        var world = Serving(null, null, Bad).Member(3, member => member.WaitsWith("ImagePullBackOff", "no"));
        if (!quorum)
            world
                .NoQuorum()
                .Member(1, member => member.Leader = 0)
                .Member(2, member => (member.HasPod, member.Answers) = (false, false));
        Assert.Equal("orders-3", Given(world));
        Assert.Equal(
            "orders-3-0",
            Restarted(world.Member(3, member => (member.SetImage, member.PodImage) = (null, Bad)))
        );
    }

    [Fact]
    public void A_template_that_was_taken_back_before_its_pod_was_restarted_goes_at_once()
    {
        Assert.Equal("orders-3", Given(Serving(null, null, Bad).Member(3, member => member.PodImage = World.Image)));
        // Or something else is wanted by now: its pod would have come back with what nobody ever ran.
        Assert.Equal(
            "orders-3",
            Given(
                Serving(Old, Old, Bad)
                    .Member(3, member => member.PodImage = Old)
                    .Member(1, member => member.Answers = false)
            )
        );
    }

    [Fact]
    public void A_pod_that_cannot_be_made_from_its_template_needs_no_turn()
    {
        // A ServiceAccount that is not there, say. With or without Kubernetes' word for it.
        var world = Pods(Serving(null, null, Bad), missing: [3]);
        Assert.Equal("orders-3", Given(world));
        world = Pods(Serving(Old, Old, Old), missing: [1, 2, 3]).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.WarningEvent($"set-{number}", "FailedCreate", "serviceaccount \"nobody\" not found");
        Assert.Equal("orders-1", Given(world));
        Assert.Equal("orders-2", Given(world.Member(1, member => member.SetImage = null)));
    }

    [Fact]
    public void A_single_member_that_does_not_serve_needs_no_turn() =>
        Assert.Equal(
            "orders-1",
            Given(
                new World()
                    .Formed(1)
                    .NoQuorum()
                    .Member(1, member =>
                    {
                        member.SetImage = Bad;
                        member.HasPod = false;
                        member.Answers = false;
                    })
            )
        );

    /// <summary>It is of the wanted template as a whole, since a ticket is a part of it.</summary>
    [Fact]
    public void A_ticket_is_sealed_at_once()
    {
        var world = Serving(Old, Old, Old)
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
            Given(
                Serving(Old, Old, Old)
                    .Member(1, member => member.BootstrapMode = BootstrapKind.Form)
                    .Member(2, member => member.Answers = false)
            )
        );
    }

    [Fact]
    public void A_ticket_that_is_still_needed_changes_no_template() =>
        Assert.Null(
            Serving(Old, Old, Old)
                .Operation(Operations.Add, 3)
                .Member(3, member =>
                {
                    member.OnlyAdded();
                    (member.HasSet, member.BootstrapMode) = (true, BootstrapKind.Join);
                    member.HasPod = true;
                    member.Starting();
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_StatefulSet_that_is_missing_is_made_as_it_is_wanted()
    {
        var world = Serving(Old, Old, Old)
            .Member(2, member => (member.HasSet, member.Answers, member.HasPod) = (false, false, false));
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(("orders-2", World.Image), (set.Metadata.Name, set.Spec.Template.Spec.Containers[0].Image));
    }

    /// <summary>Its template went with it. What is wanted fails at the third.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_StatefulSet_that_is_lost_while_an_update_is_stopped_is_made_as_it_served(bool quorum)
    {
        var world = Served(Old, Old, null).Member(2, Lost).Member(3, Failures["its image cannot be pulled"]);
        if (!quorum)
            world.NoQuorum();
        Assert.Equal(("orders-2", Old), Made(world));
        // It is there, and its pod has yet to be.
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
    public void All_StatefulSets_are_made_as_they_served_when_all_are_lost()
    {
        var world = Served(Old, Old, Old).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.Member(number, Lost);
        for (var number = 1; number <= 3; number++)
        {
            Assert.Equal(($"orders-{number}", Old), Made(world));
            world.Member(number, member => (member.HasSet, member.SetAge) = (true, TimeSpan.FromSeconds(2)));
        }

        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_StatefulSet_that_is_lost_is_made_as_it_is_wanted_where_that_serves_or_its_pod_runs_it()
    {
        Assert.Equal(("orders-2", World.Image), Made(Served(Old, Old, null).Member(2, Lost)));
        Assert.Equal(
            ("orders-3", World.Image),
            Made(
                Served(Old, Old, null)
                    .Member(3, member =>
                    {
                        member.WaitsWith("ImagePullBackOff", "no");
                        member.HasSet = false;
                    })
            )
        );
    }

    /// <summary>Nobody says why no pod is made from what served once: a minute is enough.</summary>
    [Fact]
    public void What_served_once_and_makes_no_pod_any_more_gives_way()
    {
        var world = Served(Old)
            .NoQuorum()
            .Member(1, member =>
                (member.HasPod, member.Answers, member.SetAge) = (false, false, TimeSpan.FromSeconds(59))
            );
        Assert.Null(world.Plan().Step);
        Assert.Equal("orders-1", Given(world.Member(1, member => member.SetAge = TimeSpan.FromSeconds(60))));
    }

    [Fact]
    public void What_needs_no_restart_is_changed_at_once()
    {
        var world = Serving(null, null, null).Member(2, member => member.Answers = false);
        Assert.Null(world.Plan().Step);
        Assert.Equal(
            "orders-1",
            Given(world.Status(status => status with { Epoch = 2 }), view =>
                view with
                {
                    StatefulSets = new World().Formed(3).View().StatefulSets,
                }
            )
        );
    }

    [Fact]
    public void Pods_are_judged_by_what_is_wanted_and_not_by_their_template()
    {
        var diagnosis = Planner.Diagnose(Serving(Old, Old, null).View());
        Assert.Equal([true, true, false], diagnosis.Members.Select(member => member.Outdated));
        Assert.NotNull(UpdatePendingCondition.Judge(diagnosis, Planner.Decide(diagnosis)));
        Assert.False(
            PodHealth.IsOverdue(
                Planner.Diagnose(
                    Serving(Old, Old, null)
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
    public void While_the_spec_is_invalid_nobody_is_of_another_template()
    {
        var diagnosis = Planner.Diagnose(Serving(Old, Old, Old).Spec(InvalidSpecs.Of).View());
        Assert.All(diagnosis.Members, member => Assert.False(member.Outdated));
    }

    /// <summary>Three members, each with StatefulSet and pod of an image; null is the wanted one.</summary>
    static World Serving(params string?[] images)
    {
        var world = new World().Formed(images.Length);
        for (var number = 1; number <= images.Length; number++)
        {
            var image = images[number - 1];
            world.Member(number, member => member.SetImage = image);
        }

        return world;
    }

    /// <summary>The same, where status knows that all served from <see cref="Old"/>.</summary>
    static World Served(params string?[] images)
    {
        var before = Planner.Diagnose(new World().Formed(images.Length).DefaultImage(Old).View());
        var told = StatusReport.Build(before, Planner.Decide(before), error: null);
        return Serving(images)
            .Revision(new World().Formed(images.Length))
            .Status(status => status with { Update = told.Update, Members = told.Members });
    }

    static void Lost(MemberBuilder member) => (member.HasSet, member.HasPod, member.Answers) = (false, false, false);

    static (string, string) Made(World world)
    {
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        return (set.Metadata.Name, set.Spec.Template.Spec.Containers[0].Image);
    }

    static World Pods(World world, params int[] missing)
    {
        foreach (var number in missing)
            world.Member(number, member => (member.HasPod, member.Answers) = (false, false));
        return world;
    }

    static string Given(World world, Func<ClusterView, ClusterView>? change = null) =>
        Assert
            .IsType<V1StatefulSet>(
                Assert
                    .IsType<Step.Apply>(
                        Planner.Decide(Planner.Diagnose(change is null ? world.View() : change(world.View()))).Step
                    )
                    .Object
            )
            .Metadata.Name;

    static string Restarted(World world) => Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod;
}
