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

/// <summary>O12, O15 and O17: what has the name or the labels of a StoreCluster's own things is not for that reason its
/// own.</summary>
public sealed class ForeignNameTests
{
    [Theory]
    [InlineData("services")]
    [InlineData("poddisruptionbudgets")]
    [InlineData("secrets")]
    public void Somebody_labels_an_object_of_his_own_like_the_clusters_and_nothing_is_held_up(string plural)
    {
        using var simulation = new Simulation();
        simulation.Table.Create(
            plural,
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = "theirs",
                    ["namespace"] = Simulation.Namespace,
                    ["labels"] = new JsonObject { [Labels.Cluster] = "orders", [Labels.ManagedBy] = Labels.Operator },
                },
                ["spec"] = new JsonObject(),
            }
        );
        simulation.Apply("orders", Scenario.Spec(1) with { Tls = new TlsSpec { Peer = new PeerTlsSpec() } });
        simulation.RunUntilSettled("orders");
        Assert.NotNull(simulation.Table.Get(plural, Simulation.Key("theirs")));
    }

    [Fact]
    public void Another_applications_volume_has_the_name_of_a_members_and_does_not_become_its_disk()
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
        Assert.False(simulation.Has("orders-1"));
        Assert.Contains(simulation.Cluster("orders").Status!.Conditions!, one =>
            one.Message?.Contains("If they are another application's, rename the StoreCluster") == true
        );
        simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
        simulation.RunUntilSettled("orders");
    }

    /// <summary>Somebody made claims anew for the volumes that are left, without labels. The first is lost.</summary>
    [Fact]
    public void A_new_cluster_does_not_form_empty_beside_a_volume_claim_of_another_member()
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
        Assert.False(simulation.Has("orders-1"));
        Assert.Contains(simulation.Cluster("orders").Status!.Conditions!, one =>
            one.Message?.Contains("Run kubectl label pvc data-orders-2-0") == true
        );
    }

    [Fact]
    public void Somebody_writes_a_Lease_of_Kubernetes_own_into_a_status_and_the_operator_goes_on()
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
        Assert.True(simulation.Has("orders-3"));
    }

    [Fact]
    public void Somebody_makes_the_operators_login_beforehand_and_his_password_opens_nothing()
    {
        using var simulation = new Simulation();
        simulation.Secret(
            "orders-operator-login",
            new Dictionary<string, byte[]> { [SystemUser.Key] = Encoding.UTF8.GetBytes("known to him") }
        );
        simulation.Secret("root", "of the tenant");
        simulation.Apply(
            "orders",
            Scenario.Spec(1) with
            {
                Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } },
            }
        );
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.False(simulation.Has("orders-1"));
        var ready = simulation.Cluster("orders").Status!.Conditions!.Single(one => one.Type == "AuthReady");
        Assert.Contains("was not made for this StoreCluster; delete it", ready.Message, StringComparison.Ordinal);
        simulation.Delete("secrets", "orders-operator-login");
        simulation.RunUntilSettled("orders");
        Assert.Contains(SystemUser.Operator.User, simulation.Store.Groups[0].Users.Users.Keys);
    }

    [Fact]
    public void A_restore_from_a_shared_location_without_an_id_is_of_the_clusters_own_backups()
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
                new World().Formed(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster(),
                Named: null,
                Other: null,
                new Dictionary<MemberName, AgentReport>()
            ),
            World.Now
        );
        Assert.Equal("cafe", run.Status.Source!.BackupSetId);
    }
}
