using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Whatever people do to a cluster, no data is lost or hidden. Each test is named after what they
/// do.</summary>
public sealed class KeptDataTests
{
    const string Orders = Scenario.Cluster;

    [Fact]
    public void A_StoreCluster_is_deleted_and_applied_again_and_has_its_data()
    {
        using var simulation = Serving(3);
        var before = Members(simulation);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(5));
        Serve(simulation, 3);
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(before, Members(simulation));
        Assert.Null(simulation.Cluster(Orders).Status!.KeptVolumes);
    }

    [Fact]
    public void It_is_replaced_by_force_while_its_pods_still_end()
    {
        using var simulation = Serving(3);
        simulation.Delete("storeclusters", Orders);
        Serve(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>An API server answers with a hundred at a time, in order of their names.</summary>
    [Fact]
    public void It_is_applied_again_beside_a_hundred_other_volumes_with_its_label()
    {
        using var simulation = Serving(1);
        var claim = Assert.Single(simulation.Table.List("persistentvolumeclaims"));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        for (var number = 0; number < 100; number++)
        {
            var other = (JsonObject)claim.DeepClone();
            other["metadata"]!["name"] = $"copy-{number}";
            other["metadata"]!["annotations"] = null;
            simulation.Table.Create("persistentvolumeclaims", other);
        }

        Serve(simulation, 1);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void It_is_applied_again_with_fewer_members()
    {
        using var simulation = Serving(3);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Serve(simulation, 1);
        Assert.Single(Assert.Single(simulation.Store.Groups).Members);
    }

    [Fact]
    public void It_is_deleted_while_the_last_but_one_member_leaves_and_applied_again()
    {
        using var simulation = Serving(3);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntil(
            () => simulation.Store.Groups[0].Members.Count == 1,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Serve(simulation, 1);
        Assert.Single(Assert.Single(simulation.Store.Groups).Members);
    }

    [Fact]
    public void It_is_deleted_while_a_StoreRestore_brings_its_last_members_back_and_applied_again()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        simulation.Restore("back", new StoreRestoreSpec { ClusterRef = new() { Name = Orders } });
        simulation.RunUntilRestore("back", StoreRestoreStatus.AwaitingConfirmation);
        Assert.Equal("orders@epoch=1", simulation.Restore("back").Status!.Confirmation);
        simulation.Confirm("back", "orders@epoch=1");
        simulation.RunUntil(
            () => simulation.Has("orders-6"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.Delete("storeclusters", Orders);
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        Assert.Equal(["orders-4", "orders-5", "orders-6"], Members(simulation));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    public void It_is_deleted_while_its_first_member_forms_it()
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Store.Groups.Count > 0,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Serve(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void Somebody_wants_to_start_empty_beside_the_volumes_and_says_so()
    {
        using var simulation = Serving(3);
        var former = simulation.Cluster(Orders).Status!.ClusterId!;
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        var beside = Scenario.Spec(1) with { Bootstrap = new BootstrapSpec { IgnoreVolumesOf = [former] } };
        simulation.Apply(Orders, beside);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        var kept = simulation.Cluster(Orders).Status!.KeptVolumes!;
        Assert.Equal(
            ["data-orders-1-0", "data-orders-2-0", "data-orders-3-0"],
            kept.Select(volume => volume.ClaimName)
        );
        Assert.All(kept, volume => Assert.Equal(former, volume.ClusterId));
        // The same file once more, from Git: now there is newer data, and that is meant.
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, beside);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        Assert.Equal("orders-4", Assert.Single(simulation.Cluster(Orders).Status!.Members!).Name);
    }

    /// <summary>The cluster that served last is gone on with, not the one that was begun last.</summary>
    [Fact]
    public void Somebody_goes_back_to_volumes_from_before_and_applies_it_again_without_saying_so()
    {
        using var simulation = Serving(3);
        var first = simulation.Cluster(Orders).Status!.ClusterId!;
        var second = ApplyAgain(new BootstrapSpec { IgnoreVolumesOf = [first] });
        Assert.NotEqual(first, second);
        Assert.Equal(first, ApplyAgain(new BootstrapSpec { IgnoreVolumesOf = [second] }));
        Assert.Equal(first, ApplyAgain(bootstrap: null));
        Assert.Equal(2, simulation.Store.Groups.Count);

        string ApplyAgain(BootstrapSpec? bootstrap)
        {
            simulation.Delete("storeclusters", Orders);
            simulation.Run(TimeSpan.FromMinutes(1));
            simulation.Apply(Orders, Scenario.Spec(3) with { Bootstrap = bootstrap });
            simulation.RunUntilSettled(Orders);
            return simulation.Cluster(Orders).Status!.ClusterId!;
        }
    }

    [Fact]
    public void It_is_deleted_without_what_it_owns_and_applied_again()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var spec = Scenario.Asking(Scenario.Spec(3));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        var pods = Uids(simulation, "pods");
        simulation.DeleteAlone(Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
        // Nobody was restarted for it.
        Assert.Equal(pods, Uids(simulation, "pods"));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("statefulsets"));
        Assert.Equal(
            ["orders-client-ca", "orders-client-tls", "orders-peer-ca", "root"],
            simulation.Table.List("secrets").Select(secret => ObjectTable.KeyOf(secret).Name)
        );
    }

    [Fact]
    public void It_is_deleted_without_what_it_owns_after_a_StoreRestore_and_applied_again()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var spec = Scenario.Asking(Scenario.Spec(1));
        simulation.ApplyBackedUp(Orders, spec);
        simulation.Restore("back", new StoreRestoreSpec { ClusterRef = new() { Name = Orders } });
        simulation.RunUntilRestore("back", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("back", "orders@epoch=1");
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Orders);
        var pods = Uids(simulation, "pods");
        simulation.DeleteAlone(Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.ApplyBackedUp(Orders, spec);
        Assert.Equal(pods, Uids(simulation, "pods"));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    /// <summary>No volume tells its token yet.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_is_orphaned_or_restored_by_Velero_before_it_has_a_volume(bool byVelero)
    {
        using var simulation = new Simulation();
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Table.List("services").Count > 0,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        Assert.Empty(simulation.Table.List("persistentvolumeclaims"));
        if (byVelero)
            simulation.RestoreAllByVelero();
        else
            simulation.DeleteAlone(Orders);
        Serve(simulation, 3);
    }

    [Fact]
    public void It_is_deleted_without_its_PodMonitor_and_applied_again()
    {
        using var simulation = new Simulation();
        var spec = Scenario.Spec(1) with { Monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor } };
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.DeleteAlone(Orders);
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("podmonitors"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_is_deleted_while_its_second_member_joins_and_applied_again(bool alone)
    {
        using var simulation = Serving(1);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Store.Groups[0].Members.Count == 2,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        if (alone)
            simulation.DeleteAlone(Orders);
        else
            simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Serve(simulation, 3);
        Assert.Equal(3, Assert.Single(simulation.Store.Groups).Members.Count);
    }

    [Fact]
    public void It_is_deleted_while_it_sleeps_applied_again_and_woken()
    {
        using var simulation = Serving(3);
        var asleep = Scenario.Spec(3) with { Suspend = true };
        simulation.Apply(Orders, asleep);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, asleep);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("pods"));
        Serve(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void It_is_deleted_with_its_volumes_and_applied_again_at_once()
    {
        using var simulation = new Simulation();
        var spec = Scenario.Spec(3) with
        {
            Storage = new StorageSpec
            {
                RetentionPolicy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete },
            },
        };
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>Of the former epoch only the volume is left, and of the next one a member that waits. Without that one
    /// the data are those of the former.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void It_is_deleted_while_a_StoreRestore_lacks_its_bucket_and_applied_again(bool alone)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(1));
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "gone" } },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.RunUntil(
            () => simulation.Has("orders-2"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        const string Back =
            "delete StoreCluster orders and apply it again: the volumes of orders-1 are untouched until a"
            + " restore has succeeded";
        simulation.RunUntil(
            () => simulation.Restore("back").Status!.Message!.EndsWith(Back, StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            () => simulation.Restore("back").Status!.Message!
        );
        if (alone)
            simulation.DeleteAlone(Orders);
        else
            simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.BackedUp(Scenario.Spec(1), "backups"));
        if (alone)
        {
            simulation.RunUntil(
                () =>
                    simulation.Cluster(Orders).Status?.Blocked?.Any(one => one.Reason == BootstrapReasons.StatusLost)
                    == true,
                TimeSpan.FromMinutes(2),
                () => simulation.Describe(Orders)
            );
            return;
        }

        simulation.RunUntilBackedUp(Orders);
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>Its members answer nobody without a certificate, and the operator's has lost its owner, too.</summary>
    [Fact]
    public void It_began_with_a_StoreBackup_that_is_gone_is_deleted_without_what_it_owns_and_applied_again()
    {
        using var simulation = new Simulation();
        const string Source = "source",
            First = "first";
        simulation.ApplyBackedUp(Source, Scenario.Spec(1));
        simulation.Backup(First, Source);
        var spec = Scenario.Spec(3) with
        {
            Bootstrap = new BootstrapSpec { Restore = new RestoreSpec { BackupRef = new() { Name = First } } },
        };
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        var pods = Uids(simulation, "pods");
        simulation.DeleteAlone(Orders);
        simulation.Delete("storebackups", First);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(pods, Uids(simulation, "pods"));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    public void It_began_with_a_backup_and_is_applied_again_with_another_Secret_and_address_for_it()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("source", Scenario.Spec(1));
        StoreClusterSpec From(S3TargetSpec place) =>
            Scenario.Spec(1) with
            {
                Bootstrap = new BootstrapSpec
                {
                    Restore = new RestoreSpec { From = new BackupTargetSpec { S3 = place } },
                },
            };
        var bucket = new S3TargetSpec { Bucket = "backups" };
        simulation.Apply(Orders, From(bucket));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(
            Orders,
            From(
                bucket with
                {
                    Endpoint = "https://minio.example",
                    CredentialsSecret = new LocalReference { Name = "renamed" },
                }
            )
        );
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        Assert.Null(simulation.Cluster(Orders).Status!.KeptVolumes);
    }

    [Fact]
    public void Velero_brings_everything_back_without_owners_and_status()
    {
        using var simulation = Serving(3);
        simulation.Conduct.Disturbed();
        simulation.RestoreAllByVelero();
        simulation.Run(TimeSpan.FromSeconds(20));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    /// <param name="isOld">An operator that did not tell pods where they are had made the StatefulSets.</param>
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Velero_brings_everything_into_another_namespace(int members, bool isOld)
    {
        using var simulation = Serving(members);
        simulation.Conduct.Disturbed();
        simulation.RestoreAllByVelero(from: "former");
        foreach (var set in simulation.Table.List("statefulsets").Where(_ => isOld))
        {
            var old = (JsonObject)set.DeepClone();
            old["spec"]!["template"]!["spec"]!["containers"]![0]!.AsObject().Remove("env");
            simulation.Table.Put("statefulsets", old);
        }

        simulation.Run(TimeSpan.FromSeconds(20));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(members, Members(simulation).Count);
        Assert.Single(simulation.Store.Groups);
        Assert.All(simulation.Table.List("pods"), pod =>
            Assert.DoesNotContain(".former.svc", pod.ToJsonString(), StringComparison.Ordinal)
        );
        Serve(simulation, 5);
    }

    [Fact]
    public void Velero_saved_it_while_it_was_applied_again_and_had_one_StatefulSet_of_three()
    {
        using var simulation = Serving(3);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Has("orders-1"),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        Assert.Single(simulation.Table.List("statefulsets"));
        simulation.RestoreAllByVelero();
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>The StatefulSets still ask for the size that the volumes had at first.</summary>
    [Fact]
    public void Velero_makes_volumes_that_had_grown_anew_and_fills_them_later()
    {
        using var simulation = Serving(3);
        simulation.Apply(Orders, Scenario.Spec(3) with { Storage = new StorageSpec { Size = new Quantity("16Gi") } });
        simulation.RunUntilSettled(Orders);
        simulation.Conduct.Disturbed();
        simulation.RestoreAllByVelero(filled: false);
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.BindVolumes();
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void Somebody_brings_a_volume_from_before_a_StoreRestore_back_to_look_into_it()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(1));
        var (plural, name) = ("persistentvolumeclaims", Simulation.Key("data-orders-1-0"));
        var former = simulation.Table.Get(plural, name)!;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.RunUntilBackedUp(Orders);
        Assert.Null(simulation.Table.Get(plural, name));
        simulation.Table.Create(plural, former);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.NotNull(simulation.Table.Get(plural, name));
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));
        Assert.Equal(name.Name, Assert.Single(simulation.Cluster(Orders).Status!.KeptVolumes!).ClaimName);
    }

    /// <summary>For volumes that were left, or that a tool has brought back from its own backups.</summary>
    [Fact]
    public void Somebody_makes_the_volume_claims_anew_without_their_labels_and_annotations()
    {
        using var simulation = Serving(3);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Annotate(() => null);
        Write("labels", () => null);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Contains(
            $"kubectl label pvc data-orders-1-0 data-orders-2-0 data-orders-3-0 -n {Simulation.Namespace}"
                + $" --overwrite {Labels.ManagedByOperator} {Labels.Cluster}={Orders}",
            simulation.Cluster(Orders).Status!.Conditions!.Single(condition => condition.Type == "Ready").Message,
            StringComparison.Ordinal
        );
        Write("labels", () => new JsonObject { [Labels.ManagedBy] = Labels.Operator, [Labels.Cluster] = Orders });
        simulation.Run(TimeSpan.FromMinutes(1));
        var ready = simulation.Cluster(Orders).Status!.Conditions!.Single(condition => condition.Type == "Ready");
        Assert.Equal("VolumesKept", ready.Reason);
        Assert.Contains(
            $"kubectl annotate pvc data-orders-1-0 data-orders-2-0 data-orders-3-0 -n {Simulation.Namespace}"
                + $" {Annotations.ClusterToken}=",
            ready.Message,
            StringComparison.Ordinal
        );
        Annotate(() => new JsonObject { [Annotations.ClusterToken] = "as-it-says" });
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));

        void Annotate(Func<JsonObject?> annotations) => Write("annotations", annotations);

        void Write(string field, Func<JsonObject?> values)
        {
            foreach (var claim in simulation.Table.List("persistentvolumeclaims"))
            {
                var changed = (JsonObject)claim.DeepClone();
                changed["metadata"]![field] = values();
                simulation.Table.Put("persistentvolumeclaims", changed);
            }
        }
    }

    [Fact]
    public void Argo_CD_prunes_what_has_its_label_and_no_owner()
    {
        using var simulation = Serving(3);
        Assert.All(simulation.Table.List("persistentvolumeclaims"), claim =>
            Assert.DoesNotContain("app.kubernetes.io/instance", claim["metadata"]!["labels"]!.ToJsonString())
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_is_cordoned_or_full_and_a_pod_cannot_come_back_to_its_volume(bool burns)
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        Serve(simulation, 3);
        var node = NodeOf(simulation, "orders-2-0");
        simulation.Kubernetes.Closed.Add(node);
        simulation.Conduct.Disturbed();
        simulation.Delete("pods", "orders-2-0");
        if (burns)
            simulation.Delete("nodes", "", node);
        simulation.Run(TimeSpan.FromMinutes(20));
        Assert.Equal(burns, simulation.Has("orders-4"));
        Assert.Equal(
            !burns,
            simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-2-0")) is not null
        );
        simulation.Kubernetes.Closed.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void A_node_is_switched_off_and_nobody_can_take_the_members_place_until_it_is_back()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        Serve(simulation, 3);
        var node = NodeOf(simulation, "orders-2-0");
        foreach (var other in new[] { "node-1", "node-2", "node-3", "node-4" })
            simulation.Kubernetes.Closed.Add(other);
        simulation.Conduct.Disturbed();
        simulation.Kubernetes.KillNode(node);
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.NotNull(simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-2-0")));
        Assert.Equal("data-orders-2-0", Assert.Single(simulation.Cluster(Orders).Status!.KeptVolumes!).ClaimName);
        simulation.Kubernetes.ReviveNode(node);
        simulation.Kubernetes.Closed.Clear();
        simulation.RunUntilSettled(Orders);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Null(simulation.Cluster(Orders).Status!.KeptVolumes);
    }

    static string NodeOf(Simulation simulation, string pod) =>
        SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!);

    static Simulation Serving(int members)
    {
        var simulation = new Simulation();
        Serve(simulation, members);
        return simulation;
    }

    static void Serve(Simulation simulation, int members)
    {
        simulation.Apply(Orders, Scenario.Spec(members));
        simulation.RunUntilSettled(Orders);
    }

    static IReadOnlyList<string> Members(Simulation simulation) =>
        [.. simulation.Cluster(Orders).Status!.Members!.Select(member => member.Name)];

    static IReadOnlyList<string> Uids(Simulation simulation, string plural) =>
        [.. simulation.Table.List(plural).Select(item => (string)item["metadata"]!["uid"]!)];
}
