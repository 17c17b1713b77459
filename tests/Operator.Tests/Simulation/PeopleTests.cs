using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>What people do to clusters that serve, and what must not come of it. Each test is named after what they
/// do.</summary>
public sealed class PeopleTests
{
    const string Orders = Scenario.Cluster;

    [Fact]
    public void Somebody_pauses_the_operator_wants_the_data_kept_and_deletes_the_StoreCluster()
    {
        using var simulation = Serving(Deleting(Scenario.Spec(3)));
        simulation.Apply(Orders, Scenario.Spec(3) with { Paused = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>What stops the operator from doing anything else must not stop it from this.</summary>
    [Fact]
    public void Somebody_suspends_a_cluster_wants_the_data_kept_and_deletes_the_StoreCluster()
    {
        using var simulation = Serving(Deleting(Scenario.Spec(3)));
        simulation.Apply(Orders, Scenario.Spec(3) with { Suspend = true });
        simulation.Run(TimeSpan.FromSeconds(20));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>As for an object that Kubernetes would refuse to make again in its place: another member's template
    /// names other labels for its volume.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Somebody_takes_the_labels_off_a_StatefulSet(bool isOrphan, bool isOneLabel)
    {
        using var simulation = Serving(Scenario.Spec(3));
        var set = (JsonObject)simulation.Table.Get("statefulsets", Simulation.Key("orders-1"))!.DeepClone();
        if (isOneLabel)
            set["metadata"]!["labels"]!.AsObject().Remove(Labels.Cluster);
        else
            set["metadata"]!.AsObject().Remove("labels");
        if (isOrphan)
            set["metadata"]!.AsObject().Remove("ownerReferences");
        simulation.Table.Put("statefulsets", set);
        JsonNode Metadata() => simulation.Table.Get("statefulsets", Simulation.Key("orders-1"))!["metadata"]!;
        simulation.RunUntil(
            () => (string?)Metadata()["labels"]?[Labels.Cluster] == Orders && Metadata()["ownerReferences"] is not null,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.Equal((string)set["metadata"]!["uid"]!, (string)Metadata()["uid"]!);
    }

    /// <summary>Without it the operator takes a pod for missing, and tries to make an authority again and again while
    /// nothing else is done.</summary>
    [Theory]
    [InlineData("persistentvolumeclaims")]
    [InlineData("pods")]
    [InlineData("secrets")]
    public void Somebody_takes_a_label_off_all_objects_of_a_kind(string plural)
    {
        using var simulation = Serving(Scenario.Spec(3));
        var before = simulation.Table.List(plural);
        foreach (var item in before)
        {
            var changed = (JsonObject)item.DeepClone();
            changed["metadata"]!["labels"]!.AsObject().Remove(Labels.Cluster);
            simulation.Table.Put(plural, changed);
        }

        simulation.RunUntil(
            () =>
                simulation
                    .Table.List(plural)
                    .All(item => (string?)item["metadata"]!["labels"]?[Labels.Cluster] == Orders),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            before.Select(item => (string?)item["metadata"]!["uid"]),
            simulation.Table.List(plural).Select(item => (string?)item["metadata"]!["uid"])
        );
    }

    /// <summary>They keep the volumes of removed members too.</summary>
    [Fact]
    public void Somebody_scales_down_wants_the_data_kept_and_deletes_the_StoreCluster()
    {
        var storage = new StorageSpec
        {
            RetentionPolicy = new RetentionPolicySpec
            {
                WhenDeleted = RetentionPolicySpec.Delete,
                WhenScaled = RetentionPolicySpec.Retain,
            },
        };
        using var simulation = Serving(Scenario.Spec(3) with { Storage = storage });
        simulation.Apply(Orders, Scenario.Spec(1) with { Storage = storage });
        simulation.RunUntilSettled(Orders);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>kubectl delete pvc --all: Kubernetes waits for the pods, and would take each volume with its
    /// pod.</summary>
    [Theory]
    [InlineData("update")]
    [InlineData("suspend")]
    public void Somebody_deletes_all_volume_claims_and_then_asks_for_what_stops_pods(string what)
    {
        using var simulation = Serving(Scenario.Spec(3));
        foreach (var number in new[] { 1, 2, 3 })
            simulation.Delete("persistentvolumeclaims", $"data-orders-{number}-0");
        simulation.Apply(
            Orders,
            what == "suspend"
                ? Scenario.Spec(3) with
                {
                    Suspend = true,
                }
                : Scenario.Spec(3) with
                {
                    Server = new ServerSpec { MaxTxnOps = 500 },
                }
        );
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.Equal(3, simulation.Store.Groups[0].Members.Count(member => member.Process is not null));
        var storage = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == "StorageHealthy");
        Assert.Equal(("False", "VolumeDeleting"), (storage.Status, storage.Reason));
        // As that condition says: one pod at a time, and a new member takes its place.
        if (what == "suspend")
            simulation.Apply(Orders, Scenario.Spec(3));
        simulation.Conduct.Disturbed();
        foreach (var number in new[] { 1, 2, 3 })
        {
            simulation.Delete("pods", $"orders-{number}-0");
            simulation.RunUntil(
                () =>
                    !simulation.Has($"orders-{number}")
                    && simulation.Store.Groups[0].Voters.Count() == 3
                    && simulation.Cluster(Orders).Status is { Operation: null, ReadyReplicas: 3 },
                TimeSpan.FromMinutes(10),
                () => simulation.Describe(Orders)
            );
        }

        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(
            ["orders-4", "orders-5", "orders-6"],
            simulation.Cluster(Orders).Status!.Members!.Select(one => one.Name)
        );
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>Half of the old size is the quota until the volumes have grown.</summary>
    [Fact]
    public void Storage_size_is_raised_on_a_class_that_cannot_grow_and_nobody_is_restarted_for_a_larger_quota()
    {
        using var simulation = Serving(Sized("1Gi"));
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Apply(Orders, Sized("8Gi"));
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Quotas(simulation), quota => Assert.Equal("--quota-backend-bytes=536870912", quota));
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
        Assert.All(Quotas(simulation), Assert.Null);
    }

    /// <summary>Volumes never shrink, so neither does the quota, nor what a successor gets.</summary>
    [Fact]
    public void Storage_size_is_lowered_and_nothing_comes_of_it()
    {
        using var simulation = Serving(Sized("8Gi"));
        simulation.Apply(Orders, Sized("1Gi"));
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(0, Restarts(simulation));
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        Assert.All(Quotas(simulation), Assert.Null);
        Assert.All(Sizes(simulation), size => Assert.Equal("8Gi", size));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void Quota_and_storage_size_are_raised_together_and_members_restart_once(int growthSeconds)
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.Growth.Duration = TimeSpan.FromSeconds(growthSeconds);
        simulation.Apply(Orders, Limited("8Gi", "4Gi"));
        simulation.RunUntilSettled(Orders);
        simulation.Apply(Orders, Limited("32Gi", "16Gi"));
        simulation.RunUntilSettled(Orders);
        Assert.All(Quotas(simulation), quota => Assert.Equal($"--quota-backend-bytes={16L << 30}", quota));
        Assert.Equal(3, Restarts(simulation));
    }

    [Fact]
    public void Quota_and_storage_size_are_raised_together_on_a_class_that_cannot_grow()
    {
        using var simulation = Serving(Limited("10Gi", "4Gi"));
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Apply(Orders, Limited("32Gi", "16Gi"));
        simulation.RunUntil(
            () => Quotas(simulation).Count(quota => quota == $"--quota-backend-bytes={8L << 30}") == 3,
            TimeSpan.FromMinutes(4),
            () => simulation.Describe(Orders)
        );
        Assert.Equal(3, Restarts(simulation));
    }

    static int Restarts(Simulation simulation) =>
        simulation.Writes.Writes.Count(write => write.StartsWith("DELETE pods/", StringComparison.Ordinal));

    static StoreClusterSpec Limited(string size, string quota) =>
        Sized(size) with
        {
            Server = new ServerSpec { Quota = new Quantity(quota) },
        };

    static IEnumerable<string?> Quotas(Simulation simulation) =>
        simulation
            .Table.List("pods")
            .Select(pod =>
                pod["spec"]!["containers"]![0]!["args"]!
                    .AsArray()
                    .Select(flag => (string)flag!)
                    .FirstOrDefault(flag => flag.StartsWith("--quota-backend-bytes", StringComparison.Ordinal))
            );

    [Fact]
    public void A_cluster_is_paused_for_longer_than_its_certificates_live()
    {
        using var simulation = Serving(Scenario.Spec(1));
        simulation.Apply(Orders, Scenario.Spec(1) with { Paused = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        Assert.True(simulation.Cluster(Orders).Status!.Tls!.NextRenewal!.RenewAt > simulation.Now.UtcDateTime);
        foreach (
            var leaf in simulation
                .Table.List("secrets")
                .Where(secret => ObjectTable.KeyOf(secret).Name.EndsWith("-server-tls", StringComparison.Ordinal))
        )
            simulation.Delete("secrets", ObjectTable.KeyOf(leaf).Name);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.NotNull(simulation.Table.Get("secrets", Simulation.Key("orders-1-server-tls")));
    }

    [Fact]
    public void All_disks_are_full_and_storage_size_is_raised()
    {
        using var simulation = Serving(Scenario.Spec(3));
        simulation.Conduct.Disturbed();
        simulation.Kubernetes.CrashExit = new(11, "any message");
        simulation.Kubernetes.Crashing.Add("orders-2-0");
        simulation.RunUntil(
            () => simulation.Has("orders-4"),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.False(simulation.Has("orders-2"));
    }

    [Fact]
    public void Bootstrap_is_removed_from_Git_after_the_restore()
    {
        using var simulation = new Simulation();
        Scenario.Of("restored from a bucket that is missing first").Play(simulation);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    public void Somebody_comes_with_a_file_of_etcdctl_snapshot_save()
    {
        const string Url = "https://files.example/etcd.db";
        using var simulation = new Simulation();
        simulation.Apply(
            Orders,
            Scenario.Spec(3) with
            {
                Bootstrap = new BootstrapSpec
                {
                    Restore = new RestoreSpec { Snapshot = new SnapshotSpec { Url = Url } },
                },
            }
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        var restored = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == "Ready");
        Assert.Equal(("False", "RestoreFailed"), (restored.Status, restored.Reason));
        Assert.Contains($"{Url}: there is no such file (404)", restored.Message, StringComparison.Ordinal);
        simulation.Store.Backups.Snapshots.Add(Url);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(Url, simulation.Store.Groups.Single().RestoredFrom);
    }

    [Fact]
    public void The_charts_new_default_image_arrives_and_clusters_take_it_up_one_after_the_other()
    {
        const string Newer = "localhost/store:v2";
        string[] names = ["carts", Orders, "users"];
        using var simulation = new Simulation();
        foreach (var name in names)
            simulation.Apply(name, Scenario.Spec(3));
        foreach (var name in names)
            simulation.RunUntilSettled(name);
        simulation.UpgradeOperators(Newer);
        var most = 0;
        simulation.RunUntil(
            () =>
            {
                var images = simulation
                    .Table.List("pods")
                    .GroupBy(pod => (string)pod["metadata"]!["labels"]![Labels.Cluster]!)
                    .Select(pods => pods.Select(pod => (string)pod["spec"]!["containers"]![0]!["image"]!).Distinct())
                    .ToList();
                most = Math.Max(most, images.Count(used => used.Count() > 1));
                return images.All(used => used.SequenceEqual([Newer])) && names.All(simulation.IsSettled);
            },
            TimeSpan.FromMinutes(15),
            () => string.Concat(names.Select(simulation.Describe))
        );
        Assert.Equal(1, most);
    }

    /// <summary>One that has a single member has no quorum meanwhile.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_charts_default_image_is_one_that_nobody_has_and_is_corrected(int members)
    {
        const string Typo = "localhost/store:typo",
            Corrected = "localhost/store:v2";
        using var simulation = Serving(Scenario.Spec(members));
        simulation.Kubernetes.MissingImages.Add(Typo);
        simulation.UpgradeOperators(Typo);
        simulation.RunUntil(
            () => simulation.Cluster(Orders).Status!.Members!.Any(one => one.Reason == Reason.ImagePullFailed),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.UpgradeOperators(Corrected);
        simulation.RunUntil(
            () =>
                simulation.IsSettled(Orders)
                && simulation
                    .Table.List("pods")
                    .All(pod => (string)pod["spec"]!["containers"]![0]!["image"]! == Corrected),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );
    }

    [Fact]
    public void A_second_operator_is_installed_and_leaves_the_clusters_of_the_first_alone()
    {
        using var simulation = new Simulation();
        TakeOver(simulation);
    }

    /// <summary>Until the first one is gone.</summary>
    internal static void TakeOver(Simulation simulation)
    {
        var (space, first) = ("old-system", "operator");
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
        cluster["status"]!["operator"] = $"{space}/{first}";
        simulation.Table.Put("storeclusters", cluster);
        var lease = simulation.Table.Create(
            "leases",
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = first,
                    ["namespace"] = space,
                    ["labels"] = new JsonObject { [Labels.ManagedBy] = Labels.Operator },
                },
            }
        );
        simulation.Apply(Orders, Scenario.Spec(3));
        for (var renewal = 0; renewal < 30; renewal++)
        {
            lease = (JsonObject)lease.DeepClone();
            lease["spec"] = new JsonObject { ["leaseTransitions"] = renewal };
            lease = simulation.Table.Put("leases", lease);
            simulation.Run(TimeSpan.FromSeconds(2));
        }

        Assert.Single(simulation.Table.List("statefulsets"));
        simulation.SendEvents();
        Assert.Contains(simulation.Table.List("events"), said => (string?)said["reason"] == "AnotherOperator");
        simulation.RunUntilSettled(Orders);
        Assert.Equal("store-system/store-operator", simulation.Cluster(Orders).Status!.Operator);
    }

    [Fact]
    public void An_operator_is_installed_elsewhere_and_may_not_see_that_the_former_one_is_gone()
    {
        using var simulation = new Simulation();
        LeaveToUnreadable(simulation);
        simulation.RunUntilSettled(Orders);
        Assert.Equal("store-system/store-operator", simulation.Cluster(Orders).Status!.Operator);
        Assert.Null(simulation.Cluster(Orders).Status!.Successor);
        Assert.Equal(3, simulation.Table.List("statefulsets").Count);
    }

    [Fact]
    public void An_operator_is_installed_elsewhere_and_may_not_see_that_the_former_one_runs()
    {
        using var simulation = new Simulation();
        LeaveToUnreadable(simulation);
        var answers = 0;
        for (var second = 0; second < 1500; second++)
        {
            simulation.Run(TimeSpan.FromSeconds(1));
            var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
            if (!((JsonObject)cluster["status"]!).Remove("successor"))
                continue;
            answers++;
            simulation.Table.Put("storeclusters", cluster);
        }
        Assert.Single(simulation.Table.List("statefulsets"));
        Assert.Equal("old-system/operator", simulation.Cluster(Orders).Status!.Operator);
        Assert.InRange(answers, 2, 3);
    }

    /// <summary>With `watchNamespaces` nobody reads Leases elsewhere. Three members are wanted, and one is
    /// there.</summary>
    static void LeaveToUnreadable(Simulation simulation)
    {
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Table.Forbidden.Add("GET leases");
        var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
        cluster["status"]!["operator"] = "old-system/operator";
        simulation.Table.Put("storeclusters", cluster);
        simulation.Apply(Orders, Scenario.Spec(3));
    }

    /// <summary>By that policy Kubernetes evicts an unready pod while at least minAvailable others are ready.</summary>
    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public void A_node_is_drained_while_its_pod_is_unready_and_the_budget_keeps_that_pod_only_without_a_quorum(
        int othersReady,
        bool isEvicted
    )
    {
        using var simulation = Serving(Scenario.Spec(3));
        var budget = simulation.Table.List("poddisruptionbudgets").Single()["spec"]!;
        Assert.Equal("IfHealthyBudget", (string?)budget["unhealthyPodEvictionPolicy"]);
        Assert.Equal(isEvicted, othersReady >= (int)budget["minAvailable"]!);
    }

    [Fact]
    public void The_cluster_autoscaler_removes_a_node_and_may_take_what_can_be_made_again()
    {
        var spec = Scenario.Spec(1) with
        {
            Backup = new BackupSpec
            {
                Target = new BackupTargetSpec { Volume = new VolumeTargetSpec { ClaimName = "backups" } },
            },
            PodTemplate = new PodTemplateSpec
            {
                Spec = new V1PodSpec { Volumes = [new V1Volume { Name = "own", EmptyDir = new() }] },
            },
        };
        var template = MemberStatefulSet
            .Build(
                Planner.Features,
                new World().Spec(_ => spec).Cluster(),
                new MemberName(Orders, 1),
                BootstrapMode.Form(new MemberName(Orders, 1), World.Namespace),
                "token",
                World.Image
            )
            .Spec.Template;
        Assert.Equal(
            template.Spec.Volumes.Where(volume => volume.EmptyDir is not null).Select(volume => volume.Name).Order(),
            template
                .Metadata.Annotations["cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"]
                .Split(',')
                .Append("own")
                .Order()
        );
    }

    [Fact]
    public void A_learner_takes_long_to_catch_up_and_status_says_so_once()
    {
        using var simulation = Serving(Scenario.Spec(1));
        simulation.Store.Groups[0].Committed += 1_000_000;
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () =>
                simulation
                    .Cluster(Orders)
                    .Status!.Blocked?.Any(one => one.Reason == MembershipReasons.LearnerCatchingUp) == true,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromSeconds(50));
        Assert.InRange(simulation.Writes.Writes.Count - writes, 0, 4);
    }

    [Theory]
    [InlineData("1Gi", "--quota-backend-bytes=536870912")]
    [InlineData("8Gi", null)]
    public void The_volume_is_smaller_than_the_stores_own_quota(string size, string? flag)
    {
        var set = MemberStatefulSet.Build(
            Planner.Features,
            new World().Spec(_ => Sized(size)).Cluster(),
            new MemberName(Orders, 1),
            BootstrapMode.Form(new MemberName(Orders, 1), World.Namespace),
            "token",
            World.Image
        );
        Assert.Equal(
            flag,
            set.Spec.Template.Spec.Containers[0]
                .Args.SingleOrDefault(argument => argument.StartsWith("--quota", StringComparison.Ordinal))
        );
    }

    static Simulation Serving(StoreClusterSpec spec)
    {
        var simulation = new Simulation();
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        return simulation;
    }

    static StoreClusterSpec Sized(string size) =>
        Scenario.Spec(3) with
        {
            Storage = new StorageSpec { Size = new Quantity(size) },
        };

    static StoreClusterSpec Deleting(StoreClusterSpec spec) =>
        spec with
        {
            Storage = new StorageSpec
            {
                RetentionPolicy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete },
            },
        };

    static IEnumerable<string> Sizes(Simulation simulation) =>
        simulation
            .Table.List("persistentvolumeclaims")
            .Select(claim => (string)claim["spec"]!["resources"]!["requests"]!["storage"]!);
}
