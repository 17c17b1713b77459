using Operator.Api;
using Operator.Core;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class SuspendTests
{
    [Fact]
    public void Suspending_a_cluster_stops_a_follower_before_the_leader()
    {
        var world = new World().Bootstrapped(3).Spec(spec => spec with { Suspend = true });
        var leader = Planner.Diagnose(world.View()).Leader!.Name;
        var first = Assert.IsType<Step.ScaleStatefulSet>(world.Plan().Step);
        Assert.Equal(0, first.Replicas);
        Assert.NotEqual(leader, first.Member);
    }

    /// <summary>The StoreCluster may be deleted before it is resumed.</summary>
    [Fact]
    public void The_retention_policy_is_applied_while_the_cluster_is_suspended()
    {
        var policy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete };
        var world = new World()
            .Bootstrapped(3)
            .Spec(spec =>
                spec with
                {
                    Suspend = true,
                    Storage = new StorageSpec { RetentionPolicy = policy },
                }
            );
        Assert.True(Assert.IsType<Step.SetClaimOwner>(world.Plan().Step).Owned);
    }

    [Fact]
    public void A_missing_PVC_is_reported_before_the_cluster_is_resumed()
    {
        var world = new World().Bootstrapped(3).Spec(spec => spec with { Suspend = true });
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member => (member.HasPod, member.IsResponsive) = (false, false));
        Assert.Contains("volumes are retained", Message(), StringComparison.Ordinal);
        world.Member(2, member => member.HasClaim = false);
        Assert.Contains("data-orders-2-0", Message(), StringComparison.Ordinal);
        Assert.Contains("spec.claimRef", Message(), StringComparison.Ordinal);

        string Message() => SuspendRules.Describe(Planner.Diagnose(world.View()));
    }

    [Fact]
    [Tier2]
    public void Suspending_removes_only_the_pods_and_the_budget_and_resuming_preserves_the_data()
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
        Assert.True(simulation.HasCondition("orders", ConditionTypes.Ready, "True"));
        Assert.True(simulation.HasCondition("orders", ConditionTypes.Available, "False"));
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
