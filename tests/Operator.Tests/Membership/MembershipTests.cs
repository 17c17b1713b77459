using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class MembershipTests
{
    static MemberName Orders(int number) => new("orders", number);

    internal static void AssertRemoves(MemberName member, Plan plan) =>
        Assert.Equal(member, Assert.IsType<Step.StartRemoval>(plan.Step).Member);

    [Fact]
    public void A_cluster_in_steady_state_needs_no_step()
    {
        var plan = new World().Bootstrapped(3).Plan();
        Assert.Null(plan.Step);
        Assert.Empty(plan.Blocked);
        Assert.Equal(RuleId.Steady, plan.Rule);
    }

    [Fact]
    public void Scaling_up_records_the_new_member_number_first() =>
        Assert.Equal(new Step.StartOperation(Operations.Add, Orders(2)), ScalingUp(1, 3).Plan().Step);

    [Fact]
    public void Numbers_are_not_reused_after_a_removal() =>
        Assert.Equal(
            Orders(8),
            Assert
                .IsType<Step.StartOperation>(
                    ScalingUp(1, 3).Status(status => status with { MemberHighWater = 7 }).Plan().Step
                )
                .Member
        );

    [Fact]
    public void A_new_member_is_added_as_a_learner() =>
        Assert.Equal(new AddLearner(Orders(2), "https://orders-2-0.orders-peers.shop.svc:2380"), Joining().Plan().Step);

    [Fact]
    public void The_pod_of_a_new_learner_gets_the_peer_URLs_of_all_members()
    {
        var set = Assert.IsType<V1StatefulSet>(
            Assert
                .IsType<Step.Apply>(Joining().Member(2, learner => learner.AddedToMemberListOnly()).Plan().Step)
                .Object
        );
        var arguments = set.Spec.Template.Spec.Containers[0].Args;
        Assert.Contains("--initial-cluster-state=existing", arguments);
        Assert.Contains(
            "--initial-cluster=orders-1=https://orders-1-0.orders-peers.shop.svc:2380,"
                + "orders-2=https://orders-2-0.orders-peers.shop.svc:2380",
            arguments
        );
    }

    [Fact]
    public void The_operator_waits_for_a_learner_that_is_starting() =>
        AssertBlocked("LearnerStarting", Joining().Member(2, Learner(starting: true)));

    [Fact]
    public void The_operator_waits_for_a_learner_that_is_catching_up() =>
        AssertBlocked("LearnerCatchingUp", Joining().Member(1, leader => leader.Applied = 90_000).Member(2, Learner()));

    [Fact]
    public void A_learner_that_has_caught_up_is_promoted() =>
        Assert.Equal(new PromoteLearner(Orders(2), 2), Joining().Member(2, Learner()).Plan().Step);

    [Fact]
    public void Promoting_the_learner_finishes_the_operation() =>
        Assert.IsType<Step.FinishOperation>(Joining().Member(2).Plan().Step);

    [Fact]
    public void Reverting_a_scale_up_removes_the_learner() =>
        AssertRemoves(
            Orders(2),
            Joining().Spec(spec => spec with { Replicas = 1 }).Member(2, Learner(starting: true)).Plan()
        );

    [Fact]
    public void No_member_is_added_while_a_voter_is_not_ready() =>
        AssertBlocked(
            "MemberNotReady",
            new World().Bootstrapped(3).Spec(spec => spec with { Replicas = 5 }).Member(3, member => member.Starting())
        );

    [Fact]
    public void No_member_is_added_while_another_membership_change_is_pending() =>
        AssertBlocked("ChangePending", Joining().Operation(Operations.Add, 3).Member(2, Learner(starting: true)));

    [Fact]
    public void Membership_does_not_change_without_a_quorum() =>
        AssertBlocked(
            "NoQuorum",
            ScalingUp(3, 5).NoQuorum().Member(1, member => member.Starting()).Member(2, member => member.Starting())
        );

    [Fact]
    public void A_member_that_the_operator_did_not_create_blocks_scaling() =>
        Assert.Equal(MembershipReasons.ForeignMember, Assert.Single(PlanWithForeignMember().Blocked).Reason);

    /// <summary>
    /// The peer URL and name of the member were changed, but its ID shows that it is still in the member list.
    /// </summary>
    [Fact]
    public void A_member_whose_ID_is_in_the_member_list_is_not_treated_as_removed()
    {
        var view = new World().Bootstrapped(3).View();
        var members = view.Membership!.Members.Select(member => member.Id == 3 ? member with { Name = null } : member);
        var plan = Planner.Decide(
            Planner.Diagnose(view with { Membership = view.Membership with { Members = [.. members] } })
        );
        Assert.Null(plan.Step);
        Assert.Equal(MembershipReasons.ForeignMember, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void Scaling_down_removes_the_newest_follower() => AssertRemoves(Orders(2), ScalingDown(leader: 3).Plan());

    [Fact]
    public void Scaling_down_removes_an_unhealthy_member_before_a_healthy_one() =>
        AssertRemoves(Orders(1), ScalingDown(leader: 3).Member(1, member => member.Starting()).Plan());

    [Fact]
    public void A_leader_transfers_leadership_before_it_is_removed() =>
        Assert.Equal(
            new MoveLeader(Orders(3), Orders(1), 1),
            ScalingDown(leader: 3).Operation(Operations.Remove, 3).Plan().Step
        );

    [Fact]
    public void The_PVC_of_a_follower_is_marked_before_the_follower_is_removed_from_the_member_list()
    {
        var world = ScalingDown(leader: 3).Operation(Operations.Remove, 2);
        var mark = Assert.IsType<Step.MarkClaim>(world.Plan().Step);
        Assert.Equal(("data-orders-2-0", VolumeIdentity.Leaving), (mark.Claim, mark.Mark.Removed));
        world.Member(2, member => member.Removed = VolumeIdentity.Leaving);
        Assert.Equal(new RemoveMember(Orders(2), 2), world.Plan().Step);
    }

    [Fact]
    public void The_PVC_mark_is_cleared_if_the_member_is_not_removed_after_all() =>
        Assert.Null(
            Assert
                .IsType<Step.MarkClaim>(
                    new World().Bootstrapped(3).Member(2, member => member.Removed = VolumeIdentity.Leaving).Plan().Step
                )
                .Mark.Removed
        );

    [Fact]
    public void A_member_that_is_needed_for_quorum_is_not_removed() =>
        AssertBlocked(
            "QuorumAtRisk",
            ScalingDown(leader: 1).Operation(Operations.Remove, 3).Member(2, member => member.Starting())
        );

    /// <summary>The lost member may never recover, so the scale-down would otherwise be blocked indefinitely.</summary>
    [Fact]
    public void Scaling_down_removes_a_lost_member_instead_of_one_that_is_needed_for_quorum()
    {
        var world = ScalingDown(leader: 1)
            .Operation(Operations.Remove, 3)
            .Member(2, member => member.LoseNode(seconds: 300))
            .Member(3, member => member.ReadyFor = TimeSpan.FromHours(1));
        Assert.IsType<Step.FinishOperation>(world.Plan().Step);
        AssertRemoves(Orders(2), world.Status(status => status with { Operation = null }).Plan());
    }

    [Fact]
    public void The_StatefulSet_is_deleted_after_the_member_leaves_the_member_list() =>
        Assert.Equal(new Step.DeleteStatefulSet(Orders(3), "set-3"), AfterRemoval(_ => { }).Plan().Step);

    [Fact]
    public void The_PVC_of_a_removed_member_is_kept_while_its_pod_exists() =>
        AssertBlocked("PodTerminating", AfterRemoval(member => member.HasSet = false));

    [Fact]
    public void The_PVC_of_a_removed_member_is_kept_until_the_remaining_members_are_ready()
    {
        var world = AfterRemoval(member => (member.HasSet, member.HasPod) = (false, false));
        var mark = Assert.IsType<Step.MarkClaim>(world.Plan().Step);
        Assert.Equal(("data-orders-3-0", RetentionPolicySpec.Delete), (mark.Claim, mark.Mark.Removed));
        world.Member(3, member => member.Removed = RetentionPolicySpec.Delete);
        Assert.IsType<Step.FinishRemoval>(world.Plan().Step);
        world
            .Status(status => status with { Operation = null })
            .Member(2, member =>
                (member.HasSet, member.HasPod, member.HasClaim, member.IsListed, member.IsResponsive) = (
                    false,
                    false,
                    false,
                    false,
                    false
                )
            );
        Assert.Equal(
            new Step.DeleteClaim(new MemberName("orders", 3), "data-orders-3-0", "claim-3"),
            world.Plan().Step
        );
        world.Member(1, member => member.Starting());
        Assert.IsNotType<Step.DeleteClaim>(world.Plan().Step);
    }

    /// <summary>
    /// The member's PVC was deleted. If this member were the last one, all data would be lost when its pod stops.
    /// </summary>
    [Fact]
    public void A_member_whose_PVC_is_being_deleted_is_removed_first()
    {
        var view = new World().Bootstrapped(3).Spec(spec => spec with { Replicas = 1 }).View();
        view.Claims[1].Metadata.DeletionTimestamp = World.Now;
        AssertRemoves(Orders(2), Planner.Decide(Planner.Diagnose(view)));
    }

    [Fact]
    public void The_PVC_of_a_removed_member_is_kept_while_the_PVC_of_a_serving_member_is_being_deleted()
    {
        var view = new World().Bootstrapped(1).Member(2, OnlyVolumeRemains).View();
        Assert.IsType<Step.DeleteClaim>(Planner.Decide(Planner.Diagnose(view)).Step);
        view.Claims[0].Metadata.DeletionTimestamp = World.Now;
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    /// <summary>
    /// A PVC can also be pending for other reasons. For example, if anti-affinity is required and one of three nodes is
    /// temporarily down, the new pod waits for a node, and its PVC stays pending until the pod is scheduled.
    /// </summary>
    [Theory]
    [InlineData(null, false)]
    [InlineData("ProvisioningFailed", true)]
    public void The_old_PVC_is_deleted_early_only_if_provisioning_fails_for_the_successor(
        string? eventReason,
        bool deleted
    )
    {
        var world = WithoutVolumeFor(4);
        if (eventReason is not null)
            world.WarningEvent("claim-4", eventReason, "not enough space");
        Assert.Equal(deleted, world.Plan().Step is Step.DeleteClaim { Claim: "data-orders-3-0" });
    }

    [Theory]
    [InlineData(nameof(Reason.NodeLost), false)]
    [InlineData(nameof(Reason.ScaledDown), false)]
    [InlineData(nameof(Reason.DiskLost), true)]
    [InlineData(nameof(Reason.DiskDamaged), true)]
    public void The_old_PVC_is_deleted_early_for_an_unschedulable_successor_only_if_its_disk_failed(
        string removedFor,
        bool deleted
    )
    {
        var world = WithoutVolumeFor(4)
            .Status(status =>
                status with
                {
                    RemovedMembers = [new() { Name = "orders-3", Reason = Reason.Named(removedFor) }],
                }
            )
            .Member(4, member => member.Scheduled = new V1PodCondition
                {
                    Type = "PodScheduled",
                    Status = "False",
                    Message = "0/3 nodes are available",
                });
        Assert.Equal(deleted, world.Plan().Step is Step.DeleteClaim { Claim: "data-orders-3-0" });
    }

    /// <summary>
    /// Returns a cluster in which the third member has been removed except for its volume, and the PVC of the
    /// replacement member is pending.
    /// </summary>
    static World WithoutVolumeFor(int successor) =>
        new World()
            .Bootstrapped(3)
            .Operation(Operations.Add, successor)
            .Member(3, OnlyVolumeRemains)
            .Member(successor, Learner(starting: true))
            .Member(successor, member =>
                (member.ClaimPhase, member.ClaimSize, member.SetAge) = ("Pending", "8Gi", TimeSpan.FromMinutes(5))
            );

    [Fact]
    public void The_PVC_of_a_removed_member_is_kept_if_the_retention_policy_is_Retain() =>
        Assert.IsNotType<Step.DeleteClaim>(
            AfterRemoval(member =>
                    (member.HasSet, member.HasPod, member.Removed) = (false, false, RetentionPolicySpec.Retain)
                )
                .Spec(spec =>
                    spec with
                    {
                        Storage = spec.Storage with
                        {
                            RetentionPolicy = new RetentionPolicySpec { WhenScaled = RetentionPolicySpec.Retain },
                        },
                    }
                )
                .Plan()
                .Step
        );

    [Fact]
    public void A_removed_member_is_not_recreated_while_the_member_list_is_unavailable()
    {
        var world = new World()
            .Bootstrapped(3)
            .Member(3, member =>
                (member.HasSet, member.HasPod, member.IsResponsive, member.Removed) = (
                    false,
                    false,
                    false,
                    RetentionPolicySpec.Delete
                )
            )
            .Status(status => status with { Members = [new MemberStatus { Name = "orders-3", State = "Missing" }] })
            .NoQuorum();
        Assert.Null(world.Plan().Step);
        world.Member(3, member => member.Removed = null);
        Assert.IsType<Step.Apply>(world.Plan().Step);
    }

    /// <summary>
    /// Two members remain, and one of them is about to be removed. That member's StatefulSet is then deleted
    /// externally.
    /// </summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData(VolumeIdentity.Leaving, true)]
    [InlineData(RetentionPolicySpec.Delete, false)]
    public void A_member_pending_removal_is_recreated_if_its_vote_is_needed(string? mark, bool recreated)
    {
        var step = new World()
            .Bootstrapped(2)
            .Spec(spec => spec with { Replicas = 1 })
            .Operation(Operations.Remove, 2)
            .Member(2, member => (member.HasSet, member.HasPod, member.IsResponsive) = (false, false, false))
            .Member(2, member => member.Removed = mark)
            .NoQuorum()
            .Plan()
            .Step;
        Assert.Equal(recreated, step is Step.Apply { Object: V1StatefulSet { Metadata.Name: "orders-2" } });
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(VolumeIdentity.Leaving, true)]
    [InlineData(RetentionPolicySpec.Delete, true)]
    public void With_two_members_one_member_list_report_proves_a_removal_only_if_the_PVC_is_marked(
        string? mark,
        bool removed
    ) =>
        Assert.Equal(
            removed,
            new World()
                .Bootstrapped(1)
                .Member(2, member => (member.IsListed, member.IsResponsive, member.Removed) = (false, false, mark))
                .Plan()
                .Step is Step.StartRemoval
        );

    [Fact]
    public void A_member_that_was_removed_manually_is_cleaned_up() =>
        AssertRemoves(Orders(3), new World().Bootstrapped(3).Member(3, member => member.IsListed = false).Plan());

    [Fact]
    public void A_manually_deleted_StatefulSet_is_recreated_in_the_existing_bootstrap_mode()
    {
        var plan = new World()
            .Bootstrapped(3)
            .Member(2, member => (member.HasSet, member.HasPod, member.IsResponsive) = (false, false, false))
            .Plan();
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(plan.Step).Object);
        Assert.Equal(
            ("orders-2", "existing"),
            (set.Metadata.Name, set.Metadata.Annotations[Annotations.BootstrapMode])
        );
    }

    static World ScalingUp(int members, int replicas) =>
        new World().Bootstrapped(members).Spec(spec => spec with { Replicas = replicas });

    static World Joining() => ScalingUp(1, 3).Operation(Operations.Add, 2);

    static void OnlyVolumeRemains(MemberBuilder member) =>
        (member.HasSet, member.HasPod, member.IsListed, member.IsResponsive, member.Removed) = (
            false,
            false,
            false,
            false,
            RetentionPolicySpec.Delete
        );

    static Action<MemberBuilder> Learner(bool starting = false) =>
        learner =>
        {
            (learner.IsLearner, learner.BootstrapMode) = (true, starting ? BootstrapKind.Join : BootstrapKind.Existing);
            if (!starting)
                return;
            learner.Starting();
            learner.IsStarted = false;
        };

    static World ScalingDown(int leader)
    {
        var world = new World().Bootstrapped(3).Spec(spec => spec with { Replicas = 1 });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = leader);
        return world;
    }

    static World AfterRemoval(Action<MemberBuilder> change) =>
        ScalingDown(leader: 1)
            .Operation(Operations.Remove, 3)
            .Member(3, member =>
            {
                (member.IsListed, member.IsResponsive) = (false, false);
                change(member);
            });

    static Plan PlanWithForeignMember()
    {
        var view = new World().Bootstrapped(3).View();
        var foreign = new ListedMember(null, 99, ["http://10.0.0.9:2380"], Learner: false, Started: true);
        return Planner.Decide(
            Planner.Diagnose(
                view with
                {
                    Membership = view.Membership! with { Members = [.. view.Membership.Members, foreign] },
                }
            )
        );
    }

    static void AssertBlocked(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => $"{blocked.Reason}" == reason && blocked.Message!.Length > 10);
    }
}
