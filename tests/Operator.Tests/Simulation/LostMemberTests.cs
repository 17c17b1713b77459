using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the loss of members and volumes at critical times.</summary>
public sealed class LostMemberTests
{
    const string Orders = Scenario.Cluster;
    const string BadImage = "localhost/store:missing";

    [Fact]
    [Tier2]
    public void A_lost_member_is_replaced_even_if_the_spec_names_a_missing_image()
    {
        using var simulation = CreateCluster();
        simulation.Safety.RecordDisruption();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = BadImage });
        RunUntilReplaced(simulation, "orders-4");
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_only_member_is_not_restarted_before_a_requested_scale_up()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.MissingImages.Add(BadImage);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = BadImage });
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Available, "True"), simulation.Describe(Orders));
    }

    /// <summary>The rolling update has correctly stopped at the first member.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_that_is_stuck_in_a_failed_update_is_replaced_when_its_node_is_lost()
    {
        using var simulation = CreateCluster();
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = BadImage });
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(BadImage, ImageOf(simulation, "orders-3"));
        simulation.Safety.RecordDisruption();
        LoseNodeOf(simulation, "orders-3");
        RunUntilReplaced(simulation, "orders-4");
    }

    /// <summary>
    /// The store rejects new members while a voter is down, and the failed update keeps one voter down.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Status_suggests_a_rollback_when_a_failed_update_blocks_the_replacement_of_a_member()
    {
        using var simulation = CreateCluster();
        simulation.Apply(Orders, Scenario.Spec(5));
        simulation.RunUntilSettled(Orders);
        var bad = Scenario.Spec(5) with
        {
            Image = BadImage,
            Update = new UpdateSpec { MemberTimeoutSeconds = 30 },
        };
        simulation.Apply(Orders, bad);
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.Safety.RecordDisruption();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(TimeSpan.FromMinutes(5));
        var waiting = simulation.Cluster(Orders).Status!.Blocked!.Single(blocked => blocked.Rule == RuleId.Scale);
        Assert.Equal(Reason.UpdateFailed, waiting.Reason);
        Assert.Contains("spec.update.onFailure: Rollback", waiting.Message, StringComparison.Ordinal);
        simulation.Apply(Orders, bad with { Update = bad.Update with { OnFailure = UpdateSpec.Rollback } });
        RunUntilReplaced(simulation, "orders-6", voters: 5);
    }

    /// <summary>The quota allows the replacement's PVC only after the lost member's PVC has been deleted.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_with_a_lost_disk_is_replaced_when_the_PVC_quota_is_exhausted()
    {
        using var simulation = CreateCluster();
        simulation.Table.MaxClaims = 3;
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-3", "orders-4"], Members(simulation));
    }

    [Fact]
    public void Bootstrap_restarts_if_the_node_of_the_seed_member_is_lost_before_the_store_starts()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply(Orders, Scenario.Spec(3));
        RunUntilPlaced(simulation);
        LoseNodeOf(simulation, "orders-1");
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-2", "orders-3", "orders-4"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
        Assert.Null(simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-1-0")));
    }

    /// <summary>The member may already have acknowledged a client's write.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Bootstrap_does_not_restart_if_the_seed_member_is_lost_after_it_became_ready()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply(Orders, Scenario.Spec(3));
        RunUntilPlaced(simulation);
        simulation.Table.Forbidden.Add("PATCH storeclusters");
        simulation.RunUntil(
            () => PodState.HasCondition(simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!, "Ready", true),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        LoseNodeOf(simulation, "orders-1");
        simulation.Table.Forbidden.Clear();
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(
            "SeedLost",
            simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready).Reason
        );
        // Follow the advice in the status.
        simulation.Delete("storeclusters", Orders);
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_reapplied_with_one_of_three_volumes_left_can_be_repaired()
    {
        using var simulation = CreateCluster();
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Safety.RecordDisruption();
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.QuorumLost,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        var lost = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        Assert.StartsWith("2 of 3 members", lost.Message, StringComparison.Ordinal);
        Assert.Contains("\"member\":\"Best\"", lost.Message, StringComparison.Ordinal);
        simulation.Repair("repair", Orders, StoreRestoreSpec.Best);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@incarnation=1");
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-3", "orders-4", "orders-5"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    static Simulation CreateCluster()
    {
        var simulation = new Simulation();
        simulation.Kubernetes.MissingImages.Add(BadImage);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        return simulation;
    }

    static void RunUntilPlaced(Simulation simulation) =>
        simulation.RunUntil(
            () => simulation.Table.Get("pods", Simulation.Key("orders-1-0")) is { } pod && NodeOf(pod).Length > 0,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );

    static string NodeOf(System.Text.Json.Nodes.JsonObject pod) => SimulatedKubernetes.NodeOf(pod);

    /// <summary>Permanently fails the node of a member and evicts its pods.</summary>
    static void LoseNodeOf(Simulation simulation, string member)
    {
        var node = NodeOf(simulation.Table.Get("pods", Simulation.Key($"{member}-0"))!);
        simulation.Kubernetes.KillNode(node);
        simulation.Run(TimeSpan.FromMinutes(5));
        simulation.Kubernetes.EvictFrom(node);
    }

    /// <summary>
    /// Runs until the replacement member is a voter. This proves that the replacement was created from the working
    /// template that the other members use.
    /// </summary>
    static void RunUntilReplaced(Simulation simulation, string replacement, int voters = 3) =>
        simulation.RunUntil(
            () =>
                simulation.Store.Groups[0].Voters.Count() == voters
                && simulation.Store.Groups[0].Voters.Any(voter => voter.Name == replacement),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );

    static string ImageOf(Simulation simulation, string member) =>
        (string)simulation.Table.Get("pods", Simulation.Key($"{member}-0"))!["spec"]!["containers"]![0]!["image"]!;

    static IEnumerable<string> Members(Simulation simulation) =>
        simulation.Cluster(Orders).Status!.Members!.Select(member => member.Name);
}
