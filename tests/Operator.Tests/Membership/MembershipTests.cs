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

    internal static void Removes(MemberName member, Plan plan) =>
        Assert.Equal(member, Assert.IsType<Step.StartRemoval>(plan.Step).Member);

    [Fact]
    public void A_steady_cluster_wants_nothing()
    {
        var plan = new World().Formed(3).Plan();
        Assert.Null(plan.Step);
        Assert.Empty(plan.Blocked);
        Assert.Equal(RuleId.Steady, plan.Rule);
    }

    [Fact]
    public void Scaling_out_writes_the_new_number_down_first() =>
        Assert.Equal(new Step.StartOperation(Operations.Add, Orders(2)), Grown(1, 3).Plan().Step);

    [Fact]
    public void Numbers_are_not_reused_after_a_removal() =>
        Assert.Equal(
            Orders(8),
            Assert
                .IsType<Step.StartOperation>(
                    Grown(1, 3).Status(status => status with { MemberHighWater = 7 }).Plan().Step
                )
                .Member
        );

    [Fact]
    public void A_new_member_is_first_a_learner() =>
        Assert.Equal(new AddLearner(Orders(2), "https://orders-2-0.orders-peers.shop.svc:2380"), Joining().Plan().Step);

    [Fact]
    public void A_learner_that_was_added_gets_its_pod_with_everybodys_address()
    {
        var set = Assert.IsType<V1StatefulSet>(
            Assert.IsType<Step.Apply>(Joining().Member(2, learner => learner.OnlyAdded()).Plan().Step).Object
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
    public void A_learner_that_starts_is_waited_for() =>
        Blocked("LearnerStarting", Joining().Member(2, Learner(starting: true)));

    [Fact]
    public void A_learner_that_is_behind_is_waited_for() =>
        Blocked("LearnerCatchingUp", Joining().Member(1, leader => leader.Applied = 90_000).Member(2, Learner()));

    [Fact]
    public void A_learner_that_has_caught_up_is_promoted() =>
        Assert.Equal(new Promote(Orders(2), 2), Joining().Member(2, Learner()).Plan().Step);

    [Fact]
    public void A_learner_that_was_promoted_ends_the_operation() =>
        Assert.IsType<Step.FinishOperation>(Joining().Member(2).Plan().Step);

    [Fact]
    public void A_wish_taken_back_removes_the_learner() =>
        Removes(
            Orders(2),
            Joining().Spec(spec => spec with { Replicas = 1 }).Member(2, Learner(starting: true)).Plan()
        );

    [Fact]
    public void Nobody_is_added_while_a_voter_does_not_serve() =>
        Blocked(
            "MemberNotReady",
            new World().Formed(3).Spec(spec => spec with { Replicas = 5 }).Member(3, member => member.Starting())
        );

    [Fact]
    public void Nobody_is_added_while_another_change_is_pending() =>
        Blocked("ChangePending", Joining().Operation(Operations.Add, 3).Member(2, Learner(starting: true)));

    [Fact]
    public void Nothing_is_changed_without_a_quorum() =>
        Blocked(
            "NoQuorum",
            Grown(3, 5).NoQuorum().Member(1, member => member.Starting()).Member(2, member => member.Starting())
        );

    [Fact]
    public void A_member_of_unknown_origin_stops_scaling() =>
        Assert.Equal(MembershipReasons.ForeignMember, Assert.Single(Foreign().Blocked).Reason);

    /// <summary>Its peer URL and its name were changed; its id tells that it is in the list.</summary>
    [Fact]
    public void A_member_whose_id_is_in_the_list_was_not_removed()
    {
        var view = new World().Formed(3).View();
        var members = view.Membership!.Members.Select(member => member.Id == 3 ? member with { Name = null } : member);
        var plan = Planner.Decide(
            Planner.Diagnose(view with { Membership = view.Membership with { Members = [.. members] } })
        );
        Assert.Null(plan.Step);
        Assert.Equal(MembershipReasons.ForeignMember, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void Scaling_in_takes_the_youngest_follower() => Removes(Orders(2), Shrunk(leader: 3).Plan());

    [Fact]
    public void Scaling_in_takes_a_sick_member_before_a_healthy_one() =>
        Removes(Orders(1), Shrunk(leader: 3).Member(1, member => member.Starting()).Plan());

    [Fact]
    public void A_leader_hands_over_before_it_leaves() =>
        Assert.Equal(
            new MoveLeader(Orders(3), Orders(1), 1),
            Shrunk(leader: 3).Operation(Operations.Remove, 3).Plan().Step
        );

    [Fact]
    public void A_follower_leaves_the_list_first_and_its_volume_has_a_mark_by_then()
    {
        var world = Shrunk(leader: 3).Operation(Operations.Remove, 2);
        var mark = Assert.IsType<Step.MarkClaim>(world.Plan().Step);
        Assert.Equal(("data-orders-2-0", VolumeIdentity.Leaving), (mark.Claim, mark.Mark.Removed));
        world.Member(2, member => member.Removed = VolumeIdentity.Leaving);
        Assert.Equal(new RemoveMember(Orders(2), 2), world.Plan().Step);
    }

    [Fact]
    public void A_member_that_stays_after_all_loses_that_mark() =>
        Assert.Null(
            Assert
                .IsType<Step.MarkClaim>(
                    new World().Formed(3).Member(2, member => member.Removed = VolumeIdentity.Leaving).Plan().Step
                )
                .Mark.Removed
        );

    [Fact]
    public void A_member_that_the_quorum_needs_does_not_leave() =>
        Blocked(
            "QuorumAtRisk",
            Shrunk(leader: 1).Operation(Operations.Remove, 3).Member(2, member => member.Starting())
        );

    /// <summary>Nobody could bring the lost one back, and so the wish would wait for ever.</summary>
    [Fact]
    public void A_member_that_the_quorum_needs_in_place_of_a_lost_one_stays_and_the_lost_one_leaves()
    {
        var world = Shrunk(leader: 1)
            .Operation(Operations.Remove, 3)
            .Member(2, member => member.LosesItsNode(seconds: 300))
            .Member(3, member => member.ReadyFor = TimeSpan.FromHours(1));
        Assert.IsType<Step.FinishOperation>(world.Plan().Step);
        Removes(Orders(2), world.Status(status => status with { Operation = null }).Plan());
    }

    [Fact]
    public void Then_its_StatefulSet_goes() =>
        Assert.Equal(new Step.DeleteStatefulSet(Orders(3), "set-3"), Left(_ => { }).Plan().Step);

    [Fact]
    public void Its_volume_stays_while_its_pod_does() =>
        Blocked("PodTerminating", Left(member => member.HasSet = false));

    [Fact]
    public void Its_volume_is_kept_until_those_who_stay_serve_in_its_place()
    {
        var world = Left(member => (member.HasSet, member.HasPod) = (false, false));
        var mark = Assert.IsType<Step.MarkClaim>(world.Plan().Step);
        Assert.Equal(("data-orders-3-0", RetentionPolicySpec.Delete), (mark.Claim, mark.Mark.Removed));
        world.Member(3, member => member.Removed = RetentionPolicySpec.Delete);
        Assert.IsType<Step.FinishRemoval>(world.Plan().Step);
        world
            .Status(status => status with { Operation = null })
            .Member(2, member =>
                (member.HasSet, member.HasPod, member.HasClaim, member.IsListed, member.Answers) = (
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

    /// <summary>Somebody deleted its volume claim. Were it the last member, all data would go with its pod.</summary>
    [Fact]
    public void Whose_volume_goes_with_its_pod_is_removed_before_others()
    {
        var view = new World().Formed(3).Spec(spec => spec with { Replicas = 1 }).View();
        view.Claims[1].Metadata.DeletionTimestamp = World.Now;
        Removes(Orders(2), Planner.Decide(Planner.Diagnose(view)));
    }

    [Fact]
    public void A_removed_members_volume_stays_while_that_of_one_that_serves_goes_with_its_pod()
    {
        var view = new World().Formed(1).Member(2, RemovedButForItsVolume).View();
        Assert.IsType<Step.DeleteClaim>(Planner.Decide(Planner.Diagnose(view)).Step);
        view.Claims[0].Metadata.DeletionTimestamp = World.Now;
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    /// <summary>Of three nodes one is away for a while, say, and members are kept apart: its pod waits for a node, and
    /// its claim for its pod.</summary>
    [Theory]
    [InlineData(null, false)]
    [InlineData("ProvisioningFailed", true)]
    public void It_goes_sooner_only_where_its_successor_is_refused_a_volume(string? said, bool deleted)
    {
        var world = WithoutVolumeFor(4);
        if (said is not null)
            world.WarningEvent("claim-4", said, "not enough space");
        Assert.Equal(deleted, world.Plan().Step is Step.DeleteClaim { Claim: "data-orders-3-0" });
    }

    [Theory]
    [InlineData(nameof(Reason.NodeLost), false)]
    [InlineData(nameof(Reason.ScaledDown), false)]
    [InlineData(nameof(Reason.DiskLost), true)]
    [InlineData(nameof(Reason.DiskDamaged), true)]
    public void It_goes_sooner_for_an_unschedulable_successor_only_if_its_disk_failed(string removedFor, bool deleted)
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

    /// <summary>The third member is gone but for its volume, and its successor's claim is pending.</summary>
    static World WithoutVolumeFor(int successor) =>
        new World()
            .Formed(3)
            .Operation(Operations.Add, successor)
            .Member(3, RemovedButForItsVolume)
            .Member(successor, Learner(starting: true))
            .Member(successor, member =>
                (member.ClaimPhase, member.ClaimSize, member.SetAge) = ("Pending", "8Gi", TimeSpan.FromMinutes(5))
            );

    [Fact]
    public void Its_volume_stays_when_that_is_wanted() =>
        Assert.IsNotType<Step.DeleteClaim>(
            Left(member => (member.HasSet, member.HasPod, member.Removed) = (false, false, RetentionPolicySpec.Retain))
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
    public void A_removed_member_is_not_made_again_while_nobody_can_read_the_list()
    {
        var world = new World()
            .Formed(3)
            .Member(3, member =>
                (member.HasSet, member.HasPod, member.Answers, member.Removed) = (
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

    /// <summary>Two are left, one of them is to leave next, and somebody deletes its StatefulSet.</summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData(VolumeIdentity.Leaving, true)]
    [InlineData(RetentionPolicySpec.Delete, false)]
    public void A_member_that_is_to_leave_comes_back_when_its_vote_is_missing(string? mark, bool comesBack)
    {
        var step = new World()
            .Formed(2)
            .Spec(spec => spec with { Replicas = 1 })
            .Operation(Operations.Remove, 2)
            .Member(2, member => (member.HasSet, member.HasPod, member.Answers) = (false, false, false))
            .Member(2, member => member.Removed = mark)
            .NoQuorum()
            .Plan()
            .Step;
        Assert.Equal(comesBack, step is Step.Apply { Object: V1StatefulSet { Metadata.Name: "orders-2" } });
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(VolumeIdentity.Leaving, true)]
    [InlineData(RetentionPolicySpec.Delete, true)]
    public void Of_two_members_one_is_removed_on_the_word_of_the_other_if_its_volume_says_so(
        string? mark,
        bool removed
    ) =>
        Assert.Equal(
            removed,
            new World()
                .Formed(1)
                .Member(2, member => (member.IsListed, member.Answers, member.Removed) = (false, false, mark))
                .Plan()
                .Step is Step.StartRemoval
        );

    [Fact]
    public void A_member_removed_by_hand_is_cleaned_up() =>
        Removes(Orders(3), new World().Formed(3).Member(3, member => member.IsListed = false).Plan());

    [Fact]
    public void A_StatefulSet_deleted_by_hand_comes_back_sealed()
    {
        var plan = new World()
            .Formed(3)
            .Member(2, member => (member.HasSet, member.HasPod, member.Answers) = (false, false, false))
            .Plan();
        var set = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(plan.Step).Object);
        Assert.Equal(
            ("orders-2", "existing"),
            (set.Metadata.Name, set.Metadata.Annotations[Annotations.BootstrapMode])
        );
    }

    static World Grown(int members, int wanted) =>
        new World().Formed(members).Spec(spec => spec with { Replicas = wanted });

    static World Joining() => Grown(1, 3).Operation(Operations.Add, 2);

    static void RemovedButForItsVolume(MemberBuilder member) =>
        (member.HasSet, member.HasPod, member.IsListed, member.Answers, member.Removed) = (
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

    static World Shrunk(int leader)
    {
        var world = new World().Formed(3).Spec(spec => spec with { Replicas = 1 });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = leader);
        return world;
    }

    static World Left(Action<MemberBuilder> change) =>
        Shrunk(leader: 1)
            .Operation(Operations.Remove, 3)
            .Member(3, member =>
            {
                (member.IsListed, member.Answers) = (false, false);
                change(member);
            });

    static Plan Foreign()
    {
        var view = new World().Formed(3).View();
        var stranger = new ListedMember(null, 99, ["http://10.0.0.9:2380"], Learner: false, Started: true);
        return Planner.Decide(
            Planner.Diagnose(
                view with
                {
                    Membership = view.Membership! with { Members = [.. view.Membership.Members, stranger] },
                }
            )
        );
    }

    static void Blocked(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => $"{blocked.Reason}" == reason && blocked.Message!.Length > 10);
    }
}
