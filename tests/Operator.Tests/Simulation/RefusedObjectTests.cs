using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>One object is refused, or changed by a webhook. Members are looked after all the same.</summary>
public sealed class RefusedObjectTests
{
    const string Orders = Scenario.Cluster;

    [Theory]
    [InlineData("services")]
    [InlineData("poddisruptionbudgets")]
    public void A_lost_member_is_replaced_while_an_object_is_refused(string plural)
    {
        using var simulation = Serving(Scenario.Spec(3));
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

    /// <summary>The StoreCluster was to delete its volumes and is to keep them now, which comes first.</summary>
    [Fact]
    public void A_webhook_refuses_all_patches_of_volume_claims_and_a_lost_member_is_replaced()
    {
        var policy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete };
        using var simulation = Serving(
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
    public void A_policy_refuses_changes_of_StatefulSets_and_volumes_grow()
    {
        using var simulation = Serving(Scenario.Spec(3));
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
    public void A_quota_refuses_certificates_and_a_lost_member_leaves()
    {
        using var simulation = Serving(Scenario.Spec(3));
        simulation.Table.Forbidden.UnionWith(["POST secrets", "PATCH secrets", "PUT secrets"]);
        simulation.Delete("secrets", "orders-3-server-tls");
        simulation.Conduct.Disturbed();
        simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
        simulation.Delete("pods", "orders-2-0");
        simulation.RunUntil(
            () => !simulation.Has("orders-2"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        Assert.Contains(simulation.Cluster(Orders).Status!.Blocked!, blocked => blocked.Rule == RuleId.Certificates);
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
    }

    /// <summary>The old volumes stay until the restored cluster has formed.</summary>
    [Fact]
    public void A_quota_has_no_room_for_one_more_volume_and_a_restore_stops_nobody_until_it_has()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        simulation.Table.ClaimsMost = 3;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@epoch=1",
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
        simulation.Table.ClaimsMost = null;
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    [Fact]
    public void A_webhook_labels_volume_claims_and_the_cluster_is_scaled()
    {
        using var simulation = Serving(Scenario.Spec(1));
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
        Assert.True(simulation.Says(Orders, ConditionTypes.Ready, "True"));
        Assert.Null(simulation.Condition(Orders, ConditionTypes.Stalled));
    }

    [Fact]
    public void A_webhook_has_another_word_for_an_inherited_label()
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
        Assert.Equal(Reason.ChangeReverted, Reasons.Of(simulation.Condition(Orders, ConditionTypes.Stalled)));
    }

    [Fact]
    public void Members_are_scaled_beyond_a_quota_on_load_balancers_and_back()
    {
        StoreClusterSpec Exposed(int replicas) =>
            Scenario.Spec(replicas) with
            {
                Services = new ServicesSpec { Members = new MemberServicesSpec() },
            };
        using var simulation = Serving(Exposed(1));
        simulation.Table.Forbidden.Add("PATCH services");
        simulation.Apply(Orders, Exposed(3));
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.Apply(Orders, Exposed(1));
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void A_pods_webhook_is_down_while_the_template_changes()
    {
        using var simulation = Serving(Scenario.Spec(3));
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
    public void The_API_server_fails_to_read_Secrets_for_a_minute()
    {
        using var simulation = Serving(Scenario.Spec(1));
        simulation.Table.Failing.Add("GET secrets");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(simulation.Says(Orders, ConditionTypes.Available, "True"));
        Assert.True(simulation.Says(Orders, ConditionTypes.Ready, "True"));
        simulation.Table.Failing.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void A_finalizer_holds_back_the_StatefulSet_of_a_removed_member()
    {
        using var simulation = Serving(Scenario.Spec(3));
        var held = (JsonObject)simulation.Table.Get("statefulsets", Simulation.Key("orders-3"))!.DeepClone();
        held["metadata"]!["finalizers"] = new JsonArray("example.com/audit");
        simulation.Table.Put("statefulsets", held);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Null(simulation.Table.Get("pods", Simulation.Key("orders-3-0")));
        Assert.True(simulation.Has("orders-3"));
    }

    static IReadOnlyList<string> Pods(Simulation simulation) =>
        [.. simulation.Table.List("pods").Select(pod => (string)pod["metadata"]!["uid"]!)];

    /// <summary>On what is there and on what is written from now on.</summary>
    static void Label(Simulation simulation, string kind, string label, string value)
    {
        simulation.Table.Webhook = (plural, item) => Set(plural, item, kind, label, value);
        foreach (var item in simulation.Table.List(kind))
        {
            var labelled = (JsonObject)item.DeepClone();
            Set(kind, labelled, kind, label, value);
            simulation.Table.Put(kind, labelled);
        }
    }

    static void Set(string plural, JsonObject item, string kind, string label, string value)
    {
        if (plural == kind)
            item["metadata"]!["labels"]![label] = value;
    }

    static Simulation Serving(StoreClusterSpec spec)
    {
        var simulation = new Simulation();
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        return simulation;
    }
}
