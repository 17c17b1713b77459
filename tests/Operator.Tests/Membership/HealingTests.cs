using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;
using static Operator.Tests.MembershipTests;

namespace Operator.Tests;

public sealed class HealingTests
{
    static MemberName Orders(int number) => new("orders", number);

    [Fact]
    public void A_member_that_lost_its_disk_is_removed_at_once() =>
        Removes(Orders(2), new World().Formed(3).Member(2, member => member.LosesItsDisk()).Plan());

    [Fact]
    public void A_claim_that_lost_its_volume_is_a_lost_disk() =>
        Removes(
            Orders(2),
            new World()
                .Formed(3)
                .Member(2, member =>
                {
                    member.Starting();
                    member.ClaimPhase = "Lost";
                })
                .Plan()
        );

    [Fact]
    public void A_silent_node_is_waited_for() =>
        Blocked("FailoverDelay", new World().Formed(3).Member(3, member => member.LosesItsNode(seconds: 119)));

    [Fact]
    public void A_node_that_stays_silent_costs_the_member_its_place() =>
        Removes(Orders(3), new World().Formed(3).Member(3, member => member.LosesItsNode(seconds: 120)).Plan());

    /// <summary>How long ago it was, nobody can say then.</summary>
    [Fact]
    public void A_node_that_is_lost_tomorrow_by_the_operators_clock_is_lost_and_the_clock_is_named()
    {
        var world = new World().Formed(3).Member(3, member => member.LosesItsNode(seconds: -86400));
        Assert.Equal(Reason.NodeLost, Planner.Diagnose(world.View()).Find("orders-3")!.Loss?.Reason);
        Blocked("FailoverDelay", world);
        Assert.Contains(world.Plan().Blocked, blocked =>
            blocked.Message!.EndsWith("set the clock of the operator's node right", StringComparison.Ordinal)
        );
    }

