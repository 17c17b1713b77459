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

/// <summary>Giving up one epoch of a cluster and beginning the next from a backup.</summary>
public sealed class RestorationTests
{
    static readonly RestoreSpec Source = new()
    {
        From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "backups" } },
        BackupSetId = "cafe",
        Revision = 70,
    };

    [Fact]
    public void What_comes_is_in_status_before_anything_is_touched()
    {
        var world = new World()
            .Formed(3)
            .Operation(Operations.Add, 4)
            .Status(status => status with { Backup = new BackupStatus { RecoverableRevision = 90 } })
            .Approved(Approved());
        var step = Assert.IsType<BeginRestoration>(world.Plan().Step);
        Assert.Equal(
            ("uid-9", "cafe", 90, 4),
            (
                step.Restoration.Uid,
                step.Restoration.FormerClusterId,
                step.Restoration.AboveRevision,
                step.Restoration.RetiredThrough
            )
        );
        Assert.Equal(["orders-1", "orders-2", "orders-3"], step.Restoration.Retired!);
        var status = step.Record(world.Cluster().Status!, World.Now);
        Assert.Equal(
            ("uid-9", 2, null, null, null, 4),
            (
                status.ClusterToken,
                status.Epoch,
                status.ClusterId,
                status.FormedAt,
                status.Operation,
                status.MemberHighWater
            )
        );
        Assert.Same(Source, status.Restore);
    }

    /// <summary>Nobody else would know of it afterwards: a claim alone may be one that retention has kept.</summary>
    [Fact]
    public void The_volume_of_a_member_whose_removal_is_cut_short_goes_with_those_of_the_others()
    {
        var world = new World()
            .Formed(1)
            .Member(2, Gone)
            .Claim("data-orders-3-0")
            .Operation(Operations.Remove, 2)
            .Approved(Approved());
        Assert.Equal(["orders-1", "orders-2"], Assert.IsType<BeginRestoration>(world.Plan().Step).Restoration.Retired!);
    }

    /// <summary>Else it would be asked again and again where each pass takes long.</summary>
    [Theory]
    [InlineData(60, true)]
    [InlineData(180, false)]
    public void That_Kubernetes_would_take_one_more_volume_still_holds_after_a_slow_pass(int secondsAgo, bool begins)
    {
        var view = new World().Formed(3).Approved(Approved()).View();
        view = view.With(view.Restore with { VolumeAcceptedAt = World.Now.AddSeconds(-secondsAgo) });
        Assert.Equal(begins, Planner.Decide(Planner.Diagnose(view)).Step is BeginRestoration);
    }

    /// <summary>Kubernetes deletes the claim when its pod ends, or is forgotten on a lost node, and the backup may turn
    /// out to be damaged after that.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void No_pod_is_stopped_whose_volume_claim_somebody_has_deleted(bool deleted, bool onLostNode)
    {
        var world = new World().Formed(3).Approved(Approved());
        if (onLostNode)
            world.Member(2, member =>
            {
                member.LosesItsNode(seconds: 600);
                member.DeletingFor = TimeSpan.FromSeconds(300);
            });
        var view = world.View();
        view.Claims[1].Metadata.DeletionTimestamp = deleted ? World.Now : null;
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal(!deleted, plan.Step is BeginRestoration);
        Assert.Equal(
            deleted,
            plan.Blocked.Any(one => one.Rule == RuleId.Restore && one.Reason == Reason.VolumeDeleting)
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void One_that_is_for_another_epoch_begins_nothing(int epoch) =>
        Assert.IsNotType<BeginRestoration>(new World().Formed(3).Approved(Approved(epoch)).Plan().Step);

    /// <summary>The StoreCluster was deleted and another one made of its name, whose epoch is the first
    /// again.</summary>
    [Fact]
    public void One_that_was_confirmed_for_a_cluster_that_is_gone_begins_nothing()
    {
        var former = Approved();
        Assert.IsNotType<BeginRestoration>(
            new World()
                .Formed(3)
                .Approved(former with { Status = former.Status! with { ClusterUid = "uid-0" } })
                .Plan()
                .Step
        );
    }

    [Fact]
    public void One_that_was_confirmed_and_waits_takes_back_no_StoreCluster_that_is_made_anew_meanwhile()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Apply(Scenario.Cluster, simulation.Cluster(Scenario.Cluster).Spec with { Paused = true });
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Scenario.Cluster },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Pending);
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Conduct.Ended();
        simulation.Run(TimeSpan.FromSeconds(30));
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilRestore("back", StoreRestoreStatus.Failed);
        Assert.Contains(
            "was made anew after this was confirmed",
            simulation.Restore("back").Status!.Message,
            StringComparison.Ordinal
        );
        Assert.All(simulation.Store.Groups, group => Assert.Null(group.RestoredFrom));
    }

    [Fact]
    public void Paused_nothing_begins() =>
        Assert.Null(new World().Formed(3).Spec(spec => spec with { Paused = true }).Approved(Approved()).Plan().Step);

    [Fact]
    public void The_new_revision_lies_above_all_that_was_seen_and_above_what_an_earlier_restore_gave_out()
    {
        var world = new World()
            .Formed(1)
            .Status(status =>
                status with
                {
                    Epoch = 2,
                    Restoration = Restoration(through: 0) with { AboveRevision = 500 },
                }
            )
            .Approved(Approved(3));
        Assert.Equal(1_000_000_500, Assert.IsType<BeginRestoration>(world.Plan().Step).Restoration.AboveRevision);
    }

    [Fact]
    public void Old_StatefulSets_go_one_after_the_other_and_the_end_of_every_pod_is_awaited()
    {
        Assert.Equal("orders-1", Assert.IsType<Step.DeleteStatefulSet>(Begun().Plan().Step).Member.ToString());
        var stopping = Begun().Member(1, Gone).Member(2, member => member.HasSet = false).Member(3, Gone).Plan();
        Assert.Null(stopping.Step);
        Assert.Equal(Reason.PodTerminating, Assert.Single(stopping.Blocked).Reason);
        var stuck = Begun()
            .Member(1, Gone)
            .Member(2, member => (member.HasSet, member.DeletingFor) = (false, TimeSpan.FromSeconds(30)))
            .Member(3, Gone)
            .Plan();
        Assert.True(Assert.IsType<Step.DeletePod>(stuck.Step).Force);
    }

    [Fact]
    public void When_they_are_gone_a_seed_with_a_number_of_its_own_restores_above_every_old_revision()
    {
        var world = Begun().Member(1, Gone).Member(2, Gone).Member(3, Gone);
        Assert.Equal("orders-4", Assert.IsType<Step.StartOperation>(world.Plan().Step).Member.ToString());
        var set = Assert.IsType<V1StatefulSet>(
            Assert.IsType<Step.Apply>(world.Operation(Operations.Form, 4).Plan().Step).Object
        );
        Assert.Equal(
            ("orders-4", "uid-9", "2"),
            (
                set.Metadata.Name,
                set.Metadata.Annotations[Annotations.ClusterToken],
                set.Metadata.Annotations[Annotations.Epoch]
            )
        );
        var arguments = set.Spec.Template.Spec.InitContainers[0].Args;
        Assert.Contains("--from=s3://backups", arguments);
        Assert.Contains("--backup-cluster=000000000000cafe", arguments);
        Assert.Contains("--to-revision=70", arguments);
        Assert.Contains("--above-revision=90", arguments);
        Assert.Contains("--initial-cluster-token=uid-9", arguments);
    }

    [Theory]
    [InlineData(RetentionPolicySpec.Delete, true, true)]
    [InlineData(RetentionPolicySpec.Delete, false, false)]
    [InlineData(RetentionPolicySpec.Retain, true, false)]
    public void Old_volumes_go_after_the_new_epoch_has_formed_and_only_where_volumes_of_former_members_do(
        string retention,
        bool formed,
        bool deleted
    )
    {
        var step = Restored(retention, formed).Plan().Step;
        Assert.True(deleted == step is Step.DeleteClaim { Claim: "data-orders-1-0" }, $"{step}");
        if (!deleted)
            Assert.False(step is Step.DeleteClaim);
    }

    /// <summary>Somebody may want deletion again, of members that leave later, before anybody wakes it.</summary>
    [Fact]
    public void That_old_volumes_stay_is_noted_also_while_the_cluster_sleeps() =>
        Assert.IsType<KeepRetired>(
            Restored(RetentionPolicySpec.Retain, formed: true).Spec(spec => spec with { Suspend = true }).Plan().Step
        );

    /// <summary>Its member was removed before, while volumes were to be kept.</summary>
    [Fact]
    public void An_old_volume_that_is_marked_to_stay_does() =>
        Assert.Equal(
            "data-orders-2-0",
            Assert
                .IsType<Step.DeleteClaim>(
                    Restored(RetentionPolicySpec.Delete, formed: true)
                        .Member(1, member => member.Removed = RetentionPolicySpec.Retain)
                        .Plan()
                        .Step
                )
                .Claim
        );

    [Fact]
    public void Old_volumes_that_were_kept_stay_when_those_of_removed_members_are_to_be_deleted_later()
    {
        using var simulation = new Simulation();
        var kept = new StorageSpec
        {
            RetentionPolicy = new RetentionPolicySpec { WhenScaled = RetentionPolicySpec.Retain },
        };
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1) with { Storage = kept });
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Scenario.Cluster },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(
            ["data-orders-1-0", "data-orders-2-0"],
            simulation.Table.List("persistentvolumeclaims").Select(claim => ObjectTable.KeyOf(claim).Name)
        );
        Assert.Equal(
            "data-orders-1-0",
            Assert.Single(simulation.Cluster(Scenario.Cluster).Status!.KeptVolumes!).ClaimName
        );
    }

    /// <summary>As may be done once a cluster has formed. It has no time of formation while it is taken back.</summary>
    [Theory]
    [InlineData("etcd")]
    [InlineData("0123456789abcdef")]
    public void It_goes_on_where_spec_bootstrap_was_removed_before(string latched) =>
        Assert.IsType<Step.DeleteStatefulSet>(
            Begun().Status(status => status with { Bootstrap = latched }).Plan().Step
        );

    /// <summary>The volumes from before hold the room until it has formed.</summary>
    [Fact]
    public void That_the_first_restored_member_gets_no_volume_is_said()
    {
        var view = Begun()
            .Member(1, Gone)
            .Member(2, Gone)
            .Member(3, Gone)
            .Member(4, member =>
            {
                Seeding(member);
                member.ClaimPhase = "Pending";
                member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
            })
            .View();
        Assert.Contains(
            "orders-4-0 cannot be scheduled",
            ReadyCondition.Judge(Planner.Diagnose(view), Planner.Decide(Planner.Diagnose(view))).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Of the former epoch only the volumes are left.</summary>
    static World Restored(string retention, bool formed) =>
        Begun()
            .Member(1, Gone)
            .Member(2, Gone)
            .Member(3, Gone)
            .Member(4, member => member.ClusterId = "cafe")
            .Spec(spec =>
                spec with
                {
                    Replicas = 1,
                    Storage = new StorageSpec { RetentionPolicy = new RetentionPolicySpec { WhenScaled = retention } },
                }
            )
            .Status(status =>
                status with
                {
                    ClusterId = formed ? "cafe" : null,
                    FormedAt = formed ? World.Now : null,
                    MemberHighWater = 4,
                }
            );

    [Fact]
    public void A_lost_status_forms_nothing_empty_in_place_of_what_is_being_restored()
    {
        var world = new World().Status(status => status with { ClusterToken = "uid-9", Epoch = 2 }).Member(4, Seeding);
        var view = world.View();
        view.StatefulSets[0].Spec.Template.Spec.InitContainers = [new V1Container { Name = ContainerNames.Restore }];
        var halted = Planner.Decide(Planner.Diagnose(view));
        Assert.Null(halted.Step);
        Assert.Equal(BootstrapReasons.StatusLost, halted.Blocked[^1].Reason);
        var resumed = Assert.IsType<ResumeRestoration>(world.Approved(Approved()).Plan().Step);
        Assert.Equal((3, "uid-9"), (resumed.Restoration.RetiredThrough, resumed.Restoration.Uid));
    }

    public static TheoryData<string> Moments => ["begun", "seed made", "seed runs", "formed", "joining"];

    [Theory]
    [MemberData(nameof(Moments))]
    public void A_status_that_is_lost_at_any_moment_leads_to_the_same_end_and_to_one_restored_cluster(string moment)
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp(Scenario.Cluster, Scenario.Spec(3));
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Scenario.Cluster },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.RunUntil(
            () => Reached(simulation, moment),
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
                simulation.Cluster(Scenario.Cluster).Status!.Epoch,
                simulation.Cluster(Scenario.Cluster).Status!.Restoration!.Name
            )
        );
        Assert.Equal(
            ["data-orders-4-0", "data-orders-5-0", "data-orders-6-0"],
            simulation.Table.List("persistentvolumeclaims").Select(claim => ObjectTable.KeyOf(claim).Name)
        );
    }

    static bool Reached(Simulation simulation, string moment)
    {
        var status = simulation.Cluster(Scenario.Cluster).Status!;
        return moment switch
        {
            "begun" => status.Epoch == 2,
            "seed made" => simulation.Has("orders-4"),
            "seed runs" => simulation.Store.Groups.Count == 2,
            "formed" => status is { Epoch: 2, FormedAt: not null },
            _ => simulation.Has("orders-5"),
        };
    }

    /// <summary>Three members of epoch 1 stand, and status says epoch 2.</summary>
    static World Begun() =>
        new World()
            .Formed(3)
            .Status(status =>
                status with
                {
                    ClusterToken = "uid-9",
                    ClusterId = null,
                    FormedAt = null,
                    Epoch = 2,
                    Restore = Source,
                    Restoration = Restoration(through: 3),
                }
            );

    static RestorationStatus Restoration(int through) =>
        new()
        {
            Name = "back",
            Uid = "uid-9",
            FormerClusterId = "cafe",
            AboveRevision = 90,
            RetiredThrough = through,
            Retired = ["orders-1", "orders-2", "orders-3"],
        };

    static void Gone(MemberBuilder member) =>
        (member.HasSet, member.HasPod, member.IsListed, member.Answers, member.Token) = (
            false,
            false,
            false,
            false,
            "former"
        );

    static void Seeding(MemberBuilder member)
    {
        member.Starting();
        (member.BootstrapMode, member.IsListed) = (BootstrapKind.Form, false);
    }

    static StoreRestore Approved(int epoch = 2) =>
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
                EpochAfter = epoch,
                ClusterId = "cafe",
                ClusterUid = "uid-1",
                Source = Source,
                CurrentRevision = 80,
            },
        };
}
