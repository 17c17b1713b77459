using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>Two of three nodes burn.</summary>
public sealed class LostQuorumTests
{
    const string Orders = Scenario.Cluster,
        Claims = "persistentvolumeclaims";

    [Theory]
    [InlineData(StoreRestoreSpec.Best)]
    [InlineData("orders-1")]
    public void One_object_forms_the_cluster_anew_from_what_is_left(string member)
    {
        using var simulation = Burnt(out var nodes);
        var lost = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        // What loses nothing comes first.
        Assert.Matches($"kubectl delete node {string.Join(' ', nodes)}: .*\"member\":\"Best\"", lost.Message);
        var survivor = Assert.Single(simulation.Cluster(Orders).Status!.Survivors!);
        Assert.Equal("orders-1", survivor.Name);
        // The nodes burnt five minutes ago.
        Assert.InRange(
            simulation.Now.UtcDateTime - survivor.LastWrite!.Value,
            TimeSpan.FromMinutes(5),
            TimeSpan.FromMinutes(5.1)
        );
        simulation.Repair("repair", Orders, member);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        Assert.Equal("orders-1", simulation.Restore("repair").Status!.Member);
        Assert.Equal("orders@epoch=1", simulation.Restore("repair").Status!.Confirmation);
        Assert.Contains(
            $"last written at {survivor.LastWrite:yyyy-MM-ddTHH:mm:ssZ}",
            simulation.Restore("repair").Status!.Message,
            StringComparison.Ordinal
        );
        simulation.Confirm("repair", "orders@epoch=1");
        var confirmed = simulation.Now;
        simulation.RunUntilRestore("repair", StoreRestoreStatus.Succeeded);
        // Nobody waits for the pods' time to end on nodes that do not hear of it.
        Assert.InRange(simulation.Now - confirmed, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            ["orders-1", "orders-4", "orders-5"],
            simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name)
        );
        Assert.Single(simulation.Store.Groups);
        // What the others may have had beside it is still there.
        var kept = simulation.Cluster(Orders).Status!.KeptVolumes!;
        Assert.Equal(["data-orders-2-0", "data-orders-3-0"], kept.Select(volume => volume.ClaimName));
        Assert.All(kept, volume =>
            Assert.Contains("may hold writes that the cluster lacks", volume.Message, StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            BootstrapMode.ForceFlag,
            simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!.ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_nodes_come_back_before_it_is_confirmed_and_nothing_is_done()
    {
        using var simulation = Burnt(out var nodes);
        simulation.Repair("repair", Orders, StoreRestoreSpec.Best);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        nodes.ForEach(simulation.Kubernetes.ReviveNode);
        simulation.RunUntilSettled(Orders);
        simulation.Confirm("repair", "orders@epoch=1");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains("no repair is needed", simulation.Restore("repair").Status!.Message, StringComparison.Ordinal);
        Assert.Equal(
            ["orders-1", "orders-2", "orders-3"],
            simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name)
        );
    }

    /// <summary>The operator has stopped them, and has given none of them up: nobody has served without them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_node_burns_before_its_member_serves_alone_and_the_others_come_back(bool isAppliedAgain)
    {
        using var simulation = Burnt(out var nodes);
        simulation.Repair("repair", Orders, "orders-1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@epoch=1");
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Repair is not null,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Kubernetes.KillNode(
            SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!)
        );
        simulation.Run(TimeSpan.FromMinutes(5));
        nodes.ForEach(simulation.Kubernetes.ReviveNode);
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
            simulation.Confirm("another", "orders@epoch=2");
            simulation.RunUntilRestore("another", StoreRestoreStatus.Succeeded);
        }

