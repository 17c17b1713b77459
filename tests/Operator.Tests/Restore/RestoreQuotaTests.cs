using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core.Restore;
using Xunit;
using static Operator.Tests.RestoreFixtures;

namespace Operator.Tests;

/// <summary>Tests that a restore finds a storage quota that is too small before it retires the members.</summary>
public sealed class RestoreQuotaTests
{
    [Theory]
    [InlineData("requests.storage", "40Gi", "24Gi", "room for 2 of the 3")]
    [InlineData("fast.storageclass.storage.k8s.io/persistentvolumeclaims", "4", "3", "room for 1 of the 3")]
    [InlineData("slow.storageclass.storage.k8s.io/persistentvolumeclaims", "4", "3", null)]
    [InlineData("requests.storage", "48Gi", "24Gi", null)]
    public void The_plan_names_a_quota_without_room_for_all_new_volumes(
        string key,
        string hard,
        string used,
        string? expected
    )
    {
        var quota = new V1ResourceQuota
        {
            Metadata = new() { Name = "team" },
            Spec = new() { Hard = new Dictionary<string, ResourceQuantity> { [key] = new(hard) } },
            Status = new() { Used = new Dictionary<string, ResourceQuantity> { [key] = new(used) } },
        };
        var cluster = BackedUp();
        var storage = new StorageSpec { Size = new("8Gi"), StorageClassName = "fast" };
        var context = CreateContext() with
        {
            Cluster = cluster with { Spec = cluster.Spec with { Storage = storage } },
            Quotas = [quota],
        };
        var plan = RestoreRun.Decide(Restore(new() { ClusterRef = new() { Name = "orders" } }), context, World.Now);
        Assert.Matches(expected is null ? "release them$" : $"ResourceQuota team .*{expected}", plan.Status.Message);
    }

    [Fact]
    [Tier2]
    public void The_members_serve_again_if_the_quota_fills_up_during_the_final_safety_backup()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Restore("back", Scenario.FirstRestore);
        simulation.RunUntilQuiescedWithStuckAgents("back");
        simulation.Table.MaxClaims = 1;
        simulation.Store.Backups.Stuck = false;
        simulation.Run(TimeSpan.FromMinutes(1));

        Assert.Null(simulation.Cluster(Scenario.Cluster).Status!.InPlaceRestore);
        Assert.True(Assert.Single(simulation.Store.Processes).ServesClients);
        Assert.Matches("exceeded quota.*Raise that quota", simulation.Restore("back").Status!.Message);

        simulation.Table.MaxClaims = null;
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    [Theory]
    [Tier2]
    [InlineData(true)]
    [InlineData(false)]
    public void The_members_serve_until_the_quota_has_room_for_all_new_volumes(bool fillsWhileQuiesced)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(3));
        simulation.Restore("back", Scenario.FirstRestore);
        if (fillsWhileQuiesced)
            simulation.RunUntilQuiescedWithStuckAgents("back");
        LeaveRoomForOneVolume(simulation);
        simulation.Store.Backups.Stuck = false;
        simulation.Run(TimeSpan.FromMinutes(1));

        var status = simulation.Cluster(Scenario.Cluster).Status!;
        Assert.Equal((null, null, 3), (status.InPlaceRestore, status.Quiesce, status.ReadyReplicas));
        Assert.Matches(
            "ResourceQuota team .*room for 1 of the 3 new volumes. Raise that quota",
            simulation.Restore("back").Status!.Message
        );

        simulation.Delete("resourcequotas", "team");
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    [Fact]
    [Tier2]
    public void A_cluster_that_has_lost_its_quorum_needs_room_for_only_one_volume()
    {
        using var simulation = new Simulation();
        void RunUntil(Func<bool> reached) =>
            simulation.RunUntil(reached, TimeSpan.FromMinutes(10), () => simulation.Describe(Scenario.Cluster));
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(3));
        LeaveRoomForOneVolume(simulation);
        simulation.Restore("back", Scenario.FirstRestore with { SafetyBackup = StoreRestoreSpec.None });
        RunUntil(() => simulation.Restore("back").Status?.Message?.Contains("Raise", StringComparison.Ordinal) == true);

        simulation.Safety.RecordDisruption();
        simulation.Kubernetes.Crashing.UnionWith(["orders-1-0", "orders-2-0"]);

        RunUntil(() => simulation.HasMember("orders-4"));
        Assert.Equal("back", simulation.Cluster(Scenario.Cluster).Status!.InPlaceRestore!.Name);
    }

    static void LeaveRoomForOneVolume(Simulation simulation) =>
        simulation.Table.Create(
            "resourcequotas",
            Yaml.Read<JsonObject>(
                $$"""
                metadata: {name: team, namespace: {{Simulation.Namespace}} }
                spec: {hard: {persistentvolumeclaims: '4'} }
                status: {used: {persistentvolumeclaims: '3'} }
                """
            )
        );

    [Fact]
    [Tier2]
    public void A_restore_does_not_rely_on_the_check_of_the_one_before()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Table.MaxClaims = 2;
        var restore = Scenario.FirstRestore with { SafetyBackup = StoreRestoreSpec.None };
        simulation.Restore("first", restore);
        simulation.RunUntilRestore("first", StoreRestoreStatus.Succeeded);
        simulation.Restore("second", restore with { Confirm = "orders@incarnation=2" });
        simulation.Run(TimeSpan.FromMinutes(1));

        Assert.Contains("exceeded quota", simulation.Restore("second").Status!.Message, StringComparison.Ordinal);
        Assert.Equal(1, simulation.Cluster(Scenario.Cluster).Status!.ReadyReplicas);
    }
}
