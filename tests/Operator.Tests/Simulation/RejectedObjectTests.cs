using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the operator keeps managing the members when one of its objects is rejected or a webhook modifies it.
/// </summary>
public sealed class RejectedObjectTests
{
    const string Orders = Scenario.Cluster;

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("services")]
    [InlineData("poddisruptionbudgets")]
    public void A_lost_member_is_replaced_while_writes_to_another_object_are_rejected(string plural)
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        simulation.Table.Forbidden.Add($"PATCH {plural}");
        var changed = Scenario.Spec(3) with
        {
            InheritedMetadata = new InheritedMetadataSpec
            {
                Labels = new Dictionary<string, string> { ["team"] = "shop" },
            },
        };
        simulation.Apply(Orders, changed);
        simulation.Run(TimeSpan.FromSeconds(50));
        var stalled = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == "Stalled");
        Assert.Equal("True", stalled.Status);
        Assert.Contains($"{plural} is forbidden", stalled.Message, StringComparison.Ordinal);
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        simulation.Run(TimeSpan.FromMinutes(1));
        var writes = simulation.Writes.Writes.Count(write => write.Contains("/status", StringComparison.Ordinal));
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.InRange(
            simulation.Writes.Writes.Count(write => write.Contains("/status", StringComparison.Ordinal)) - writes,
            0,
            1
        );
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    /// <summary>
    /// The retention policy changes from Delete to Retain. Applying that change to the PVCs takes priority over other
    /// work.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_lost_member_is_replaced_while_a_webhook_rejects_all_PVC_patches()
    {
        var policy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete };
        using var simulation = CreateCluster(
            Scenario.Spec(3) with
            {
                Storage = new StorageSpec { RetentionPolicy = policy },
            }
        );
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = "localhost/store:v2" });
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Update?.StableImage == "localhost/store:v2",
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        var release = simulation.Cluster(Orders).Status!.Blocked!.Single(blocked => blocked.Rule == RuleId.Release);
        Assert.Equal(Reason.ObjectRejected, release.Reason);
        Assert.Contains("persistentvolumeclaims is forbidden", release.Message, StringComparison.Ordinal);
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
        Assert.DoesNotContain(simulation.Table.List("persistentvolumeclaims"), claim =>
            claim["metadata"]!["ownerReferences"] is JsonArray { Count: > 0 }
        );
        simulation.RunUntil(
            () => simulation.Table.List("persistentvolumeclaims").Count == 3,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Volumes_are_expanded_while_a_policy_rejects_StatefulSet_changes()
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        simulation.Table.Forbidden.Add("PATCH statefulsets");
        simulation.Apply(
            Orders,
            Scenario.Spec(3) with
            {
                Image = "localhost/store:v2",
                Storage = new StorageSpec { Size = new Quantity("16Gi") },
            }
        );
        simulation.RunUntil(
            () =>
                simulation
                    .Table.List("persistentvolumeclaims")
                    .All(claim => (string?)claim["spec"]!["resources"]!["requests"]!["storage"] == "16Gi"),
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_lost_member_is_removed_while_a_quota_rejects_certificate_Secrets()
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        simulation.Table.Forbidden.UnionWith(["POST secrets", "PATCH secrets", "PUT secrets"]);
        simulation.Delete("secrets", "orders-3-server-tls");
        simulation.Safety.RecordDisruption();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.RunUntil(
            () => !simulation.HasMember("orders-2"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        Assert.Contains(simulation.Cluster(Orders).Status!.Blocked!, blocked => blocked.Rule == RuleId.Certificates);
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    /// <summary>The old volumes are retained until the restored cluster is bootstrapped.</summary>
    [Fact]
    [Tier2]
    public void A_restore_stops_no_member_until_the_quota_allows_an_additional_PVC()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        simulation.Table.MaxClaims = 3;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntil(
            () =>
                simulation.Restore("back").Status?.Message?.Contains("exceeded quota", StringComparison.Ordinal)
                == true,
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.Run(TimeSpan.FromMinutes(2));
        var status = simulation.Cluster(Orders).Status!;
        Assert.Equal(3, status.ReadyReplicas);
        Assert.Contains("exceeded quota", status.Blocked!.Single(blocked => blocked.Rule == RuleId.Restore).Message);
        simulation.Table.MaxClaims = null;
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_scales_while_a_webhook_overrides_a_PVC_label()
    {
        using var simulation = CreateCluster(Scenario.Spec(1));
        Label(simulation, "persistentvolumeclaims", "app.kubernetes.io/name", "store");
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status is { ReadyReplicas: 3, Operation: null },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.InRange(simulation.Writes.Writes.Count - writes, 0, 20);
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Ready, "True"));
        Assert.Null(simulation.Condition(Orders, ConditionTypes.Stalled));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_webhook_that_overrides_an_inherited_label_is_reported_as_ChangeReverted()
    {
        using var simulation = new Simulation();
        simulation.Table.Webhook = (plural, item) => Set(plural, item, "persistentvolumeclaims", "team", "platform");
        var spec = Scenario.Spec(3) with
        {
            InheritedMetadata = new InheritedMetadataSpec
            {
                Labels = new Dictionary<string, string> { ["team"] = "shop" },
            },
        };
        simulation.Apply(Orders, spec);
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status is { ReadyReplicas: 3, Operation: null },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(
            Reason.ChangeReverted,
            Reasons.FromCondition(simulation.Condition(Orders, ConditionTypes.Stalled))
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_can_scale_back_after_its_member_Services_are_rejected()
    {
        StoreClusterSpec Exposed(int replicas) =>
            Scenario.Spec(replicas) with
            {
                Services = new ServicesSpec { Members = new MemberServicesSpec() },
            };
        using var simulation = CreateCluster(Exposed(1));
        simulation.Table.Forbidden.Add("PATCH services");
        simulation.Apply(Orders, Exposed(3));
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.Apply(Orders, Exposed(1));
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void No_pod_is_restarted_for_a_template_change_while_a_pod_webhook_is_down()
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        simulation.Table.Failing.Add("POST pods");
        var pods = Pods(simulation);
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = "localhost/store:v2" });
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(pods, Pods(simulation));
        simulation.Table.Failing.Clear();
        simulation.RunUntilSettled(Orders);
        Assert.NotEqual(pods, Pods(simulation));
    }

    [Fact]
    public void A_cluster_stays_ready_while_the_API_server_fails_to_read_Secrets()
    {
        using var simulation = CreateCluster(Scenario.Spec(1));
        simulation.Table.Failing.Add("GET secrets");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Available, "True"));
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Ready, "True"));
        simulation.Table.Failing.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_finalizer_on_the_StatefulSet_of_a_removed_member_does_not_block_scaling_down()
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        var held = (JsonObject)simulation.Table.Get("statefulsets", Simulation.Key("orders-3"))!.DeepClone();
        held["metadata"]!["finalizers"] = new JsonArray("example.com/audit");
        simulation.Table.Put("statefulsets", held);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Null(simulation.Table.Get("pods", Simulation.Key("orders-3-0")));
        Assert.True(simulation.HasMember("orders-3"));
    }

    static IReadOnlyList<string> Pods(Simulation simulation) =>
        [.. simulation.Table.List("pods").Select(pod => (string)pod["metadata"]!["uid"]!)];

    /// <summary>
    /// Sets a label on all existing objects of a kind, and installs a webhook that sets it on future writes.
    /// </summary>
    static void Label(Simulation simulation, string kind, string label, string value)
    {
        simulation.Table.Webhook = (plural, item) => Set(plural, item, kind, label, value);
        foreach (var item in simulation.Table.List(kind))
        {
            var labeled = (JsonObject)item.DeepClone();
            Set(kind, labeled, kind, label, value);
            simulation.Table.Put(kind, labeled);
        }
    }

    static void Set(string plural, JsonObject item, string kind, string label, string value)
    {
        if (plural == kind)
            item["metadata"]!["labels"]![label] = value;
    }

    static Simulation CreateCluster(StoreClusterSpec spec)
    {
        var simulation = new Simulation();
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        return simulation;
    }
}