        simulation.RunUntilSettled(Orders);
        Assert.Contains("orders-2", simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name));
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>By then it may have removed the others from its log, minutes before it serves. Beside it they would be
    /// a second cluster.</summary>
    [Fact]
    public void The_member_fails_when_its_store_has_started_and_the_others_go_on_when_somebody_says_so()
    {
        using var simulation = Burnt(out var nodes);
        simulation.Repair("repair", Orders, "orders-1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@epoch=1");
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Repair is not null,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Kubernetes.Crashing.Add("orders-1-0");
        string[] lost = ["data-orders-2-0", "data-orders-3-0"];
        simulation.RunUntil(
            () => lost.All(claim => MarkOf(simulation, claim) == VolumeIdentity.Repaired),
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        nodes.ForEach(simulation.Kubernetes.ReviveNode);
        ApplyAgain(simulation);
        Assert.Equal(lost, simulation.Cluster(Orders).Status!.KeptVolumes!.Select(volume => volume.ClaimName));
        Assert.Empty(simulation.Store.Processes);
        // It is lost for good.
        simulation.Kubernetes.Crashing.Clear();
        ApplyAgain(simulation, without: "data-orders-1-0");
        var ready = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        Assert.Equal("VolumesKept", ready.Reason);
        Assert.Contains($"take the annotation {Annotations.Removed} off each", ready.Message, StringComparison.Ordinal);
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

    /// <summary>Members were three when somebody last read the list.</summary>
    [Fact]
    public void That_the_member_that_was_to_serve_alone_is_lost_is_said()
    {
        var world = new World()
            .Formed(3)
            .NoQuorum()
            .Status(status => status with { Voters = 3 })
            .Member(1, member => member.LosesItsNode(seconds: 300));
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member =>
                (member.HasSet, member.HasPod, member.Answers, member.Removed) = (
                    false,
                    false,
                    false,
                    VolumeIdentity.Repaired
                )
            );
        Assert.NotNull(QuorumLoss.Describe(Planner.Diagnose(world.View())));
    }

    /// <summary>Kubernetes deletes the volume when the repair ends its pod, or forgets that of a lost node.</summary>
    [Theory]
    [InlineData(0, false, null)]
    [InlineData(1, false, "make another with another member")]
    [InlineData(1, true, "make another with another member")]
    [InlineData(2, false, "run kubectl delete pod orders-2-0 -n shop --force")]
    public void A_repair_begins_when_no_deleted_volume_claim_would_go_with_it(int deleted, bool isEnding, string? said)
    {
        var world = new World()
            .Formed(3)
            .NoQuorum()
            .Approved(Confirmed())
            .Member(1, member => (member.Leader, member.PodDeleting) = (0, isEnding));
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member =>
            {
                member.LosesItsNode(seconds: 600);
                member.DeletingFor = TimeSpan.FromSeconds(300);
            });
        var view = world.View();
        if (deleted > 0)
            view.Claims[deleted - 1].Metadata.DeletionTimestamp = World.Now;
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal(said is null, plan.Step is BeginRepair);
        var declined = plan.Blocked.FirstOrDefault(blocked => blocked.Rule == RuleId.Repair);
        Assert.Contains(said ?? "", declined?.Message ?? "", StringComparison.Ordinal);
    }

    /// <summary>Somebody deleted its volume claim and its pod after the repair was confirmed.</summary>
    [Fact]
    public void No_repair_begins_with_a_volume_that_was_made_anew()
    {
        var plan = new World()
            .Formed(3)
            .NoQuorum()
            .Approved(Confirmed())
            .Member(1, member => member.LosesItsDisk())
            .Member(2, member => member.LosesItsNode(seconds: 600))
            .Member(3, member => member.LosesItsNode(seconds: 600))
            .Plan();
        Assert.IsNotType<BeginRepair>(plan.Step);
        var declined = Assert.Single(plan.Blocked, blocked => blocked.Rule == RuleId.Repair);
        Assert.Contains("orders-1 has to answer first", declined.Message, StringComparison.Ordinal);
    }

    /// <summary>The others have the only data that is left, unless its store has run with its own.</summary>
    [Theory]
    [InlineData(137, 60, true)]
    [InlineData(10, 60, false)]
    [InlineData(137, 0, false)]
    public void The_others_are_given_up_once_the_member_has_run_with_its_data(int exitCode, int age, bool areGivenUp)
    {
        var world = new World()
            .Formed(3)
            .NoQuorum()
            .Status(status =>
                status with
                {
                    Epoch = 2,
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
                member.WaitsWith("CrashLoopBackOff", "back-off");
                (member.LastExit, member.ClaimAge) = (new(exitCode, ""), TimeSpan.FromMinutes(age));
            });
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member => (member.HasSet, member.HasPod, member.Answers) = (false, false, false));
        var view = world.View();
        var store = view.Pods[0].Spec.Containers.Single(container => container.Name == "store");
        store.Args = [.. store.Args, BootstrapMode.ForceFlag];
        Assert.Equal(areGivenUp, Planner.Decide(Planner.Diagnose(view)).Step is Step.MarkClaim);
    }

    /// <summary>One of two voters only restarts. Whoever went on with the other alone would give it up.</summary>
    [Theory]
    [InlineData(Operations.Add)]
    [InlineData(Operations.Remove)]
    public void A_member_on_its_way_in_or_out_is_no_lost_voter(string operation)
    {
        var world = new World()
            .Formed(2)
            .Spec(spec => spec with { Replicas = 3 })
            .NoQuorum()
            .Status(status => status with { Voters = 2 })
            .Member(2, member => member.Starting())
            .Operation(operation, 3);
        if (operation == Operations.Remove)
            world.Member(3, member => member.LosesItsNode(seconds: 600));
        Assert.Null(QuorumLoss.Describe(Planner.Diagnose(world.View())));
    }

    /// <summary>Status has forgotten its mark, or somebody has taken it away to look into the volume.</summary>
    [Fact]
    public void The_volume_of_a_lost_member_is_never_marked_for_deletion()
    {
        var mark = Assert.IsType<Step.MarkClaim>(
            new World()
                .Formed(1)
                .Member(2, member =>
                    (member.HasSet, member.HasPod, member.IsListed, member.Answers) = (false, false, false, false)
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
    public void All_nodes_burn_and_the_cluster_comes_back_from_its_backups_under_the_same_name()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        var nodes = new[] { "orders-1-0", "orders-2-0", "orders-3-0" }
            .Select(pod => SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!))
            .ToList();
        simulation.Conduct.Disturbed();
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
        simulation.Confirm("repair", "orders@epoch=1");
        simulation.RunUntilRestore("repair", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Orders);
        Assert.Equal("s3://backups", simulation.Store.Groups[^1].RestoredFrom);
    }

    /// <summary>Asks to go on with orders-1.</summary>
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
                EpochAfter = 2,
                ClusterUid = "uid-1",
            },
        };

    static string? MarkOf(Simulation simulation, string claim) =>
        (string?)simulation.Table.Get(Claims, Simulation.Key(claim))!["metadata"]!["annotations"]![Annotations.Removed];

    /// <summary>Deletes the StoreCluster and makes it anew.</summary>
    /// <param name="without">A volume claim that somebody deletes in between.</param>
    static void ApplyAgain(Simulation simulation, string? without = null)
    {
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        if (without is not null)
            simulation.Delete(Claims, without);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    static Simulation Burnt(out List<string> nodes)
    {
        var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        nodes =
        [
            .. new[] { "orders-2-0", "orders-3-0" }.Select(pod =>
                SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!)
            ),
        ];
        simulation.Conduct.Disturbed();
        nodes.ForEach(simulation.Kubernetes.KillNode);
        simulation.Run(TimeSpan.FromMinutes(5));
        return simulation;
    }
}
