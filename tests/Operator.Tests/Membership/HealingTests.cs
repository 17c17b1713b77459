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
    public void A_member_that_lost_its_disk_is_removed_immediately() =>
        AssertRemoves(Orders(2), new World().Bootstrapped(3).Member(2, member => member.LoseDisk()).Plan());

    [Fact]
    public void A_PVC_that_lost_its_volume_counts_as_a_lost_disk() =>
        AssertRemoves(
            Orders(2),
            new World()
                .Bootstrapped(3)
                .Member(2, member =>
                {
                    member.Starting();
                    member.ClaimPhase = "Lost";
                })
                .Plan()
        );

    [Fact]
    public void A_member_on_an_unreachable_node_is_not_replaced_during_the_failover_delay() =>
        AssertBlocked("FailoverDelay", new World().Bootstrapped(3).Member(3, member => member.LoseNode(seconds: 119)));

    [Fact]
    public void A_member_on_an_unreachable_node_is_removed_after_the_failover_delay() =>
        AssertRemoves(Orders(3), new World().Bootstrapped(3).Member(3, member => member.LoseNode(seconds: 120)).Plan());

    /// <summary>
    /// With a failure time in the future, the operator cannot determine how long the node has been unreachable.
    /// </summary>
    [Fact]
    public void A_node_failure_with_a_future_timestamp_counts_as_lost_and_reports_the_clock_skew()
    {
        var world = new World().Bootstrapped(3).Member(3, member => member.LoseNode(seconds: -86400));
        Assert.Equal(Reason.NodeLost, Planner.Diagnose(world.View()).Find("orders-3")!.Loss?.Reason);
        AssertBlocked("FailoverDelay", world);
        Assert.Contains(world.Plan().Blocked, blocked =>
            blocked.Message!.Contains("operator's clock", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// The member started late or is slow to replay its WAL, so it has been unready since its pod was created. The
    /// kubelet reports this state, which proves that the node is alive.
    /// </summary>
    [Fact]
    public void A_member_that_the_kubelet_reports_as_unready_is_not_on_a_lost_node() =>
        Assert.Null(
            new World()
                .Bootstrapped(3)
                .Member(3, member =>
                {
                    member.Starting();
                    (member.Started, member.UnreadyFor) = (true, TimeSpan.FromHours(1));
                })
                .Plan()
                .Step
        );

    /// <summary>The store is serving, but one response to the operator timed out.</summary>
    [Theory]
    [InlineData("ContainersReady")]
    [InlineData("target-health.example/load-balancer")]
    public void A_pod_that_waits_for_a_sidecar_or_readiness_gate_is_not_on_a_lost_node(string condition) =>
        Assert.Null(
            new World()
                .Bootstrapped(3)
                .Member(3, member =>
                {
                    member.LoseNode(seconds: 3600);
                    member.UnmetCondition = condition;
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_pod_that_is_stuck_terminating_is_on_a_lost_node() =>
        AssertRemoves(
            Orders(3),
            new World()
                .Bootstrapped(3)
                .Member(3, member =>
                {
                    member.Starting();
                    member.DeletingFor = TimeSpan.FromSeconds(121);
                })
                .Plan()
        );

    /// <summary>After five minutes, Kubernetes evicts the pods of an unreachable node with a grace period.</summary>
    [Fact]
    public void Pod_eviction_does_not_restart_the_failover_delay_of_an_unreachable_node()
    {
        var world = new World()
            .Bootstrapped(3)
            .Spec(spec => spec with { Healing = new HealingSpec { NodeLostAfterSeconds = 600 } });
        World Unreachable(int seconds) => world.Member(3, member =>
            {
                member.LoseNode(seconds);
                member.DeletingFor = TimeSpan.FromSeconds(seconds - 360);
            });
        AssertBlocked("FailoverDelay", Unreachable(seconds: 599));
        AssertRemoves(Orders(3), Unreachable(seconds: 600).Plan());
    }

    [Fact]
    public void A_member_with_a_lost_disk_is_not_replaced_until_the_configured_delay_has_passed()
    {
        World Lost(int afterSeconds) =>
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Healing = new HealingSpec { DiskLostAfterSeconds = afterSeconds } })
                .Member(2, member => member.LoseDisk());
        AssertBlocked("FailoverDelay", Lost(afterSeconds: 3600));
        AssertRemoves(Orders(2), Lost(afterSeconds: 0).Plan());
    }

    [Fact]
    public void Status_records_why_a_member_was_replaced()
    {
        var removal = Assert.IsType<Step.StartRemoval>(
            new World().Bootstrapped(3).Member(3, member => member.LoseNode(seconds: 120)).Plan().Step
        );
        var status = new Step.FinishRemoval().Record(removal.Record(new(), World.Now), World.Now.AddMinutes(1));
        var removed = Assert.Single(status.RemovedMembers!);
        Assert.Equal(
            ("orders-3", Reason.NodeLost, World.Now.AddMinutes(1)),
            (removed.Name, removed.Reason, removed.Time)
        );
        Assert.Contains("is unreachable", removed.Message);
        Assert.Null(status.Operation);
    }

    public static TheoryData<string, bool> VolumeNodes =>
        new()
        {
            { "deleted", true },
            { "unreachable", true },
            { "available", false },
            { "unknown", false },
        };

    /// <summary>The scheduler reports the same message in all of these cases.</summary>
    [Theory]
    [MemberData(nameof(VolumeNodes))]
    public void A_volume_is_lost_if_its_node_is_gone_but_not_if_it_is_full_tainted_or_cordoned(
        string nodeState,
        bool lost
    )
    {
        var view = new World()
            .Bootstrapped(3)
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
                ["data-orders-2-0"] = nodeState switch
                {
                    "deleted" => new VolumeNodeAffinity.NodeDeleted(),
                    "unreachable" => new VolumeNodeAffinity.Unreachable("node-2", World.Now.AddMinutes(-5)),
                    "available" => new VolumeNodeAffinity.Available(),
                    _ => new VolumeNodeAffinity.Unknown("nodes is forbidden"),
                },
            },
        };
        Assert.Equal(lost, Planner.Decide(Planner.Diagnose(view)).Step is Step.StartRemoval);
    }

    /// <summary>If an upgrade replaces the only node in a zone, the zone has a new node within minutes.</summary>
    [Theory]
    [InlineData("kubernetes.io/hostname", true)]
    [InlineData("topology.topolvm.io/node", true)]
    [InlineData("topology.kubernetes.io/zone", false)]
    [InlineData("topology.ebs.csi.aws.com/zone", false)]
    public void Only_a_node_local_volume_is_lost_when_its_node_is_deleted(string label, bool isLost)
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
        Assert.Equal(isLost, VolumeNodeAffinity.Evaluate(volume, []) is VolumeNodeAffinity.NodeDeleted);
    }

    [Theory]
    [InlineData("ImagePullBackOff")]
    [InlineData("CrashLoopBackOff")]
    [InlineData("CreateContainerConfigError")]
    public void A_member_whose_container_fails_to_start_is_never_replaced(string reason) =>
        Assert.Null(
            new World()
                .Bootstrapped(3)
                .Member(2, member =>
                {
                    member.WaitingWithReason(reason, "no");
                    member.UnreadyFor = TimeSpan.FromHours(5);
                })
                .Plan()
                .Step
        );

    [Fact]
    public void A_member_that_responds_is_not_lost_regardless_of_its_pod_status() =>
        Assert.Null(
            new World()
                .Bootstrapped(3)
                .Member(2, member =>
                {
                    member.LoseNode(seconds: 9999);
                    member.IsResponsive = true;
                })
                .Plan()
                .Step
        );

    [Fact]
    public void Manual_healing_mode_does_not_replace_a_lost_member() =>
        AssertBlocked(
            "ManualHealing",
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Healing = new HealingSpec { Mode = HealingSpec.Manual } })
                .Member(2, member => member.LoseDisk())
        );

    [Fact]
    public void A_lost_member_is_not_removed_if_the_remaining_voters_would_lack_a_quorum() =>
        AssertBlocked(
            "QuorumAtRisk",
            new World()
                .Bootstrapped(5)
                .Member(2, member => member.LoseDisk())
                .Member(3, member => member.WaitingWithReason("CrashLoopBackOff", "no"))
                .Member(4, member => member.WaitingWithReason("CrashLoopBackOff", "no"))
        );

    [Fact]
    public void Two_lost_members_are_removed_one_at_a_time()
    {
        var world = new World()
            .Bootstrapped(5)
            .Member(2, member => member.LoseDisk())
            .Member(4, member => member.LoseDisk());
        AssertRemoves(Orders(2), world.Plan());
        world.Member(2, member => member.Removed = VolumeIdentity.Leaving);
        Assert.Equal(new RemoveMember(Orders(2), 2), world.Operation(Operations.Remove, 2).Plan().Step);
    }

    [Fact]
    public void Removing_a_lost_member_preempts_an_addition_that_has_not_started() =>
        AssertRemoves(
            Orders(2),
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(2, member => member.LoseDisk())
                .Operation(Operations.Add, 4)
                .Plan()
        );

    /// <summary>The new member may be waiting for the capacity that the lost member occupies.</summary>
    [Fact]
    public void Removing_a_lost_member_preempts_an_addition_whose_member_has_never_started() =>
        AssertRemoves(
            Orders(2),
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(2, member => member.LoseNode(seconds: 300))
                .Member(4, member =>
                {
                    member.AddedToMemberListOnly();
                    (member.HasSet, member.BootstrapMode) = (true, BootstrapKind.Join);
                })
                .Operation(Operations.Add, 4)
                .Plan()
        );

    [Fact]
    public void A_learner_on_a_lost_node_is_removed() =>
        AssertRemoves(
            Orders(4),
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(4, member =>
                {
                    member.IsLearner = true;
                    member.LoseNode(seconds: 300);
                })
                .Operation(Operations.Add, 4)
                .Plan()
        );

    [Fact]
    public void The_addition_of_a_learner_resumes_if_no_operation_is_recorded() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Add, Orders(4)),
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Replicas = 5 })
                .Member(4, member => member.IsLearner = true)
                .Plan()
                .Step
        );

    /// <summary>
    /// After the kubelet has stopped a pod, it deletes the pod again with a zero grace period. The second deletion
    /// resets the deletion timestamp to the time at which the deletion started. A pod that shut down slowly therefore
    /// briefly appears to be far past its deadline.
    /// </summary>
    [Fact]
    public void A_pod_whose_termination_the_kubelet_has_confirmed_is_not_lost()
    {
        World Deleted(long grace) =>
            new World()
                .Bootstrapped(3)
                .Member(3, member =>
                {
                    member.Starting();
                    (member.DeletingFor, member.GraceSeconds) = (TimeSpan.FromSeconds(130), grace);
                });
        Assert.Null(Deleted(grace: 0).Plan().Step);
        AssertRemoves(Orders(3), Deleted(grace: 60).Plan());
    }

    [Fact]
    public void The_pod_of_a_removed_member_on_a_lost_node_is_force_deleted()
    {
        World WorldRemovingMember(int seconds) =>
            new World()
                .Bootstrapped(3)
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
        AssertBlocked("PodTerminating", WorldRemovingMember(seconds: 9));
        Assert.True(Assert.IsType<Step.DeletePod>(WorldRemovingMember(seconds: 10).Plan().Step).Force);
    }

    [Fact]
    public void Status_reports_a_lost_member()
    {
        var diagnosis = Planner.Diagnose(
            new World().Bootstrapped(3).Member(3, member => member.LoseNode(seconds: 500)).View()
        );
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(Reason.NodeLost, status.Members!.Single(member => member.Name == "orders-3").Reason);
        Assert.Equal("NodeLost", status.Conditions!.Single(condition => condition.Type == "Ready").Reason);
    }

    static void AssertBlocked(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => $"{blocked.Reason}" == reason && blocked.Message!.Length > 10);
    }
}
