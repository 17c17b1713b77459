using Operator.Api;
using Operator.Core;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class SuspendTests
{
    [Fact]
    public void Members_stop_the_leader_last_and_start_again()
    {
        var world = new World().Formed(3).Spec(spec => spec with { Suspend = true });
        var leader = Planner.Diagnose(world.View()).Leader!.Name;
        var first = Assert.IsType<Step.ScaleStatefulSet>(world.Plan().Step);
        Assert.Equal(0, first.Replicas);
        Assert.NotEqual(leader, first.Member);
    }

    /// <summary>The StoreCluster may be deleted before anybody wakes it.</summary>
    [Fact]
    public void That_volumes_go_with_the_StoreCluster_counts_while_it_sleeps()
    {
        var policy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete };
        var world = new World()
            .Formed(3)
            .Spec(spec =>
                spec with
                {
                    Suspend = true,
                    Storage = new StorageSpec { RetentionPolicy = policy },
                }
            );
        Assert.True(Assert.IsType<Step.OwnClaim>(world.Plan().Step).Owned);
    }

    [Fact]
    public void That_a_volume_claim_is_gone_is_said_before_somebody_wakes_it()
    {
        var world = new World().Formed(3).Spec(spec => spec with { Suspend = true });
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member => (member.HasPod, member.Answers) = (false, false));
        Assert.Contains("the volumes are kept", Words(), StringComparison.Ordinal);
        world.Member(2, member => member.HasClaim = false);
        Assert.Contains("volume claim data-orders-2-0 is gone", Words(), StringComparison.Ordinal);
        Assert.Contains("take spec.claimRef off", Words(), StringComparison.Ordinal);

        string Words() => SuspendRules.Words(Planner.Diagnose(world.View()));
    }

    [Fact]
    public void Suspended_a_cluster_keeps_all_but_its_pods_and_budget_and_serves_what_it_had_when_it_is_resumed()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
        var (id, claims) = (Status().ClusterId, Names("persistentvolumeclaims"));

        simulation.Apply("orders", Scenario.Spec(3) with { Suspend = true });
        simulation.RunUntil(
            () => Names("pods").Count == 0 && simulation.ReasonOf("orders") == Reason.Suspended,
            TimeSpan.FromMinutes(5),
            () => simulation.Describe("orders")
        );
        Assert.Equal("Suspended", Status().Phase);
        Assert.True(simulation.IsReconciled("orders"));
        Assert.True(simulation.Says("orders", ConditionTypes.Ready, "True"));
        Assert.True(simulation.Says("orders", ConditionTypes.Available, "False"));
        Assert.Null(simulation.Condition("orders", ConditionTypes.Degraded));
        Assert.Empty(Names("poddisruptionbudgets"));
        Assert.Equal(claims, Names("persistentvolumeclaims"));
        Assert.Equal(3, Names("statefulsets").Count);
        Assert.Equal(2, Names("services").Count);

        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
        Assert.Equal(id, Status().ClusterId);
        Assert.Single(Names("poddisruptionbudgets"));
        Assert.Equal(claims, Names("persistentvolumeclaims"));

        StoreClusterStatus Status() => simulation.Cluster("orders").Status!;
        List<string> Names(string plural) =>
            [.. simulation.Table.List(plural).Select(item => (string)item["metadata"]!["name"]!).Order()];
    }
}
