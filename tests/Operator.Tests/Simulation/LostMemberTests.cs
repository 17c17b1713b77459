using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Members and volumes are lost at a bad moment.</summary>
public sealed class LostMemberTests
{
    const string Orders = Scenario.Cluster;
    const string Bad = "localhost/store:nobody-has-it";

    [Fact]
    public void An_image_that_nobody_has_is_wanted_while_a_member_is_replaced()
    {
        using var simulation = Serving();
        simulation.Conduct.Disturbed();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = Bad });
        RunUntilReplaced(simulation, "orders-4");
    }

    /// <summary>The update has stopped at one member, as it should.</summary>
    [Fact]
    public void The_node_is_lost_of_a_member_that_an_update_has_stopped()
    {
        using var simulation = Serving();
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = Bad });
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(Bad, ImageOf(simulation, "orders-3"));
        simulation.Conduct.Disturbed();
        LoseNodeOf(simulation, "orders-3");
        RunUntilReplaced(simulation, "orders-4");
    }

    /// <summary>The store admits nobody while a voter is silent, and the update leaves that one as it is.</summary>
    [Fact]
    public void A_disk_is_lost_while_an_update_has_stopped_at_another_member_and_status_says_how_to_go_on()
    {
        using var simulation = Serving();
        simulation.Apply(Orders, Scenario.Spec(5));
        simulation.RunUntilSettled(Orders);
        var bad = Scenario.Spec(5) with
        {
            Image = Bad,
            Update = new UpdateSpec { MemberTimeoutSeconds = 30 },
        };
        simulation.Apply(Orders, bad);
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.Conduct.Disturbed();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(TimeSpan.FromMinutes(5));
        var waiting = simulation.Cluster(Orders).Status!.Blocked!.Single(blocked => blocked.Rule == RuleId.Scale);
        Assert.Equal(Reason.UpdateFailed, waiting.Reason);
        Assert.Contains("set spec.update.onFailure: Rollback", waiting.Message, StringComparison.Ordinal);
        simulation.Apply(Orders, bad with { Update = bad.Update with { OnFailure = UpdateSpec.Rollback } });
        RunUntilReplaced(simulation, "orders-6", voters: 5);
    }

    /// <summary>The claim of the lost member is the one that its successor needs.</summary>
    [Fact]
    public void A_disk_is_lost_where_a_quota_allows_no_more_volume_claims_than_there_are()
    {
        using var simulation = Serving();
        simulation.Table.ClaimsMost = 3;
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-3", "orders-4"], Members(simulation));
    }

    [Fact]
    public void The_node_of_the_first_member_is_lost_before_its_store_has_started()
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

    /// <summary>A client may have been told that something is stored there.</summary>
    [Fact]
    public void The_node_of_the_first_member_is_lost_when_it_has_served_and_nobody_has_seen_it()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        simulation.Apply(Orders, Scenario.Spec(3));
        RunUntilPlaced(simulation);
        simulation.Table.Forbidden.Add("PATCH storeclusters");
        simulation.RunUntil(
            () => PodState.Says(simulation.Table.Get("pods", Simulation.Key("orders-1-0"))!, "Ready", true),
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
        // As it says.
        simulation.Delete("storeclusters", Orders);
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void One_volume_of_three_is_left_and_the_StoreCluster_is_applied_again()
    {
        using var simulation = Serving();
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Conduct.Disturbed();
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.QuorumLost,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        var lost = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Ready);
        Assert.StartsWith("2 of 3 members are lost", lost.Message, StringComparison.Ordinal);
        Assert.Contains("\"member\":\"Best\"", lost.Message, StringComparison.Ordinal);
        simulation.Repair("repair", Orders, StoreRestoreSpec.Best);
        simulation.RunUntilRestore("repair", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("repair", "orders@epoch=1");
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-3", "orders-4", "orders-5"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    static Simulation Serving()
    {
        var simulation = new Simulation();
        simulation.Kubernetes.MissingImages.Add(Bad);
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

    /// <summary>For good.</summary>
    static void LoseNodeOf(Simulation simulation, string member)
    {
        var node = NodeOf(simulation.Table.Get("pods", Simulation.Key($"{member}-0"))!);
        simulation.Kubernetes.KillNode(node);
        simulation.Run(TimeSpan.FromMinutes(5));
        simulation.Kubernetes.EvictFrom(node);
    }

    /// <summary>The successor serves: it was made from what the others run.</summary>
    static void RunUntilReplaced(Simulation simulation, string successor, int voters = 3) =>
        simulation.RunUntil(
            () =>
                simulation.Store.Groups[0].Voters.Count() == voters
                && simulation.Store.Groups[0].Voters.Any(voter => voter.Name == successor),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );

    static string ImageOf(Simulation simulation, string member) =>
        (string)simulation.Table.Get("pods", Simulation.Key($"{member}-0"))!["spec"]!["containers"]![0]!["image"]!;

    static IEnumerable<string> Members(Simulation simulation) =>
        simulation.Cluster(Orders).Status!.Members!.Select(member => member.Name);
}
