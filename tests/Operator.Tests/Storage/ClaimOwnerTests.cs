using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests PVCs that a StatefulSet creates while the operator cannot add their owner.</summary>
public sealed class ClaimOwnerTests
{
    const string Orders = Scenario.Cluster;

    static readonly StoreClusterSpec Deleting = Scenario.Spec(3) with
    {
        Storage = new() { RetentionPolicy = new() { WhenDeleted = RetentionPolicySpec.Delete } },
    };

    [Fact]
    public void A_PVC_that_is_created_just_before_the_deletion_is_deleted_too()
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, Deleting);
        simulation.RunUntilSettled(Orders);
        simulation.StopOperators();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);

        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.Empty(simulation.Table.List("persistentvolumeclaims"));
    }

    [Fact]
    [Tier2]
    public void An_adopted_member_that_loses_its_PVC_is_replaced()
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, Deleting);
        simulation.RunUntilSettled(Orders);
        simulation.DeleteOrphaning(Orders);
        simulation.Apply(Orders, Deleting);
        simulation.RunUntilSettled(Orders);

        simulation.Safety.RecordDisruption();
        simulation.StopOperators();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.StartOperator();
        // The garbage collector would delete every PVC that the adopted StatefulSet creates.
        simulation.RunUntil(
            () => ClaimOwner(simulation, "orders-2") == simulation.Cluster(Orders).Metadata.Uid,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntil(
            () => simulation.HasMember("orders-4") && simulation.IsSettled(Orders),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
    }

    static string? ClaimOwner(Simulation simulation, string member)
    {
        var template = simulation
            .Table.Get("statefulsets", Simulation.Key(member))
            ?["spec"]!["volumeClaimTemplates"]![0];
        return (string?)template?["metadata"]!["ownerReferences"]![0]!["uid"];
    }
}