    /// <summary>It started late, or takes long to read its log, and has been unready since its pod was made: a kubelet
    /// that says so lives.</summary>
    [Fact]
    public void A_member_that_its_kubelet_calls_unready_is_on_no_lost_node() =>
        Assert.Null(
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.Starting();
                    (member.Started, member.UnreadyFor) = (true, TimeSpan.FromHours(1));
                })
                .Plan()
                .Step
        );

    /// <summary>Its store serves, and one answer to the operator was late.</summary>
    [Theory]
    [InlineData("ContainersReady")]
    [InlineData("target-health.example/load-balancer")]
    public void A_pod_that_waits_for_a_sidecar_or_a_gate_is_on_no_lost_node(string condition) =>
        Assert.Null(
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.LosesItsNode(seconds: 3600);
                    member.WaitsFor = condition;
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_pod_that_never_ends_is_on_a_lost_node() =>
        Removes(
            Orders(3),
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.Starting();
                    member.DeletingFor = TimeSpan.FromSeconds(121);
                })
                .Plan()
        );

    /// <summary>Kubernetes deletes the pods of a silent node after five minutes, with a grace period.</summary>
    [Fact]
    public void A_node_that_is_silent_for_longer_than_Kubernetes_waits_is_counted_from_its_last_word()
    {
        var world = new World()
            .Formed(3)
            .Spec(spec => spec with { Healing = new HealingSpec { NodeLostAfterSeconds = 600 } });
        World Silent(int seconds) => world.Member(3, member =>
            {
                member.LosesItsNode(seconds);
                member.DeletingFor = TimeSpan.FromSeconds(seconds - 360);
            });
        Blocked("FailoverDelay", Silent(seconds: 599));
        Removes(Orders(3), Silent(seconds: 600).Plan());
    }

    [Fact]
    public void A_lost_disk_is_waited_for_where_somebody_wants_to_look_at_it_first()
    {
        World Lost(int afterSeconds) =>
            new World()
                .Formed(3)
                .Spec(spec => spec with { Healing = new HealingSpec { DiskLostAfterSeconds = afterSeconds } })
                .Member(2, member => member.LosesItsDisk());
        Blocked("FailoverDelay", Lost(afterSeconds: 3600));
        Removes(Orders(2), Lost(afterSeconds: 0).Plan());
    }

    [Fact]
    public void Why_a_member_was_replaced_stays_in_status()
    {
        var removal = Assert.IsType<Step.StartRemoval>(
            new World().Formed(3).Member(3, member => member.LosesItsNode(seconds: 120)).Plan().Step
        );
        var status = new Step.FinishRemoval().Record(removal.Record(new(), World.Now), World.Now.AddMinutes(1));
        var removed = Assert.Single(status.RemovedMembers!);
        Assert.Equal(
            ("orders-3", Reason.NodeLost, World.Now.AddMinutes(1)),
            (removed.Name, removed.Reason, removed.Time)
        );
        Assert.Contains("is silent", removed.Message);
        Assert.Null(status.Operation);
    }

    public static TheoryData<string, bool> VolumeNodes =>
        new()
        {
            { "gone", true },
            { "silent", true },
            { "there", false },
            { "unread", false },
        };

    /// <summary>The scheduler has the same words for all of them.</summary>
    [Theory]
    [MemberData(nameof(VolumeNodes))]
    public void A_volume_whose_node_is_gone_is_lost_and_one_whose_node_is_full_tainted_or_cordoned_is_not(
        string home,
        bool lost
    )
    {
        var view = new World()
            .Formed(3)
            .Member(2, member =>
            {
                member.Starting();
                member.ClaimPhase = "Bound";
                member.Scheduled = new V1PodCondition
                {
                    Type = "PodScheduled",
                    Status = "False",
                    Message = "0/3 nodes are available: 3 node(s) didn't match PersistentVolume's node affinity.",
                    LastTransitionTime = World.Now.AddMinutes(-5),
                };
            })
            .View() with
        {
            VolumeNodes = new Dictionary<string, VolumeNodeAffinity>
            {
                ["data-orders-2-0"] = home switch
                {
                    "gone" => new VolumeNodeAffinity.Gone(),
                    "silent" => new VolumeNodeAffinity.Silent("node-2", World.Now.AddMinutes(-5)),
                    "there" => new VolumeNodeAffinity.There(),
                    _ => new VolumeNodeAffinity.Unknown("nodes is forbidden"),
                },
            },
        };
        Assert.Equal(lost, Planner.Decide(Planner.Diagnose(view)).Step is Step.StartRemoval);
    }

    /// <summary>A zone whose only node is replaced by an upgrade has another one in some minutes.</summary>
    [Theory]
    [InlineData("kubernetes.io/hostname", true)]
    [InlineData("topology.topolvm.io/node", true)]
    [InlineData("topology.kubernetes.io/zone", false)]
    [InlineData("topology.ebs.csi.aws.com/zone", false)]
    public void Only_a_volume_that_is_the_disk_of_a_node_is_gone_with_it(string label, bool gone)
    {
        var bound = new V1NodeSelectorTerm
        {
            MatchExpressions =
            [
                new V1NodeSelectorRequirement
                {
                    Key = label,
                    OperatorProperty = "In",
                    Values = ["a"],
                },
            ],
        };
        var volume = new V1PersistentVolume
        {
            Spec = new V1PersistentVolumeSpec
            {
                NodeAffinity = new V1VolumeNodeAffinity
                {
                    Required = new V1NodeSelector { NodeSelectorTerms = [bound] },
                },
            },
        };
        Assert.Equal(gone, VolumeNodeAffinity.Of(volume, []) is VolumeNodeAffinity.Gone);
    }

    [Theory]
    [InlineData("ImagePullBackOff")]
    [InlineData("CrashLoopBackOff")]
    [InlineData("CreateContainerConfigError")]
    public void A_member_that_only_fails_is_never_replaced(string reason) =>
        Assert.Null(
            new World()
                .Formed(3)
                .Member(2, member =>
                {
                    member.WaitsWith(reason, "no");
                    member.UnreadyFor = TimeSpan.FromHours(5);
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_member_that_answers_is_not_lost_whatever_Kubernetes_thinks() =>
        Assert.Null(
            new World()
                .Formed(3)
                .Member(2, member =>
                {
                    member.LosesItsNode(seconds: 9999);
                    member.Answers = true;
                })
                .Plan()
                .Step
        );

    [Fact]
    public void Healing_can_be_left_to_a_person() =>
        Blocked(
            "ManualHealing",
            new World()
                .Formed(3)
                .Spec(spec => spec with { Healing = new HealingSpec { Mode = HealingSpec.Manual } })
                .Member(2, member => member.LosesItsDisk())
        );

    [Fact]
    public void The_last_quorum_is_not_touched() =>
        Blocked(
            "QuorumAtRisk",
            new World()
                .Formed(5)
                .Member(2, member => member.LosesItsDisk())
                .Member(3, member => member.WaitsWith("CrashLoopBackOff", "no"))
                .Member(4, member => member.WaitsWith("CrashLoopBackOff", "no"))
        );

    [Fact]
    public void Two_lost_members_go_one_after_the_other()
    {
        var world = new World()
            .Formed(5)
            .Member(2, member => member.LosesItsDisk())
            .Member(4, member => member.LosesItsDisk());
        Removes(Orders(2), world.Plan());
        world.Member(2, member => member.Removed = VolumeIdentity.Leaving);
        Assert.Equal(new RemoveMember(Orders(2), 2), world.Operation(Operations.Remove, 2).Plan().Step);
    }

    [Fact]
    public void An_addition_that_has_not_begun_gives_way() =>
        Removes(
            Orders(2),
            new World()
                .Formed(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(2, member => member.LosesItsDisk())
                .Operation(Operations.Add, 4)
                .Plan()
        );

    /// <summary>It may wait for the very room that the lost one holds.</summary>
    [Fact]
    public void An_addition_whose_member_has_never_started_gives_way() =>
        Removes(
            Orders(2),
            new World()
                .Formed(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(2, member => member.LosesItsNode(seconds: 300))
                .Member(4, member =>
                {
                    member.OnlyAdded();
                    (member.HasSet, member.BootstrapMode) = (true, BootstrapKind.Join);
                })
                .Operation(Operations.Add, 4)
                .Plan()
        );

    [Fact]
    public void A_learner_whose_node_is_lost_is_given_up() =>
        Removes(
            Orders(4),
            new World()
                .Formed(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(4, member =>
                {
                    member.IsLearner = true;
                    member.LosesItsNode(seconds: 300);
                })
                .Operation(Operations.Add, 4)
                .Plan()
        );

    [Fact]
    public void A_learner_without_an_operation_is_taken_up_again() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Add, Orders(4)),
            new World()
                .Formed(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(4, member => member.IsLearner = true)
                .Plan()
                .Step
        );

    /// <summary>A kubelet that has ended a pod deletes it once more without grace, which sets the time of its end back
    /// to when the deletion began. For a moment the pod is still seen like that, and a slow end then looks like one
    /// that is long overdue.</summary>
    [Fact]
    public void A_pod_that_its_kubelet_lets_go_is_not_lost()
    {
        World Deleted(long grace) =>
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.Starting();
                    (member.DeletingFor, member.GraceSeconds) = (TimeSpan.FromSeconds(130), grace);
                });
        Assert.Null(Deleted(grace: 0).Plan().Step);
        Removes(Orders(3), Deleted(grace: 60).Plan());
    }

    [Fact]
    public void The_pod_of_a_removed_member_on_a_dead_node_is_forgotten()
    {
        World Leaving(int seconds) =>
            new World()
                .Formed(3)
                .Operation(Operations.Remove, 3)
                .Member(3, member =>
                {
                    member.Starting();
                    (member.IsListed, member.HasSet, member.DeletingFor) = (
                        false,
                        false,
                        TimeSpan.FromSeconds(seconds)
                    );
                });
        Blocked("PodTerminating", Leaving(seconds: 9));
        Assert.True(Assert.IsType<Step.DeletePod>(Leaving(seconds: 10).Plan().Step).Force);
    }

    [Fact]
    public void A_member_that_is_gone_is_named_in_status()
    {
        var diagnosis = Planner.Diagnose(
            new World().Formed(3).Member(3, member => member.LosesItsNode(seconds: 500)).View()
        );
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(Reason.NodeLost, status.Members!.Single(member => member.Name == "orders-3").Reason);
        Assert.Equal("NodeLost", status.Conditions!.Single(condition => condition.Type == "Ready").Reason);
    }

    static void Blocked(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => $"{blocked.Reason}" == reason && blocked.Message!.Length > 10);
    }
}
