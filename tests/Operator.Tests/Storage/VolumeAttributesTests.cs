using Operator.Api;
using Operator.Core;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests spec.storage.volumeAttributesClassName and an empty storageClassName.</summary>
public sealed class VolumeAttributesTests
{
    [Fact]
    [Tier2]
    public void A_new_class_is_set_on_existing_PVCs_in_place_and_stays_when_the_field_is_removed()
    {
        using var simulation = new Simulation();
        Settle(simulation, new StorageSpec { VolumeAttributesClassName = "standard" });
        Assert.Equal(["standard", "standard", "standard"], ClaimValues(simulation, "volumeAttributesClassName"));
        var pods = PodUids(simulation);

        Settle(simulation, new StorageSpec { VolumeAttributesClassName = "fast" });
        Assert.Equal(["fast", "fast", "fast"], ClaimValues(simulation, "volumeAttributesClassName"));
        Settle(simulation, new StorageSpec());
        Assert.Equal(["fast", "fast", "fast"], ClaimValues(simulation, "volumeAttributesClassName"));
        Assert.Equal(pods, PodUids(simulation));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_API_server_that_drops_the_field_is_reported_and_causes_no_hot_loop()
    {
        using var simulation = new Simulation();
        Settle(simulation, new StorageSpec());
        simulation.Table.Webhook = (_, item) => item["spec"]?.AsObject().Remove("volumeAttributesClassName");
        var writes = simulation.Writes.Writes.Count;
        simulation.Apply("orders", Scenario.Spec(3) with { Storage = new() { VolumeAttributesClassName = "fast" } });
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Contains(simulation.Cluster("orders").Status!.Blocked!, one => one.Reason == Reason.ChangeReverted);
        Assert.InRange(simulation.Writes.Writes.Count - writes, 1, 100);
    }

    [Theory]
    [InlineData("InProgress", nameof(StorageReasons.VolumeModifying))]
    [InlineData("Pending", nameof(StorageReasons.StorageChangeUnsupported))]
    [InlineData("Infeasible", nameof(StorageReasons.StorageChangeUnsupported))]
    public void A_pending_or_infeasible_volume_modification_requires_user_action(string state, string reason)
    {
        var view = new World()
            .Bootstrapped(1)
            .Spec(spec =>
                spec with
                {
                    Replicas = 1,
                    Storage = spec.Storage with { VolumeAttributesClassName = "fast" },
                }
            )
            .View();
        (view.Claims[0].Spec ??= new()).VolumeAttributesClassName = "fast";
        (view.Claims[0].Status ??= new()).ModifyVolumeStatus = new() { Status = state };
        Assert.Equal(Reason.Named(reason), Assert.Single(Planner.Decide(Planner.Diagnose(view)).Blocked).Reason);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_empty_StorageClass_name_is_set_on_the_PVCs_and_replaces_no_member()
    {
        using var simulation = new Simulation();
        Settle(simulation, new StorageSpec { StorageClassName = "" });
        Assert.Equal(["", "", ""], ClaimValues(simulation, "storageClassName"));
        Assert.True(simulation.HasMember("orders-1"));
    }

    static void Settle(Simulation simulation, StorageSpec storage)
    {
        simulation.Apply("orders", Scenario.Spec(3) with { Storage = storage });
        simulation.RunUntilSettled("orders");
        Assert.True(simulation.RunUntilIdle(TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(5)));
    }

    static List<string?> ClaimValues(Simulation simulation, string field) =>
        [.. simulation.Table.List("persistentvolumeclaims").Select(claim => (string?)claim["spec"]![field])];

    static List<string?> PodUids(Simulation simulation) =>
        [.. simulation.Table.List("pods").Select(pod => (string?)pod["metadata"]!["uid"])];
}
