using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that user actions on running clusters cause no data loss or unnecessary disruption.</summary>
public sealed class UserActionTests
{
    const string Orders = Scenario.Cluster;

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Switching_to_Retain_while_paused_keeps_the_PVCs_when_the_StoreCluster_is_deleted()
    {
        using var simulation = CreateCluster(WithDeletePolicy(Scenario.Spec(3)));
        simulation.Apply(Orders, Scenario.Spec(3) with { Paused = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>
    /// A change to the retention policy must be applied even while all other reconciliation is halted.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Switching_to_Retain_while_suspended_keeps_the_PVCs_when_the_StoreCluster_is_deleted()
    {
        using var simulation = CreateCluster(WithDeletePolicy(Scenario.Spec(3)));
        simulation.Apply(Orders, Scenario.Spec(3) with { Suspend = true });
        simulation.Run(TimeSpan.FromSeconds(20));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>
    /// The StatefulSet must be repaired in place. Reapplying the whole object would fail, because Kubernetes rejects
    /// changes to the labels of the PVC template.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Labels_that_are_removed_from_a_StatefulSet_are_restored(bool isOrphan, bool isOneLabel)
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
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

    /// <summary>
    /// Without the cluster label, the operator would treat an existing pod as missing. For Secrets, it would retry
    /// creating the CA indefinitely and make no other progress.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("persistentvolumeclaims")]
    [InlineData("pods")]
    [InlineData("secrets")]
    public void A_cluster_label_that_is_removed_from_all_objects_of_a_kind_is_restored(string plural)
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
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

    /// <summary>The PVCs of removed members are retained too.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Switching_to_Retain_after_scaling_down_keeps_all_PVCs_when_the_StoreCluster_is_deleted()
    {
        var storage = new StorageSpec
        {
            RetentionPolicy = new RetentionPolicySpec
            {
                WhenDeleted = RetentionPolicySpec.Delete,
                WhenScaled = RetentionPolicySpec.Retain,
            },
        };
        using var simulation = CreateCluster(Scenario.Spec(3) with { Storage = storage });
        simulation.Apply(Orders, Scenario.Spec(1) with { Storage = storage });
        simulation.RunUntilSettled(Orders);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(3, simulation.Table.List("persistentvolumeclaims").Count);
    }

    /// <summary>
    /// After <c>kubectl delete pvc --all</c>, Kubernetes deletes each volume as soon as its pod stops.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("update")]
    [InlineData("suspend")]
    public void Pods_are_not_stopped_for_an_update_or_suspension_while_their_PVCs_are_terminating(string action)
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        foreach (var number in new[] { 1, 2, 3 })
            simulation.Delete("persistentvolumeclaims", $"data-orders-{number}-0");
        simulation.Apply(
            Orders,
            action == "suspend"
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
        // Follow the advice in the condition: delete one pod at a time, and let a new member replace it.
        if (action == "suspend")
            simulation.Apply(Orders, Scenario.Spec(3));
        simulation.Safety.RecordDisruption();
        foreach (var number in new[] { 1, 2, 3 })
        {
            simulation.Delete("pods", $"orders-{number}-0");
            simulation.RunUntil(
                () =>
                    !simulation.HasMember($"orders-{number}")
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

    /// <summary>The storage quota stays at half of the old volume size until the volumes have been expanded.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Members_keep_their_quota_while_volume_expansion_is_rejected()
    {
        using var simulation = CreateCluster(SpecWithSize("1Gi"));
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Apply(Orders, SpecWithSize("8Gi"));
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.All(Quotas(simulation), quota => Assert.Equal("--quota-backend-bytes=536870912", quota));
        simulation.Table.Forbidden.Clear();
        simulation.RunUntilSettled(Orders);
        Assert.All(Quotas(simulation), Assert.Null);
    }

    /// <summary>
    /// Volumes never shrink, so neither the quota nor the volume of a replacement member gets smaller.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Reducing_the_storage_size_has_no_effect()
    {
        using var simulation = CreateCluster(SpecWithSize("8Gi"));
        simulation.Apply(Orders, SpecWithSize("1Gi"));
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(0, Restarts(simulation));
        simulation.LoseDisk(Orders, member: 2, successor: 4);
        Assert.All(Quotas(simulation), Assert.Null);
        Assert.All(Sizes(simulation), size => Assert.Equal("8Gi", size));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    [Tier2]
    public void Raising_the_quota_and_the_storage_size_together_restarts_each_member_once(int growthSeconds)
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.Expansion.Duration = TimeSpan.FromSeconds(growthSeconds);
        simulation.Apply(Orders, SpecWithQuota("8Gi", "4Gi"));
        simulation.RunUntilSettled(Orders);
        simulation.Apply(Orders, SpecWithQuota("32Gi", "16Gi"));
        simulation.RunUntilSettled(Orders);
        Assert.All(Quotas(simulation), quota => Assert.Equal($"--quota-backend-bytes={16L << 30}", quota));
        Assert.Equal(3, Restarts(simulation));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_raised_quota_is_capped_by_the_current_volume_size_if_expansion_is_rejected()
    {
        using var simulation = CreateCluster(SpecWithQuota("10Gi", "4Gi"));
        simulation.Table.Forbidden.Add("PATCH persistentvolumeclaims");
        simulation.Apply(Orders, SpecWithQuota("32Gi", "16Gi"));
        simulation.RunUntil(
            () => Quotas(simulation).Count(quota => quota == $"--quota-backend-bytes={5L << 30}") == 3,
            TimeSpan.FromMinutes(4),
            () => simulation.Describe(Orders)
        );
        Assert.Equal(3, Restarts(simulation));
    }

    static int Restarts(Simulation simulation) =>
        simulation.Writes.Writes.Count(write => write.StartsWith("DELETE pods/", StringComparison.Ordinal));

    static StoreClusterSpec SpecWithQuota(string size, string quota) =>
        SpecWithSize(size) with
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
    public void Certificates_are_still_maintained_while_a_cluster_is_paused()
    {
        using var simulation = CreateCluster(Scenario.Spec(1));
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
    [Tier2]
    public void A_member_with_corrupt_data_is_replaced()
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        simulation.Safety.RecordDisruption();
        simulation.Kubernetes.CrashExit = new(11, "any message");
        simulation.Kubernetes.Crashing.Add("orders-2-0");
        simulation.RunUntil(
            () => simulation.HasMember("orders-4"),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.False(simulation.HasMember("orders-2"));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Removing_the_bootstrap_section_after_a_restore_keeps_the_restored_data()
    {
        using var simulation = new Simulation();
        Scenario.Of("restored from a bucket that is missing first").Run(simulation);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    [Tier2]
    public void A_cluster_bootstraps_from_an_etcdctl_snapshot_file()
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
    [Tier2]
    public void A_new_default_image_is_rolled_out_to_one_cluster_at_a_time()
    {
        const string NewerImage = "localhost/store:v2";
        string[] names = ["carts", Orders, "users"];
        using var simulation = new Simulation();
        foreach (var name in names)
            simulation.Apply(name, Scenario.Spec(3));
        foreach (var name in names)
            simulation.RunUntilSettled(name);
        simulation.UpgradeOperators(NewerImage);
        var maxUpdating = 0;
        simulation.RunUntil(
            () =>
            {
                var images = simulation
                    .Table.List("pods")
                    .GroupBy(pod => (string)pod["metadata"]!["labels"]![Labels.Cluster]!)
                    .Select(pods => pods.Select(pod => (string)pod["spec"]!["containers"]![0]!["image"]!).Distinct())
                    .ToList();
                maxUpdating = Math.Max(maxUpdating, images.Count(used => used.Count() > 1));
                return images.All(used => used.SequenceEqual([NewerImage])) && names.All(simulation.IsSettled);
            },
            TimeSpan.FromMinutes(15),
            () => string.Concat(names.Select(simulation.Describe))
        );
        Assert.Equal(1, maxUpdating);
    }

    /// <summary>A single-member cluster has no quorum while the image is missing.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(1)]
    [InlineData(3)]
    public void A_cluster_recovers_when_a_missing_default_image_is_corrected(int members)
    {
        const string MistypedImage = "localhost/store:typo",
            Corrected = "localhost/store:v2";
        using var simulation = CreateCluster(Scenario.Spec(members));
        simulation.Kubernetes.MissingImages.Add(MistypedImage);
        simulation.UpgradeOperators(MistypedImage);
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
    [Tier2]
    public void A_second_operator_does_not_modify_the_clusters_of_the_first_operator()
    {
        using var simulation = new Simulation();
        TakeOver(simulation);
    }

    /// <summary>
    /// Verifies that the operator takes over a cluster only after the previous operator stops renewing its Lease.
    /// </summary>
    internal static void TakeOver(Simulation simulation)
    {
        var (otherNamespace, first) = ("old-system", "operator");
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
        cluster["status"]!["operator"] = $"{otherNamespace}/{first}";
        simulation.Table.Put("storeclusters", cluster);
        var lease = simulation.Table.Create(
            "leases",
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = first,
                    ["namespace"] = otherNamespace,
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
        Assert.Contains(simulation.Table.List("events"), item => (string?)item["reason"] == "ManagedByAnotherOperator");
        simulation.RunUntilSettled(Orders);
        Assert.Equal("store-system/store-operator", simulation.Cluster(Orders).Status!.Operator);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_operator_that_cannot_read_the_Lease_takes_over_if_the_previous_operator_is_gone()
    {
        using var simulation = new Simulation();
        AssignToUnreadableOperator(simulation);
        simulation.RunUntilSettled(Orders);
        Assert.Equal("store-system/store-operator", simulation.Cluster(Orders).Status!.Operator);
        Assert.Null(simulation.Cluster(Orders).Status!.Successor);
        Assert.Equal(3, simulation.Table.List("statefulsets").Count);
    }

    [Fact]
    public void An_operator_that_cannot_read_the_Lease_does_not_take_over_from_a_running_operator()
    {
        using var simulation = new Simulation();
        AssignToUnreadableOperator(simulation);
        var responses = 0;
        for (var second = 0; second < 1500; second++)
        {
            simulation.Run(TimeSpan.FromSeconds(1));
            var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
            if (!((JsonObject)cluster["status"]!).Remove("successor"))
                continue;
            responses++;
            simulation.Table.Put("storeclusters", cluster);
        }
        Assert.Single(simulation.Table.List("statefulsets"));
        Assert.Equal("old-system/operator", simulation.Cluster(Orders).Status!.Operator);
        Assert.InRange(responses, 2, 3);
    }

    /// <summary>
    /// Assigns the cluster to another operator whose Lease cannot be read, as happens with <c>watchNamespaces</c>. The
    /// spec requests three members, but only one member exists.
    /// </summary>
    static void AssignToUnreadableOperator(Simulation simulation)
    {
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        simulation.Table.Forbidden.Add("GET leases");
        var cluster = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Orders))!.DeepClone();
        cluster["status"]!["operator"] = "old-system/operator";
        simulation.Table.Put("storeclusters", cluster);
        simulation.Apply(Orders, Scenario.Spec(3));
    }

    /// <summary>
    /// With the IfHealthyBudget policy, Kubernetes evicts an unready pod only if at least minAvailable other pods are
    /// ready.
    /// </summary>
    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    [Tier2]
    public void The_disruption_budget_allows_evicting_an_unready_pod_only_if_the_others_have_a_quorum(
        int othersReady,
        bool isEvicted
    )
    {
        using var simulation = CreateCluster(Scenario.Spec(3));
        var budget = simulation.Table.List("poddisruptionbudgets").Single()["spec"]!;
        Assert.Equal("IfHealthyBudget", (string?)budget["unhealthyPodEvictionPolicy"]);
        Assert.Equal(isEvicted, othersReady >= (int)budget["minAvailable"]!);
    }

    [Fact]
    public void The_emptyDir_volumes_that_the_operator_adds_are_marked_safe_to_evict_for_the_autoscaler()
    {
        var spec = Scenario.Spec(1) with
        {
            Backup = new BackupSpec { Target = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "backups" } } },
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
                BootstrapMode.Seed(new MemberName(Orders, 1), World.Namespace),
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
    [Soak(Shard.OperatorScenarios)]
    public void A_slow_learner_does_not_cause_repeated_status_writes()
    {
        using var simulation = CreateCluster(Scenario.Spec(1));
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
    public void The_storage_quota_is_lowered_for_a_small_volume(string size, string? flag)
    {
        var set = MemberStatefulSet.Build(
            Planner.Features,
            new World().Spec(_ => SpecWithSize(size)).Cluster(),
            new MemberName(Orders, 1),
            BootstrapMode.Seed(new MemberName(Orders, 1), World.Namespace),
            "token",
            World.Image
        );
        Assert.Equal(
            flag,
            set.Spec.Template.Spec.Containers[0]
                .Args.SingleOrDefault(argument => argument.StartsWith("--quota", StringComparison.Ordinal))
        );
    }

    static Simulation CreateCluster(StoreClusterSpec spec)
    {
        var simulation = new Simulation();
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        return simulation;
    }

    static StoreClusterSpec SpecWithSize(string size) =>
        Scenario.Spec(3) with
        {
            Storage = new StorageSpec { Size = new Quantity(size) },
        };

    static StoreClusterSpec WithDeletePolicy(StoreClusterSpec spec) =>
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
