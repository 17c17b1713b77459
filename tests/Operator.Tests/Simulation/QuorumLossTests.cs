using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests recovery from quorum loss after two of three nodes fail.</summary>
public sealed class QuorumLossTests
{
    const string Orders = Scenario.Cluster,
        Claims = "persistentvolumeclaims";

    [Theory]
    [InlineData(StoreRestoreSpec.Best)]
    [InlineData("orders-1")]
    [Tier2]
    public void A_single_StoreRestore_rebuilds_the_cluster_from_the_surviving_member(string member)
    {
        using var simulation = CreateWithQuorumLoss(out var nodes);
        var lost = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        // The option without data loss is listed first.
        Assert.Matches($"kubectl delete node {string.Join(' ', nodes)}';.*\"member\":\"Best\"", lost.Message);
        var survivor = Assert.Single(simulation.Cluster(Orders).Status!.Survivors!);
        Assert.Equal("orders-1", survivor.Name);
        // The nodes failed five minutes ago.
        Assert.InRange(
            simulation.Now.UtcDateTime - survivor.LastWrite!.Value,
            TimeSpan.FromMinutes(5),
            TimeSpan.FromMinutes(5.1)
        );
        simulation.Repair("repair", Orders, member);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        Assert.Equal("orders-1", simulation.Restore("repair").Status!.Member);
        Assert.Equal("orders@incarnation=1", simulation.Restore("repair").Status!.Confirmation);
        Assert.Contains(
            $"{survivor.LastWrite:yyyy-MM-ddTHH:mm:ssZ}",
            simulation.Restore("repair").Status!.Message,
            StringComparison.Ordinal
        );
        simulation.Confirm("repair", "orders@incarnation=1");
        var confirmed = simulation.Now;
        simulation.RunUntilRestore("repair", StoreRestoreStatus.Succeeded);
        // The repair does not wait for the grace period of pods on unreachable nodes.
        Assert.InRange(simulation.Now - confirmed, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            ["orders-1", "orders-4", "orders-5"],
            simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name)
        );
        Assert.Single(simulation.Store.Groups);
        // The volumes of the lost members are retained, because they may contain additional writes.
        var retained = simulation.Cluster(Orders).Status!.RetainedVolumes!;
        Assert.Equal(["data-orders-2-0", "data-orders-3-0"], retained.Select(volume => volume.ClaimName));
        Assert.All(retained, volume => Assert.Contains("quorum repair", volume.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(
            BootstrapMode.ForceFlag,
            simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!.ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_repair_changes_nothing_if_the_nodes_recover_before_it_is_confirmed()
    {
        using var simulation = CreateWithQuorumLoss(out var nodes);
        simulation.Repair("repair", Orders, StoreRestoreSpec.Best);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        nodes.ForEach(simulation.Kubernetes.PowerOnNode);
        simulation.RunUntilSettled(Orders);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains("no repair is needed", simulation.Restore("repair").Status!.Message, StringComparison.Ordinal);
        Assert.Equal(
            ["orders-1", "orders-2", "orders-3"],
            simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name)
        );
    }

    /// <summary>
    /// The operator has stopped the other members but has not abandoned their data, because the survivor never served
    /// requests without them.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void The_other_members_can_recover_if_the_survivor_fails_before_it_serves_alone(bool isAppliedAgain)
    {
        using var simulation = CreateWithQuorumLoss(out var nodes);
        simulation.Repair("repair", Orders, "orders-1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Repair is not null,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Kubernetes.KillNode(
            SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!)
        );
        simulation.Run(TimeSpan.FromMinutes(5));
        nodes.ForEach(simulation.Kubernetes.PowerOnNode);
        if (isAppliedAgain)
        {
            simulation.Delete("storeclusters", Orders);
            simulation.Run(TimeSpan.FromMinutes(1));
            simulation.Apply(Orders, Scenario.Spec(3));
        }
        else
        {
            simulation.Delete("storerestores", "repair");
            simulation.Repair("another", Orders, "orders-2");
            simulation.RunUntilRestore("another", StoreRestoreStatus.AwaitingConfirmation);
            simulation.Confirm("another", "orders@incarnation=2");
            simulation.RunUntilRestore("another", StoreRestoreStatus.Succeeded);
        }

        simulation.RunUntilSettled(Orders);
        Assert.Contains("orders-2", simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name));
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>
    /// Once the survivor has started, it may remove the other members from its configuration minutes before it serves
    /// requests. If those members then resumed, there would be two separate clusters.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_other_members_resume_only_with_user_approval_if_the_survivor_fails_after_starting()
    {
        using var simulation = CreateWithQuorumLoss(out var nodes);
        simulation.Repair("repair", Orders, "orders-1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Repair is not null,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Kubernetes.Crashing.Add("orders-1-0");
        string[] lost = ["data-orders-2-0", "data-orders-3-0"];
        simulation.RunUntil(
            () => lost.All(claim => RemovedAnnotationOf(simulation, claim) == VolumeIdentity.Repaired),
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        nodes.ForEach(simulation.Kubernetes.PowerOnNode);
        ApplyAgain(simulation);
        Assert.Equal(lost, simulation.Cluster(Orders).Status!.RetainedVolumes!.Select(volume => volume.ClaimName));
        Assert.Empty(simulation.Store.Processes);
        // The survivor's volume is permanently lost.
        simulation.Kubernetes.Crashing.Clear();
        ApplyAgain(simulation, without: "data-orders-1-0");
        var ready = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        Assert.Equal("VolumesRetained", ready.Reason);
        Assert.Contains($"remove the annotation {Annotations.Removed}", ready.Message, StringComparison.Ordinal);
        foreach (var claim in lost)
        {
            var changed = (JsonObject)simulation.Table.Get(Claims, Simulation.Key(claim))!.DeepClone();
            changed["metadata"]!["annotations"]!.AsObject().Remove(Annotations.Removed);
            simulation.Table.Put(Claims, changed);
        }

        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            ["orders-2", "orders-3"],
            simulation.Cluster(Orders).Status!.Members!.Take(2).Select(one => one.Name)
        );
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>The cluster had three voters when the member list was last read.</summary>
    [Fact]
    public void The_loss_of_the_surviving_member_during_a_repair_is_reported()
    {
        var world = new World()
            .Bootstrapped(3)
            .NoQuorum()
            .Status(status => status with { Voters = 3 })
            .Member(1, member => member.LoseNode(seconds: 300));
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member =>
                (member.HasSet, member.HasPod, member.IsResponsive, member.Removed) = (
                    false,
                    false,
                    false,
                    VolumeIdentity.Repaired
                )
            );
        Assert.NotNull(QuorumLoss.Describe(Planner.Diagnose(world.View())));
    }

    /// <summary>
    /// Kubernetes removes a terminating PVC as soon as the repair stops its pod or force-deletes the pod on a lost
    /// node.
    /// </summary>
    [Theory]
    [InlineData(0, false, null)]
    [InlineData(1, false, "for another member")]
    [InlineData(1, true, "for another member")]
    [InlineData(2, false, "kubectl delete pod orders-2-0 -n shop --force")]
    public void A_repair_does_not_start_if_it_would_release_a_terminating_PVC(
        int deleted,
        bool isTerminating,
        string? expected
    )
    {
        var world = new World()
            .Bootstrapped(3)
            .NoQuorum()
            .ApprovedRestore(Confirmed())
            .Member(1, member => (member.Leader, member.PodDeleting) = (0, isTerminating));
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member =>
            {
                member.LoseNode(seconds: 600);
                member.DeletingFor = TimeSpan.FromSeconds(300);
            });
        var view = world.View();
        if (deleted > 0)
            view.Claims[deleted - 1].Metadata.DeletionTimestamp = World.Now;
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal(expected is null, plan.Step is BeginRepair);
        var declined = plan.Blocked.FirstOrDefault(blocked => blocked.Rule == RuleId.Repair);
        Assert.Contains(expected ?? "", declined?.Message ?? "", StringComparison.Ordinal);
    }

    /// <summary>A user deleted the survivor's PVC and pod after the repair was confirmed.</summary>
    [Fact]
    public void A_repair_does_not_start_from_a_recreated_volume()
    {
        var plan = new World()
            .Bootstrapped(3)
            .NoQuorum()
            .ApprovedRestore(Confirmed())
            .Member(1, member => member.LoseDisk())
            .Member(2, member => member.LoseNode(seconds: 600))
            .Member(3, member => member.LoseNode(seconds: 600))
            .Plan();
        Assert.IsNotType<BeginRepair>(plan.Step);
        var declined = Assert.Single(plan.Blocked, blocked => blocked.Rule == RuleId.Repair);
        Assert.Contains("until orders-1 responds", declined.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Until the survivor has run with its own data, the other members may have the only remaining copies of the data.
    /// </summary>
    [Theory]
    [InlineData(137, 60, true)]
    [InlineData(10, 60, false)]
    [InlineData(137, 0, false)]
    public void The_other_members_are_abandoned_only_after_the_survivor_has_run_with_its_data(
        int exitCode,
        int age,
        bool areAbandoned
    )
    {
        var world = new World()
            .Bootstrapped(3)
            .NoQuorum()
            .Status(status =>
                status with
                {
                    Incarnation = 2,
                    Repair = new RepairStatus
                    {
                        Name = "repair",
                        Uid = "uid-9",
                        Member = "orders-1",
                        Lost = ["orders-2", "orders-3"],
                        StartedAt = World.Now.AddMinutes(-1),
                    },
                }
            )
            .Member(1, member =>
            {
                member.WaitingWithReason("CrashLoopBackOff", "back-off");
                (member.LastExit, member.ClaimAge) = (new(exitCode, ""), TimeSpan.FromMinutes(age));
            });
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member => (member.HasSet, member.HasPod, member.IsResponsive) = (false, false, false));
        var view = world.View();
        var store = view.Pods[0].Spec.Containers.Single(container => container.Name == "store");
        store.Args = [.. store.Args, BootstrapMode.ForceFlag];
        Assert.Equal(areAbandoned, Planner.Decide(Planner.Diagnose(view)).Step is Step.MarkClaim);
    }

    /// <summary>
    /// One of two voters is only restarting. A repair from the other voter would unnecessarily abandon the restarting
    /// voter.
    /// </summary>
    [Theory]
    [InlineData(Operations.Add)]
    [InlineData(Operations.Remove)]
    public void A_joining_or_leaving_member_does_not_count_as_a_lost_voter(string operation)
    {
        var world = new World()
            .Bootstrapped(2)
            .Spec(spec => spec with { Replicas = 3 })
            .NoQuorum()
            .Status(status => status with { Voters = 2 })
            .Member(2, member => member.Starting())
            .Operation(operation, 3);
        if (operation == Operations.Remove)
            world.Member(3, member => member.LoseNode(seconds: 600));
        Assert.Null(QuorumLoss.Describe(Planner.Diagnose(world.View())));
    }

    /// <summary>The PVC's annotation is missing, for example because a user removed it to inspect the volume.</summary>
    [Fact]
    public void The_volume_of_a_lost_member_is_never_marked_for_deletion()
    {
        var mark = Assert.IsType<Step.MarkClaim>(
            new World()
                .Bootstrapped(1)
                .Member(2, member =>
                    (member.HasSet, member.HasPod, member.IsListed, member.IsResponsive) = (false, false, false, false)
                )
                .Status(status =>
                    status with
                    {
                        RemovedMembers = [new RemovedMemberStatus { Name = "orders-2", Reason = Reason.Repaired }],
                    }
                )
                .Plan()
                .Step
        );
        Assert.Equal(("data-orders-2-0", VolumeIdentity.Repaired), (mark.Claim, mark.Mark.Removed));
    }

    [Fact]
    [Tier2]
    public void A_cluster_that_loses_all_nodes_is_restored_from_its_backups_under_the_same_name()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        var nodes = new[] { "orders-1-0", "orders-2-0", "orders-3-0" }
            .Select(pod => SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!))
            .ToList();
        simulation.Safety.RecordDisruption();
        nodes.ForEach(simulation.Kubernetes.KillNode);
        simulation.Run(TimeSpan.FromMinutes(5));
        simulation.Restore(
            "repair",
            new StoreRestoreSpec
            {
                ClusterRef = new ClusterReference { Name = Orders },
                SafetyBackup = StoreRestoreSpec.None,
            }
        );
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Orders);
        Assert.Equal("s3://backups", simulation.Store.Groups[^1].RestoredFrom);
    }

    /// <summary>Returns a confirmed StoreRestore that repairs the cluster from orders-1.</summary>
    static StoreRestore Confirmed() =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = "repair", Uid = "uid-9" },
            Spec = new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Member = "orders-1",
            },
            Status = new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Restoring,
                Member = "orders-1",
                IncarnationAfter = 2,
                ClusterUid = "uid-1",
            },
        };

    static string? RemovedAnnotationOf(Simulation simulation, string claim) =>
        (string?)simulation.Table.Get(Claims, Simulation.Key(claim))!["metadata"]!["annotations"]![Annotations.Removed];

    /// <summary>Deletes the StoreCluster and recreates it.</summary>
    /// <param name="simulation">The simulation.</param>
    /// <param name="without">The name of a PVC to delete in between.</param>
    static void ApplyAgain(Simulation simulation, string? without = null)
    {
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        if (without is not null)
            simulation.Delete(Claims, without);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_quorum_loss_warns_that_the_last_copy_is_on_a_deleted_PVC()
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        simulation.Safety.RecordDisruption();
        foreach (var member in new[] { 1, 2, 3 })
            simulation.Delete(Claims, $"data-orders-{member}-0");
        simulation.Delete("pods", "orders-1-0");
        simulation.Delete("pods", "orders-3-0");
        simulation.Run(TimeSpan.FromMinutes(2));

        Assert.Matches(
            "PVC data-orders-2-0 is marked.*do not restart",
            simulation.Condition(Orders, "Available")!.Message
        );
        Assert.Equal("VolumeDeleting", simulation.Condition(Orders, "StorageHealthy")!.Reason);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void With_authentication_a_survivor_that_restarts_without_a_quorum_can_be_rebuilt_from()
    {
        using var simulation = CreateWithQuorumLoss(out _, hasAuth: true);
        simulation.Delete("pods", "orders-1-0");
        simulation.Run(TimeSpan.FromMinutes(1));

        simulation.Repair("repair", Orders, StoreRestoreSpec.Best);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.Succeeded);
    }

    static Simulation CreateWithQuorumLoss(out List<string> nodes, bool hasAuth = false)
    {
        var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        if (hasAuth)
            simulation.Secret("root", "first");
        simulation.Apply(Orders, hasAuth ? Scenario.WithAuth(Scenario.Spec(3)) : Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        nodes =
        [
            .. new[] { "orders-2-0", "orders-3-0" }.Select(pod =>
                SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!)
            ),
        ];
        simulation.Safety.RecordDisruption();
        nodes.ForEach(simulation.Kubernetes.KillNode);
        simulation.Run(TimeSpan.FromMinutes(5));
        return simulation;
    }
}
