using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that no data is lost or hidden when users delete, recreate or restore a cluster.</summary>
public sealed class DataRetentionTests
{
    const string Orders = Scenario.Cluster;

    [Fact]
    [Tier2]
    public void A_deleted_and_reapplied_StoreCluster_keeps_its_data()
    {
        using var simulation = CreateCluster(3);
        var before = Members(simulation);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(5));
        ApplyAndSettle(simulation, 3);
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(before, Members(simulation));
        Assert.Null(simulation.Cluster(Orders).Status!.RetainedVolumes);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_recreated_while_its_pods_terminate_keeps_its_data()
    {
        using var simulation = CreateCluster(3);
        simulation.Delete("storeclusters", Orders);
        ApplyAndSettle(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>The API server returns pages of 100 objects, ordered by name.</summary>
    [Fact]
    public void A_reapplied_StoreCluster_finds_its_PVC_among_a_hundred_others_with_the_same_label()
    {
        using var simulation = CreateCluster(1);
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

        ApplyAndSettle(simulation, 1);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_reapplied_with_fewer_members_keeps_its_data()
    {
        using var simulation = CreateCluster(3);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        ApplyAndSettle(simulation, 1);
        Assert.Single(Assert.Single(simulation.Store.Groups).Members);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_deleted_while_scaling_down_to_one_member_keeps_its_data()
    {
        using var simulation = CreateCluster(3);
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntil(
            () => simulation.Store.Groups[0].Members.Count == 1,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        ApplyAndSettle(simulation, 1);
        Assert.Single(Assert.Single(simulation.Store.Groups).Members);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_deleted_while_a_restore_adds_members_keeps_the_restored_data()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        simulation.Restore("back", new StoreRestoreSpec { ClusterRef = new() { Name = Orders } });
        simulation.RunUntilRestore("back", StoreRestoreStatus.AwaitingConfirmation);
        Assert.Equal("orders@incarnation=1", simulation.Restore("back").Status!.Confirmation);
        simulation.Confirm("back", "orders@incarnation=1");
        simulation.RunUntil(
            () => simulation.HasMember("orders-6"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.Delete("storeclusters", Orders);
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        Assert.Equal(["orders-4", "orders-5", "orders-6"], Members(simulation));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_deleted_during_bootstrap_is_not_bootstrapped_twice()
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
        ApplyAndSettle(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    [Tier2]
    public void IgnoreVolumesOf_starts_an_empty_cluster_and_retains_the_old_volumes()
    {
        using var simulation = CreateCluster(3);
        var previous = simulation.Cluster(Orders).Status!.ClusterId!;
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        var ignoring = Scenario.Spec(1) with { Bootstrap = new BootstrapSpec { IgnoreVolumesOf = [previous] } };
        simulation.Apply(Orders, ignoring);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        var retained = simulation.Cluster(Orders).Status!.RetainedVolumes!;
        Assert.Equal(
            ["data-orders-1-0", "data-orders-2-0", "data-orders-3-0"],
            retained.Select(volume => volume.ClaimName)
        );
        Assert.All(retained, volume => Assert.Equal(previous, volume.ClusterId));
        // The same manifest is applied again from Git. The cluster must now resume from the newer data.
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, ignoring);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        Assert.Equal("orders-4", Assert.Single(simulation.Cluster(Orders).Status!.Members!).Name);
    }

    /// <summary>
    /// The operator resumes the cluster that ran most recently, not the one that was created most recently.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_reapplied_StoreCluster_resumes_from_older_volumes_if_they_were_used_last()
    {
        using var simulation = CreateCluster(3);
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
    public void A_StoreCluster_that_is_reapplied_after_an_orphan_deletion_adopts_its_objects()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var spec = Scenario.WithAuth(Scenario.Spec(3));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        var pods = Uids(simulation, "pods");
        simulation.DeleteOrphaning(Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
        // No pod was restarted during the adoption.
        Assert.Equal(pods, Uids(simulation, "pods"));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("statefulsets"));
        Assert.Equal(
            ["orders-client-ca", "orders-client-tls", "orders-operator-login", "orders-peer-ca", "root"],
            simulation.Table.List("secrets").Select(secret => ObjectTable.KeyOf(secret).Name)
        );
    }

    [Fact]
    [Tier2]
    public void A_restored_StoreCluster_adopts_its_objects_after_an_orphan_deletion()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        var spec = Scenario.WithAuth(Scenario.Spec(1));
        simulation.ApplyBackedUp(Orders, spec);
        simulation.Restore("back", new StoreRestoreSpec { ClusterRef = new() { Name = Orders } });
        simulation.RunUntilRestore("back", StoreRestoreStatus.AwaitingConfirmation);
        simulation.Confirm("back", "orders@incarnation=1");
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Orders);
        var pods = Uids(simulation, "pods");
        simulation.DeleteOrphaning(Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.ApplyBackedUp(Orders, spec);
        Assert.Equal(pods, Uids(simulation, "pods"));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    /// <summary>The cluster token cannot be recovered from a PVC, because no PVC exists yet.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_bootstraps_after_an_orphan_deletion_or_Velero_restore_before_it_has_a_PVC(bool byVelero)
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
            simulation.RestoreWithVelero();
        else
            simulation.DeleteOrphaning(Orders);
        ApplyAndSettle(simulation, 3);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void StatefulSets_without_annotations_are_adopted_after_a_Velero_restore()
    {
        using var simulation = new Simulation();
        ApplyAndSettle(simulation, 3);
        foreach (var set in simulation.Table.List("statefulsets"))
        {
            var stripped = set.DeepClone().AsObject();
            stripped["metadata"]!.AsObject().Remove("annotations");
            simulation.Table.Put("statefulsets", stripped);
        }

        simulation.Safety.RecordDisruption();
        simulation.RestoreWithVelero();

        ApplyAndSettle(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_orphaned_PodMonitor_is_adopted_by_the_reapplied_StoreCluster()
    {
        using var simulation = new Simulation();
        var spec = Scenario.Spec(1) with { Monitoring = new MonitoringSpec { Mode = MonitoringSpec.PodMonitor } };
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.DeleteOrphaning(Orders);
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("podmonitors"));
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_StoreCluster_that_is_deleted_while_its_second_member_joins_keeps_its_data(bool orphan)
    {
        using var simulation = CreateCluster(1);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.Store.Groups[0].Members.Count == 2,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Orders)
        );
        if (orphan)
            simulation.DeleteOrphaning(Orders);
        else
            simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        ApplyAndSettle(simulation, 3);
        Assert.Equal(3, Assert.Single(simulation.Store.Groups).Members.Count);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_suspended_StoreCluster_that_is_deleted_and_reapplied_resumes_with_its_data()
    {
        using var simulation = CreateCluster(3);
        var suspended = Scenario.Spec(3) with { Suspend = true };
        simulation.Apply(Orders, suspended);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, suspended);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Table.List("pods"));
        ApplyAndSettle(simulation, 3);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_StoreCluster_that_is_deleted_with_its_volumes_and_immediately_reapplied_starts_empty()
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

    /// <summary>
    /// The previous incarnation has only its volume left, and the new incarnation has one member that is waiting for
    /// its backup. Once that member is deleted, the cluster resumes from the data of the previous incarnation.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_StoreCluster_that_is_deleted_during_a_failing_restore_keeps_its_previous_data(bool orphan)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(1));
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntil(
            () => simulation.HasMember("orders-2"),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Orders)
        );
        simulation.Store.Backups.Buckets.Remove("backups");
        const string ExpectedMessage = "volumes of orders-1 are untouched";
        simulation.RunUntil(
            () => simulation.Restore("back").Status!.Message!.Contains(ExpectedMessage, StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            () => simulation.Restore("back").Status!.Message!
        );
        if (orphan)
            simulation.DeleteOrphaning(Orders);
        else
            simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Store.Backups.Buckets.Add("backups");
        simulation.Apply(Orders, Scenario.BackedUp(Scenario.Spec(1), "backups"));
        if (orphan)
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

    /// <summary>
    /// The members require a client certificate, and the Secret with the operator's certificate is orphaned too.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_bootstrapped_from_a_deleted_StoreBackup_adopts_its_orphaned_objects()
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
        simulation.DeleteOrphaning(Orders);
        simulation.Delete("storebackups", First);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(pods, Uids(simulation, "pods"));
        Assert.Equal(2, simulation.Store.Groups.Count);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_restored_cluster_keeps_its_data_if_reapplied_with_another_backup_endpoint_and_Secret()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("source", Scenario.Spec(1));
        StoreClusterSpec SpecRestoringFrom(S3TargetSpec target) =>
            Scenario.Spec(1) with
            {
                Bootstrap = new BootstrapSpec
                {
                    Restore = new RestoreSpec { From = new BackupTargetSpec { S3 = target } },
                },
            };
        var bucket = new S3TargetSpec { Bucket = "backups" };
        simulation.Apply(Orders, SpecRestoringFrom(bucket));
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(
            Orders,
            SpecRestoringFrom(
                bucket with
                {
                    Endpoint = "https://minio.example",
                    CredentialsSecret = new LocalReference { Name = "renamed" },
                }
            )
        );
        simulation.RunUntilSettled(Orders);
        Assert.Equal(2, simulation.Store.Groups.Count);
        Assert.Null(simulation.Cluster(Orders).Status!.RetainedVolumes);
    }

    [Fact]
    [Tier2]
    public void A_cluster_recovers_after_Velero_restores_it_without_owner_references_and_status()
    {
        using var simulation = CreateCluster(3);
        simulation.Safety.RecordDisruption();
        simulation.RestoreWithVelero();
        simulation.Run(TimeSpan.FromSeconds(20));
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>Verifies that members find each other after a restore into another namespace.</summary>
    /// <param name="members">The number of members.</param>
    /// <param name="isOld">
    /// Whether the StatefulSets come from an older operator that did not pass the namespace to pods.
    /// </param>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_cluster_recovers_after_Velero_restores_it_into_another_namespace(int members, bool isOld)
    {
        using var simulation = CreateCluster(members);
        simulation.Safety.RecordDisruption();
        simulation.RestoreWithVelero(from: "former");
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
        ApplyAndSettle(simulation, 5);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_recovers_from_a_Velero_backup_that_has_only_one_of_three_StatefulSets()
    {
        using var simulation = CreateCluster(3);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntil(
            () => simulation.HasMember("orders-1"),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        Assert.Single(simulation.Table.List("statefulsets"));
        simulation.RestoreWithVelero();
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    /// <summary>The StatefulSets still request the original volume size.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_cluster_recovers_after_Velero_recreates_expanded_volumes_and_populates_them_later()
    {
        using var simulation = CreateCluster(3);
        simulation.Apply(Orders, Scenario.Spec(3) with { Storage = new StorageSpec { Size = new Quantity("16Gi") } });
        simulation.RunUntilSettled(Orders);
        simulation.Safety.RecordDisruption();
        simulation.RestoreWithVelero(filled: false);
        simulation.Run(TimeSpan.FromMinutes(2));
        simulation.BindVolumes();
        simulation.RunUntilSettled(Orders);
        Assert.Equal(["orders-1", "orders-2", "orders-3"], Members(simulation));
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void An_old_PVC_that_a_user_recreates_after_a_restore_is_retained()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Orders, Scenario.Spec(1));
        var (plural, name) = ("persistentvolumeclaims", Simulation.Key("data-orders-1-0"));
        var previous = simulation.Table.Get(plural, name)!;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.ReleaseVolumes(Orders, name.Name);
        simulation.RunUntilBackedUp(Orders);
        Assert.Null(simulation.Table.Get(plural, name));
        simulation.Table.Create(plural, previous);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.NotNull(simulation.Table.Get(plural, name));
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));
        Assert.Equal(name.Name, Assert.Single(simulation.Cluster(Orders).Status!.RetainedVolumes!).ClaimName);
    }

    [Fact]
    public void The_volume_of_a_failed_bootstrap_restore_is_not_described_as_the_data_of_a_cluster()
    {
        using var simulation = new Simulation();
        var restore = new RestoreSpec { From = new() { S3 = new() { Bucket = "missing" } } };
        simulation.Apply(Orders, Scenario.Spec(1) with { Bootstrap = new() { Restore = restore } });
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);

        var retained = Assert.Single(simulation.Cluster(Orders).Status!.RetainedVolumes!);
        Assert.StartsWith("left over from a bootstrap or restore", retained.Message, StringComparison.Ordinal);
    }

    /// <summary>A user recreates PVCs for retained volumes, or for volumes that a backup tool has restored.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void PVCs_that_are_recreated_without_metadata_are_adopted_after_the_user_follows_the_status()
    {
        using var simulation = CreateCluster(3);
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
        Assert.Equal("VolumesRetained", ready.Reason);
        Assert.Contains(
            $"kubectl annotate pvc data-orders-1-0 data-orders-2-0 data-orders-3-0 -n {Simulation.Namespace}"
                + $" {Annotations.ClusterToken}=",
            ready.Message,
            StringComparison.Ordinal
        );
        Annotate(() => new JsonObject { [Annotations.ClusterToken] = "user-token" });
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
    [Soak(Shard.OperatorScenarios)]
    public void PVCs_lack_the_instance_label_so_that_Argo_CD_does_not_prune_them()
    {
        using var simulation = CreateCluster(3);
        Assert.All(simulation.Table.List("persistentvolumeclaims"), claim =>
            Assert.DoesNotContain("app.kubernetes.io/instance", claim["metadata"]!["labels"]!.ToJsonString())
        );
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_with_a_local_volume_on_a_cordoned_node_is_replaced_only_if_the_node_is_deleted(
        bool isNodeDeleted
    )
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        ApplyAndSettle(simulation, 3);
        var node = NodeOf(simulation, "orders-2-0");
        simulation.Kubernetes.UnschedulableNodes.Add(node);
        simulation.Safety.RecordDisruption();
        simulation.Delete("pods", "orders-2-0");
        if (isNodeDeleted)
            simulation.Delete("nodes", "", node);
        simulation.Run(TimeSpan.FromMinutes(20));
        Assert.Equal(isNodeDeleted, simulation.HasMember("orders-4"));
        Assert.Equal(
            !isNodeDeleted,
            simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-2-0")) is not null
        );
        simulation.Kubernetes.UnschedulableNodes.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_PVC_of_a_member_on_a_failed_node_is_retained_until_a_replacement_is_running()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.UseLocalVolumes();
        ApplyAndSettle(simulation, 3);
        var node = NodeOf(simulation, "orders-2-0");
        foreach (var other in new[] { "node-1", "node-2", "node-3", "node-4" })
            simulation.Kubernetes.UnschedulableNodes.Add(other);
        simulation.Safety.RecordDisruption();
        simulation.Kubernetes.KillNode(node);
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.NotNull(simulation.Table.Get("persistentvolumeclaims", Simulation.Key("data-orders-2-0")));
        Assert.Equal("data-orders-2-0", Assert.Single(simulation.Cluster(Orders).Status!.RetainedVolumes!).ClaimName);
        simulation.Kubernetes.PowerOnNode(node);
        simulation.Kubernetes.UnschedulableNodes.Clear();
        simulation.RunUntilSettled(Orders);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Null(simulation.Cluster(Orders).Status!.RetainedVolumes);
    }

    static string NodeOf(Simulation simulation, string pod) =>
        SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key(pod))!);

    static Simulation CreateCluster(int members)
    {
        var simulation = new Simulation();
        ApplyAndSettle(simulation, members);
        return simulation;
    }

    static void ApplyAndSettle(Simulation simulation, int members)
    {
        simulation.Apply(Orders, Scenario.Spec(members));
        simulation.RunUntilSettled(Orders);
    }

    static IReadOnlyList<string> Members(Simulation simulation) =>
        [.. simulation.Cluster(Orders).Status!.Members!.Select(member => member.Name)];

    static IReadOnlyList<string> Uids(Simulation simulation, string plural) =>
        [.. simulation.Table.List(plural).Select(item => (string)item["metadata"]!["uid"]!)];
}
