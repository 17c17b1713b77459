using k8s.Models;
using Operator.Api;
using Operator.Core.Membership;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class RestartTests
{
    const string OldImage = "localhost/store:old";

    [Fact]
    public void A_broken_pod_with_an_outdated_template_is_restarted_first() =>
        Assert.Equal(
            "orders-2-0",
            RestartedPod(Outdated(1, 2, 3).Member(2, member => member.WaitingWithReason("ImagePullBackOff", "no")))
        );

    [Fact]
    public void A_broken_pod_with_the_current_template_is_left_to_Kubernetes() =>
        Assert.Null(new World().Bootstrapped(3).Member(2, member => member.Starting()).Plan().Step);

    [Fact]
    public void A_pod_that_is_being_deleted_is_not_deleted_again() =>
        Assert.Null(
            Outdated(2)
                .Member(2, member =>
                {
                    member.Starting();
                    member.PodDeleting = true;
                })
                .Plan()
                .Step
        );

    [Fact]
    public void Followers_are_restarted_before_the_leader() =>
        Assert.Equal("orders-3-0", RestartedPod(Outdated(1, 2, 3)));

    [Fact]
    public void The_leader_transfers_leadership_before_its_restart() =>
        Assert.Equal(
            new MoveLeader(new MemberName("orders", 1), new MemberName("orders", 2), 2),
            Outdated(1).Plan().Step
        );

    [Fact]
    public void A_single_member_is_restarted_without_a_leadership_transfer()
    {
        var world = new World().Bootstrapped(1).Member(1, member => member.PodImage = OldImage);
        Assert.Equal("orders-1-0", RestartedPod(world));
    }

    [Fact]
    public void A_rolling_update_with_a_bad_image_stops_at_the_first_member()
    {
        var plan = Outdated(1, 2).Member(3, member => member.WaitingWithReason("ErrImagePull", "no such image")).Plan();
        Assert.Null(plan.Step);
        Assert.Equal(Reason.MemberNotReady, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void No_member_is_restarted_during_a_membership_change()
    {
        var plan = Outdated(1, 2, 3)
            .Spec(spec => spec with { Replicas = 5 })
            .Operation(Operations.Add, 4)
            .Member(4, member =>
            {
                member.AddedToMemberListOnly();
                member.HasSet = true;
                member.BootstrapMode = BootstrapKind.Join;
            })
            .Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => blocked.Reason == MembershipReasons.LearnerStarting);
    }

    static readonly Dictionary<string, Action<MemberBuilder>> Problems = new()
    {
        ["image pull failure"] = member => member.WaitingWithReason("ImagePullBackOff", "no"),
        ["crash loop"] = member => member.WaitingWithReason("CrashLoopBackOff", "exit 1"),
        ["unschedulable"] = member =>
        {
            member.Starting();
            member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
        },
        ["starting for too long"] = member =>
        {
            member.Starting();
            member.UnreadyFor = TimeSpan.FromMinutes(1);
        },
        ["unready for too long"] = member =>
        {
            member.Starting();
            member.Started = true;
            member.UnreadyFor = TimeSpan.FromMinutes(1);
        },
        ["starting"] = member =>
        {
            member.Starting();
            member.UnreadyFor = TimeSpan.FromSeconds(59);
        },
        ["missed a readiness probe"] = member =>
        {
            member.Starting();
            member.Started = true;
            member.UnreadyFor = TimeSpan.FromSeconds(5);
        },
        ["missed an operator request"] = member => member.IsResponsive = false,
        ["electing a leader"] = member => member.Leader = 0,
    };

    /// <summary>The test cases. Each case is a pod problem and whether the pod counts as stuck.</summary>
    public static TheoryData<string, bool> ProblemCases =>
        new()
        {
            { "image pull failure", true },
            { "crash loop", true },
            { "unschedulable", true },
            { "starting for too long", true },
            { "unready for too long", true },
            { "starting", false },
            { "missed a readiness probe", false },
            { "missed an operator request", false },
            { "electing a leader", false },
        };

    [Theory]
    [MemberData(nameof(ProblemCases))]
    public void Only_a_stuck_pod_is_restarted_out_of_order(string problem, bool restarted)
    {
        var step = Outdated(1, 2, 3).Member(2, Problems[problem]).Plan().Step;
        Assert.True(restarted == (step is Step.DeletePod { Pod: "orders-2-0" }), problem);
        if (!restarted)
            Assert.Null(step);
    }

    [Theory]
    [MemberData(nameof(ProblemCases))]
    public void The_pod_of_a_single_member_cluster_is_also_restarted_out_of_order_only_if_stuck(
        string problem,
        bool restarted
    )
    {
        var step = new World()
            .Bootstrapped(1)
            .NoQuorum()
            .Member(1, member =>
            {
                member.PodImage = OldImage;
                Problems[problem](member);
            })
            .Plan()
            .Step;
        Assert.True(restarted == (step is Step.DeletePod), problem);
    }

    [Fact]
    public void A_leader_election_does_not_restart_any_pod() =>
        Assert.Null(
            Outdated(1, 2, 3)
                .NoQuorum()
                .Member(1, m => m.Leader = 0)
                .Member(2, m => m.Leader = 0)
                .Member(3, m => m.Leader = 0)
                .Plan()
                .Step
        );

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_stuck_pod_that_still_votes_is_not_restarted_if_the_others_would_lack_a_quorum(
        bool thirdFails,
        bool restarted
    )
    {
        var world = Outdated(2)
            .Member(2, member =>
            {
                member.PodReady = false;
                member.Started = true;
                member.UnreadyFor = TimeSpan.FromHours(1);
            });
        if (thirdFails)
            world.Member(3, member => member.IsResponsive = false);
        Assert.Equal(restarted, world.Plan().Step is Step.DeletePod);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_template_with_which_all_members_vote_but_none_is_ready_is_replaced(int members)
    {
        var world = new World().Bootstrapped(members);
        for (var number = 1; number <= members; number++)
            world.Member(number, member =>
            {
                member.PodImage = OldImage;
                member.PodReady = false;
                member.Started = true;
                member.UnreadyFor = TimeSpan.FromHours(1);
            });
        Assert.Equal("orders-1-0", RestartedPod(world));

        world.Member(1, member => member.PodDeleting = true);
        Assert.Null(world.Plan().Step);
    }

    /// <summary>
    /// One of three members was removed for replacement during a rolling update. Until the third voter has been added,
    /// both remaining voters are needed for a quorum.
    /// </summary>
    [Fact]
    public void With_two_voters_a_third_is_added_before_any_is_restarted()
    {
        var plan = new World()
            .Bootstrapped(3)
            .Spec(spec => spec)
            .Member(1, member => member.PodImage = OldImage)
            .Member(2, member => member.PodImage = OldImage)
            .Member(3, member =>
                (member.HasSet, member.HasPod, member.HasClaim, member.IsListed, member.IsResponsive) = (
                    false,
                    false,
                    false,
                    false,
                    false
                )
            )
            .Plan();
        Assert.Equal(Operations.Add, Assert.IsType<Step.StartOperation>(plan.Step).Kind);
        Assert.Contains(plan.Blocked, blocked =>
            blocked.Rule == RuleId.RollingUpdate && blocked.Reason == Reason.QuorumAtRisk
        );
    }

    /// <summary>
    /// The member is running and would serve if the cluster had a quorum. Switching it to a template that has never
    /// started successfully would not help.
    /// </summary>
    [Fact]
    public void Without_a_quorum_a_running_member_does_not_get_a_template_that_fails_to_start()
    {
        World Lost(string problem) =>
            Outdated(2)
                .NoQuorum()
                .Member(1, member => Problems[problem](member))
                .Member(2, member =>
                    (member.PodReady, member.Started, member.Leader, member.UnreadyFor) = (
                        false,
                        true,
                        0,
                        TimeSpan.FromMinutes(5)
                    )
                )
                .Member(3, member => Problems[problem](member));
        Assert.Null(Lost("image pull failure").Plan().Step);
        Assert.Null(Lost("crash loop").Plan().Step);
        Assert.Equal("orders-2-0", RestartedPod(Lost("missed a readiness probe")));
    }

    [Fact]
    public void An_unhealthy_member_blocks_the_rolling_update_but_not_its_own_removal()
    {
        var plan = Outdated(1, 2)
            .Spec(spec => spec with { Replicas = 1 })
            .Member(3, member => member.WaitingWithReason("ErrImagePull", "no such image"))
            .Plan();
        Assert.Equal(new MemberName("orders", 3), Assert.IsType<Step.StartRemoval>(plan.Step).Member);
        Assert.Equal(Reason.MemberNotReady, Assert.Single(plan.Blocked).Reason);
    }

    static World Outdated(params int[] members)
    {
        var world = new World().Bootstrapped(3);
        foreach (var number in members)
            world.Member(number, member => member.PodImage = OldImage);
        return world;
    }

    static string RestartedPod(World world) => Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod;
}
