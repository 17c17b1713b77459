using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests how an in-place restore retires the current incarnation of a cluster and starts the next one from a backup.
/// </summary>
public sealed class InPlaceRestoreTests
{
    static readonly StoreRestoreSpec Confirmed = new()
    {
        ClusterRef = new() { Name = Scenario.Cluster },
        Confirm = "orders@incarnation=1",
    };

    static readonly RestoreSpec Source = new()
    {
        From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "backups" } },
        BackupSetId = "cafe",
        Revision = 70,
    };

    [Fact]
    public void The_restore_is_recorded_in_status_before_anything_is_changed()
    {
        var world = new World()
            .Bootstrapped(3)
            .Operation(Operations.Add, 4)
            .Status(status => status with { Backup = new BackupStatus { RecoverableRevision = 90 } })
            .ApprovedRestore(Approved());
        var step = Assert.IsType<BeginInPlaceRestore>(world.Plan().Step);
        Assert.Equal(
            ("uid-9", "cafe", 90, 4),
            (
                step.InPlaceRestore.Uid,
                step.InPlaceRestore.FormerClusterId,
                step.InPlaceRestore.AboveRevision,
                step.InPlaceRestore.RetiredThrough
            )
        );
        Assert.Equal(["orders-1", "orders-2", "orders-3"], step.InPlaceRestore.Retired!);
        var status = step.Record(world.Cluster().Status!, World.Now);
        Assert.Equal(
            ("uid-9", 2, null, null, null, 4),
            (
                status.ClusterToken,
                status.Incarnation,
                status.ClusterId,
                status.BootstrappedAt,
                status.Operation,
                status.MemberHighWater
            )
        );
        Assert.Same(Source, status.Restore);
    }

    /// <summary>
    /// The member must be recorded when the restore starts. Later, its PVC could not be distinguished from a PVC that
    /// the retention policy has kept.
    /// </summary>
    [Fact]
    public void The_volume_of_a_member_whose_removal_was_interrupted_is_retired_with_the_others()
    {
        var world = new World()
            .Bootstrapped(1)
            .Member(2, Retired)
            .Claim("data-orders-3-0")
            .Operation(Operations.Remove, 2)
            .ApprovedRestore(Approved());
        Assert.Equal(
            ["orders-1", "orders-2"],
            Assert.IsType<BeginInPlaceRestore>(world.Plan().Step).InPlaceRestore.Retired!
        );
    }

    /// <summary>
    /// Kubernetes removes a terminating PVC as soon as its pod stops or is force-deleted from a lost node. The data
    /// would then be lost if the backup turned out to be corrupt.
    /// </summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_restore_does_not_stop_a_pod_whose_PVC_is_being_deleted(bool deleted, bool onLostNode)
    {
        var world = new World().Bootstrapped(3).ApprovedRestore(Approved());
        if (onLostNode)
            world.Member(2, member =>
            {
                member.LoseNode(seconds: 600);
                member.DeletingFor = TimeSpan.FromSeconds(300);
            });
        var view = world.View();
        view.Claims[1].Metadata.DeletionTimestamp = deleted ? World.Now : null;
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal(!deleted, plan.Step is BeginInPlaceRestore);
        Assert.Equal(
            deleted,
            plan.Blocked.Any(one => one.Rule == RuleId.Restore && one.Reason == Reason.VolumeDeleting)
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_StoreRestore_for_another_incarnation_is_ignored(int incarnation) =>
        Assert.IsNotType<BeginInPlaceRestore>(
            new World().Bootstrapped(3).ApprovedRestore(Approved(incarnation)).Plan().Step
        );

    /// <summary>The StoreCluster was deleted and recreated with the same name, so its incarnation is 1 again.</summary>
    [Fact]
    public void A_StoreRestore_that_was_confirmed_for_a_deleted_cluster_is_ignored()
    {
        var former = Approved();
        Assert.IsNotType<BeginInPlaceRestore>(
            new World()
                .Bootstrapped(3)
                .ApprovedRestore(former with { Status = former.Status! with { ClusterUid = "uid-0" } })
                .Plan()
                .Step
        );
    }

    [Fact]
    public void A_pending_confirmed_StoreRestore_does_not_restore_a_recreated_StoreCluster()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Apply(Scenario.Cluster, simulation.Cluster(Scenario.Cluster).Spec with { Paused = true });
        simulation.Restore("back", Confirmed);
        simulation.RunUntilRestore("back", StoreRestoreStatus.Pending);
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Safety.RecordDeletion();
        simulation.Run(TimeSpan.FromSeconds(30));
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilRestore("back", StoreRestoreStatus.Failed);
        Assert.Contains("was recreated", simulation.Restore("back").Status!.Message, StringComparison.Ordinal);
        Assert.All(simulation.Store.Groups, group => Assert.Null(group.RestoredFrom));
    }

    [Fact]
    public void A_restore_does_not_start_while_the_cluster_is_paused() =>
        Assert.Null(
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Paused = true })
                .ApprovedRestore(Approved())
                .Plan()
                .Step
        );

    [Fact]
    public void The_new_revision_exceeds_all_observed_revisions_and_those_of_an_earlier_restore()
    {
        var world = new World()
            .Bootstrapped(1)
            .Status(status =>
                status with
                {
                    Incarnation = 2,
                    InPlaceRestore = InPlaceRestore(through: 0) with { AboveRevision = 500, Retired = null },
                }
            )
            .ApprovedRestore(Approved(3));
        Assert.Equal(1_000_000_500, Assert.IsType<BeginInPlaceRestore>(world.Plan().Step).InPlaceRestore.AboveRevision);
    }

    [Fact]
    public void Old_StatefulSets_are_deleted_one_at_a_time_and_every_pod_must_terminate()
    {
        Assert.Equal("orders-1", Assert.IsType<Step.DeleteStatefulSet>(RestoreStarted().Plan().Step).Member.ToString());
        var stopping = RestoreStarted()
            .Member(1, Retired)
            .Member(2, member => member.HasSet = false)
            .Member(3, Retired)
            .Plan();
        Assert.Null(stopping.Step);
        Assert.Equal(Reason.PodTerminating, Assert.Single(stopping.Blocked).Reason);
        var stuck = RestoreStarted()
            .Member(1, Retired)
            .Member(2, member => (member.HasSet, member.DeletingFor) = (false, TimeSpan.FromSeconds(30)))
            .Member(3, Retired)
            .Plan();
        Assert.True(Assert.IsType<Step.DeletePod>(stuck.Step).Force);
    }

    [Fact]
    public void After_the_old_members_stop_a_new_seed_restores_above_every_old_revision()
    {
        var world = RestoreStarted().Member(1, Retired).Member(2, Retired).Member(3, Retired);
        Assert.Equal("orders-4", Assert.IsType<Step.StartOperation>(world.Plan().Step).Member.ToString());
        var set = Assert.IsType<V1StatefulSet>(
            Assert.IsType<Step.Apply>(world.Operation(Operations.Bootstrap, 4).Plan().Step).Object
        );
        Assert.Equal(
            ("orders-4", "uid-9", "2"),
            (
                set.Metadata.Name,
                set.Metadata.Annotations[Annotations.ClusterToken],
                set.Metadata.Annotations[Annotations.Incarnation]
            )
        );
        var arguments = set.Spec.Template.Spec.InitContainers[0].Args;
        Assert.Contains("--location=s3://backups", arguments);
        Assert.Contains("--backup-set=000000000000cafe", arguments);
        Assert.Contains("--at=70", arguments);
        Assert.Contains("--above-revision=90", arguments);
        Assert.Contains("--initial-cluster-token=uid-9", arguments);
    }

    /// <summary>After a rollback to 0.1.0, the operator would delete the volumes of the listed members.</summary>
    [Fact]
    public void The_retention_of_old_volumes_is_recorded_even_while_the_cluster_is_suspended()
    {
        var world = Restored().Spec(spec => spec with { Suspend = true });
        var step = Assert.IsType<RetainRetiredVolumes>(world.Plan().Step);
        Assert.Null(step.Record(world.Cluster().Status!, World.Now).InPlaceRestore!.Retired);
    }

    /// <summary>
    /// A user may remove spec.bootstrap after a cluster has bootstrapped. A restore clears the bootstrap time, so the
    /// cluster then appears not to have bootstrapped.
    /// </summary>
    [Theory]
    [InlineData("etcd")]
    [InlineData("0123456789abcdef")]
    public void A_restore_continues_if_spec_bootstrap_was_removed_earlier(string recorded) =>
        Assert.IsType<Step.DeleteStatefulSet>(
            RestoreStarted().Status(status => status with { Bootstrap = recorded }).Plan().Step
        );

    /// <summary>The old volumes occupy storage capacity until the new incarnation has bootstrapped.</summary>
    [Fact]
    public void Status_reports_that_the_first_restored_member_cannot_get_a_volume()
    {
        var view = RestoreStarted()
            .Member(1, Retired)
            .Member(2, Retired)
            .Member(3, Retired)
            .Member(4, member =>
            {
                Seeding(member);
                member.ClaimPhase = "Pending";
                member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
            })
            .View();
        Assert.Contains(
            "orders-4-0 cannot be scheduled",
            ReadyCondition.Evaluate(Planner.Diagnose(view), Planner.Decide(Planner.Diagnose(view))).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Returns a restored cluster in which only the volumes of the previous incarnation remain.</summary>
    static World Restored() =>
        RestoreStarted()
            .Member(1, Retired)
            .Member(2, Retired)
            .Member(3, Retired)
            .Member(4, member => member.ClusterId = "cafe")
            .Spec(spec => spec with { Replicas = 1 })
            .Status(status => status with { ClusterId = "cafe", BootstrappedAt = World.Now, MemberHighWater = 4 });

    [Fact]
    public void Losing_status_during_a_restore_does_not_bootstrap_an_empty_cluster()
    {
        var world = new World()
            .Status(status => status with { ClusterToken = "uid-9", Incarnation = 2 })
            .Member(4, Seeding);
        var view = world.View();
        view.StatefulSets[0].Spec.Template.Spec.InitContainers = [new V1Container { Name = ContainerNames.Restore }];
        var halted = Planner.Decide(Planner.Diagnose(view));
        Assert.Null(halted.Step);
        Assert.Equal(BootstrapReasons.StatusLost, halted.Blocked[^1].Reason);
        var resumed = Assert.IsType<ResumeInPlaceRestore>(world.ApprovedRestore(Approved()).Plan().Step);
        Assert.Equal((3, "uid-9"), (resumed.InPlaceRestore.RetiredThrough, resumed.InPlaceRestore.Uid));
    }

    [Fact]
    public void A_restore_from_a_location_without_backups_fails_while_the_members_keep_serving()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(3));
        var typo = new S3TargetSpec { Bucket = "backups", Prefix = "typo" };
        simulation.Restore("back", Confirmed with { From = new() { S3 = typo } });
        simulation.RunUntilRestore("back", StoreRestoreStatus.Failed);
        simulation.RunUntilSettled(Scenario.Cluster);

        Assert.Matches("^nothing was changed.*there are no backups$", simulation.Restore("back").Status!.Message);
        Assert.Null(simulation.Cluster(Scenario.Cluster).Status!.InPlaceRestore);
        Assert.True(simulation.HasMember("orders-1"));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_pod_that_checks_the_backups_is_deleted_after_the_restore_has_started()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Restore("back", Confirmed);
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(HasWrittenCheckPod(simulation));
        Assert.Single(simulation.Table.List("pods"));
    }

    static bool HasWrittenCheckPod(Simulation simulation) =>
        simulation.Writes.Writes.Any(write => $"{write}".Contains(SourceCheck.PodName(""), StringComparison.Ordinal));

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_check_of_the_backups_can_be_skipped()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Restore("back", Confirmed with { SkipSourceCheck = true });
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        Assert.False(HasWrittenCheckPod(simulation));
    }

    public static TheoryData<string> Stages => ["started", "seed created", "seed running", "bootstrapped", "joining"];

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [MemberData(nameof(Stages))]
    public void Losing_status_at_any_stage_still_results_in_exactly_one_restored_cluster(string stage)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(3));
        simulation.Restore("back", Confirmed);
        simulation.RunUntil(
            () => HasReachedStage(simulation, stage),
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Scenario.Cluster)
        );
        var wiped = (JsonObject)simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster))!.DeepClone();
        wiped.Remove("status");
        simulation.Table.Put("storeclusters", wiped);
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Scenario.Cluster);
        Assert.Equal([null, "s3://backups"], simulation.Store.Groups.Select(group => group.RestoredFrom));
        Assert.Equal(
            (2, "back"),
            (
                simulation.Cluster(Scenario.Cluster).Status!.Incarnation,
                simulation.Cluster(Scenario.Cluster).Status!.InPlaceRestore!.Name
            )
        );
        Assert.Equal(Enumerable.Range(1, 6).Select(number => $"data-orders-{number}-0"), simulation.ClaimNames);
    }

    static bool HasReachedStage(Simulation simulation, string stage)
    {
        var status = simulation.Cluster(Scenario.Cluster).Status!;
        return stage switch
        {
            "started" => status.Incarnation == 2,
            "seed created" => simulation.HasMember("orders-4"),
            "seed running" => simulation.Store.Groups.Count == 2,
            "bootstrapped" => status is { Incarnation: 2, BootstrappedAt: not null },
            _ => simulation.HasMember("orders-5"),
        };
    }

    /// <summary>
    /// Returns a cluster whose status is at incarnation 2 while the three members of incarnation 1 still exist.
    /// </summary>
    static World RestoreStarted() =>
        new World()
            .Bootstrapped(3)
            .Status(status =>
                status with
                {
                    ClusterToken = "uid-9",
                    ClusterId = null,
                    BootstrappedAt = null,
                    Incarnation = 2,
                    Restore = Source,
                    InPlaceRestore = InPlaceRestore(through: 3),
                }
            );

    static InPlaceRestoreStatus InPlaceRestore(int through) =>
        new()
        {
            Name = "back",
            Uid = "uid-9",
            FormerClusterId = "cafe",
            AboveRevision = 90,
            RetiredThrough = through,
            Retired = ["orders-1", "orders-2", "orders-3"],
        };

    static void Retired(MemberBuilder member) =>
        (member.HasSet, member.HasPod, member.IsListed, member.IsResponsive, member.Token) = (
            false,
            false,
            false,
            false,
            "former"
        );

    static void Seeding(MemberBuilder member)
    {
        member.Starting();
        (member.BootstrapMode, member.IsListed) = (BootstrapKind.Seed, false);
    }

    static StoreRestore Approved(int incarnation = 2) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = "back",
                NamespaceProperty = World.Namespace,
                Uid = "uid-9",
            },
            Spec = new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } },
            Status = new StoreRestoreStatus
            {
                Phase = StoreRestoreStatus.Restoring,
                IncarnationAfter = incarnation,
                ClusterId = "cafe",
                ClusterUid = "uid-1",
                Source = Source,
                CurrentRevision = 80,
            },
        };
}
