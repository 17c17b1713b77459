using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the operator does not treat a matching name or label as proof that an object belongs to a
/// StoreCluster.
/// </summary>
public sealed class UnownedObjectTests
{
    [Theory]
    [InlineData("services")]
    [InlineData("poddisruptionbudgets")]
    [InlineData("secrets")]
    public void A_foreign_object_with_the_labels_of_the_cluster_does_not_block_reconciliation(string plural)
    {
        using var simulation = new Simulation();
        simulation.Table.Create(
            plural,
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = "foreign",
                    ["namespace"] = Simulation.Namespace,
                    ["labels"] = new JsonObject { [Labels.Cluster] = "orders", [Labels.ManagedBy] = Labels.Operator },
                },
                ["spec"] = new JsonObject(),
            }
        );
        simulation.Apply("orders", Scenario.Spec(1) with { Tls = new TlsSpec { Peer = new PeerTlsSpec() } });
        simulation.RunUntilSettled("orders");
        Assert.NotNull(simulation.Table.Get(plural, Simulation.Key("foreign")));
    }

    [Fact]
    public void A_PVC_of_another_application_with_the_name_of_a_member_PVC_is_not_used()
    {
        using var simulation = new Simulation();
        simulation.Table.Create(
            "persistentvolumeclaims",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "data-orders-1-0", ["namespace"] = Simulation.Namespace },
                ["spec"] = new JsonObject(),
            }
        );
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.False(simulation.HasMember("orders-1"));
        Assert.Contains(simulation.Cluster("orders").Status!.Conditions!, one =>
            one.Message?.Contains("rename the StoreCluster") == true
        );
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.RunUntilSettled("orders");
    }

    /// <summary>
    /// A user has recreated the PVCs of the remaining volumes without labels. The volume of the first member is lost.
    /// </summary>
    [Fact]
    public void An_empty_cluster_is_not_bootstrapped_while_a_PVC_of_another_member_exists()
    {
        using var simulation = new Simulation();
        simulation.Table.Create(
            "persistentvolumeclaims",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "data-orders-2-0", ["namespace"] = Simulation.Namespace },
                ["spec"] = new JsonObject(),
            }
        );
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.False(simulation.HasMember("orders-1"));
        Assert.Contains(simulation.Cluster("orders").Status!.Conditions!, one =>
            one.Message?.Contains("kubectl label pvc data-orders-2-0") == true
        );
    }

    [Fact]
    [Tier2]
    public void A_status_that_names_a_Kubernetes_system_Lease_does_not_block_the_operator()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key("orders"))!.DeepClone();
        cluster["status"]!["operator"] = "kube-system/kube-controller-manager";
        simulation.Table.Put("storeclusters", cluster);
        var lease = simulation.Table.Create(
            "leases",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = "kube-controller-manager", ["namespace"] = "kube-system" },
            }
        );
        simulation.Apply("orders", Scenario.Spec(3));
        for (var renewal = 0; renewal < 60; renewal++)
        {
            lease = (JsonObject)lease.DeepClone();
            lease["spec"] = new JsonObject { ["leaseTransitions"] = renewal };
            lease = simulation.Table.Put("leases", lease);
            simulation.Run(TimeSpan.FromSeconds(2));
        }

        Assert.Equal("store-system/store-operator", simulation.Cluster("orders").Status!.Operator);
        Assert.True(simulation.HasMember("orders-3"));
    }

    [Fact]
    public void An_operator_Secret_that_an_attacker_created_in_advance_is_not_used()
    {
        using var simulation = new Simulation();
        simulation.Secret(
            "orders-operator-login",
            new Dictionary<string, byte[]> { [SystemUser.Key] = Encoding.UTF8.GetBytes("attacker-password") }
        );
        simulation.Secret("root", "tenant-password");
        simulation.Apply(
            "orders",
            Scenario.Spec(1) with
            {
                Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } },
            }
        );
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.False(simulation.HasMember("orders-1"));
        var ready = simulation.Cluster("orders").Status!.Conditions!.Single(one => one.Type == "AuthReady");
        Assert.Contains("does not belong", ready.Message, StringComparison.Ordinal);
        simulation.Delete("secrets", "orders-operator-login");
        simulation.RunUntilSettled("orders");
        Assert.Contains(SystemUser.Operator.User, simulation.Store.Groups[0].Users.Users.Keys);
    }

    [Fact]
    public void A_restore_from_a_shared_target_without_a_backup_set_ID_uses_the_backups_of_the_cluster()
    {
        var run = RestoreRun.Decide(
            new StoreRestore
            {
                Metadata = new V1ObjectMeta
                {
                    Name = "back",
                    NamespaceProperty = World.Namespace,
                    Uid = "restore-1",
                },
                Spec = new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "of-all" } },
                },
            },
            new RestoreContext(
                new World().Bootstrapped(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster(),
                ReferencedBackup: null,
                OtherRestore: null,
                new Dictionary<MemberName, AgentReport>()
            ),
            World.Now
        );
        Assert.Equal("cafe", run.Status.Source!.BackupSetId);
    }
}
